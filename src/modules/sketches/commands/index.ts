/** Bloom and cuckoo filters, count-min sketches, top-k lists and t-digests: the commands of RedisBloom. */

import {
  declareCommands,
  type Family,
  type ShortDeclaration,
} from '../../../commands/declare/declare.js';
import { countedKeys, oneKey } from '../../../commands/key-specs.js';
import { onDemand } from '../../../platform/on-demand.js';
import { bloomHandlers } from './bloom.js';
import { countMinHandlers } from './cms.js';
import { cuckooHandlers } from './cuckoo.js';
import { tDigestHandlers } from './tdigest.js';
import { topKHandlers } from './topk.js';

const MODULE = { name: 'bf', version: 80800 };

const WRITE = ['write', 'denyoom'] as const;
const READ = ['readonly'] as const;
const FAST_READ = ['readonly', 'fast'] as const;
const MERGED = [oneKey(['RW', 'update']), countedKeys(['RO', 'access'], 2)];

const BY_ITEMS = 'O(1) for each item';
const BY_LAYERS = 'O(1) for each item and each sub-filter';
const BY_SIZE = 'O(N) for a sketch of N bytes';
const BY_SIZE_EACH = 'O(N) per argument, for a sketch of N bytes';

const BOOLEANS = { arrayOf: 'boolean' } as const;
const INTEGERS = { arrayOf: 'integer' } as const;
const DOUBLES = { arrayOf: 'double' } as const;
const FIELDS = { mapOf: 'any' } as const;
const EXPELLED = { arrayOf: { oneOf: ['bulk', 'null'] } } as const;
const CHUNK = { tuple: ['integer', { oneOf: ['bulk', 'null'] }] } as const;

const family = (category: string, handlers: Family['handlers'], all: ShortDeclaration[]) =>
  declareCommands({ module: MODULE, category, handlers, hasBlindWrites: true }, all);

const bloomCommands = family('bloom', () => onDemand(bloomHandlers), [
  {
    syntax: 'BF.RESERVE key error_rate:double capacity:int [EXPANSION expansion:int] [NONSCALING]',
    summary: 'Creates an empty Bloom filter.',
    complexity: 'O(1)',
    arity: -4,
    flags: WRITE,
    categories: ['fast'],
    reply: 'OK',
  },
  {
    syntax: 'BF.ADD key item',
    summary: 'Adds an item to a Bloom filter.',
    complexity: BY_LAYERS,
    arity: 3,
    flags: WRITE,
    reply: 'boolean',
  },
  {
    syntax: 'BF.MADD key item...',
    summary: 'Adds items to a Bloom filter.',
    complexity: BY_LAYERS,
    arity: -3,
    flags: WRITE,
    reply: BOOLEANS,
  },
  {
    syntax:
      'BF.INSERT key [CAPACITY capacity:int] [ERROR error:double] [EXPANSION expansion:int] [NOCREATE] [NONSCALING] ITEMS item...',
    summary: 'Adds items to a Bloom filter, with options for creating it.',
    complexity: BY_LAYERS,
    arity: -4,
    flags: WRITE,
    reply: BOOLEANS,
  },
  {
    syntax: 'BF.EXISTS key item',
    summary: 'Checks whether a Bloom filter may contain an item.',
    complexity: BY_LAYERS,
    arity: 3,
    flags: FAST_READ,
    reply: 'boolean',
  },
  {
    syntax: 'BF.MEXISTS key item...',
    summary: 'Checks, for each item, whether a Bloom filter may contain it.',
    complexity: BY_LAYERS,
    arity: -3,
    flags: FAST_READ,
    reply: BOOLEANS,
  },
  {
    syntax: 'BF.CARD key',
    summary: 'Returns the number of items added to a Bloom filter, without detected duplicates.',
    complexity: 'O(1)',
    arity: 2,
    flags: FAST_READ,
    reply: 'integer',
  },
  {
    syntax: 'BF.INFO key [CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION]',
    summary: 'Describes a Bloom filter.',
    complexity: 'O(1)',
    arity: -2,
    flags: FAST_READ,
    reply: 'any',
  },
  {
    syntax: 'BF.DEBUG key',
    summary: 'Describes the sub-filters of a Bloom filter.',
    complexity: 'O(1)',
    arity: 2,
    flags: FAST_READ,
    reply: { arrayOf: 'bulk' },
  },
  {
    syntax: 'BF.SCANDUMP key iterator:int',
    summary: 'Serializes the next chunk of a Bloom filter, for BF.LOADCHUNK.',
    complexity: BY_SIZE,
    arity: 3,
    flags: FAST_READ,
    reply: CHUNK,
  },
  {
    syntax: 'BF.LOADCHUNK key iterator:int data',
    summary: 'Loads a chunk that BF.SCANDUMP returned.',
    complexity: BY_SIZE,
    arity: 4,
    flags: WRITE,
    reply: 'OK',
  },
]);

