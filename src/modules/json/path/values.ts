/**
 * Helpers for the operands of operators and functions. An operation that cannot be computed yields
 * no values, not an error.
 */

import type { Work } from '../../../datastructs/work.js';
import { v8Heap } from '../../../platform/v8-heap.js';
import { ARRAY, STRING } from '../value/item.js';
import { Cursor, type Json } from '../value/json.js';
import { type Budget, JsonError } from '../value/limits.js';
import {
  fitsInt64,
  isNumber,
  JSON_FALSE,
  JSON_TRUE,
  jsonNumber,
  numberOf,
} from '../value/scalars.js';
import type { Values } from './tree.js';

/** Above this many matches, the free heap is checked at intervals. */
const UNCHECKED_MATCHES = 1_000_000;
const CHECK_INTERVAL = 65_536;
/** The heap that a command may still need for each match, after it has found them all. */
const MATCH_BYTES = 300;
/** The heap size to assume on a runtime that does not report its limit. */
const USUAL_HEAP_BYTES = 2 * 1024 ** 3;

export const YES: Values = [JSON_TRUE];
export const NO: Values = [JSON_FALSE];

export function addMatch(matches: Json[], value: Json, budget: Budget): void {
  const count = matches.push(value);
  if (count % CHECK_INTERVAL === 0 && budget.limitsMatches) checkMatches(count);
}

export function checkMatches(count: number): void {
  if (count <= UNCHECKED_MATCHES) return;
  const heapBytes = Number.isFinite(v8Heap.limitBytes) ? v8Heap.limitBytes : USUAL_HEAP_BYTES;
  if (count * MATCH_BYTES > heapBytes - v8Heap.usedBytes())
    throw new JsonError(`ERR the path has more matches than fit into the heap (${count} so far)`);
}

export function newList(): Values {
  return Object.assign([], { isList: true as const });
}

export function isSeveral(values: Values): boolean {
  return values.length > 1 || values.isList === true;
}

export function single(values: Values): Json | undefined {
  return isSeveral(values) ? undefined : values[0];
}

export function singleNumber(values: Values): number | bigint | undefined {
  const value = single(values);
  return value !== undefined && isNumber(value) ? numberOf(value) : undefined;
}

export function numberResult(n: number | bigint | undefined): Values {
  if (n === undefined) return [];
  return (typeof n === 'bigint' ? fitsInt64(n) : Number.isFinite(n)) ? [jsonNumber(n)] : [];
}

/** The values themselves if there are several, or else the elements of the one array. */
export function* elementsOf(values: Values): Generator<Json> {
  if (isSeveral(values)) yield* values;
  else if (values[0]?.type === ARRAY) {
    const cursor = new Cursor(values[0]);
    for (let child = cursor.next(); child; child = cursor.next()) yield child;
  }
}

/** The number of children of a container, or of code points in a string. */
export function* lengthOf(value: Json, budget: Budget): Work<number | undefined> {
  if (value.type < STRING) return undefined;
  budget.spend(1, value.end - value.start);
  let length = value.count();
  if (value.isContainer) return length;
  for (const { bytes, start, end } of value.parts()) {
    for (let at = start; at < end; at++) if (bytes[at]! >> 6 === 2) length--;
    if (budget.shouldYield(1, end - start)) yield;
  }
  return length;
}
