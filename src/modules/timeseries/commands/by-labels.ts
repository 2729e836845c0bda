/**
 * The commands that select series by label: TS.MRANGE, MREVRANGE, MGET, QUERYINDEX and QUERYLABELS.
 * They run as long reads, and each series is read in the state that it has when the command reaches
 * it, if it still matches then. In a cluster, ../cluster/ runs the same steps: it reads on the
 * shards, and replies on the coordinator.
 */

import { replyFields } from '../../../commands/reply-fields.js';
import { atOnce, type Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import type { Sample } from '../aggregate.js';
import type { Labelled } from '../label-index.js';
import { peekSeries, seriesAt } from '../series.js';
import { reduceRows } from './combine.js';
import { findSeries, type Match, visitSeries } from './filters.js';
import {
  type GetQuery,
  type Grouping,
  type LabelsQuery,
  parseGetMany,
  parseQueryIndex,
  parseQueryLabels,
  parseRangeOfMany,
  type RangesQuery,
} from './label-options.js';
import { openSample } from './lookup.js';
import { queryRows } from './query.js';
import type { RangeQuery } from './range-options.js';
import { isQuick, lastSample, rowsOf, scanOf } from './read.js';
import {
  beginEntry,
  beginNamed,
  replyInSteps,
  replyLabels,
  replyRows,
  replySample,
} from './reply.js';
import { Budget, type Rows } from './rows.js';
import type { Direction } from './scan.js';
import { STEP, sorted } from './steps.js';

/** Writing a series's name and labels costs about as much as writing this many numbers. */
const ITEMS_OF_SERIES = 16;

/** The rows of a series, or of a group of them. */
export interface Result extends Labelled {
  readonly name: string;
  readonly rows: Rows;
  /** For a group: extra fields of the RESP3 reply. */
  readonly notes?: readonly Record<string, readonly string[]>[];
}

export interface Latest extends Labelled {
  readonly sample: Sample | undefined;
}

export function* queryIndex(call: Call): Work {
  const names: string[] = [];
  yield* visitSeries(call, parseQueryIndex(call.args), 'is left out', ({ name }) =>
    names.push(name),
  );
  yield* replyTexts(call, names);
}

export function* queryLabels(call: Call): Work {
  const query = parseQueryLabels(call.args);
  const found = yield* findSeries(call, query.filters, 'is left out');
  yield* replyTexts(call, yield* labelTexts(found.values(), query));
}

/** The distinct names of these series' labels, or the distinct values of one label. */
export function* labelTexts(all: Iterable<Labelled>, { wanted }: LabelsQuery): Work<Set<string>> {
  const texts = new Set<string>();
  let seen = 0;
  for (const { labels } of all) {
    for (const [name, value] of labels) {
      if (wanted === undefined) texts.add(name);
      else if (name === wanted) texts.add(value);
      if (++seen % STEP === 0) yield;
    }
  }
  return texts;
}

export function* replyTexts(call: Call, unsorted: Iterable<string>): Work {
  const texts = yield* sorted(unsorted);
  yield* replyInSteps(call, texts.length, function* (reply) {
    reply.set(texts.length);
    for (let i = 0; i < texts.length; i++) {
      reply.bulkText(texts[i]!);
      if (i % STEP === 0) yield;
    }
  });
}

export function* getMany(call: Call): Work {
  const query = parseGetMany(call.args);
  const found = yield* findSeries(call, query.filters, 'fails');
  yield* replyLatest(call, query, yield* latestOfEach(call, found, query));
}

export function* latestOfEach(
  call: Call,
  found: Map<string, Match>,
  { needsLabels, withLatest }: GetQuery,
): Work<Map<string, Latest>> {
  const each = new Map<string, Latest>();
  let seen = 0;
  for (const [name, match] of found) {
    if (withLatest || ++seen % STEP === 0) yield;
    const series = peekSeries(call.db, match.entryIn(call.db));
    if (series === undefined) continue;
    const sample = (withLatest ? openSample(call, series) : undefined) ?? lastSample(series);
    each.set(name, { labels: needsLabels ? series.labels : [], sample });
  }
  return each;
}

export function* replyLatest(
  call: Call,
  { labelsOf }: GetQuery,
  each: ReadonlyMap<string, Latest>,
): Work {
  const names = yield* sorted(each.keys());
  yield* replyInSteps(call, ITEMS_OF_SERIES * names.length, function* (reply) {
    beginNamed(reply, names.length);
    for (const name of names) {
      const latest = each.get(name)!;
      beginEntry(reply, name, 2);
      replyLabels(reply, labelsOf(latest));
      replySample(reply, latest.sample);
      yield;
    }
  });
}

export function* rangeOfMany(call: Call, direction: Direction): Work {
  const query = parseRangeOfMany(call.args, direction);
  const budget = new Budget();
  const found = yield* findSeries(call, query.filters, 'fails');
  yield* replyRanges(call, query, yield* queryEach(call, found, query, budget), budget);
}

/** @param each the series, sorted by name */
export function* replyRanges(
  call: Call,
  { grouping, labelsOf, leastRows, range }: RangesQuery,
  each: readonly Result[],
  budget: Budget,
): Work {
  const results = grouping
    ? yield* group(call, each, range, grouping)
    : each.filter(({ rows }) => rows.length >= leastRows);
  const seriesNotes = [{ aggregators: range.aggregation?.aggregators[0] ?? [] }];
  yield* replyInSteps(call, budget.used + ITEMS_OF_SERIES * each.length, function* (reply) {
    beginNamed(reply, results.length);
    for (const result of results) {
      const notes = reply.resp3 ? (result.notes ?? seriesNotes) : [];
      beginEntry(reply, result.name, 2 + notes.length);
      replyLabels(reply, labelsOf(result));
      for (const note of notes) replyFields(reply, note);
      yield* replyRows(reply, result.rows);
      yield;
    }
  });
}

export function* queryEach(
  call: Call,
  found: Map<string, Match>,
  { needsLabels, range }: RangesQuery,
  budget: Budget,
): Work<Result[]> {
  const results: Result[] = [];
  for (const name of yield* sorted(found.keys())) {
    yield;
    const e = found.get(name)!.entryIn(call.db);
    const series = peekSeries(call.db, e);
    if (series === undefined) continue;
    const labels = needsLabels ? series.labels : [];
    const rows = isQuick(series, range)
      ? atOnce(queryRows(scanOf(call, series, range), range, budget))
      : yield* rowsOf(call, seriesAt(call.db, e)!, range, budget);
    results.push({ name, labels, rows });
  }
  return results;
}

/** Groups series by the value of a label, and omits those without that label. */
export function* membersByValue(
  each: readonly Result[],
  label: string,
): Work<Map<string, Result[]>> {
  const byValue = new Map<string, Result[]>();
  for (const result of each) {
    const value = result.labels.find(([name]) => name === label)?.[1];
    if (value !== undefined && !byValue.get(value)?.push(result)) byValue.set(value, [result]);
    yield;
  }
  return byValue;
}

function* group(
  call: Call,
  each: readonly Result[],
  query: RangeQuery,
  { label, reducer }: Grouping,
): Work<Result[]> {
  const byValue = yield* membersByValue(each, label);
  const groups: Result[] = [];
  for (const value of yield* sorted(byValue.keys())) {
    const members = byValue.get(value)!;
    const sources = members.map(({ name }) => name);
    const labels: [string, string][] = [[label, value]];
    if (!call.reply.resp3) labels.push(['__reducer__', reducer], ['__source__', sources.join(',')]);
    const rows = yield* reduceRows(
      members.map((member) => member.rows),
      query,
      reducer,
    );
    groups.push({
      name: `${label}=${value}`,
      labels,
      rows,
      notes: [{ reducers: [reducer] }, { sources }],
    });
    yield;
  }
  return groups;
}
