/**
 * A client's unprocessed input. Complete requests run straight from the shared read buffer, so only
 * what is incomplete or must wait is copied here.
 */
import { borrowBuffer, returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { withView } from '../../datastructs/memory/views.js';
import { RequestProgress } from '../../resp/request-reader.js';
import type { Transport } from './transport.js';

/** An empty query buffer up to this size is kept for reuse. */
const KEEP_MAX = 1024 * 1024;
/**
 * The cron shrinks a query buffer that has been idle this long, or that is larger than
 * RESIZE_FROM and more than twice the size needed.
 */
const IDLE_MS = 2000;
const RESIZE_FROM = 32 * 1024;
/**
 * Spare capacity after a large request for the rest of its last read, which avoids copying it all.
 */
const SLACK = 64 * 1024;
/** Shrinking is not worth a copy if it frees fewer bytes than this. */
const WASTE_MIN = 4096;
/** The rest of a request is read straight into the query buffer, in reads within these bounds. */
const DIRECT_READ_MIN = 16 * 1024;
const DIRECT_READ_MAX = 2 * 1024 * 1024;
/** The share of the common read buffer that is reported for a recently active client. */
const READ_SHARE = 16 * 1024;

const NO_BYTES = Buffer.alloc(0);

export class QueryBuffer extends RequestProgress {
  /** The unprocessed input is buf[start..end). */
  buf: Buffer = NO_BYTES;
  start = 0;
  end = 0;
  /** Parsing is not retried until this many bytes are buffered. */
  needed = 0;
  /** The minimum total size of the incomplete request, or 0 if unknown. */
  neededBytes = 0;
  /** The length of the read being processed. */
  reading = 0;
  /** Whether input has arrived since the cron last found the client idle. */
  private hasRead = false;
  /** The peak usage of buf since the cron's last visit. */
  private peak = 0;

  /** Input that has been received but not processed. */
  get bytes(): number {
    return this.reading + this.end - this.start;
  }

  get freeBytes(): number {
    if (this.buf.length > 0) return this.buf.length - (this.end - this.start);
    return this.hasRead ? Math.max(0, READ_SHARE - this.reading) : 0;
  }

  /** Called when a read of `length` bytes starts being processed. */
  beginReading(length: number): void {
    this.reading = length;
    this.hasRead = true;
  }

  endReading(): void {
    this.reading = 0;
  }

  /** @returns the size of the buffer that this has allocated, or 0 */
  append(buf: Buffer, start: number, end: number): number {
    const before = this.buf;
    const length = end - start;
    const total = this.end - this.start + length;
    if (this.start + Math.max(total, this.neededBytes) > this.buf.length)
      this.ensureCapacity(total);
    copyBytes(buf, start, length, this.buf, this.end);
    this.end += length;
    if (total > this.peak) this.peak = total;
    return this.buf === before ? 0 : this.buf.length;
  }

  /**
   * Reads more of a large incomplete request straight into the query buffer.
   * @param limit the size that the buffered input must not exceed
   * @returns the number of bytes read
   */
  readRest(transport: Transport, limit: number): number {
    const { buf, end, start } = this;
    const wanted = Math.min(this.neededBytes, limit);
    const to = Math.min(start + wanted, end + DIRECT_READ_MAX, buf.length);
    if (to - end < DIRECT_READ_MIN || transport.readInto === undefined) return 0;
    const length = transport.readInto(buf, end, to);
    this.end += length;
    this.peak = Math.max(this.peak, this.end - start);
    return length;
  }

  /**
   * Ensures capacity for `total` bytes from `start`, and for the rest of the incomplete request.
   * The total cost stays linear: a new buffer is at least twice the size of the data copied into
   * it, and data moves within the buffer only if that frees at least half as many bytes.
   */
  private ensureCapacity(total: number): void {
    const { buf, end, neededBytes, start } = this;
    const have = end - start;
    const isWorthMoving = have <= SLACK || 2 * start >= have;
    if (isWorthMoving && Math.max(total, neededBytes) <= buf.length) {
      buf.copyWithin(0, start, end);
    } else {
      const announced = neededBytes + (neededBytes > KEEP_MAX / 2 ? SLACK : 0);
      const wanted = neededBytes > total ? announced : Math.ceil(total * 1.5);
      this.resize(Math.max(wanted, 2 * have));
    }
    this.start = 0;
    this.end = have;
  }

  /** Drops the processed input up to `at`. */
  consume(at: number): void {
    this.start = at;
    if (at < this.end) return;
    this.start = 0;
    this.end = 0;
    if (this.buf.length <= KEEP_MAX) return;
    returnBuffer(this.buf);
    this.buf = NO_BYTES;
  }

  /** Shrinks an oversized query buffer, like Redis's clientsCronResizeQueryBuffer. */
  trim(idleMs: number): void {
    const used = this.end - this.start;
    const size = this.buf.length;
    const isIdle = idleMs > IDLE_MS;
    if (isIdle) this.hasRead = false;
    const needed = Math.max(used, this.peak, this.neededBytes);
    if (size - used > WASTE_MIN) {
      // A stalled large request keeps its buffer; otherwise each pause would cost two copies.
      if (isIdle && used <= KEEP_MAX) this.resize(used);
      else if (size > RESIZE_FROM && size / 2 > needed) this.resize(needed);
    }
    this.peak = Math.max(used, this.neededBytes);
  }

  private resize(size: number): void {
    const used = this.end - this.start;
    const next = size === 0 ? NO_BYTES : withView(borrowBuffer(size));
    next.set(this.buf.subarray(this.start, this.end));
    returnBuffer(this.buf);
    this.buf = next;
    this.start = 0;
    this.end = used;
  }
}
