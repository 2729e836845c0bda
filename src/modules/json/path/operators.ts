/**
 * The operators of JSONPath. An operand can be several values; a relation then holds if it holds
 * for any of them.
 */

import type { Work } from '../../../datastructs/work.js';
import { isEqual, orderOf } from '../value/compare.js';
import { ARRAY, BOOLEAN } from '../value/item.js';
import type { Json } from '../value/json.js';
import type { Budget } from '../value/limits.js';
import { doubleOf, fitsInt64, isNumber, isTrue } from '../value/scalars.js';
import { matchesPattern } from './pattern.js';
import type { Operation, Values } from './tree.js';
import { elementsOf, lengthOf, NO, numberResult, singleNumber, YES } from './values.js';

type Relation = (operands: Values[], budget: Budget) => Work<Values>;

/** The steps for reading two numbers and writing one. */
const ARITHMETIC_STEPS = 5;

function anyPair(holds: (a: Json, b: Json, budget: Budget) => Work<boolean>): Relation {
  return function* (operands, budget) {
    for (const a of operands[0]!) {
      for (const b of operands[1]!) {
        if (budget.shouldYield(1)) yield;
        if (yield* holds(a, b, budget)) return YES;
      }
    }
    return NO;
  };
}

function not(relation: Relation): Relation {
  return function* (operands, budget) {
    return (yield* relation(operands, budget)) === YES ? NO : YES;
  };
}

function ordered(holds: (order: number) => boolean): Relation {
  return anyPair(function* (a, b, budget) {
    return holds(yield* orderOf(a, b, budget));
  });
}

function* isOneOf(value: Json, others: Values, budget: Budget): Work<boolean> {
  if (budget.shouldYield(2)) yield;
  for (const other of elementsOf(others)) if (yield* isEqual(value, other, budget)) return true;
  return false;
}

const isIn: Relation = function* ([left, right], budget) {
  for (const value of left!) if (yield* isOneOf(value, right!, budget)) return YES;
  return NO;
};

/**
 * A set relation, decided by how many elements of the left array are in the right one, and how many
 * are not.
 */
function ofSets(holds: (found: number, missing: number) => boolean): Relation {
  return function* ([left, right], budget) {
    for (const set of setsOf(left!)) {
      const counts: [number, number] = [0, 0];
      if (budget.shouldYield(2)) yield;
      for (const value of elementsOf(set))
        counts[(yield* isOneOf(value, right!, budget)) ? 0 : 1]++;
      if (holds(...counts)) return YES;
    }
    return NO;
  };
}

function* setsOf(values: Values): Generator<Values> {
  if (values.isList) yield values;
  else for (const value of values) if (value.type === ARRAY) yield [value];
}

function ofLength(holds: (length: number, right: Json) => boolean): Relation {
  const ofValues = anyPair(function* (a, b, budget) {
    const length = yield* lengthOf(a, budget);
    return length !== undefined && holds(length, b);
  });
  return function* ([left, right], budget) {
    if (!left!.isList) return yield* ofValues([left!, right!], budget);
    return right!.length === 1 && holds(left!.length, right![0]!) ? YES : NO;
  };
}

const differs = anyPair(function* (a, b, budget) {
  return !(yield* isEqual(a, b, budget));
});
const intersects = ofSets((found) => found > 0);
const hasSize = ofLength((length, n) => isNumber(n) && Math.trunc(doubleOf(n)) === length);

export const RELATIONS: Readonly<Record<string, Operation>> = {
  '==': anyPair(isEqual),
  '!=': (operands, budget) =>
    operands.some(({ length }) => length === 0) ? YES : differs(operands, budget),
  '<': ordered((order) => order < 0),
  '<=': ordered((order) => order <= 0),
  '>': ordered((order) => order > 0),
  '>=': ordered((order) => order >= 0),
  '=~': anyPair((text, pattern, budget) => matchesPattern(text, pattern, 'anywhere', budget)),
  in: isIn,
  nin: not(isIn),
  subsetof: ofSets((_, missing) => missing === 0),
  anyof: intersects,
  noneof: not(intersects),
  size: hasSize,
  sizeof: hasSize,
  empty: ofLength((length, wanted) => wanted.type === BOOLEAN && isTrue(wanted) === (length === 0)),
};

/** The result of two integers stays an integer while it fits in 64 bits. */
function arithmetic(
  ofDoubles: (a: number, b: number) => number,
  ofIntegers?: (a: bigint, b: bigint) => bigint | undefined,
): Operation {
  return (operands, budget) => {
    budget.spend(ARITHMETIC_STEPS);
    const [a, b] = operands.map(singleNumber);
    if (a === undefined || b === undefined) return [];
    const exact = typeof a === 'bigint' && typeof b === 'bigint' ? ofIntegers?.(a, b) : undefined;
    return numberResult(
      exact !== undefined && fitsInt64(exact) ? exact : ofDoubles(Number(a), Number(b)),
    );
  };
}

export const ARITHMETIC: Readonly<Record<string, Operation>> = {
  '+': arithmetic(
    (a, b) => a + b,
    (a, b) => a + b,
  ),
  '-': arithmetic(
    (a, b) => a - b,
    (a, b) => a - b,
  ),
  '*': arithmetic(
    (a, b) => a * b,
    (a, b) => a * b,
  ),
  '/': arithmetic((a, b) => a / b),
  '%': arithmetic(
    (a, b) => a % b,
    (a, b) => (b === 0n ? undefined : a % b),
  ),
};

function times(factor: Values): Operation {
  return ([operand], budget) => ARITHMETIC['*']!([operand!, factor], budget);
}

export const SIGNS: Readonly<Record<string, Operation>> = {
  '+': times(numberResult(1n)),
  '-': times(numberResult(-1n)),
};
