/**
 * A client's pending output: a queue of what is left from earlier, followed by this turn's segment
 * of the shared reply buffer or the shared message buffer (message-buffer.ts).
 */
import type { OutputQueue } from './output-queue.js';
import type { Outlet, Transport } from './transport.js';

/** The reply peak covers at least this many ms, and at most twice as many. */
const PEAK_MS = 5000;
/** The smallest size reported for a client's share of the reply buffer, in bytes. */
const REPLY_SHARE_MIN = 1024;
const NO_BYTES = Buffer.alloc(0);
const MINUS = 0x2d;

/** A place in a client's output, from which it waits for a synchronous group (replication/group/held-output.ts). */
export interface OutputMark {
  /** A value of `ClientOutput.end`. */
  readonly from: number;
}

export class ClientOutput {
  private segBuf: Buffer = NO_BYTES;
  private segStart = 0;
  private segEnd = 0;
  /** Pending output held in shared memory: the replication stream, for a replica. */
  shared: { readonly pendingBytes: number } | undefined = undefined;
  /** Where the output goes: the transport, unless a test holds replies back. */
  outlet: Outlet;
  /**
   * The largest recent output of one turn, capped at UNLIMITED_BYTES. Output up to this size skips
   * the limit checks.
   */
  peakBytes = 0;
  /** While there is one, all output goes through the queue, which knows the first. */
  lastMark: OutputMark | undefined = undefined;

  constructor(
    readonly queue: OutputQueue,
    private readonly transport: Transport,
    private peakMs: number,
  ) {
    this.outlet = transport;
  }

  get bytes(): number {
    return this.ownBytes + this.transport.buffered + (this.shared?.pendingBytes ?? 0);
  }

  /** Pending replies and messages held by this object. */
  get ownBytes(): number {
    return this.queue.bytes + this.segEnd - this.segStart;
  }

  /** What the queue's `sentBytes` will be once the present output has gone through it. */
  get end(): number {
    return this.queue.sentBytes + this.ownBytes;
  }

  /** The part of `ownBytes` that lies behind a mark. */
  get heldBytes(): number {
    return Math.max(0, this.end - this.queue.heldFrom);
  }

  get freshBytes(): number {
    return this.segEnd - this.segStart;
  }

  /**
   * The error reply, with its code, that starts this turn's segment; undefined if there is none.
   */
  get freshError(): string | undefined {
    const { segBuf, segEnd, segStart } = this;
    if (segEnd === segStart || segBuf[segStart] !== MINUS) return undefined;
    return segBuf.toString('latin1', segStart + 1, segEnd).split('\r\n', 1)[0];
  }

  get chunks(): number {
    return this.queue.count + (this.transport.buffered > 0 ? 1 : 0);
  }

  get shareBytes(): number {
    let share = REPLY_SHARE_MIN;
    while (share < this.peakBytes) share *= 2;
    return share;
  }

  /** Called by the cron to reset the reply peak every PEAK_MS. */
  trimPeak(nowMs: number): void {
    if (nowMs - this.peakMs < PEAK_MS) return;
    this.peakMs = nowMs;
    this.peakBytes = 0;
  }

  /** buf[start..end) must stay unchanged until the end of the turn. Adjacent ranges merge. */
  addSegment(buf: Buffer, start: number, end: number): void {
    if (this.segEnd !== start || this.segBuf !== buf) {
      if (this.segEnd > this.segStart) this.queueSegment();
      this.segBuf = buf;
      this.segStart = start;
    }
    this.segEnd = end;
  }

  /** Writes the segment, and queues whatever the transport does not accept. */
  sendSegment(): void {
    this.segStart = this.outlet.write(this.segBuf, this.segStart, this.segEnd);
    if (this.segStart === this.segEnd) this.dropSegment();
    else this.queueSegment();
  }

  /** Copies the segment out of the shared buffer. */
  queueSegment(): void {
    if (this.segEnd === this.segStart) return;
    this.queue.append(this.segBuf, this.segStart, this.segEnd);
    this.dropSegment();
  }

  private dropSegment(): void {
    this.segStart = 0;
    this.segEnd = 0;
    this.segBuf = NO_BYTES;
  }

  clear(): void {
    this.queue.clear();
    this.dropSegment();
  }
}