const cuckooCommands = family('cuckoo', () => onDemand(cuckooHandlers), [
  {
    syntax:
      'CF.RESERVE key capacity:int [BUCKETSIZE bucketsize:int] [MAXITERATIONS maxiterations:int] [EXPANSION expansion:int]',
    summary: 'Creates an empty cuckoo filter.',
    complexity: 'O(1)',
    arity: -3,
    flags: WRITE,
    categories: ['fast'],
    reply: 'OK',
  },
  {
    syntax: 'CF.ADD key item',
    summary: 'Adds an item to a cuckoo filter.',
    complexity: BY_LAYERS,
    arity: 3,
    flags: WRITE,
    reply: 'boolean',
  },
  {
    syntax: 'CF.ADDNX key item',
    summary: 'Adds an item to a cuckoo filter unless it seems to be present.',
    complexity: BY_LAYERS,
    arity: 3,
    flags: WRITE,
    reply: 'boolean',
  },
  {
    syntax: 'CF.INSERT key [CAPACITY capacity:int] [NOCREATE] ITEMS item...',
    summary: 'Adds items to a cuckoo filter.',
    complexity: BY_LAYERS,
    arity: -4,
    flags: WRITE,
    reply: { arrayOf: { oneOf: ['boolean', 'integer'] } },
  },
  {
    syntax: 'CF.INSERTNX key [CAPACITY capacity:int] [NOCREATE] ITEMS item...',
    summary: 'Adds items to a cuckoo filter, skipping those that seem to be present.',
    complexity: BY_LAYERS,
    arity: -4,
    flags: WRITE,
    reply: INTEGERS,
  },
  {
    syntax: 'CF.EXISTS key item',
    summary: 'Checks whether a cuckoo filter may contain an item.',
    complexity: BY_LAYERS,
    arity: 3,
    flags: FAST_READ,
    reply: 'boolean',
  },
  {
    syntax: 'CF.MEXISTS key item...',
    summary: 'Checks, for each item, whether a cuckoo filter may contain it.',
    complexity: BY_LAYERS,
    arity: -3,
    flags: FAST_READ,
    reply: BOOLEANS,
  },
  {
    syntax: 'CF.COUNT key item',
    summary: 'Estimates how many copies of an item a cuckoo filter contains.',
    complexity: BY_LAYERS,
    arity: 3,
    flags: FAST_READ,
    reply: 'integer',
  },
  {
    syntax: 'CF.DEL key item',
    summary: 'Removes one copy of an item from a cuckoo filter.',
    complexity: BY_LAYERS,
    arity: 3,
    flags: ['write', 'fast'],
    reply: 'boolean',
  },
  {
    syntax: 'CF.COMPACT key',
    summary: 'Moves the items of a cuckoo filter into fewer sub-filters.',
    complexity: BY_SIZE,
    arity: 2,
    flags: ['write'],
    reply: 'OK',
  },
  {
    syntax: 'CF.INFO key',
    summary: 'Describes a cuckoo filter.',
    complexity: 'O(1)',
    arity: 2,
    flags: FAST_READ,
    reply: FIELDS,
  },
  {
    syntax: 'CF.DEBUG key',
    summary: 'Describes a cuckoo filter in one line.',
    complexity: 'O(1)',
    arity: 2,
    flags: FAST_READ,
    reply: 'bulk',
  },
  {
    syntax: 'CF.SCANDUMP key iterator:int',
    summary: 'Serializes the next chunk of a cuckoo filter, for CF.LOADCHUNK.',
    complexity: BY_SIZE,
    arity: 3,
    flags: FAST_READ,
    reply: CHUNK,
  },
  {
    syntax: 'CF.LOADCHUNK key iterator:int data',
    summary: 'Loads a chunk that CF.SCANDUMP returned.',
    complexity: BY_SIZE,
    arity: 4,
    flags: WRITE,
    reply: 'OK',
  },
]);

