/**
 * The values that the cases work on, by type. Each comes small, in its compact encoding, and large: over two
 * chunks of a snapshot, so that it is saved in several steps. Both have the members `m0` to `m19`.
 */
import type { Arg } from '../support/resp-client.js';

export type Size = 'small' | 'large';
export type Request = readonly Arg[];

/** When every server of the matrix starts, in Unix ms. */
export const START_MS = 1_800_000_000_000;
/** The hash tag before all keys of a workload that stays in one slot. */
export const ONE_SLOT = '{one}';
/** An expiry time that no test reaches, on a manual clock or on the real one. */
const LATE_MS = 5_000_000_000_000;
const PADDING_COUNT = 140;

const range = (count: number) => Array.from({ length: count }, (_, i) => i);
const SHORT = range(20).map((i) => `m${i}`);
const PADDING = range(PADDING_COUNT).map((i) => `pad${i}:`.padEnd(1000, `${i};`));

const members = (size: Size) => (size === 'large' ? [...SHORT, ...PADDING] : SHORT);
const either = <T>(size: Size, small: T, large: T) => (size === 'large' ? large : small);

function hash(key: string, size: Size): Request[] {
  return [
    ['HSET', key, ...members(size).flatMap((member, i) => [`f${i}`, i < 10 ? i : member])],
    ['HPEXPIREAT', key, LATE_MS, 'FIELDS', 2, 'f1', 'f11'],
  ];
}

/** Entries 1-1 and up. Group `g` has read ten of them, by two consumers; `h` none. */
function stream(key: string, size: Size): Request[] {
  return [
    ...members(size).map((member, i) => ['XADD', key, `${i + 1}-1`, 'f', member]),
    ['XGROUP', 'CREATE', key, 'g', 0],
    ['XGROUP', 'CREATE', key, 'h', 0],
    ['XREADGROUP', 'GROUP', 'g', 'ann', 'COUNT', 6, 'STREAMS', key, '>'],
    ['XREADGROUP', 'GROUP', 'g', 'bob', 'COUNT', 4, 'STREAMS', key, '>'],
  ];
}

/** Samples at 10, 20, 30 … */
function series(key: string, size: Size): Request[] {
  const samples = range(either(size, 20, 9000)).flatMap((i) => [key, 10 * (i + 1), (i * 37) % 101]);
  return [
    [
      'TS.CREATE',
      key,
      'ENCODING',
      either(size, 'COMPRESSED', 'UNCOMPRESSED'),
      'LABELS',
      'of',
      size,
    ],
    ['TS.MADD', ...samples],
  ];
}

function vectors(key: string, size: Size): Request[] {
  return members(size).map((member, i) => {
    const values = range(4).map((d) => Math.sin(i * 4 + d).toFixed(3));
    return ['VADD', key, 'VALUES', 4, ...values, `m${i}`, 'SETATTR', JSON.stringify({ member })];
  });
}

function document(key: string, size: Size): Request[] {
  const content = { n: 2, s: 'text', b: true, a: [1, 2, 3, 4], o: { x: 1 }, pad: members(size) };
  return [['JSON.SET', key, '$', JSON.stringify(content)]];
}

