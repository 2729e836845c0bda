/**
 * A string builder for libraries that produce long byte strings.
 *
 *     whole: the string flushed so far  |  buffer: the `n` bytes written since
 *
 * A writer calls `reserve` once and then stores bytes directly into `buffer` at `n`, with no call
 * per byte. A full buffer is appended to the string, so a result of any size is never copied as a
 * whole and finishing it takes no extra time. Memory is charged to the script before it is
 * allocated.
 *
 * A sink belongs to one library of one interpreter and is reused. `begin` discards anything left by
 * a writer that failed or was killed.
 */
import { writeLatin1 } from '../../text/latin1.js';
import type { LuaRuntime } from '../runtime.js';

const FIRST_BYTES = 512;
/** The largest buffer. The time to copy it bounds how late a pause can be. */
const MAX_BYTES = 64 * 1024;

/** The largest size that `reserve` accepts. */
export const MAX_RESERVED = MAX_BYTES / 2;

export class ByteSink {
  buffer = Buffer.allocUnsafeSlow(FIRST_BYTES);
  n = 0;
  private whole = '';

  constructor(private readonly lua: LuaRuntime) {}

  begin(): void {
    this.n = 0;
    this.whole = '';
  }

  /** Ensures capacity for this many more bytes, at most MAX_RESERVED. */
  reserve(bytes: number): void {
    if (this.n + bytes > this.buffer.length) this.growBy(bytes);
  }

  private growBy(bytes: number): void {
    let size = this.buffer.length;
    while (size < this.n + bytes && size < MAX_BYTES) size *= 2;
    if (size > this.buffer.length) {
      const grown = Buffer.allocUnsafeSlow(size);
      grown.set(this.buffer.subarray(0, this.n));
      this.buffer = grown;
    }
    if (this.n + bytes > size) this.flush();
  }

  private flush(): void {
    if (this.n === 0) return;
    this.lua.charge(this.n);
    this.whole += this.buffer.toString('latin1', 0, this.n);
    this.n = 0;
  }

  byte(byte: number): void {
    this.reserve(1);
    this.buffer[this.n++] = byte;
  }

  /** Appends a string unchanged. */
  string(text: string): void {
    const length = text.length;
    if (length > MAX_RESERVED) {
      this.flush();
      this.whole += text;
      return;
    }
    this.reserve(length);
    writeLatin1(this.buffer, this.n, text);
    this.n += length;
  }

  /** Returns everything written since `begin`. */
  finish(): string {
    this.flush();
    const { whole } = this;
    this.whole = '';
    return whole;
  }
}
