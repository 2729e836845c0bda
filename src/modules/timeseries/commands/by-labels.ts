/**
 * The commands that select series by label: TS.MRANGE, MREVRANGE, MGET, QUERYINDEX and QUERYLABELS.
 * They run as long reads, and each series is read in the state that it has when the command reaches
 * it.
 */

import { arityError } from '../../../commands/declare/keywords.js';
import { replyFields } from '../../../commands/reply-fields.js';
import type { Work } from '../../../datastructs/work.js';
import type { Args } from '../../../resp/args.js';
import type { Call } from '../../../server/api/call.js';
import { AGGREGATORS, type Aggregator } from '../../../server/config/types/timeseries.js';
import { lowerAscii } from '../../../text/ascii-case.js';
import type { LabelFilter, Labelled } from '../label-index.js';
import type { Series } from '../series.js';
import { afterKeyword, failure, wordAt } from './arguments.js';
import { reduceRows } from './combine.js';
import { findSeries, parseFilters } from './filters.js';
import { openSample } from './lookup.js';
import { queryRows } from './query.js';
import { parseRange, type RangeQuery } from './range-options.js';
import { lastSample, scanOf } from './read.js';
import {
  beginEntry,
  beginNamed,
  replyInSteps,
  replyLabels,
  replyRows,
  replySample,
  type ShownLabel,
} from './reply.js';
import { Budget, type Rows } from './rows.js';
import type { Direction } from './scan.js';
import { STEP, sorted } from './steps.js';

const MAX_SELECTED_LABELS = 50;
/** Writing a series's name and labels costs about as much as writing this many numbers. */
const ITEMS_OF_SERIES = 16;
const REDUCERS = AGGREGATORS.filter((name) => !['first', 'last', 'twa'].includes(name));
/** The keywords that end a list of labels or filters. */
const OPTIONS =
  'WITHLABELS SELECTED_LABELS AGGREGATION ALIGN COUNT EXCLUDEEMPTY FILTER FILTER_BY_TS FILTER_BY_VALUE GROUPBY LATEST REDUCE'.split(
    ' ',
  );

interface Grouping {
  readonly label: string;
  readonly reducer: Aggregator;
}

/** A series, or a group of them. */
interface Result extends Labelled {
  readonly name: string;
  readonly rows: Rows;
  /** Extra fields of the RESP3 reply. */
  readonly notes: readonly Record<string, readonly string[]>[];
}

export function* queryIndex(call: Call): Work {
  const found = yield* findSeries(call, parseFilters(call.args, 1, call.args.count), 'is left out');
  yield* replyTexts(call, found.keys());
}

export function* queryLabels(call: Call): Work {
  const { args } = call;
  const subtype = wordAt(
    args,
    1,
    ['labels', 'values'],
    'unknown subtype, must be one of LABELS|VALUES',
  );
  const at = subtype === 'labels' ? 2 : 3;
  if (args.count < at) throw arityError(args);
  if (args.count > at && !args.is(at, 'FILTER')) throw failure('unknown argument, expected FILTER');
  if (args.count === at + 1) throw failure('FILTER given with no filter expressions');
  const wanted = subtype === 'values' ? args.text(2) : undefined;
  const filters = args.count === at ? [] : parseFilters(args, at + 1, args.count);
  const texts = new Set<string>();
  let seen = 0;
  for (const { labels } of (yield* findSeries(call, filters, 'is left out')).values()) {
    for (const [name, value] of labels) {
      if (wanted === undefined) texts.add(name);
      else if (name === wanted) texts.add(value);
      if (++seen % STEP === 0) yield;
    }
  }
  yield* replyTexts(call, texts);
}

function* replyTexts(call: Call, unsorted: Iterable<string>): Work {
  const texts = yield* sorted(unsorted);
  yield* replyInSteps(call, texts.length, function* (reply) {
    reply.set(texts.length);
    for (const [i, text] of texts.entries()) {
      reply.bulkText(text);
      if (i % STEP === 0) yield;
    }
  });
}

export function* getMany(call: Call): Work {
  const { args } = call;
  if (afterKeyword(args, 'FILTER', 1) === 0) throw arityError(args);
  const withLatest = afterKeyword(args, 'LATEST', 1) > 0;
  const labelsOf = parseShownLabels(args);
  const found = yield* findSeries(call, parseFilterOption(args), 'fails');
  const names = yield* sorted(found.keys());
  yield* replyInSteps(call, ITEMS_OF_SERIES * names.length, function* (reply) {
    beginNamed(reply, names.length);
    for (const name of names) {
      const series = found.get(name)!;
      beginEntry(reply, name, 2);
      replyLabels(reply, labelsOf(series));
      replySample(reply, (withLatest ? openSample(call, series) : undefined) ?? lastSample(series));
      yield;
    }
  });
}

