/**
 * Combines the rows that several series have for the same timestamp: a join for TS.NRANGE, and a
 * reduction for GROUPBY.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Aggregator } from '../../../server/config/types/timeseries.js';
import { Aggregate, Need, needsOf } from '../aggregate.js';
import type { Time } from '../time.js';
import type { RangeQuery } from './range-options.js';
import { Budget, Rows } from './rows.js';
import { merge } from './steps.js';

/**
 * The numbers in a row of a partial reduction: the timestamp, the counts of numbers and of NaNs, and
 * then either the minimum and maximum, or the sum and the sum of squares.
 */
export const PARTIAL_WIDTH = 5;

interface Combiner {
  readonly values: number;
  take(part: number, row: number): void;
  /** Pushes the values of one row, and resets the combiner. */
  finish(result: Rows): void;
}

function* combine(
  parts: readonly Rows[],
  { count, direction }: RangeQuery,
  combiner: Combiner,
  budget = parts[0]!.budget,
): Work<Rows> {
  const result = new Rows(1 + combiner.values, budget);
  let time: Time = -1;
  const finish = () => {
    if (time < 0 || result.length >= count) return;
    result.pushTime(time);
    combiner.finish(result);
  };
  yield* merge(
    parts.map(({ length }) => length),
    (part, row) => (direction > 0 ? parts[part]!.time(row) : -parts[part]!.time(row)),
    (part, row) => {
      const next = parts[part]!.time(row);
      if (next !== time) finish();
      time = next;
      combiner.take(part, row);
    },
  );
  finish();
  return result;
}

/** Joins the series as columns, with NaN where a series has no sample. */
export function joinRows(parts: readonly Rows[], query: RangeQuery): Work<Rows> {
  const taken = parts.map(() => -1);
  return combine(parts, query, {
    values: parts.reduce((sum, { width }) => sum + width - 1, 0),
    take(part, row) {
      taken[part] = row;
    },
    finish(result) {
      for (const [i, rows] of parts.entries())
        for (let column = 1; column < rows.width; column++)
          result.push(taken[i]! < 0 ? Number.NaN : rows.get(taken[i]!, column));
      taken.fill(-1);
    },
  });
}

/** @param parts the rows of series, or of partial reductions */
export function reduceRows(
  parts: readonly Rows[],
  query: RangeQuery,
  reducer: Aggregator,
): Work<Rows> {
  const taken = new Aggregate(needsOf(reducer));
  return combine(parts, query, {
    values: 1,
    take(part, row) {
      const rows = parts[part]!;
      if (rows.width === PARTIAL_WIDTH) addPartial(taken, rows, row);
      else taken.add(0, rows.get(row, 1));
    },
    finish(result) {
      result.push(reducer === 'sum' && taken.count === 0 ? Number.NaN : taken.result(reducer));
      taken.clear();
    },
  });
}

/** Reduces some series of a group, for `reduceRows` to complete. */
export function reducePartially(
  parts: readonly Rows[],
  query: RangeQuery,
  reducer: Aggregator,
): Work<Rows> {
  const needs = needsOf(reducer);
  const taken = new Aggregate(needs);
  const combiner: Combiner = {
    values: PARTIAL_WIDTH - 1,
    take: (part, row) => taken.add(0, parts[part]!.get(row, 1)),
    finish(result) {
      result.push(taken.count);
      result.push(taken.nans);
      result.push(needs & Need.Extremes ? taken.min : taken.sum);
      result.push(needs & Need.Extremes ? taken.max : taken.squares);
      taken.clear();
    },
  };
  return combine(parts, query, combiner, new Budget());
}

/** Applies both meanings of the last two columns. The reducer reads only the right one. */
function addPartial(taken: Aggregate, rows: Rows, row: number): void {
  const third = rows.get(row, 3);
  const fourth = rows.get(row, 4);
  taken.count += rows.get(row, 1);
  taken.nans += rows.get(row, 2);
  taken.sum += third;
  taken.squares += fourth;
  if (third < taken.min) taken.min = third;
  if (fourth > taken.max) taken.max = fourth;
}
