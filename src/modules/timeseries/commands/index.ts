/**
 * The declarations of the TS.* commands. Source:
 * https://redis.io/docs/latest/develop/data-types/timeseries/
 */

import { declareCommands, type Family } from '../../../commands/declare/declare.js';
import { allKeys, countedKeys, oneKey } from '../../../commands/key-specs.js';
import { onDemand } from '../../../platform/on-demand.js';
import { seriesHandlers } from './handlers.js';

const FAMILY: Family = {
  module: { name: 'timeseries', version: 81000 },
  category: 'timeseries',
  hasBlindWrites: true,
  handlers: () => onDemand(seriesHandlers),
};

const SETTINGS =
  '[RETENTION retention:int] [CHUNK_SIZE size:int] [DUPLICATE_POLICY duplicate-policy] [IGNORE time-difference:int value-difference:double] [LABELS (label value)...]';
const CREATION = `[ENCODING (COMPRESSED|UNCOMPRESSED)] ${SETTINGS}`;
const RANGE =
  'from to [LATEST] [FILTER_BY_TS timestamp:int...] [FILTER_BY_VALUE min:double max:double] [COUNT count:int] [ALIGN align] [AGGREGATION aggregators bucket:int [BUCKETTIMESTAMP place] [EMPTY]]';
const BY_LABELS = '[WITHLABELS|SELECTED_LABELS label...] (FILTER filter...)';
const RANGE_BY_LABELS = `${RANGE} [EXCLUDEEMPTY] ${BY_LABELS} [GROUPBY label (REDUCE reducer)]`;

const CHANGED = ['RW', 'access', 'update'] as const;
const WRITTEN = ['RW', 'update'] as const;
const COUNTED = [countedKeys(['RO', 'access'], 1)];

/** No command has a `request_policy` tip: any one node answers a query by labels for the whole cluster. */
const DONT_CACHE = ['dont_cache'];

const ADDING =
  'O(1) per appended sample and compaction rule. An out-of-order sample rewrites its chunk and buckets.';
const IN_RANGE = 'O(N+C) for N samples in the range and a chunk size of C bytes.';
const MATCHING = 'O(N*log(N)) for N series that pass the most selective filter.';

