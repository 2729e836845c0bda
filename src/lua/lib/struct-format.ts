/**
 * Parses the format string of struct.pack and struct.unpack: a sequence of options, each with a
 * size.
 *
 *     >  <  !n       big endian; little endian (the default); maximum alignment n (default 1)
 *     b h l i  B H L T I    integers of 1, 2, 8, 4 bytes, unsigned in uppercase; T is 8; i and I
 *                    take an optional size: i3, up to 32
 *     f d            a float, a double
 *     s              a NUL-terminated string;  cn: a string of n bytes;  x: a padding byte
 *     ' '            ignored
 *
 * An option is aligned to its own size, capped by the `!` setting. The behaviour follows
 * lua_struct.c 0.2.
 */
import type { LuaRuntime } from '../runtime.js';

/** Options between two budget checks, and the cost of one option in steps. */
export const BATCH = 64;
export const STEPS_PER_OPTION = 4;

const INT_MAX = 2 ** 31 - 1;
const MAX_INTEGER_BYTES = 32;
/** The alignment for `!` without a number: that of a double. */
const DEFAULT_ALIGNMENT = 8;
/** The size of `i` without a number. */
const INT_BYTES = 4;

const SIZES: Readonly<Record<string, number>> = {
  b: 1,
  B: 1,
  h: 2,
  H: 2,
  l: 8,
  L: 8,
  T: 8,
  f: 4,
  d: 8,
  x: 1,
};

export class StructFormat {
  /** The option that `next` read last. */
  option = '';
  /** Its size in bytes; 0 for `c0` and for options without a fixed size. */
  size = 0;
  isLittle = true;

  private format = '';
  private at = 0;
  private alignment = 1;

  constructor(private readonly lua: LuaRuntime) {}

  begin(format: string): void {
    this.format = format;
    this.at = 0;
    this.isLittle = true;
    this.alignment = 1;
  }

  /** Reads the next option. @returns false at the end of the format */
  next(): boolean {
    if (this.at >= this.format.length) return false;
    const option = this.format[this.at++]!;
    this.option = option;
    if (option === 'i' || option === 'I') this.size = this.integerSize();
    else if (option === 'c') this.size = this.number(1);
    else this.size = SIZES[option] ?? 0;
    return true;
  }

  private integerSize(): number {
    const size = this.number(INT_BYTES);
    if (size <= MAX_INTEGER_BYTES) return size;
    const message = `integral size ${size} is larger than limit of ${MAX_INTEGER_BYTES}`;
    throw this.lua.error(message);
  }

  /** Reads an optional number, with `otherwise` as the default. */
  private number(otherwise: number): number {
    let at = this.at;
    let value = 0;
    for (; at < this.format.length; at++) {
      const digit = this.format.charCodeAt(at) - 48;
      if (digit < 0 || digit > 9) break;
      value = value * 10 + digit;
      if (value > INT_MAX) throw this.lua.error('integral size overflow');
    }
    if (at === this.at) return otherwise;
    this.at = at;
    return value;
  }

  /** The padding bytes that the option needs at a 0-based position. */
  padding(position: number): number {
    if (this.size === 0 || this.option === 'c') return 0;
    const unit = Math.min(this.size, this.alignment);
    // The same bit mask as in C, even for sizes that are not powers of two.
    return (unit - (position & (unit - 1))) & (unit - 1);
  }

  /** Applies an option that has no value: byte order, alignment or a space. */
  control(): void {
    if (this.option === '>') this.isLittle = false;
    else if (this.option === '<') this.isLittle = true;
    else if (this.option === '!') this.align();
    else if (this.option !== ' ') {
      throw this.lua.argError(1, `invalid format option '${this.option}'`);
    }
  }

  private align(): void {
    const bytes = this.number(DEFAULT_ALIGNMENT);
    if (bytes === 0 || (bytes & (bytes - 1)) !== 0) {
      throw this.lua.error(`alignment ${bytes} is not a power of 2`);
    }
    this.alignment = bytes;
  }
}
