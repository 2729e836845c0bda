/**
 * Serializes replies in RESP2 or RESP3. Redis: the addReply functions of networking.c.
 *
 * All connections of a server share one output buffer. A client's replies in one event-loop turn
 * form a contiguous range of it, which is written to the socket with one call at the end of the
 * turn. The next turn reuses the buffer while it is still in the CPU cache. When the buffer fills
 * up, the client's part becomes a chunk (`overflow`) and writing continues in another block
 * (reply-blocks.ts), so the bytes of a long reply are copied only once.
 *
 * `open` starts a client's range. A handler then calls one method per reply element. RESP3 types
 * fall back to their RESP2 forms automatically.
 *
 * Writing scalars allocates nothing; guarded by `npm run bench`.
 *
 * Source: https://redis.io/docs/latest/develop/reference/protocol-spec/
 */

import { bufferPool } from '../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../datastructs/memory/move-bytes.js';
import { withView } from '../datastructs/memory/views.js';
import { DOUBLE_TEXT, printDouble } from '../text/double.js';
import { integerLength, writeInteger } from '../text/int64.js';
import { writeLatin1 } from '../text/latin1.js';
import { WRONG_TYPE } from './errors.js';
import { REPLY_BLOCK_BYTES, ReplyBlocks } from './reply-blocks.js';
import { onOneLine, ReplyError } from './reply-error.js';

/** A longer string may be split across buffers. */
const LONG_BYTES = 16 * 1024;

const DOUBLE_BYTES = withView(DOUBLE_TEXT);
/**
 * A longer string calls `onGrown` immediately, so that a client over its output buffer limit runs
 * no further command.
 */
const LIMIT_CHECK_BYTES = 64 * 1024;
/** Copying a shorter string costs less than a system call of its own. */
const OFFERED_MIN_BYTES = 48 * 1024;
/** A smaller chunk is copied out, so that it does not occupy a whole block while it is queued. */
const LENT_MIN_BYTES = REPLY_BLOCK_BYTES / 2;

/** Called for every error reply, for INFO errorstats. */
export type ErrorListener = (code: string) => void;

export class ReplyWriter {
  readonly blocks = new ReplyBlocks();
  buf: Buffer = this.blocks.take();
  /** Next free byte. */
  pos = 0;
  /** The start of the current client's range. */
  start = 0;
  /** The current client's completed chunks, which precede [start, pos). */
  overflow: Buffer[] = [];
  /** Bytes in `overflow`. */
  overflowBytes = 0;
  /** Whether a chunk has been completed in this turn. Reset by the turn. */
  hasOverflowed = false;
  /** Whether the current client uses RESP3. */
  resp3 = false;
  /** Error replies written so far. */
  errors = 0;
  /**
   * Called with the size of the current output when it overflows the shared buffer or gains a long
   * string.
   * @returns false to drop the client's output, including everything written later
   */
  onGrown: (bytes: number) => boolean = () => true;
  /**
   * Offers a long bulk string that starts the current output for sending at once.
   * @returns how many bytes of its header, value and line end were sent
   */
  sendBulk: ((parts: readonly Uint8Array[]) => number) | undefined = undefined;
  private deferred = 0;
  /** A block that filled up in this turn and still holds the ranges of other clients. */
  private left: Buffer | undefined = undefined;
  /** Whether the current client's output is being dropped. */
  private isDropped = false;

  constructor(private readonly onError: ErrorListener = () => {}) {}

  /** Starts a client's range at the current position. */
  open(resp3: boolean): void {
    this.resp3 = resp3;
    this.start = this.pos;
  }

  /** Whether output is being dropped, in which case a long reply loop can stop early. */
  get isAbandoned(): boolean {
    return this.isDropped;
  }

  /** Bytes written since `open`. Also serves as a mark for `truncate`. */
  get size(): number {
    return this.overflowBytes + this.pos - this.start;
  }

  /** Removes the current client's output from the shared buffer, as chunks that the caller owns. */
  take(): Buffer[] {
    const chunks = this.overflow;
    if (this.pos > this.start) chunks.push(this.cut());
    this.overflow = [];
    this.overflowBytes = 0;
    this.isDropped = false;
    if (this.buf.length > REPLY_BLOCK_BYTES && this.start === 0) this.renew();
    return chunks;
  }

  /** Appends this writer's output to `target`, and empties this writer. */
  moveTo(target: ReplyWriter): void {
    if (this.overflowBytes === 0) target.raw(this.buf, this.start, this.pos - this.start);
    else {
      for (const chunk of this.take()) {
        target.raw(chunk, 0, chunk.length);
        this.blocks.sent(chunk);
      }
    }
    this.rewind();
  }