export const seriesCommands = declareCommands(FAMILY, [
  {
    syntax: `TS.CREATE key ${CREATION}`,
    summary: 'Creates a time series.',
    complexity: 'O(1)',
    arity: -2,
    flags: ['write', 'denyoom'],
    reply: 'OK',
    categories: ['fast'],
  },
  {
    syntax: `TS.ALTER key ${SETTINGS}`,
    summary: 'Changes the settings or labels of a time series.',
    complexity: 'O(N) for N labels named.',
    arity: -2,
    flags: ['write', 'denyoom'],
    reply: 'OK',
  },
  {
    syntax: `TS.ADD key timestamp value:double [ON_DUPLICATE policy] ${CREATION}`,
    summary: 'Adds a sample to a time series, creating the series if needed.',
    complexity: ADDING,
    arity: -4,
    flags: ['write', 'denyoom'],
    reply: 'integer',
  },
  {
    syntax: 'TS.MADD (key timestamp value:double)...',
    summary: 'Adds samples to existing time series.',
    complexity: ADDING,
    arity: -4,
    flags: ['write', 'denyoom'],
    reply: { arrayOf: 'any' },
    keys: [allKeys(WRITTEN, 1, 3)],
  },
  {
    syntax: `TS.INCRBY key value:double [TIMESTAMP timestamp] ${CREATION}`,
    summary: 'Adds a sample whose value is the latest value plus an increment.',
    complexity: ADDING,
    arity: -3,
    flags: ['write', 'denyoom'],
    reply: 'integer',
  },
  {
    syntax: `TS.DECRBY key value:double [TIMESTAMP timestamp] ${CREATION}`,
    summary: 'Adds a sample whose value is the latest value minus a decrement.',
    complexity: ADDING,
    arity: -3,
    flags: ['write', 'denyoom'],
    reply: 'integer',
  },
  {
    syntax: 'TS.DEL key from to',
    summary: 'Deletes the samples between two timestamps.',
    complexity: IN_RANGE,
    arity: 4,
    flags: ['write'],
    reply: 'integer',
    since: '1.6.0',
  },
  {
    syntax:
      'TS.CREATERULE source:key destination:key (AGGREGATION aggregator) bucket:int [align:int]',
    summary: 'Creates a compaction rule that downsamples one time series into another.',
    complexity: 'O(1)',
    arity: -6,
    flags: ['write', 'denyoom'],
    reply: 'OK',
    keys: [oneKey(CHANGED), oneKey(CHANGED, 2)],
    categories: ['fast'],
  },
  {
    syntax: 'TS.DELETERULE source:key destination:key',
    summary: 'Deletes a compaction rule.',
    complexity: 'O(1)',
    arity: 3,
    flags: ['write'],
    reply: 'OK',
    keys: [oneKey(WRITTEN), oneKey(WRITTEN, 2)],
    categories: ['fast'],
  },
  {
    syntax: 'TS.INFO key [DEBUG]',
    summary: 'Returns the settings and sizes of a time series.',
    complexity: 'O(N) for N chunks.',
    arity: -2,
    flags: ['readonly'],
    tips: DONT_CACHE,
    reply: { mapOf: 'any' },
    categories: ['fast'],
  },
  {
    syntax: 'TS.GET key [LATEST]',
    summary: 'Returns the last sample of a time series.',
    complexity: 'O(1)',
    arity: -2,
    flags: ['readonly'],
    reply: { arrayOf: 'any' },
    categories: ['fast'],
  },
  {
    syntax: 'TS.READ key from [BLOCK milliseconds:int min-count:int] [MAX_COUNT count:int]',
    summary: 'Returns the samples starting at a timestamp, optionally blocking until they arrive.',
    complexity: IN_RANGE,
    arity: -3,
    flags: ['readonly', 'blocking'],
    tips: DONT_CACHE,
    reply: { arrayOf: 'any' },
    since: '8.10.0',
  },
  {
    syntax: `TS.RANGE key ${RANGE}`,
    summary: 'Returns the samples in a time range, optionally aggregated into buckets.',
    complexity: IN_RANGE,
    arity: -4,
    flags: ['readonly'],
    reply: { arrayOf: 'any' },
  },
  {
    syntax: `TS.REVRANGE key ${RANGE}`,
    summary: 'Like TS.RANGE, newest first.',
    complexity: IN_RANGE,
    arity: -4,
    flags: ['readonly'],
    reply: { arrayOf: 'any' },
    since: '1.4.0',
  },
  {
    syntax: `TS.NRANGE numkeys:int key... ${RANGE}`,
    summary: 'Returns a time range of several series, joined by timestamp.',
    complexity: IN_RANGE,
    arity: -5,
    flags: ['readonly'],
    reply: { arrayOf: 'any' },
    since: '8.10.0',
    keys: COUNTED,
  },
  {
    syntax: `TS.NREVRANGE numkeys:int key... ${RANGE}`,
    summary: 'Like TS.NRANGE, newest first.',
    complexity: IN_RANGE,
    arity: -5,
    flags: ['readonly'],
    reply: { arrayOf: 'any' },
    since: '8.10.0',
    keys: COUNTED,
  },
  {
    syntax: `TS.MRANGE ${RANGE_BY_LABELS}`,
    summary: 'Returns a time range of each series that matches a label filter.',
    complexity: IN_RANGE,
    arity: -4,
    flags: ['readonly'],
    tips: DONT_CACHE,
    reply: 'any',
  },
  {
    syntax: `TS.MREVRANGE ${RANGE_BY_LABELS}`,
    summary: 'Like TS.MRANGE, newest first.',
    complexity: IN_RANGE,
    arity: -4,
    flags: ['readonly'],
    tips: DONT_CACHE,
    reply: 'any',
    since: '1.4.0',
  },
  {
    syntax: `TS.MGET [LATEST] ${BY_LABELS}`,
    summary: 'Returns the latest sample of each series that matches a label filter.',
    complexity: MATCHING,
    arity: -3,
    flags: ['readonly'],
    tips: DONT_CACHE,
    reply: 'any',
  },
  {
    syntax: 'TS.QUERYINDEX filter...',
    summary: 'Returns the keys of the series that match a label filter.',
    complexity: MATCHING,
    arity: -2,
    flags: ['readonly'],
    tips: DONT_CACHE,
    reply: { setOf: 'bulk' },
  },
  {
    syntax: 'TS.QUERYLABELS (LABELS|VALUES label) [FILTER filter...]',
    summary: 'Lists label names, or the values of one label.',
    complexity: MATCHING,
    arity: -2,
    flags: ['readonly'],
    tips: DONT_CACHE,
    reply: { setOf: 'bulk' },
    since: '8.10.0',
  },
]);