export function* rangeOfMany(call: Call, direction: Direction): Work {
  const { args } = call;
  const query = parseRange(args, 1, direction);
  const labelsOf = parseShownLabels(args);
  const filters = parseFilterOption(args);
  const grouping = parseGrouping(args, query);
  const leastRows = afterKeyword(args, 'EXCLUDEEMPTY', 3) > 0 ? 1 : 0;
  if (grouping && leastRows > 0) throw failure('EXCLUDEEMPTY is not allowed with GROUPBY');
  const budget = new Budget();
  const found = yield* findSeries(call, filters, 'fails');
  const each = yield* queryEach(call, found, query, budget);
  const results = grouping
    ? yield* group(call, each, query, grouping)
    : each.filter(({ rows }) => rows.length >= leastRows);
  yield* replyInSteps(call, budget.used + ITEMS_OF_SERIES * found.size, function* (reply) {
    beginNamed(reply, results.length);
    for (const result of results) {
      const notes = reply.resp3 ? result.notes : [];
      beginEntry(reply, result.name, 2 + notes.length);
      replyLabels(reply, labelsOf(result));
      for (const note of notes) replyFields(reply, note);
      yield* replyRows(reply, result.rows);
      yield;
    }
  });
}

function* queryEach(
  call: Call,
  found: Map<string, Series>,
  query: RangeQuery,
  budget: Budget,
): Work<Result[]> {
  const notes = [{ aggregators: query.aggregation?.aggregators[0] ?? [] }];
  const results: Result[] = [];
  for (const name of yield* sorted(found.keys())) {
    const series = found.get(name)!;
    const rows = yield* queryRows(scanOf(call, series, query), query, budget);
    results.push({ name, labels: series.labels, rows, notes });
    yield;
  }
  return results;
}

function* group(
  call: Call,
  each: readonly Result[],
  query: RangeQuery,
  { label, reducer }: Grouping,
): Work<Result[]> {
  const byValue = new Map<string, Result[]>();
  for (const result of each) {
    const value = result.labels.find(([name]) => name === label)?.[1];
    if (value !== undefined && !byValue.get(value)?.push(result)) byValue.set(value, [result]);
    yield;
  }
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

function endOfList(args: Args, from: number): number {
  let end = from;
  while (end < args.count && !OPTIONS.some((word) => args.is(end, word))) end++;
  return end;
}

function parseFilterOption(args: Args): LabelFilter[] {
  const at = afterKeyword(args, 'FILTER', 1);
  if (at === 0) throw failure('missing FILTER argument');
  const end = endOfList(args, at);
  if (end === at) throw failure('missing labels for filter argument');
  return parseFilters(args, at, end);
}

function parseGrouping(args: Args, { aggregation }: RangeQuery): Grouping | undefined {
  const at = afterKeyword(args, 'GROUPBY', 3);
  if (at === 0) return undefined;
  if (at < afterKeyword(args, 'FILTER', 3))
    throw failure('GROUPBY should always come after filter');
  if (at + 3 !== args.count || !args.is(at + 1, 'REDUCE')) throw arityError(args);
  if (aggregation !== undefined && aggregation.aggregators[0]!.length > 1)
    throw failure('GROUPBY is not allowed when multiple aggregators are specified');
  return { label: args.text(at), reducer: wordAt(args, at + 2, REDUCERS, 'Invalid reducer type') };
}

function parseShownLabels(args: Args): (series: Labelled) => readonly ShownLabel[] {
  const showsAll = afterKeyword(args, 'WITHLABELS', 1) > 0;
  const at = afterKeyword(args, 'SELECTED_LABELS', 1);
  if (at === 0) return ({ labels }) => (showsAll ? labels : []);
  if (showsAll) throw failure('cannot accept WITHLABELS and SELECT_LABELS together');
  const length = endOfList(args, at) - at;
  if (length === 0) throw failure('SELECT_LABELS should have at least 1 parameter');
  if (length > MAX_SELECTED_LABELS) throw failure('reached max size for SELECT_LABELS');
  const names = Array.from({ length }, (_, i) => args.text(at + i));
  const small = names.map(lowerAscii);
  return ({ labels }) =>
    names.map(
      (name, i) => labels.find(([own]) => lowerAscii(own) === small[i]) ?? [name, undefined],
    );
}