const countMinCommands = family('cms', () => onDemand(countMinHandlers), [
  {
    syntax: 'CMS.INITBYDIM key width:int depth:int [CELL_SIZE cell_size:int]',
    summary: 'Creates a count-min sketch of a given size.',
    complexity: 'O(1)',
    arity: -4,
    flags: WRITE,
    categories: ['fast'],
    reply: 'OK',
  },
  {
    syntax: 'CMS.INITBYPROB key error:double probability:double [CELL_SIZE cell_size:int]',
    summary: 'Creates a count-min sketch of a given accuracy.',
    complexity: 'O(1)',
    arity: -4,
    flags: WRITE,
    categories: ['fast'],
    reply: 'OK',
  },
  {
    syntax: 'CMS.INCRBY key (item increment:int)...',
    summary: 'Increments the counts of items in a count-min sketch.',
    complexity: BY_ITEMS,
    arity: -4,
    flags: WRITE,
    reply: INTEGERS,
  },
  {
    syntax: 'CMS.QUERY key item...',
    summary: 'Estimates the counts of items in a count-min sketch.',
    complexity: BY_ITEMS,
    arity: -3,
    flags: READ,
    reply: INTEGERS,
  },
  {
    syntax: 'CMS.MERGE key numkeys:int source:key... [WEIGHTS weight:int...]',
    summary: 'Replaces a count-min sketch by a weighted sum of sketches.',
    complexity: BY_SIZE,
    arity: -4,
    flags: WRITE,
    keys: MERGED,
    reply: 'OK',
  },
  {
    syntax: 'CMS.INFO key',
    summary: 'Describes a count-min sketch.',
    complexity: 'O(1)',
    arity: 2,
    flags: READ,
    categories: ['fast'],
    reply: FIELDS,
  },
]);

const topKCommands = family('topk', () => onDemand(topKHandlers), [
  {
    syntax: 'TOPK.RESERVE key topk:int [width:int depth:int decay:double]',
    summary: 'Creates an empty top-k list.',
    complexity: BY_SIZE,
    arity: -3,
    flags: WRITE,
    categories: ['fast'],
    reply: 'OK',
  },
  {
    syntax: 'TOPK.ADD key item...',
    summary: 'Adds items to a top-k list, and returns the items that they displace.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: WRITE,
    reply: EXPELLED,
  },
  {
    syntax: 'TOPK.INCRBY key (item increment:int)...',
    summary:
      'Increments the counts of items in a top-k list, and returns the items that they displace.',
    complexity: BY_SIZE_EACH,
    arity: -4,
    flags: WRITE,
    reply: EXPELLED,
  },
  {
    syntax: 'TOPK.QUERY key item...',
    summary: 'Checks, for each item, whether it is in a top-k list.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: READ,
    reply: BOOLEANS,
  },
  {
    syntax: 'TOPK.COUNT key item...',
    summary: 'Estimates the counts of items in a top-k list.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: READ,
    reply: INTEGERS,
  },
  {
    syntax: 'TOPK.LIST key [WITHCOUNT]',
    summary: 'Returns the most frequent items.',
    complexity: BY_SIZE,
    arity: -2,
    flags: READ,
    reply: { arrayOf: { oneOf: ['bulk', 'integer'] } },
  },
  {
    syntax: 'TOPK.INFO key',
    summary: 'Describes a top-k list.',
    complexity: 'O(1)',
    arity: 2,
    flags: READ,
    categories: ['fast'],
    reply: FIELDS,
  },
]);

