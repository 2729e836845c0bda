/**
 * Exact timestamps and durations of up to 64 bits.
 *
 * A `Time` is a number if it is a safe integer, and a bigint otherwise. Each value has one form, so
 * `===`, `<` and sets work on both. Arithmetic goes through the functions here, which create no
 * bigint for safe integers.
 *
 * Loops over samples never see a bigint. Time is divided into epochs of 2^53 (104 days of
 * nanoseconds), and all samples of a chunk are in one epoch:
 *
 *     time = epoch * 2^53 + offset        the chunk stores the epoch, and each sample its offset
 *
 * An offset is exact as a double. In epoch 0 it is the timestamp itself.
 */
import { INT64_MAX, narrow } from '../../text/int64.js';

export type Time = number | bigint;

export const MAX_TIMESTAMP: Time = INT64_MAX;
const OFFSET_BITS = 53n;
const OFFSET_MASK = (1n << OFFSET_BITS) - 1n;

export function plus(a: Time, b: Time): Time {
  if (typeof a === 'number' && typeof b === 'number' && Math.abs(a + b) <= Number.MAX_SAFE_INTEGER)
    return a + b;
  return narrow(BigInt(a) + BigInt(b));
}

export function minus(a: Time, b: Time): Time {
  if (typeof a === 'number' && typeof b === 'number' && Math.abs(a - b) <= Number.MAX_SAFE_INTEGER)
    return a - b;
  return narrow(BigInt(a) - BigInt(b));
}

/** The remainder of `a / b`, from 0 to `b - 1` even if `a` is negative. */
export function modulo(a: Time, b: Time): Time {
  const rest =
    typeof a === 'number' && typeof b === 'number' ? a % b : narrow(BigInt(a) % BigInt(b));
  return rest < 0 ? plus(rest, b) : rest;
}

/** `a / b`, rounded toward zero. */
export function quotient(a: Time, b: Time): Time {
  if (typeof a === 'number' && typeof b === 'number') return (a - (a % b)) / b;
  return narrow(BigInt(a) / BigInt(b));
}

export const earlier = (a: Time, b: Time): Time => (a < b ? a : b);
export const later = (a: Time, b: Time): Time => (a > b ? a : b);

/** `to - from` as the nearest double, for weighting values. */
export function elapsed(from: Time, to: Time): number {
  if (typeof from === 'number' && typeof to === 'number') return to - from;
  return Number(BigInt(to) - BigInt(from));
}

export function epochOf(time: Time): number {
  return typeof time === 'number' ? 0 : Number(time >> OFFSET_BITS);
}

export function offsetOf(time: Time): number {
  return typeof time === 'number' ? time : Number(time & OFFSET_MASK);
}

export function timeOf(epoch: number, offset: number): Time {
  return epoch === 0 ? offset : (BigInt(epoch) << OFFSET_BITS) + BigInt(offset);
}

/**
 * A bound to compare the offsets of an epoch with. It is exact for a time within the epoch, and
 * below or above all offsets for any other time.
 */
export function boundIn(epoch: number, time: Time): number {
  const own = epochOf(time);
  return own === epoch ? offsetOf(time) : (own - epoch) * Number.POSITIVE_INFINITY;
}
