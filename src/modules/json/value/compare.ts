/** Equality and ordering of JSON values. */
import { compareBytes, sameBytes } from '../../../datastructs/memory/move-bytes.js';
import type { Work } from '../../../datastructs/work.js';
import { ARRAY, INTEGER, STRING } from './item.js';
import { Cursor, type Json, NO_BYTES } from './json.js';
import type { Budget } from './limits.js';
import { doubleOf, isNumber, isTrue, numberOf, unescaped } from './scalars.js';

/** Deep equality. The order of members does not matter, and an integer never equals a double. */
export function* isSame(a: Json, b: Json, budget: Budget): Work<boolean> {
  if (budget.shouldYield(1, a.end - a.start + b.end - b.start)) yield;
  if (a.type !== b.type) return false;
  if (!a.isContainer && a.big === undefined && b.big === undefined)
    return a.size === b.size && sameBytes(a.bytes, a.start, b.bytes, b.start, a.size);
  if (a.count() !== b.count()) return false;
  if (a.type === STRING) return (yield* orderOfStrings(a, b, budget)) === 0;
  const ours = new Cursor(a);
  const theirs = new Cursor(b);
  for (let child = ours.next(); child; child = ours.next()) {
    const other = a.type === ARRAY ? theirs.next() : b.child(ours.name, budget);
    if (other === undefined || !(yield* isSame(child, other, budget))) return false;
  }
  return true;
}

/** Like `isSame`, but 1 equals 1.0. */
export function* isEqual(a: Json, b: Json, budget: Budget): Work<boolean> {
  if (!isNumber(a) || !isNumber(b)) return yield* isSame(a, b, budget);
  if (budget.shouldYield(1)) yield;
  return orderOfNumbers(a, b) === 0;
}

/** @returns a negative number, 0 or a positive number; NaN for values that have no order */
export function* orderOf(a: Json, b: Json, budget: Budget): Work<number> {
  if (isNumber(a) && isNumber(b)) return orderOfNumbers(a, b);
  if (a.type !== b.type || a.isContainer) return Number.NaN;
  if (a.type === STRING) return yield* orderOfStrings(a, b, budget);
  return Number(isTrue(a)) - Number(isTrue(b));
}

function orderOfNumbers(a: Json, b: Json): number {
  const difference = doubleOf(a) - doubleOf(b);
  if (difference !== 0 || a.type !== INTEGER || b.type !== INTEGER) return difference;
  return Number(BigInt(numberOf(a)) - BigInt(numberOf(b)));
}

function* orderOfStrings(a: Json, b: Json, budget: Budget): Work<number> {
  const ours = a.parts();
  const theirs = b.parts();
  let x: Buffer = NO_BYTES;
  let y: Buffer = NO_BYTES;
  for (let i = 0, k = 0; ;) {
    if (x.length === 0 && i < ours.length) x = unescaped(ours[i++]!);
    if (y.length === 0 && k < theirs.length) y = unescaped(theirs[k++]!);
    if (budget.shouldYield(5, x.length + y.length)) yield;
    const length = Math.min(x.length, y.length);
    if (length === 0) return x.length - y.length;
    const order = compareBytes(x, 0, length, y, 0, length);
    if (order !== 0) return order;
    x = x.subarray(length);
    y = y.subarray(length);
  }
}
