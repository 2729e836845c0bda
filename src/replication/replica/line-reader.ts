/**
 * Reads the master's replies line by line. A snapshot may follow in the same byte stream, so the
 * bytes after the last requested line stay untouched, for `takeRest`.
 */

/** Maximum line length in bytes. No handshake reply of a real master is longer. */
const LINE_MAX = 1024;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;

export class LineReader {
  private buf: Buffer = Buffer.alloc(0);

  push(chunk: Buffer): void {
    this.buf = this.buf.length === 0 ? chunk : Buffer.concat([this.buf, chunk]);
  }

  /** The next line as Latin-1, without its terminator. Undefined if it is incomplete. */
  next(): string | undefined {
    const end = this.buf.indexOf(LINE_FEED);
    if (end < 0) return undefined;
    const hasReturn = end > 0 && this.buf[end - 1] === CARRIAGE_RETURN;
    const line = this.buf.toString('latin1', 0, hasReturn ? end - 1 : end);
    this.buf = this.buf.subarray(end + 1);
    return line;
  }

  /** Whether the incomplete line already exceeds LINE_MAX. */
  get isTooLong(): boolean {
    return this.buf.length > LINE_MAX && this.buf.indexOf(LINE_FEED) < 0;
  }

  /** Removes and returns the unconsumed bytes. */
  takeRest(): Buffer {
    const rest = this.buf;
    this.buf = Buffer.alloc(0);
    return rest;
  }
}
