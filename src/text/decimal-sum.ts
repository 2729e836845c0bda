/**
 * The fast path of INCRBYFLOAT: adds two plain decimals with the same result as longdouble.ts, but
 * many times faster, using only doubles.
 *
 * The 64-bit significand of a long double is kept as a sum of two doubles, `high + low` (see
 * decimal-quotient.ts). Parsing and printing are accurate to about 100 bits before rounding, and
 * the addition is exact. If that does not determine the result, the caller must fall back to
 * longdouble.ts. This happens for any syntax other than `-12.345`, for long inputs, for very
 * different magnitudes, and near the midpoint between two results.
 *
 * Guarded by `npm run bench -- incrbyfloat`.
 */
import { firstBit, POWERS_OF_TEN, productError, quotientError } from './decimal-quotient.js';
import { writeDigits, writeInteger } from './int64.js';

const WHOLE_DIGITS_MAX = 15;
/** The decimal places are handled in two groups, each of which fits an int32. */
const UPPER_DIGITS = 8;
const UPPER_LIMIT = 1e8;
const LOWER_DIGITS = 9;
const LOWER_LIMIT = 1e9;
const DECIMALS = UPPER_DIGITS + LOWER_DIGITS;
/** A value at least this far from an integer is too close to the midpoint to round safely. */
const SURE = 0.49999;
/** Adding and subtracting this rounds a number below 2^51 to an integer, ties to even. */
const ROUNDER = 1.5 * 2 ** 52;
/** The weight of a long double's last bit, relative to its first. */
const LAST_BIT = 2 ** -63;
const ZERO = 48;
const MINUS = 45;
const POINT = 46;

/** A reusable adder, which keeps no state from one sum to the next. */
export class DecimalSum {
  /** The last sum: a sign, one more integer digit than the operands, a point and the decimals. */
  readonly text = Buffer.alloc(WHOLE_DIGITS_MAX + DECIMALS + 3);
  private high = Number.NaN;
  private low = Number.NaN;
  /** The offset after the digits that `digits` last read. */
  private at = 0;

  /** @returns the length of the sum in `text`, or 0 if the slow path is needed */
  add(
    a: Uint8Array,
    aOff: number,
    aLen: number,
    b: Uint8Array,
    bOff: number,
    bLen: number,
  ): number {
    if (!this.read(a, aOff, aOff + aLen)) return 0;
    const { high, low } = this;
    if (!this.read(b, bOff, bOff + bLen)) return 0;
    const lost = sumError(high, this.high);
    const lows = low + this.low;
    if (sumError(low, this.low) !== 0 || sumError(lows, lost) !== 0) return 0;
    this.high += high;
    this.low = lows + lost;
    this.round();
    return this.print();
  }

  /** Whether the bytes are an operand for `add`, and therefore a finite number. */
  takes(buf: Uint8Array, off: number, len: number): boolean {
    return this.read(buf, off, off + len);
  }

  /** Formats a double below 10^15 like a sum, with 17 decimals. @returns the same as `add` */
  format(value: number): number {
    this.high = value;
    this.low = 0;
    return this.print();
  }

  /** Parses into `high` and `low`. @returns whether they are certain to be the right long double */
  private read(buf: Uint8Array, off: number, end: number): boolean {
    const first = buf[off] === MINUS ? off + 1 : off;
    this.at = first;
    const whole = this.digits(buf, Math.min(end, first + WHOLE_DIGITS_MAX));
    if (this.at === first) return false;
    this.high = whole;
    this.low = 0;
    if (this.at < end && !(buf[this.at++] === POINT && this.addDecimals(buf, end))) return false;
    if (first > off) {
      this.high = -this.high;
      this.low = -this.low;
    }
    return true;
  }

  /** Parses the fractional part. @returns the same as `read` */
  private addDecimals(buf: Uint8Array, end: number): boolean {
    const scale = end - this.at;
    if (scale > DECIMALS) return false;
    const upper = this.digits(buf, end - LOWER_DIGITS) * LOWER_LIMIT;
    const lower = this.digits(buf, end);
    if (this.at < end) return false;
    const fraction = (upper + lower) / POWERS_OF_TEN[scale]!;
    this.low =
      sumError(this.high, fraction) + quotientError(upper + lower, sumError(upper, lower), scale);
    this.high += fraction;
    return this.round();
  }

  /** Parses digits from `at`, up to `end` or the first non-digit. */
  private digits(buf: Uint8Array, end: number): number {
    let { at } = this;
    let n = 0;
    for (; at < end; at++) {
      const digit = buf[at]! - ZERO;
      if (digit < 0 || digit > 9) break;
      n = n * 10 + digit;
    }
    this.at = at;
    return n;
  }

  /** Rounds `high + low` to 64 bits. @returns false if it was too close to a midpoint */
  private round(): boolean {
    const low = sumError(this.high, this.low);
    const high = this.high + this.low;
    this.high = high;
    this.low = 0;
    if (low === 0) return true;
    const first = firstBit(high);
    const isBelow = first === Math.abs(high) && low * high < 0;
    const unit = (isBelow ? first / 2 : first) * LAST_BIT;
    const units = low / unit;
    const rounded = units + ROUNDER - ROUNDER;
    this.low = rounded * unit;
    return Math.abs(units - rounded) < SURE;
  }

  /** Formats the sum into `text`. @returns the same as `add` */
  private print(): number {
    const size = Math.abs(this.high);
    const low = this.high < 0 ? -this.low : this.low;
    let whole = Math.floor(size);
    if (whole === size && low < 0) whole--;
    const fraction = size - whole + low;
    const scaled = fraction * UPPER_LIMIT;
    const lost = productError(fraction, UPPER_DIGITS) + sumError(size - whole, low) * UPPER_LIMIT;
    let upper = Math.floor(scaled);
    const rest = (scaled - upper + lost) * LOWER_LIMIT;
    let lower = rest + ROUNDER - ROUNDER;
    if (Math.abs(rest - lower) >= SURE) return 0;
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
    if (this.high < 0 && whole + upper + lower > 0) text[at++] = MINUS;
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

/** The exact rounding error of the double `a + b` (Knuth's TwoSum). */
function sumError(a: number, b: number): number {
  const sum = a + b;
  const ofB = sum - a;
  return a - (sum - ofB) + (b - ofB);
}
