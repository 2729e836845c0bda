/** Parses the options that TS.RANGE, TS.MRANGE, TS.NRANGE and their reverse forms share. */

import type { Args } from '../../../resp/args.js';
import { AGGREGATORS, type Aggregator, wordIn } from '../../../server/config/types/timeseries.js';
import type { Grid } from '../aggregate.js';
import { quotient, type Time } from '../time.js';
import {
  afterKeyword,
  doubleAt,
  failure,
  integerAt,
  rangeAt,
  wholeAt,
  wordAt,
} from './arguments.js';
import type { Direction, Selection } from './scan.js';

export interface Aggregation extends Grid {
  /** One list of aggregators for each key. */
  readonly aggregators: readonly (readonly Aggregator[])[];
  /** The offset of a bucket's reported timestamp from its start (BUCKETTIMESTAMP). */
  readonly offsetMs: Time;
  readonly showsEmpty: boolean;
}

export interface RangeQuery extends Selection {
  readonly count: number;
  readonly withLatest?: boolean;
  readonly aggregation?: Aggregation | undefined;
}

const MAX_TIMES = 128;
const MAX_AGGREGATORS = 16;
/** The values of BUCKETTIMESTAMP: two spellings each for an offset of 0, 1 and 2 half buckets. */
const PLACES = ['start', '-', 'mid', '~', 'end', '+'];

/**
 * @param at the index of the `from` argument
 * @param keys the number of aggregator lists
 */
export function parseRange(args: Args, at: number, direction: Direction, keys = 1): RangeQuery {
  const [from, to] = rangeAt(args, at);
  const first = at + 2;
  const query = {
    from,
    to,
    direction,
    withLatest: afterKeyword(args, 'LATEST', first) > 0,
    count: parseCount(args, first, keys),
    aggregation: parseAggregation(args, at, keys),
    values: parseValues(args, afterKeyword(args, 'FILTER_BY_VALUE', first)),
    times: parseTimes(args, afterKeyword(args, 'FILTER_BY_TS', first)),
  };
  const { aggregation } = query;
  const readsOutside =
    aggregation?.showsEmpty || aggregation?.aggregators.some((list) => list.includes('twa'));
  return Object.assign(query, { readsOutside });
}

/**
 * `count` is also the name of an aggregator, so the arguments of AGGREGATION and REDUCE are
 * skipped.
 */
function parseCount(args: Args, first: number, keys: number): number {
  for (let i = first; i < args.count; i++) {
    if (args.is(i, 'AGGREGATION')) i += keys;
    else if (args.is(i, 'REDUCE')) i++;
    else if (args.is(i, 'COUNT')) {
      if (i + 1 === args.count) throw failure('COUNT argument is missing');
      return Number(wholeAt(args, i + 1, 1, "Couldn't parse COUNT", 'Invalid COUNT value'));
    }
  }
  return Number.POSITIVE_INFINITY;
}

function parseAggregation(args: Args, fromAt: number, keys: number): Aggregation | undefined {
  const first = fromAt + 2;
  const at = afterKeyword(args, 'AGGREGATION', first);
  const alignAt = afterKeyword(args, 'ALIGN', first);
  if (at === 0) {
    parseAlign(args, alignAt, fromAt);
    if (alignAt > 0) throw failure('ALIGN parameter can only be used with AGGREGATION');
    return undefined;
  }
  let end = at;
  while (end < args.count && Number.isNaN(integerAt(args, end))) end++;
  if (keys > 1 && end !== at + keys)
    throw failure('the number of AGGREGATION arguments must be equal to numkeys');
  const bucketMs = parseBucket(args, at + keys);
  const aggregators = Array.from({ length: keys }, (_, k) => parseAggregators(args, at + k));
  const emptyAt = afterKeyword(args, 'EMPTY', first);
  if (![0, end + 2, end + 4].includes(emptyAt))
    throw failure('EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag');
  const placeAt = afterKeyword(args, 'BUCKETTIMESTAMP', first);
  if (![0, end + 2, end + 3].includes(placeAt))
    throw failure('BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag');
  if (placeAt === args.count) throw args.arityError();
  const place =
    placeAt === 0 ? '-' : wordAt(args, placeAt, PLACES, 'unknown BUCKETTIMESTAMP parameter');
  const offsetMs = [0, quotient(bucketMs, 2), bucketMs][PLACES.indexOf(place) >> 1]!;
  return {
    aggregators,
    bucketMs,
    alignMs: parseAlign(args, alignAt, fromAt),
    offsetMs,
    showsEmpty: emptyAt > 0,
  };
}

function parseAlign(args: Args, at: number, fromAt: number): Time {
  if (at === 0) return 0;
  if (at === args.count) throw args.arityError();
  for (const [i, side] of ['start', 'end'].entries()) {
    const sign = '-+'[i]!;
    if (wordIn([side, sign], args.text(at)) === undefined) continue;
    if (args.is(fromAt + i, sign) && afterKeyword(args, 'AGGREGATION', fromAt) > 0)
      throw failure(`${side} alignment can only be used with explicit ${side} timestamp`);
    return rangeAt(args, fromAt)[i]!;
  }
  return wholeAt(args, at, 0, 'unknown ALIGN parameter');
}

export function parseBucket(args: Args, i: number): Time {
  return wholeAt(
    args,
    i,
    1,
    "Couldn't parse AGGREGATION",
    'bucketDuration must be greater than zero',
  );
}

export function parseAggregators(args: Args, i: number): Aggregator[] {
  const names = args.text(i).split(',', MAX_AGGREGATORS + 1);
  if (names.length > MAX_AGGREGATORS) throw failure('Too many aggregation types');
  return names.map((name) => {
    const aggregator = wordIn(AGGREGATORS, name);
    if (aggregator !== undefined) return aggregator;
    throw failure(name === '' ? 'Empty aggregation type in list' : 'Unknown aggregation type');
  });
}

function parseValues(args: Args, at: number): Selection['values'] {
  if (at === 0) return undefined;
  if (at + 2 > args.count) throw failure('FILTER_BY_VALUE one or more arguments are missing');
  return [doubleAt(args, at, "Couldn't parse MIN"), doubleAt(args, at + 1, "Couldn't parse MAX")];
}

function parseTimes(args: Args, at: number): Selection['times'] {
  if (at === 0) return undefined;
  const times = new Set<Time>();
  for (let i = at; i < at + MAX_TIMES && integerAt(args, i) >= 0; i++)
    times.add(integerAt(args, i));
  if (times.size === 0) throw failure('FILTER_BY_TS one or more arguments are missing');
  return times;
}