  /** Resets the buffer after the turn's output has been sent. */
  rewind(): void {
    this.pos = 0;
    this.start = 0;
    if (this.buf.length > REPLY_BLOCK_BYTES) this.renew();
    if (this.left === undefined) return;
    bufferPool.give(this.left);
    this.left = undefined;
  }

  /** Switches to a new block, leaving the old buffer to any code that still refers to it. */
  renew(): void {
    this.buf = this.blocks.take();
    this.pos = 0;
    this.start = 0;
  }

  /**
   * Discards everything written after a mark, including unfinished aggregates.
   * @param size an earlier value of `size`
   */
  truncate(size: number): void {
    this.deferred = 0;
    if (this.isDropped) {
      this.pos = this.start;
      return;
    }
    if (size >= this.overflowBytes) {
      this.pos = this.start + size - this.overflowBytes;
      return;
    }
    // The mark is inside a chunk that has since moved to `overflow`.
    let kept = 0;
    let i = 0;
    while (kept + this.overflow[i]!.length <= size) kept += this.overflow[i++]!.length;
    const head = this.overflow[i]!.subarray(0, size - kept);
    this.overflow.length = i;
    this.overflowBytes = kept;
    this.pos = this.start;
    this.raw(head, 0, head.length);
  }

  /** `+OK`. */
  ok(): void {
    if (this.pos + 5 > this.buf.length) this.spill(5);
    const { buf, pos } = this;
    buf[pos] = 43;
    buf[pos + 1] = 79;
    buf[pos + 2] = 75;
    buf[pos + 3] = 13;
    buf[pos + 4] = 10;
    this.pos = pos + 5;
  }

  /** A status reply. @param text ASCII without line breaks */
  status(text: string): void {
    this.line(43, text);
  }

  /** An error reply. @param error a text beginning with its code, or a ReplyError */
  error(error: string | ReplyError): void {
    const { code, line } = typeof error === 'string' ? new ReplyError(error) : error;
    this.errors++;
    this.onError(code);
    this.line(45, line);
  }

  /**
   * The text of the first error after the mark `size`, as a reply or an element of a flat array.
   */
  firstErrorFrom(size: number): string {
    const text = this.buf.toString('latin1', this.start + size, this.pos);
    return /^-(.*)\r$/m.exec(text)?.[1] ?? '';
  }

  /** An error that errorstats has already counted, as when a script returns a command's error. */
  repeatedError(text: string): void {
    this.errors++;
    this.line(45, onOneLine(text));
  }

  /** The WRONGTYPE error. */
  wrongType(): void {
    this.error(WRONG_TYPE);
  }

  /** An integer. @param n a safe integer */
  int(n: number): void {
    if (this.pos + 24 > this.buf.length) this.spill(24);
    const { buf } = this;
    let pos = this.pos;
    buf[pos++] = 58;
    if (n >= 0 && n <= 9) buf[pos++] = 48 + n;
    else pos = writeInteger(buf, pos, n);
    buf[pos] = 13;
    buf[pos + 1] = 10;
    this.pos = pos + 2;
  }

  /** A 64-bit integer. */
  int64(n: bigint): void {
    this.line(58, n.toString());
  }

  /** Null: `$-1` in RESP2, `_` in RESP3. */
  nil(): void {
    if (this.resp3) this.line(95, '');
    else this.line(36, '-1');
  }

  /** The null array: `*-1` in RESP2, `_` in RESP3. */
  nilArray(): void {
    if (this.resp3) this.line(95, '');
    else this.line(42, '-1');
  }

  /** A bulk string of bytes. */
  bulk(src: Uint8Array, off: number, len: number): void {
    if (len > LONG_BYTES) {
      this.bulkLarge(src, off, len);
      return;
    }
    if (this.pos + len + 24 > this.buf.length) this.spill(len + 24);
    const { buf } = this;
    let pos = this.pos;
    buf[pos++] = 36;
    if (len < 10) buf[pos++] = 48 + len;
    else if (len < 100) {
      const tens = (len * 205) >>> 11;
      buf[pos] = 48 + tens;
      buf[pos + 1] = 48 + len - tens * 10;
      pos += 2;
    } else pos = writeInteger(buf, pos, len);
    buf[pos] = 13;
    buf[pos + 1] = 10;
    pos += 2;
    copyBytes(src, off, len, buf, pos);
    pos += len;
    buf[pos] = 13;
    buf[pos + 1] = 10;
    this.pos = pos + 2;
  }

  /** Begins a bulk string whose bytes are then written with `raw`. End it with `endBulk`. */
  beginBulk(length: number): void {
    this.header(36, length, 0);
  }