const tDigestCommands = family('tdigest', () => onDemand(tDigestHandlers), [
  {
    syntax: 'TDIGEST.CREATE key [COMPRESSION compression:int]',
    summary: 'Creates an empty t-digest.',
    complexity: 'O(1)',
    arity: -2,
    flags: WRITE,
    categories: ['fast'],
    reply: 'OK',
  },
  {
    syntax: 'TDIGEST.RESET key',
    summary: 'Empties a t-digest.',
    complexity: 'O(1)',
    arity: 2,
    flags: WRITE,
    categories: ['fast'],
    reply: 'OK',
  },
  {
    syntax: 'TDIGEST.ADD key value:double...',
    summary: 'Adds observations to a t-digest.',
    complexity: BY_ITEMS,
    arity: -3,
    flags: WRITE,
    reply: 'OK',
  },
  {
    syntax:
      'TDIGEST.MERGE destination:key numkeys:int source:key... [COMPRESSION compression:int] [OVERRIDE]',
    summary: 'Merges t-digests into one.',
    complexity: BY_SIZE,
    arity: -4,
    flags: WRITE,
    keys: MERGED,
    reply: 'OK',
  },
  {
    syntax: 'TDIGEST.MIN key',
    summary: 'Returns the smallest observation.',
    complexity: 'O(1)',
    arity: 2,
    flags: READ,
    categories: ['fast'],
    reply: 'double',
  },
  {
    syntax: 'TDIGEST.MAX key',
    summary: 'Returns the largest observation.',
    complexity: 'O(1)',
    arity: 2,
    flags: READ,
    categories: ['fast'],
    reply: 'double',
  },
  {
    syntax: 'TDIGEST.QUANTILE key quantile:double...',
    summary: 'Estimates the values at quantiles.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: READ,
    categories: ['fast'],
    reply: DOUBLES,
  },
  {
    syntax: 'TDIGEST.CDF key value:double...',
    summary: 'Estimates the fraction of observations below each value.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: READ,
    categories: ['fast'],
    reply: DOUBLES,
  },
  {
    syntax: 'TDIGEST.RANK key value:double...',
    summary: 'Estimates how many observations are below each value.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: READ,
    categories: ['fast'],
    reply: INTEGERS,
  },
  {
    syntax: 'TDIGEST.REVRANK key value:double...',
    summary: 'Estimates how many observations are above each value.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: READ,
    categories: ['fast'],
    reply: INTEGERS,
  },
  {
    syntax: 'TDIGEST.BYRANK key rank:int...',
    summary: 'Estimates the values at ranks, from the smallest.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: READ,
    categories: ['fast'],
    reply: DOUBLES,
  },
  {
    syntax: 'TDIGEST.BYREVRANK key reverse_rank:int...',
    summary: 'Estimates the values at ranks, from the largest.',
    complexity: BY_SIZE_EACH,
    arity: -3,
    flags: READ,
    categories: ['fast'],
    reply: DOUBLES,
  },
  {
    syntax: 'TDIGEST.TRIMMED_MEAN key low_cut_quantile:double high_cut_quantile:double',
    summary: 'Estimates the mean of the observations between two quantiles.',
    complexity: BY_SIZE,
    arity: 4,
    flags: READ,
    reply: 'double',
  },
  {
    syntax: 'TDIGEST.INFO key',
    summary: 'Describes a t-digest.',
    complexity: 'O(1)',
    arity: 2,
    flags: READ,
    categories: ['fast'],
    reply: FIELDS,
  },
]);

export const sketchCommands = [
  ...bloomCommands,
  ...cuckooCommands,
  ...countMinCommands,
  ...topKCommands,
  ...tDigestCommands,
];
