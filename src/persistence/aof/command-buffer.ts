/**
 * Commands on their way into the append-only file, as the bytes that will stand there.
 *
 *     #TS:1700000000\r\n                              once a second, if asked for
 *     *2\r\n$6\r\nSELECT\r\n$1\r\n3\r\n               where the database is another than before
 *     *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n
 *
 * The bytes are those that a client would send. They gather until the turn of the event loop ends and
 * then leave with one write. MULTI and EXEC take no database with them: the commands between do.
 *
 * `append` allocates nothing while the buffer is big enough: it is given back beyond KEPT_BYTES only.
 */
import type { Args } from '../../resp/args.js';
import { encodedBytesMax, writeArgs } from '../../resp/encode-args.js';
import { encodeRequest } from '../../resp/encode-request.js';

/** A buffer of more than this is given back once it is empty, in bytes. */
const KEPT_BYTES = 1024 * 1024;
const FIRST_BYTES = 16 * 1024;
/** An annotation and a SELECT at their longest. */
const COMMAND_OVERHEAD = 128;

export const NO_DATABASE = -1;

export class CommandBuffer {
  /** What is to be written: the first `length` bytes. */
  bytes: Buffer = Buffer.allocUnsafeSlow(FIRST_BYTES);
  length = 0;
  /** `aof-timestamp-enabled` */
  stampsTime = false;

  /** The database that the file is at behind the buffer's end, and in front of its beginning. */
  private selected = NO_DATABASE;
  private selectedBefore = NO_DATABASE;
  private stamped = 0;

  /**
   * Appends a command.
   * @param db the database it works on; NO_DATABASE: it doesn't matter
   * @param now Unix time in seconds
   */
  append(db: number, args: Args, now: number): void {
    const size = COMMAND_OVERHEAD + encodedBytesMax(args);
    if (this.length + size > this.bytes.length) this.grow(size);
    if (this.stampsTime || db !== this.selected) this.begin(db, now);
    this.length = writeArgs(this.bytes, this.length, args);
  }

  /** Appends a request that works on no database: MULTI, EXEC. */
  appendRequest(request: Buffer, now: number): void {
    this.grow(COMMAND_OVERHEAD + request.length);
    this.begin(NO_DATABASE, now);
    this.appendBytes(request);
  }

  /** Appends lines that are no commands. */
  annotate(lines: string): void {
    this.grow(lines.length);
    this.appendBytes(Buffer.from(lines, 'latin1'));
  }

  /** Has the next command name its database. */
  forgetDatabase(): void {
    this.selected = NO_DATABASE;
  }

  /** Another file begins, with what is in the buffer: its first command names its database, too. */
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

  /** Drops all: it is to be part of no file. */
  clear(): void {
    this.drop(this.length);
    this.beginFile();
  }

  /** Drops the first `n` bytes: they were written. */
  drop(n: number): void {
    if (n < this.length) {
      this.bytes.copyWithin(0, n, this.length);
      this.length -= n;
      return;
    }
    this.length = 0;
    this.selectedBefore = this.selected;
    if (this.bytes.length > KEPT_BYTES) this.bytes = Buffer.allocUnsafeSlow(FIRST_BYTES);
  }

  /** What has to stand before a command. */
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

  /** Makes room for `size` bytes. */
  private grow(size: number): void {
    const needed = this.length + size;
    if (needed <= this.bytes.length) return;
    const bigger = Buffer.allocUnsafeSlow(Math.max(needed, this.bytes.length * 2));
    this.bytes.copy(bigger, 0, 0, this.length);
    this.bytes = bigger;
  }
}

/** A line that tells when what follows was executed. @param now Unix time in seconds */
export function timeAnnotation(now: number): string {
  return `#TS:${now}\r\n`;
}
