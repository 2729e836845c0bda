/**
 * The fast path of INCRBYFLOAT: adds two plain decimals (double-pair.ts) and prints the sum. Where
 * doubles cannot determine the result, the caller must fall back to longdouble.ts.
 *
 * Guarded by `npm run bench -- incrbyfloat`.
 */
import { productError } from './decimal-quotient.js';
import {
  DECIMALS,
  DoublePair,
  LOWER_DIGITS,
  LOWER_LIMIT,
  ROUNDER,
  SAFE_ROUNDING_DISTANCE,
  sumError,
  WHOLE_DIGITS_MAX,
} from './double-pair.js';
import { writeDigits, writeInteger } from './int64.js';

const UPPER_DIGITS = DECIMALS - LOWER_DIGITS;
const UPPER_LIMIT = 1e8;
const ZERO = 48;
const MINUS = 45;
const POINT = 46;

/** A reusable adder, which keeps no state from one sum to the next. */
export class DecimalSum {
  /** The last sum: a sign, one more integer digit than the operands, a point and the decimals. */
  readonly text = Buffer.alloc(WHOLE_DIGITS_MAX + DECIMALS + 3);
  private readonly sum = new DoublePair();
  private readonly term = new DoublePair();

  /** @returns the length of the sum in `text`, or 0 if the slow path is needed */
  add(
    a: Uint8Array,
    aOff: number,
    aLen: number,
    b: Uint8Array,
    bOff: number,
    bLen: number,
  ): number {
    const { sum, term } = this;
    const areRead = sum.read(a, aOff, aOff + aLen) && term.read(b, bOff, bOff + bLen);
    return areRead && sum.add(term) ? this.print() : 0;
  }

  /** Whether the bytes are an operand for `add`, and therefore a finite number. */
  takes(buf: Uint8Array, off: number, len: number): boolean {
    return this.term.read(buf, off, off + len);
  }

  /** Formats a double below 10^15 like a sum, with 17 decimals. @returns the same as `add` */
  format(value: number): number {
    this.sum.set(value);
    return this.print();
  }

  /** Formats the sum into `text`. @returns the same as `add` */
  private print(): number {
    const size = Math.abs(this.sum.high);
    const low = this.sum.high < 0 ? -this.sum.low : this.sum.low;
    let whole = Math.floor(size);
    if (whole === size && low < 0) whole--;
    const fraction = size - whole + low;
    const scaled = fraction * UPPER_LIMIT;
    const lost = productError(fraction, UPPER_DIGITS) + sumError(size - whole, low) * UPPER_LIMIT;
    let upper = Math.floor(scaled);
    const rest = (scaled - upper + lost) * LOWER_LIMIT;
    let lower = rest + ROUNDER - ROUNDER;
    if (Math.abs(rest - lower) >= SAFE_ROUNDING_DISTANCE) return 0;
    const carry = Math.floor(lower / LOWER_LIMIT);
    lower -= carry * LOWER_LIMIT;
    upper += carry;
    if (upper === UPPER_LIMIT) {
      upper = 0;
      whole++;
    }
    return this.write(whole, upper | 0, lower | 0);
  }

  private write(whole: number, upper: number, lower: number): number {
    const { text } = this;
    let at = 0;
    if (this.sum.high < 0 && whole + upper + lower > 0) text[at++] = MINUS;
    at = writeInteger(text, at, whole);
    if (upper === 0 && lower === 0) return at;
    text[at++] = POINT;
    writeDigits(text, at, at + UPPER_DIGITS, upper);
    at += UPPER_DIGITS;
    if (lower !== 0) {
      writeDigits(text, at, at + LOWER_DIGITS, lower);
      at += LOWER_DIGITS;
    }
    while (text[at - 1] === ZERO) at--;
    return at;
  }
}