  endBulk(): void {
    this.ensure(2);
    this.crlf();
  }

  /** A bulk string. @param text latin1: one byte per character */
  bulkText(text: string): void {
    const length = text.length;
    if (length > LONG_BYTES) {
      const bytes = Buffer.from(text, 'latin1');
      this.bulk(bytes, 0, bytes.length);
      return;
    }
    this.header(36, length, length + 2);
    this.latin1(text);
    this.crlf();
  }

  /** A bulk string, encoded as UTF-8. */
  bulkUtf8(text: string): void {
    const bytes = Buffer.from(text, 'utf8');
    this.bulk(bytes, 0, bytes.length);
  }

  /** An integer as a bulk string. @param n a safe integer */
  bulkInt(n: number): void {
    this.header(36, integerLength(n), 24);
    this.pos = writeInteger(this.buf, this.pos, n);
    this.crlf();
  }

  /** A double: `,3.5` in RESP3, a bulk string in RESP2. */
  double(n: number): void {
    if (!this.resp3 && Number.isSafeInteger(n) && !Object.is(n, -0)) {
      this.bulkInt(n);
      return;
    }
    const length = printDouble(n);
    if (this.resp3) {
      this.ensure(length + 3);
      this.buf[this.pos++] = 44;
    } else this.header(36, length, length);
    const { buf, pos } = this;
    copyBytes(DOUBLE_BYTES, 0, length, buf, pos);
    this.pos = pos + length;
    this.crlf();
  }

  /** A boolean: `#t` or `#f` in RESP3, an integer in RESP2. */
  bool(value: boolean): void {
    if (this.resp3) this.line(35, value ? 't' : 'f');
    else this.int(value ? 1 : 0);
  }

  /** A big number: `(` in RESP3, a bulk string in RESP2. */
  bigNumber(digits: string): void {
    if (this.resp3) this.line(40, digits);
    else this.bulkText(digits);
  }

  /** A verbatim string with a three-character format such as `txt`; a bulk string in RESP2. */
  verbatim(text: string, format = 'txt'): void {
    // Fast path: an ASCII string is the same in latin1 and UTF-8.
    if (!this.resp3 && Buffer.byteLength(text) === text.length) {
      this.bulkText(text);
      return;
    }
    const bytes = Buffer.from(text, 'utf8');
    if (!this.resp3) {
      this.bulk(bytes, 0, bytes.length);
      return;
    }
    this.header(61, bytes.length + 4, 6);
    this.pos += this.buf.write(`${format}:`, this.pos, 'latin1');
    this.raw(bytes, 0, bytes.length);
    this.ensure(2);
    this.crlf();
  }

  /** Begins an array of `n` elements. */
  array(n: number): void {
    this.header(42, n, 0);
  }

  /** Begins a map of `n` pairs; an array of 2n in RESP2. */
  map(n: number): void {
    if (this.resp3) this.header(37, n, 0);
    else this.header(42, 2 * n, 0);
  }

  /** Begins a set of `n` members; an array in RESP2. */
  set(n: number): void {
    this.header(this.resp3 ? 126 : 42, n, 0);
  }

  /** Begins a push message of `n` elements; an array in RESP2. */
  push(n: number): void {
    this.header(this.resp3 ? 62 : 42, n, 0);
  }

  /** Begins attributes (`n` pairs) of the reply that follows. RESP3 only. */
  attribute(n: number): void {
    this.header(124, n, 0);
  }

  /** An array of status replies, as used by COMMAND INFO. */
  statuses(texts: readonly string[]): void {
    this.array(texts.length);
    for (const text of texts) this.status(text);
  }

  /** An array of bulk strings (latin1). */
  bulkTexts(texts: readonly string[]): void {
    this.array(texts.length);
    for (const text of texts) this.bulkText(text);
  }

  /**
   * Begins an aggregate whose length is not known yet; `endDeferred` inserts its header. Deferred
   * aggregates may be nested.
   * @returns a mark to pass to `endDeferred`
   */
  beginDeferred(): number {
    this.deferred++;
    return this.pos - this.start;
  }

  /** @param n the number of elements, or of pairs for a map */
  endDeferred(begun: number, kind: 'array' | 'map' | 'set', n: number): void {
    this.ensure(24);
    const { buf, pos } = this;
    const at = this.start + begun;
    const count = kind === 'map' && !this.resp3 ? 2 * n : n;
    const headerBytes = integerLength(count) + 3;
    buf.copyWithin(at + headerBytes, at, pos);
    this.pos = at;
    this[kind](n);
    this.pos = pos + headerBytes;
    this.deferred--;
  }

