/**
 * The AOF buffer (`aof_buf` in Redis): encoded commands that have not been written to the file yet.
 *
 *     #TS:1700000000\r\n                              once a second, with `aof-timestamp-enabled`
 *     *2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n               when the database changes
 *     *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n
 *
 * Commands accumulate until the end of the turn, and are then flushed with one write. MULTI and
 * EXEC need no SELECT; the commands between them do.
 *
 * `append` allocates nothing while the buffer is large enough. An empty buffer above KEPT_BYTES
 * goes back to the buffer pool.
 */
import { bufferPool } from '../../datastructs/memory/buffer-pool.js';
import { withView } from '../../datastructs/memory/views.js';
import type { Args } from '../../resp/args.js';
import { encodedBytesMax, writeArgs } from '../../resp/encode-args.js';
import { encodeRequest } from '../../resp/encode-request.js';

/** A larger buffer is given up once it is empty. */
const KEPT_BYTES = 1024 * 1024;
const EXPECTED_MAX_BYTES = 64 * 1024 * 1024;
const FIRST_BYTES = 16 * 1024;
/** Upper bound for a timestamp annotation plus a SELECT. */
const COMMAND_OVERHEAD = 128;

export const NO_DATABASE = -1;

export class CommandBuffer {
  private readonly first = withView(Buffer.allocUnsafeSlow(FIRST_BYTES));
  /** The size to grow to at once, because the last large turn needed it. */
  private expectedBytes = 0;
  /** The first `length` bytes are pending. */
  bytes: Buffer = this.first;
  length = 0;
  /** `aof-timestamp-enabled` */
  stampsTime = false;

  /** The selected database at the end of the buffer, and at its start. */
  private selected = NO_DATABASE;
  private selectedBefore = NO_DATABASE;
  private stamped = 0;

  /**
   * Appends a command.
   * @param db its database, or NO_DATABASE if it needs none
   * @param now Unix time in seconds
   */
  append(db: number, args: Args, now: number): void {
    const size = COMMAND_OVERHEAD + encodedBytesMax(args);
    if (this.length + size > this.bytes.length) this.grow(size);
    if (this.stampsTime || db !== this.selected) this.begin(db, now);
    this.length = writeArgs(this.bytes, this.length, args);
  }

  /** Appends an encoded command that needs no database: MULTI or EXEC. */
  appendRequest(request: Buffer, now: number): void {
    this.grow(COMMAND_OVERHEAD + request.length);
    this.begin(NO_DATABASE, now);
    this.appendBytes(request);
  }

  /** Appends annotation lines. */
  annotate(lines: string): void {
    this.grow(lines.length);
    this.appendBytes(Buffer.from(lines, 'latin1'));
  }

  /** Forces a SELECT before the next command. */
  forgetDatabase(): void {
    this.selected = NO_DATABASE;
  }

  /** Prepares the buffered commands for a new file, which must start with its own SELECT. */
  beginFile(): void {
    if (this.length > 0 && this.selectedBefore !== NO_DATABASE) {
      const select = encodeRequest('SELECT', String(this.selectedBefore));
      this.grow(select.length);
      this.bytes.copyWithin(select.length, 0, this.length);
      select.copy(this.bytes);
      this.length += select.length;
    }
    this.selectedBefore = NO_DATABASE;
    this.selected = NO_DATABASE;
  }

  /** Discards all pending commands. */
  clear(): void {
    this.drop(this.length);
    this.beginFile();
  }

  /** Removes the first `n` bytes, after they have been written. */
  drop(n: number): void {
    if (n < this.length) {
      this.bytes.copyWithin(0, n, this.length);
      this.length -= n;
      return;
    }
    this.length = 0;
    this.selectedBefore = this.selected;
    if (this.bytes.length <= KEPT_BYTES) return;
    const size = this.bytes.length;
    this.expectedBytes = Math.min(n > size / 4 ? size : 0, EXPECTED_MAX_BYTES);
    bufferPool.give(this.bytes);
    this.bytes = this.first;
  }

  /** Writes the timestamp annotation and the SELECT that a command needs, if any. */
  private begin(db: number, now: number): void {
    if (this.stampsTime && this.stamped < now) {
      this.stamped = now;
      this.appendBytes(Buffer.from(timeAnnotation(now)));
    }
    if (db !== this.selected && db !== NO_DATABASE) {
      this.selected = db;
      this.appendBytes(encodeRequest('SELECT', String(db)));
    }
  }

  private appendBytes(bytes: Buffer): void {
    this.length += bytes.copy(this.bytes, this.length);
  }

  /** Ensures capacity for `size` more bytes. */
  private grow(size: number): void {
    const needed = this.length + size;
    if (needed <= this.bytes.length) return;
    const { bytes, expectedBytes } = this;
    // Powers of two, so that the pool has few sizes to keep.
    const rounded = Math.min(2 ** Math.ceil(Math.log2(needed)), EXPECTED_MAX_BYTES);
    const bigger = bufferPool.take(Math.max(needed, rounded, 2 * bytes.length, expectedBytes));
    bytes.copy(bigger, 0, 0, this.length);
    if (bytes !== this.first) bufferPool.give(bytes);
    this.bytes = withView(bigger);
  }
}

/** The annotation that records when the following commands ran. @param now Unix time in seconds */
export function timeAnnotation(now: number): string {
  return `#TS:${now}\r\n`;
}
