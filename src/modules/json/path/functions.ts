/** The functions of JSONPath, such as length() and sum(). `a.f(b)` means `f(a, b)`. */
import { ARRAY, OBJECT, STRING } from '../value/item.js';
import { Cursor, Json } from '../value/json.js';
import type { Budget } from '../value/limits.js';
import { detach, Rewriter } from '../value/rewriter.js';
import { doubleOf, isNumber } from '../value/scalars.js';
import { matchesPattern, type Reach } from './pattern.js';
import type { Operation, Values } from './tree.js';
import {
  addMatch,
  elementsOf,
  isSeveral,
  lengthOf,
  NO,
  newList,
  numberResult,
  single,
  singleNumber,
  YES,
} from './values.js';

const length: Operation = function* ([values = []], budget) {
  const value = single(values);
  const n = values.isList ? values.length : value && (yield* lengthOf(value, budget));
  return n === undefined ? [] : numberResult(BigInt(n));
};

const keys: Operation = function* ([values = []], budget) {
  let names: Values | undefined;
  for (const value of values) {
    if (budget.shouldYield(1)) yield;
    if (value.type !== OBJECT) continue;
    names ??= newList();
    for (const cursor = new Cursor(value); cursor.next();) {
      addMatch(names, cursor.name, budget);
      if (budget.shouldYield(1)) yield;
    }
  }
  return names ?? [];
};

const concat: Operation = function* (operands, budget) {
  const out = new Rewriter(Json.empty(STRING), budget);
  for (const value of operands.map(single)) {
    if (value?.type !== STRING) return [];
    for (const part of value.parts()) {
      out.addPiece(part);
      if (budget.shouldYield(1, part.count)) yield;
    }
  }
  return [out.finish()];
};

/** Several values are appended as one array. */
const append: Operation = function* ([values = [], more = []], budget) {
  if (more.length === 0 && !more.isList) return [];
  const all = newList();
  for (const value of single(values)?.type === ARRAY ? elementsOf(values) : values) {
    addMatch(all, value, budget);
    if (budget.shouldYield(1)) yield;
  }
  const array = new Rewriter(Json.empty(ARRAY), budget);
  for (const value of isSeveral(more) ? more : []) {
    array.add(detach(value));
    if (budget.shouldYield(1, value.size)) yield;
  }
  addMatch(all, single(more) ?? array.finish(), budget);
  return all;
};

function elementAt(values: Values, index: number | bigint | undefined, budget: Budget): Values {
  if (index === undefined) return [];
  const at = Math.trunc(Number(index));
  const element = isSeveral(values) ? values.at(at) : values[0]?.child(at, budget);
  return element === undefined ? [] : [element];
}

function ofNumber(compute: (n: number | bigint) => number | bigint): Operation {
  return ([values = []]) => {
    const n = singleNumber(values);
    return n === undefined ? [] : numberResult(compute(n));
  };
}

function rounding(round: (n: number) => number): Operation {
  return ofNumber((n) => (typeof n === 'bigint' ? n : BigInt(round(n))));
}

/** @returns undefined if there are no values, or one is not a number */
function* fold(
  values: Values,
  first: number,
  step: (result: number, n: number) => number,
  budget: Budget,
) {
  let result = first;
  let count = 0;
  for (const value of elementsOf(values)) {
    if (!isNumber(value)) return undefined;
    result = step(result, doubleOf(value));
    count++;
    if (budget.shouldYield(1)) yield;
  }
  return count === 0 ? undefined : { result, mean: result / count };
}

function aggregate(
  first: number,
  step: (result: number, n: number) => number,
  wanted: 'result' | 'mean' = 'result',
): Operation {
  return function* ([values = []], budget) {
    return numberResult((yield* fold(values, first, step, budget))?.[wanted]);
  };
}

const add = (a: number, b: number) => a + b;

/** The population standard deviation. */
const stddev: Operation = function* ([values = []], budget) {
  const all = yield* fold(values, 0, add, budget);
  const squares = all && (yield* fold(values, 0, (sum, n) => sum + (n - all.mean) ** 2, budget));
  return numberResult(squares && Math.sqrt(squares.mean));
};

function matching(reach: Reach): Operation {
  return function* (operands, budget) {
    const [text, pattern] = operands.map(single);
    return text && pattern && (yield* matchesPattern(text, pattern, reach, budget)) ? YES : NO;
  };
}

/** Keyed by name and number of operands. */
const FUNCTIONS: Readonly<Record<string, Operation>> = {
  'length/1': length,
  'count/1': ([values = []]) => numberResult(BigInt(values.length)),
  'value/1': ([values = []]) => (values.length === 1 ? [...values] : []),
  'keys/1': keys,
  'match/2': matching('whole'),
  'search/2': matching('anywhere'),
  'abs/1': ofNumber((n) => (n < 0 || Object.is(n, -0) ? -n : n)),
  'ceiling/1': rounding(Math.ceil),
  'floor/1': rounding(Math.floor),
  'first/1': ([values = []], budget) => elementAt(values, 0, budget),
  'last/1': ([values = []], budget) => elementAt(values, -1, budget),
  'index/2': ([values = [], index = []], budget) => elementAt(values, singleNumber(index), budget),
  'min/1': aggregate(Number.POSITIVE_INFINITY, Math.min),
  'max/1': aggregate(Number.NEGATIVE_INFINITY, Math.max),
  'sum/1': aggregate(0, add),
  'avg/1': aggregate(0, add, 'mean'),
  'stddev/1': stddev,
  'append/2': append,
};

/** An unknown function, or one with the wrong number of operands, yields no values. */
export function functionNamed(name: string, operands: number): Operation {
  if (name === 'concat' && operands > 0) return concat;
  return FUNCTIONS[`${name}/${operands}`] ?? (() => []);
}