  /** Appends bytes that are already encoded. */
  raw(src: Uint8Array, off: number, len: number): void {
    if (len > LONG_BYTES && this.deferred === 0) {
      this.rawLong(src, off, off + len);
      return;
    }
    this.ensure(len);
    const { buf, pos } = this;
    copyBytes(src, off, len, buf, pos);
    this.pos = pos + len;
  }

  private rawLong(src: Uint8Array, from: number, end: number): void {
    for (let at = from; at < end && !this.isDropped;) {
      this.ensure(1);
      const n = Math.min(end - at, this.buf.length - this.pos);
      this.buf.set(new Uint8Array(src.buffer, src.byteOffset + at, n), this.pos);
      this.pos += n;
      at += n;
    }
    if (end - from > LIMIT_CHECK_BYTES && !this.isDropped && !this.onGrown(this.size)) this.drop();
  }

  private bulkLarge(src: Uint8Array, off: number, len: number): void {
    if (len < OFFERED_MIN_BYTES || this.size > 0 || this.deferred > 0 || !this.sendBulk) {
      this.beginBulk(len);
      this.raw(src, off, len);
      this.endBulk();
      return;
    }
    const value = new Uint8Array(src.buffer, src.byteOffset + off, len);
    const parts = [Buffer.from(`$${len}\r\n`), value, CRLF];
    let sent = this.sendBulk(parts);
    for (const part of parts) {
      if (sent < part.length) this.raw(part, sent, part.length - sent);
      sent = Math.max(sent - part.length, 0);
    }
  }

  private line(type: number, text: string): void {
    const length = text.length;
    this.ensure(length + 3);
    this.buf[this.pos++] = type;
    this.latin1(text);
    this.crlf();
  }

  /** Writes `<type><n>\r\n`, and reserves `more` bytes after it. */
  private header(type: number, n: number, more: number): void {
    if (this.pos + more + 24 > this.buf.length) this.spill(more + 24);
    const { buf } = this;
    let pos = this.pos;
    buf[pos++] = type;
    if (n >= 0 && n <= 9) buf[pos++] = 48 + n;
    else pos = writeInteger(buf, pos, n);
    buf[pos] = 13;
    buf[pos + 1] = 10;
    this.pos = pos + 2;
  }

  private latin1(text: string): void {
    writeLatin1(this.buf, this.pos, text);
    this.pos += text.length;
  }

  private crlf(): void {
    this.buf[this.pos] = 13;
    this.buf[this.pos + 1] = 10;
    this.pos += 2;
  }

  private ensure(n: number): void {
    if (this.pos + n > this.buf.length) this.spill(n);
  }

  /**
   * Ensures capacity for `n` bytes. The current range becomes an overflow chunk, unless it is short
   * or has an open deferred length; then it moves to a new buffer. Other clients' ranges from this
   * turn keep their own references to the old buffer.
   */
  private spill(n: number): void {
    if (this.deferred === 0 && this.pos - this.start >= LENT_MIN_BYTES) this.addChunk(this.cut());
    if (this.start === 0 && this.pos + n <= this.buf.length) return;
    const used = this.pos - this.start;
    const next =
      used + n <= REPLY_BLOCK_BYTES
        ? this.blocks.take()
        : Buffer.allocUnsafeSlow(Math.max(2 * used, used + n));
    next.set(this.buf.subarray(this.start, this.pos), 0);
    if (this.buf.length === REPLY_BLOCK_BYTES) this.left = this.buf;
    this.buf = next;
    this.pos = used;
    this.start = 0;
  }

  /** Removes [start, pos) as a chunk. A long range that is alone in its block is not copied. */
  private cut(): Buffer {
    const { blocks, buf, pos, start } = this;
    this.pos = start;
    if (pos - start < LENT_MIN_BYTES || buf.length > REPLY_BLOCK_BYTES) {
      return blocks.copy(buf, start, pos);
    }
    const other = blocks.take();
    if (start > 0) return blocks.lend(other, buf.copy(other, 0, start, pos));
    this.buf = other;
    return blocks.lend(buf, pos);
  }

  private addChunk(chunk: Buffer): void {
    if (this.isDropped) return;
    this.overflow.push(chunk);
    this.hasOverflowed = true;
    this.overflowBytes += chunk.length;
    if (!this.onGrown(this.overflowBytes)) this.drop();
  }

  /** Drops the current output. An empty chunk stands in for it, so that `take` ends this state. */
  private drop(): void {
    this.isDropped = true;
    this.overflow = [NO_BYTES];
    this.overflowBytes = 0;
  }
}

const CRLF = Uint8Array.of(13, 10);
const NO_BYTES = Buffer.alloc(0);
