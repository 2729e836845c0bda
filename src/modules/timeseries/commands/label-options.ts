/** Parses the arguments of the commands that select series by label. */

import type { Args } from '../../../resp/args.js';
import { AGGREGATORS, type Aggregator } from '../../../server/config/types/timeseries.js';
import { lowerAscii } from '../../../text/ascii-case.js';
import type { LabelFilter, Labelled } from '../label-index.js';
import { afterKeyword, failure, wordAt } from './arguments.js';
import { parseFilters } from './filters.js';
import { parseRange, type RangeQuery } from './range-options.js';
import type { ShownLabel } from './reply.js';
import type { Direction } from './scan.js';

const MAX_SELECTED_LABELS = 50;
const REDUCERS = AGGREGATORS.filter((name) => !['first', 'last', 'twa'].includes(name));
/** The keywords that end a list of labels or filters. */
const OPTIONS =
  'WITHLABELS SELECTED_LABELS AGGREGATION ALIGN COUNT EXCLUDEEMPTY FILTER FILTER_BY_TS FILTER_BY_VALUE GROUPBY LATEST REDUCE'.split(
    ' ',
  );

export interface Grouping {
  readonly label: string;
  readonly reducer: Aggregator;
}

export interface LabelsQuery {
  readonly filters: readonly LabelFilter[];
  /** The label whose values to list; undefined lists the names of labels. */
  readonly wanted: string | undefined;
}

interface SeriesQuery {
  readonly filters: readonly LabelFilter[];
  /** Whether the reply depends on the labels. Otherwise they are not decoded. */
  readonly needsLabels: boolean;
  labelsOf(series: Labelled): readonly ShownLabel[];
}

export interface GetQuery extends SeriesQuery {
  readonly withLatest: boolean;
}

export interface RangesQuery extends SeriesQuery {
  readonly range: RangeQuery;
  readonly grouping: Grouping | undefined;
  /** 1 with EXCLUDEEMPTY, otherwise 0. */
  readonly leastRows: number;
}

export function parseQueryIndex(args: Args): LabelFilter[] {
  return parseFilters(args, 1, args.count);
}

export function parseQueryLabels(args: Args): LabelsQuery {
  const subtype = wordAt(
    args,
    1,
    ['labels', 'values'],
    'unknown subtype, must be one of LABELS|VALUES',
  );
  const at = subtype === 'labels' ? 2 : 3;
  if (args.count < at) throw args.arityError();
  if (args.count > at && !args.is(at, 'FILTER')) throw failure('unknown argument, expected FILTER');
  if (args.count === at + 1) throw failure('FILTER given with no filter expressions');
  const wanted = subtype === 'values' ? args.text(2) : undefined;
  const filters = args.count === at ? [] : parseFilters(args, at + 1, args.count);
  return { filters, wanted };
}

export function parseGetMany(args: Args): GetQuery {
  if (afterKeyword(args, 'FILTER', 1) === 0) throw args.arityError();
  const withLatest = afterKeyword(args, 'LATEST', 1) > 0;
  const labelsOf = parseShownLabels(args);
  return {
    withLatest,
    labelsOf,
    needsLabels: labelsOf !== noLabels,
    filters: parseFilterOption(args),
  };
}

export function parseRangeOfMany(args: Args, direction: Direction): RangesQuery {
  const range = parseRange(args, 1, direction);
  const labelsOf = parseShownLabels(args);
  const filters = parseFilterOption(args);
  const grouping = parseGrouping(args, range);
  const leastRows = afterKeyword(args, 'EXCLUDEEMPTY', 3) > 0 ? 1 : 0;
  if (grouping && leastRows > 0) throw failure('EXCLUDEEMPTY is not allowed with GROUPBY');
  const needsLabels = labelsOf !== noLabels || grouping !== undefined;
  return { range, labelsOf, needsLabels, filters, grouping, leastRows };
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
  if (at + 3 !== args.count || !args.is(at + 1, 'REDUCE')) throw args.arityError();
  if (aggregation !== undefined && aggregation.aggregators[0]!.length > 1)
    throw failure('GROUPBY is not allowed when multiple aggregators are specified');
  return { label: args.text(at), reducer: wordAt(args, at + 2, REDUCERS, 'Invalid reducer type') };
}

const noLabels = (): ShownLabel[] => [];

function parseShownLabels(args: Args): (series: Labelled) => readonly ShownLabel[] {
  const showsAll = afterKeyword(args, 'WITHLABELS', 1) > 0;
  const at = afterKeyword(args, 'SELECTED_LABELS', 1);
  if (at === 0) return showsAll ? ({ labels }) => labels : noLabels;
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
