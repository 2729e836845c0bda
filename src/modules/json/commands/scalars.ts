/** JSON.NUMINCRBY, NUMMULTBY, NUMPOWBY, STRAPPEND and TOGGLE. */

import type { Call } from '../../../server/api/call.js';
import { DOUBLE_SAFE_DIGITS } from '../../../text/int64.js';
import { UINT64_MAX } from '../../../text/uint64.js';
import { ARRAY, BOOLEAN, DOUBLE, INTEGER, STRING } from '../value/item.js';
import { Cursor, Json } from '../value/json.js';
import type { Budget } from '../value/limits.js';
import { detach, joinStrings } from '../value/rewriter.js';
import {
  doubleOf,
  doubleText,
  fitsInt64,
  isNumber,
  isTrue,
  jsonBoolean,
  jsonDigits,
  jsonNumber,
  numberOf,
} from '../value/scalars.js';
import { checkCount, hasResp3Shapes, parserAt, pathAt } from './arguments.js';
import { BAD_NUMBER, NO_BOOLEAN, NO_NUMBER, NOT_FINITE, OVERFLOW, wrongValue } from './errors.js';
import { replyEach, resize, update } from './write.js';

type Numeric = number | bigint;

interface Operand {
  readonly exact: Numeric;
  /** The same value, if it is an integer that is exact as a double. */
  readonly small: number | undefined;
}

interface Arithmetic {
  ofDoubles(a: number, b: number): number;
  ofIntegers(a: bigint, b: bigint): bigint;
  /** Whether `ofDoubles` is exact when its operands and its result are safe integers. */
  readonly isExact: boolean;
}

function compute(
  arithmetic: Arithmetic,
  a: Numeric,
  b: Numeric,
  isUnsigned: () => boolean,
): Numeric {
  if (
    typeof a === 'bigint' &&
    typeof b === 'bigint' &&
    ((fitsInt64(a) && fitsInt64(b)) || isUnsigned())
  ) {
    const exact = arithmetic.ofIntegers(a, b);
    if (fitsInt64(exact) || (exact > 0n && exact <= UINT64_MAX && isUnsigned())) return exact;
    throw OVERFLOW;
  }
  const result = arithmetic.ofDoubles(Number(a), Number(b));
  if (!Number.isFinite(result)) throw NOT_FINITE;
  return result;
}

/** In an array of only non-negative integers, Redis computes with unsigned 64-bit integers. */
function isUnsignedArray(parent: Json, budget: Budget): boolean {
  if (parent.type !== ARRAY) return false;
  const cursor = new Cursor(parent);
  for (let child = cursor.next(); child; child = cursor.next()) {
    budget.spend(1);
    if (child.type !== INTEGER || doubleOf(child) < 0) return false;
  }
  return true;
}

function computing(arithmetic: Arithmetic, start?: Json): (call: Call) => void {
  const seed = start && { value: start, height: 0 };
  return (call) => {
    const { args, reply } = call;
    const path = pathAt(args, 2);
    const isTyped = hasResp3Shapes(call);
    let operand: Operand | undefined;
    let unsigned: Map<Json, boolean> | undefined;
    const isAmongUnsigned = ({ parent }: Json, budget: Budget): boolean => {
      if (parent === undefined) return false;
      unsigned ??= new Map();
      return unsigned.getOrInsertComputed(parent, () => isUnsignedArray(parent, budget));
    };
    const results = update(call, path, {
      seed,
      fits: isNumber,
      noMatch: isTyped ? undefined : NO_NUMBER,
      change(value, budget, match) {
        operand ??= operandOf(call);
        const small = smallResult(arithmetic, value, operand);
        if (small !== undefined) return [jsonDigits(INTEGER, small), small];
        const result = compute(arithmetic, numberOf(value), operand.exact, () =>
          isAmongUnsigned(match, budget),
        );
        const text = typeof result === 'number' ? doubleText(result) : String(result);
        return [jsonDigits(typeof result === 'number' ? DOUBLE : INTEGER, text), text];
      },
    });
    if (isTyped)
      replyEach(call, { isLegacy: false }, results, (text) =>
        /[.e]/.test(text) || !fitsInt64(BigInt(text))
          ? reply.double(Number(text))
          : reply.int64(BigInt(text)),
      );
    else if (path.isLegacy) replyEach(call, path, results, (text) => reply.bulkText(text));
    else reply.bulkText(`[${results.map((text) => text ?? 'null').join()}]`);
  };
}

function operandOf({ args }: Call): Operand {
  const value = parserAt(args, 3).parse();
  if (!isNumber(value)) throw BAD_NUMBER;
  return { exact: numberOf(value), small: smallInteger(value) };
}

function smallInteger(value: Json): number | undefined {
  return value.type === INTEGER && value.size <= DOUBLE_SAFE_DIGITS ? doubleOf(value) : undefined;
}

/** The fast path for safe integers, without bigints. @returns the text of the result */
function smallResult(arithmetic: Arithmetic, value: Json, { small }: Operand): string | undefined {
  const n = smallInteger(value);
  if (!arithmetic.isExact || n === undefined || small === undefined) return undefined;
  const result = arithmetic.ofDoubles(n, small);
  return Number.isSafeInteger(result) ? String(result) : undefined;
}

export const numincrby = computing(
  {
    ofDoubles: (a, b) => a + b,
    ofIntegers: (a, b) => a + b,
    isExact: true,
  },
  jsonNumber(0n),
);
export const nummultby = computing({
  ofDoubles: (a, b) => a * b,
  ofIntegers: (a, b) => a * b,
  isExact: true,
});
export const numpowby = computing({
  isExact: false,
  ofDoubles: (a, b) => a ** b,
  ofIntegers(a, b) {
    if (b < 0n) throw OVERFLOW;
    // With an exponent above 64, only the powers of -1, 0 and 1 fit, and those depend only on its
    // parity.
    return a ** (b > 64n ? 64n + (b % 2n) : b);
  },
});

export function strappend(call: Call): void {
  const { args } = call;
  checkCount(call, 3, 4);
  let tail: Json | undefined;
  const path = pathAt(args, args.count === 4 ? 2 : args.count);
  resize(
    call,
    path,
    STRING,
    { seed: { value: Json.empty(STRING), height: 0 } },
    (value, budget) => {
      tail ??= detach(parserAt(args, args.count - 1).parse());
      if (tail.type !== STRING) throw wrongValue(STRING);
      return joinStrings(value, tail, budget);
    },
  );
}

export function toggle(call: Call): void {
  const { args, reply } = call;
  const path = pathAt(args, 2);
  const results = update(call, path, {
    fits: (value) => value.type === BOOLEAN,
    noMatch: NO_BOOLEAN,
    change: (value) => [jsonBoolean(!isTrue(value)), !isTrue(value)],
  });
  replyEach(call, path, results, (now) =>
    path.isLegacy ? reply.bulkText(String(now)) : reply.int(Number(now)),
  );
}
