/**
 * TS.MRANGE and TS.MREVRANGE in a cluster. A shard filters and aggregates its series, and sends:
 *
 *     Summary, then for each series: Packed, and the blocks of its rows
 *
 * With GROUPBY, a shard may send a partial reduction as the rows of a group's first series, and no
 * rows for the others. That gives one server's result only if the order of the values does not
 * matter on any shard, and no key is on two shards. Otherwise a second round fetches the series.
 */

import type { Split } from '../../../commands/declare/by-role.js';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import type { Shards } from '../../../server/api/cluster/fan-out.js';
import { Need, needsOf } from '../aggregate.js';
import { membersByValue, queryEach, type Result, replyRanges } from '../commands/by-labels.js';
import { PARTIAL_WIDTH, reducePartially } from '../commands/combine.js';
import { findSeries } from '../commands/filters.js';
import { type Grouping, parseRangeOfMany } from '../commands/label-options.js';
import type { RangeQuery } from '../commands/range-options.js';
import { Budget, type PackedRows, Rows } from '../commands/rows.js';
import type { Direction } from '../commands/scan.js';
import { STEP, sorted } from '../commands/steps.js';
import { mergeReports, type Reported, report } from './reported.js';

/** A sum of integers is exact, even if each of 16,384 shards contributes this much. */
const MAX_SHARD_SUM = 2 ** 53 / 16_384;

interface ShardRequest {
  readonly mayReduce: boolean;
}

interface Summary {
  /** What the shard's series have taken from its `Budget`. */
  readonly used: number;
  /** Whether it has checked that the reducer gives the same result for its values in any order. */
  readonly isOrderFree: boolean;
}

interface Packed extends Reported {
  readonly rows: PackedRows;
}

type Received = Reported & Result;

export function splitRanges(direction: Direction): Split<ShardRequest> {
  return {
    *part(call, { mayReduce }, { isForeign }) {
      const query = parseRangeOfMany(call.args, direction);
      const { filters, grouping, labelsOf, range } = query;
      const budget = new Budget();
      const found = yield* findSeries(call, filters, 'fails', isForeign);
      const each = yield* queryEach(call, found, query, budget);
      const isOrderFree = mayReduce && (yield* isFreeOfOrder(each, grouping!));
      const reduced = isOrderFree ? yield* reduceGroups(each, range, grouping!) : undefined;
      const items: (Summary | Packed | Float64Array)[] = [{ used: budget.used, isOrderFree }];
      for (const [i, result] of each.entries()) {
        const rows = reduced?.get(result) ?? result.rows;
        const labels = grouping
          ? result.labels.filter(([name]) => name === grouping.label)
          : labelsOf(result);
        items.push({ ...report(call, result.name, labels), rows: rows.pack() }, ...rows.blocks);
        if (i % STEP === 0) yield;
      }
      return items;
    },
    *coordinate(call, gather) {
      const query = parseRangeOfMany(call.args, direction);
      const { budget, merged } = yield* gather((shards) =>
        collect(call, shards, query.grouping !== undefined),
      );
      const each: Result[] = [];
      for (const name of yield* sorted(merged.keys()))
        if (each.push(merged.get(name)!) % STEP === 0) yield;
      yield* replyRanges(call, query, each, budget);
    },
  };
}

/** Sums are free of order if they are exact. Extremes are unless there is a -0, which ties with 0. */
function* isFreeOfOrder(each: readonly Result[], { reducer }: Grouping): Work<boolean> {
  const needs = needsOf(reducer);
  if (needs === 0) return true;
  let largestSum = 0;
  for (const { rows } of each) {
    let largest = 0;
    for (let row = 0; row < rows.length; row++) {
      const value = rows.get(row, 1);
      if (needs & Need.Sum ? Math.abs(value % 1) > 0 : Object.is(value, -0)) return false;
      if (Math.abs(value) > largest) largest = Math.abs(value);
      if ((row + 1) % (16 * STEP) === 0) yield;
    }
    largestSum += needs & Need.Squares ? largest * largest : largest;
    yield;
  }
  return (needs & Need.Sum) === 0 || largestSum < MAX_SHARD_SUM;
}

/** @returns the rows to send in place of a series's own, where that takes fewer numbers */
function* reduceGroups(
  each: readonly Result[],
  range: RangeQuery,
  { label, reducer }: Grouping,
): Work<Map<Result, Rows>> {
  const none = new Rows(2, new Budget());
  const reduced = new Map<Result, Rows>();
  for (const members of (yield* membersByValue(each, label)).values()) {
    const parts = members.map(({ rows }) => rows);
    const numbers = parts.reduce((sum, { length, width }) => sum + length * width, 0);
    const tooMany = Math.floor(numbers / PARTIAL_WIDTH);
    yield;
    if (parts.some(({ length }) => length >= tooMany)) continue;
    const count = Math.min(range.count, tooMany);
    const partial = yield* reducePartially(parts, { ...range, count }, reducer);
    if (partial.length === tooMany) continue;
    for (const [i, member] of members.entries()) {
      reduced.set(member, i === 0 ? partial : none);
      if (i % STEP === 0) yield;
    }
  }
  return reduced;
}

function* collect(
  call: Call,
  shards: Shards<ShardRequest>,
  mayReduce: boolean,
): Work<{ budget: Budget; merged: Map<string, Received> }> {
  const budget = new Budget();
  const received: Received[] = [];
  let isOrderFree = true;
  let hasPartials = false;
  for (const { items } of yield* shards.ask<Summary | Packed | Float64Array>({ mayReduce })) {
    for (const [i, item] of items.entries()) {
      if ('used' in item) {
        budget.check(item.used);
        budget.used += item.used;
        isOrderFree &&= item.isOrderFree;
      } else if ('rows' in item) {
        received.push({ ...item, rows: Rows.unpack(item.rows, budget) });
        hasPartials ||= mayReduce && item.rows.width === PARTIAL_WIDTH;
      } else received.at(-1)!.rows.blocks.push(item);
      if (i % STEP === 0) yield;
    }
  }
  const merged = yield* mergeReports(call, [{ items: received }], 'fails');
  if (!hasPartials || (isOrderFree && merged.size === received.length)) return { budget, merged };
  return yield* collect(call, shards, false);
}