/** Fixtures that are built once for each size, and copied to the cases' keys. */
export const COPIED: Readonly<Record<string, (key: string, size: Size) => Request[]>> = {
  string: (key, size) => [['SET', key, members(size).join()]],
  number: (key) => [['SET', key, 10]],
  volatile: (key, size) => [['SET', key, members(size).join(), 'PXAT', LATE_MS]],
  // A HyperLogLog is at most 12 KB: sparse or dense.
  hll: (key, size) => [['PFADD', key, ...range(either(size, 20, 5000))]],
  list: (key, size) => [['RPUSH', key, ...members(size)]],
  set: (key, size) => [['SADD', key, ...members(size)]],
  intset: (key, size) => [['SADD', key, ...range(either(size, 20, 512))]],
  zset: (key, size) => [['ZADD', key, ...members(size).flatMap((member, i) => [i, member])]],
  lex: (key, size) => [['ZADD', key, ...members(size).flatMap((member) => [0, member])]],
  geo: (key, size) => [
    ['GEOADD', key, ...members(size).flatMap((member, i) => [13 + i / 100, 38, member])],
  ],
  hash,
  stream,
  array: (key, size) => [['ARINSERT', key, ...members(size)]],
  json: document,
  bloom: (key, size) => [
    ['BF.RESERVE', key, 0.001, either(size, 30, 80_000)],
    ['BF.MADD', key, ...SHORT],
  ],
  cuckoo: (key, size) => [
    ['CF.RESERVE', key, either(size, 16, 140_000), 'EXPANSION', 2],
    ['CF.INSERT', key, 'ITEMS', ...SHORT],
  ],
  cms: (key, size) => [
    ['CMS.INITBYDIM', key, either(size, 20, 9000), 4],
    ['CMS.INCRBY', key, ...SHORT.flatMap((member, i) => [member, i + 1])],
  ],
  widecms: (key, size) => [
    ['CMS.INITBYDIM', key, either(size, 20, 4500), 4, 'CELL_SIZE', 8],
    ['CMS.INCRBY', key, 'a', 100],
  ],
  topk: (key, size) => [
    ['TOPK.RESERVE', key, 5, either(size, 8, 4500), 4, 0.9],
    ['TOPK.ADD', key, ...SHORT, 'm1', 'm1', 'm2'],
  ],
  tdigest: (key, size) => [
    ['TDIGEST.CREATE', key, 'COMPRESSION', either(size, 10, 100_000)],
    ['TDIGEST.ADD', key, ...range(either(size, 50, 9000)).map((i) => (i * 7919) % 10_007)],
  ],
  series,
  vectors,
  suggestions: (key, size) =>
    members(size).map((member, i) => ['FT.SUGADD', key, `word${i}`, i + 1, 'PAYLOAD', member]),
};

export const SCHEMA =
  'SCHEMA title TEXT tags TAG n NUMERIC SORTABLE v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';

/** An index with an alias and a synonym group. Its documents lie in many slots, if the workload has many. */
function index(name: string, size: Size): Request[] {
  const prefix = `doc:${name.startsWith(ONE_SLOT) ? name : name.replace(/[{}]/g, '')}:`;
  return [
    ['FT.CREATE', name, 'PREFIX', 1, prefix, ...SCHEMA.split(' ')],
    ['FT.ALIASADD', `${name}:alias`, name],
    ['FT.SYNUPDATE', name, 'colours', 'red', 'crimson'],
    ...range(either(size, 3, 40)).map((i) => {
      const vector = Buffer.from(Float32Array.of(i).buffer);
      const title = i % 2 ? 'red fox' : 'crimson dog';
      return [
        'HSET',
        prefix + i,
        'title',
        title,
        'tags',
        `t${i % 3}`,
        'n',
        i,
        'v',
        vector,
        'more',
        i,
      ];
    }),
  ];
}

/** Fixtures that COPY cannot make. */
export const BUILT: Readonly<Record<string, (key: string, size: Size) => Request[]>> = {
  new: () => [],
  index,
  /** A series with a compaction rule to `<key>:avg`, whose open bucket has samples. */
  source: (key, size) => [
    ...series(key, size),
    ...series(`${key}:avg`, size),
    ['TS.CREATERULE', key, `${key}:avg`, 'AGGREGATION', 'avg', 100],
    ['TS.MADD', key, 100_010, 1, key, 100_020, 2],
  ],
  /** A hash with fields that expire early in the workload. */
  expiring: (key, size) => [
    ...hash(key, size),
    ['HPEXPIREAT', key, START_MS + 150, 'FIELDS', 2, 'f2', 'f3'],
  ],
  /** A set with member TTLs, two of which end early in the workload. */
  timed: (key, size) => [
    ['SADD', key, ...members(size)],
    ['SPEXPIREAT', key, LATE_MS, 'MEMBERS', 2, 'm1', 'm11'],
    ['SPEXPIREAT', key, START_MS + 150, 'MEMBERS', 2, 'm2', 'm3'],
  ],
  /** A word in the dictionary `words`. */
  word: (name) => [['FT.DICTADD', 'words', name]],
  /** A library of functions. */
  library: (name) => [['FUNCTION', 'LOAD', libraryCode(name)]],
};

export function libraryName(name: string): string {
  return name.replace(/\W/g, '_');
}

export function libraryCode(name: string): string {
  const push = "function(keys) return redis.call('RPUSH', keys[1], 'by a function') end";
  return `#!lua name=${libraryName(name)}\nredis.register_function('${libraryName(name)}', ${push})`;
}
