/**
 * The decimal digits of a double, found and written without allocating.
 *
 * A double of ordinary size is multiplied exactly by the power of ten that leaves 17 digits before
 * the point (see decimal-quotient.ts):
 *
 *     0.645108 × 10^17  =  645108000 00000001.45…
 *                            head      rest
 *
 * Rounding `rest` to an integer gives the digits of `%.17g`. The decimals that parse back to the
 * double are at most 12 away. So the shortest is the nearest multiple of 100, 10 or 1 that is close
 * enough, without its trailing zeros. Grisu2 finds the same one, unless the choice is within its
 * rounding error. It is run only then, and for other sizes.
 */
import { firstBit, POWERS_OF_TEN, productError, SCALE_MAX } from './decimal-quotient.js';
import { type Digits, grisu2, HEAD_DIGITS, LOG10_OF_2, MAX_DIGITS } from './grisu2.js';

const TAIL_UNIT = 1e8;
const HEAD_LIMIT = 1e9;
const UNIT_INVERSES = Float64Array.of(1, 0.1, 0.01);

/**
 * The ordinary sizes lie between these. Their powers of two have at most 15 digits, so it does not
 * matter that the lower neighbour of such a double is closer than the upper one.
 */
const ORDINARY_ABOVE = 1e-6;
const ORDINARY_BELOW = 1e15;
/** Half the distance between doubles, relative to their first bit. */
const HALF_BIT = 2 ** -53;
/** Grisu2 is off by at most 2 units, where half the distance between doubles has 512 or more. */
const GRISU_ERROR_BOUND = 1 / 250;
/** A bound on the rounding error of `rest`. */
const REST_ERROR_BOUND = 1e-7;

const ZERO = 48;
const FOUR_ZEROS = 0x30303030;
const POINT = 46;
const BITS = new DataView(new ArrayBuffer(8));

export class DecimalDigits implements Digits {
  head = 0;
  tail = 0;
  count = 0;
  exponent = 0;
  private rest = Number.NaN;

  /** The power of ten of the first digit. */
  get magnitude(): number {
    return this.exponent + this.count - 1;
  }

  /** Finds the digits that Redis 7.2 prints. @param value positive and finite */
  findShort(value: number): void {
    if (!this.scale(value) || !this.shorten(value)) grisu2(value, this);
  }

  /** Finds the digits of `%.17g`. @returns false for an unusual size, and close to a tie */
  findAll(value: number): boolean {
    if (!this.scale(value)) return false;
    const nearest = Math.floor(this.rest + 0.5);
    this.setTail(nearest | 0);
    return Math.abs(nearest - this.rest) < 0.5 - REST_ERROR_BOUND;
  }

  /**
   * Writes the digits, with zeros before or after them as needed. Up to 8 more bytes change.
   * @param whole how many places precede the point; 0 or less for a number below 1
   * @returns the offset after them
   */
  write(dst: DataView, at: number, whole: number): number {
    const { count, head } = this;
    const from = whole >= count ? at : whole > 0 ? at + 1 : at + 2 - whole;
    for (let i = at; i < from; i += 4) dst.setInt32(i, FOUR_ZEROS, true);
    const first = (head / TAIL_UNIT) | 0;
    dst.setUint8(from, ZERO + first);
    writeEight(dst, from + 1, (head - first * TAIL_UNIT) | 0);
    if (count > HEAD_DIGITS) writeEight(dst, from + HEAD_DIGITS, this.tail);
    if (whole >= count) {
      for (let i = count; i < whole; i++) dst.setUint8(at + i, ZERO);
      return at + whole;
    }
    for (let i = at; i < at + whole; i++) dst.setUint8(i, dst.getUint8(i + 1));
    dst.setUint8(at + Math.max(whole, 1), POINT);
    return from + count;
  }

  /** Sets `head`, `rest` and `exponent`. @returns false if the size is not ordinary */
  private scale(value: number): boolean {
    if (!(value > ORDINARY_ABOVE && value < ORDINARY_BELOW)) return false;
    BITS.setFloat64(0, value, true);
    const magnitude = Math.floor(((BITS.getInt32(4, true) >> 20) - 1023) * LOG10_OF_2) | 0;
    let scale = Math.min(MAX_DIGITS - 1 - magnitude, SCALE_MAX);
    const excess = value * POWERS_OF_TEN[scale]! - HEAD_LIMIT * TAIL_UNIT;
    if (excess > 0 || (excess === 0 && productError(value, scale) > 0)) scale--;
    const product = value * POWERS_OF_TEN[scale]!;
    this.head = (product * (1 / TAIL_UNIT)) | 0;
    this.rest = product - this.head * TAIL_UNIT + productError(value, scale);
    this.exponent = -scale;
    return true;
  }

  /** @returns false if Grisu2 might choose other digits */
  private shorten(value: number): boolean {
    const { rest } = this;
    const reach = firstBit(value) * HALF_BIT * POWERS_OF_TEN[-this.exponent]!;
    const maxError = reach * GRISU_ERROR_BOUND;
    // The reach is above one half, so the nearest integer ends the loop.
    for (let zeros = 2; ; zeros--) {
      const unit = POWERS_OF_TEN[zeros]!;
      const nearest = Math.floor(rest * UNIT_INVERSES[zeros]! + 0.5) * unit;
      const distance = Math.abs(nearest - rest);
      if (distance > reach + maxError) continue;
      this.setTail(nearest | 0);
      return distance + maxError < reach && distance + maxError < unit / 2;
    }
  }

  /** Carries between the rounded `rest` and `head`, and counts the digits before the last zeros. */
  private setTail(rounded: number): void {
    const carry = rounded < 0 ? -1 : rounded >= TAIL_UNIT ? 1 : 0;
    let head = this.head + carry;
    const tail = rounded - carry * TAIL_UNIT;
    if (head === HEAD_LIMIT) {
      head = HEAD_LIMIT / 10;
      this.exponent++;
    }
    const count = tail === 0 ? HEAD_DIGITS - lastZeros(head) : MAX_DIGITS - lastZeros(tail);
    this.head = head;
    this.tail = tail;
    this.count = count;
    this.exponent += MAX_DIGITS - count;
  }
}

function lastZeros(n: number): number {
  let zeros = 0;
  for (let rest = n >>> 0; rest % 10 === 0; rest = (rest / 10) >>> 0) zeros++;
  return zeros;
}

function writeEight(dst: DataView, at: number, n: number): void {
  const upper = (n / 10_000) | 0;
  dst.setInt32(at, fourDigits(upper), true);
  dst.setInt32(at + 4, fourDigits((n - Math.imul(upper, 10_000)) | 0), true);
}

/** The characters of a number below 10,000. Multiplications and shifts divide by 100 and by 10. */
function fourDigits(n: number): number {
  const hundreds = Math.imul(n, 5243) >> 19;
  const pairs = hundreds | ((n - Math.imul(hundreds, 100)) << 16);
  const tens = (Math.imul(pairs, 103) >> 10) & 0xf000f;
  return tens | ((pairs - Math.imul(tens, 10)) << 8) | FOUR_ZEROS;
}
