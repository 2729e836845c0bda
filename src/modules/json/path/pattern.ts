/**
 * Regular expressions in filters. RE2 runs in linear time, but a match cannot be interrupted. So
 * there are limits on the size of a pattern, and on that size times the length of the string.
 */

import type { RE2JS } from 're2js';
import type { Work } from '../../../datastructs/work.js';
import { CappedCache } from '../../../platform/capped-cache.js';
import { onDemand } from '../../../platform/on-demand.js';
import { regexSize } from '../../../text/regex-size.js';
import { STRING } from '../value/item.js';
import type { Json } from '../value/json.js';
import { type Budget, JsonError } from '../value/limits.js';
import { stringBytes } from '../value/scalars.js';
import { compileRegex } from './regex.js';

export type Reach = 'whole' | 'anywhere';

const MAX_PATTERN_SIZE = 1000;
const MAX_MATCH_COST = 200_000;
const COST_OF_A_STEP = 16;
/** Steps to compile one unit of a pattern's size. */
const COMPILE_STEPS = 20;
const MAX_KEPT = 16;

/** The compiled patterns of each running command. Null marks an invalid pattern. */
const COMPILED = new WeakMap<Budget, CappedCache<string, RE2JS | null>>();

/** A value that is not a string, or an invalid pattern, does not match. */
export function* matchesPattern(
  text: Json,
  pattern: Json,
  reach: Reach,
  budget: Budget,
): Work<boolean> {
  if (text.type !== STRING || pattern.type !== STRING) return false;
  checkSize(pattern.size);
  const regex = compiled(stringBytes(pattern).toString(), budget);
  if (regex === null) return false;
  const cost = regex.programSize() * text.count();
  if (cost > MAX_MATCH_COST)
    throw new JsonError(
      `ERR the size of the regular expression times the length of the string exceeds the limit of ${MAX_MATCH_COST}`,
    );
  if (budget.shouldYield(10 + Math.floor(cost / COST_OF_A_STEP))) yield;
  const matcher = regex.matcher(stringBytes(text).toString());
  return reach === 'whole' ? matcher.matches() : matcher.find();
}

function compiled(source: string, budget: Budget): RE2JS | null {
  const kept = COMPILED.get(budget) ?? new CappedCache<string, RE2JS | null>(MAX_KEPT);
  const regex = kept.get(source);
  if (regex !== undefined) return regex;
  const size = regexSize(source);
  checkSize(size);
  budget.spend(size * COMPILE_STEPS);
  COMPILED.set(budget, kept);
  return kept.offer(source, onDemand(compileRegex)(source));
}

function checkSize(size: number): void {
  if (size > MAX_PATTERN_SIZE)
    throw new JsonError(`ERR the regular expression exceeds the size limit of ${MAX_PATTERN_SIZE}`);
}
