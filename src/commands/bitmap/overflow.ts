/**
 * BITFIELD's OVERFLOW modes, which decide what happens to a value that does not fit its field.
 *
 *     WRAP  wraps around, like machine integers
 *     SAT   saturates at the minimum or maximum
 *     FAIL  leaves the field unchanged
 *
 * Values within ±2^53 are computed with numbers, all others with bigints.
 */

export type Overflow = 'WRAP' | 'SAT' | 'FAIL';

/** A field's type: `u8`, `i64`. */
export interface FieldType {
  readonly signed: boolean;
  readonly bits: number;
}

/**
 * Applies the overflow mode for a field of at most NUMBER_BITS.
 * @param value a safe integer
 * @returns the value to store, or NaN if it does not fit and the mode is FAIL
 */
export function fitNumber(value: number, type: FieldType, overflow: Overflow): number {
  const { signed, bits } = type;
  const max = 2 ** (signed ? bits - 1 : bits) - 1;
  const min = signed ? -max - 1 : 0;
  if (value >= min && value <= max) return value;
  if (overflow === 'FAIL') return Number.NaN;
  if (overflow === 'SAT') return value > max ? max : min;
  const unit = 2 ** bits;
  const wrapped = value % unit;
  if (wrapped > max) return wrapped - unit;
  return wrapped < min ? wrapped + unit : wrapped;
}

/** Like `fitNumber`, for any field and number. @returns undefined where `fitNumber` returns NaN */
export function fitExact(value: bigint, type: FieldType, overflow: Overflow): bigint | undefined {
  const { signed, bits } = type;
  const max = 2n ** BigInt(signed ? bits - 1 : bits) - 1n;
  const min = signed ? -max - 1n : 0n;
  if (value >= min && value <= max) return value;
  if (overflow === 'FAIL') return undefined;
  if (overflow === 'SAT') return value > max ? max : min;
  return signed ? BigInt.asIntN(bits, value) : BigInt.asUintN(bits, value);
}

/** Distance from a field's upper limit at which Redis's own check overflows. */
const CHECK_LIMIT = 2n ** 63n;

/**
 * Like `fitExact`, for the operand of SET. Redis treats two kinds of operand as too large: a
 * negative one for an unsigned field, and one so small that its distance to the maximum overflows
 * 64 bits.
 */
export function fitGivenExact(
  value: bigint,
  type: FieldType,
  overflow: Overflow,
): bigint | undefined {
  const { signed, bits } = type;
  const max = 2n ** BigInt(signed ? bits - 1 : bits) - 1n;
  const isTakenAsLarge = signed ? bits < 64 && max - value >= CHECK_LIMIT : value < 0n;
  if (isTakenAsLarge && overflow === 'SAT') return max;
  return fitExact(value, type, overflow);
}
