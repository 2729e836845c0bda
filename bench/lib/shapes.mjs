/**
 * Generates shapes of data from a seed, and the commands that write them. A shape is a type, a size
 * just below or above one of that type's thresholds, and a way of writing it.
 */
import { logNormalSize, seeded } from './seeded.mjs';

const KB = 1024;
const MB = KB * KB;
const ELEMENTS_PER_COMMAND = 100;
const TEXT_BYTES = 24 * MB;
const TTL_SECONDS = '86400';

/**
 * @typedef {object} Shape
 * @property {string} type a key of TYPES
 * @property {number} count the elements of each key
 * @property {number} length the bytes of an element, or their median
 * @property {boolean} isVarying whether lengths are log-normal, with a sigma of 1
 * @property {boolean} hasTtl
 * @property {number} together the number of keys that grow at the same time
 * @property {number} databases
 * @property {boolean} isCompressed whether respd runs with `value-compression`
 * @property {string} [history] a key of HISTORIES
 * @property {string} [ending] one of ENDINGS
 */
/**
 * @typedef {object} Elements
 * @property {() => string} text an element
 * @property {(id: number) => string} member an element that differs from those with other IDs
 * @property {() => string} number
 */
/**
 * @typedef {object} Type
 * @property {number[]} counts the element counts at which the encoding or a table changes
 * @property {number[]} bytes the same for the total length
 * @property {boolean} [isNumeric] whether its elements have no length
 * @property {(key: string, ids: number[], elements: Elements) => string[][]} add
 */

const TABLE = { counts: [8, 64, 128, 512, 4096, 65536, 262144], bytes: [16 * KB] };
const field = (/** @type {number} */ id) => `f${id}`;

/** @type {Record<string, Type>} */
const TYPES = {
  string: {
    counts: [],
    bytes: [44, 128, 4 * KB, 64 * KB, MB, 8 * MB],
    add: (key, _ids, { text }) => [['SET', key, text()]],
  },
  'appended string': {
    counts: [],
    bytes: [4 * KB, MB],
    add: (key, ids, { text }) => ids.map(() => ['APPEND', key, text()]),
  },
  hash: {
    ...TABLE,
    add: (key, ids, { text }) => [['HSET', key, ...ids.flatMap((id) => [field(id), text()])]],
  },
  'hash with field TTLs': {
    counts: [16, 64, 512, 65536],
    bytes: TABLE.bytes,
    add: (key, ids, elements) => [
      ...TYPES.hash.add(key, ids, elements),
      ['HEXPIRE', key, TTL_SECONDS, 'FIELDS', `${ids.length}`, ...ids.map(field)],
    ],
  },
  set: { ...TABLE, add: (key, ids, { member }) => [['SADD', key, ...ids.map(member)]] },
  'set of integers': {
    counts: [512],
    bytes: [],
    isNumeric: true,
    add: (key, ids, { number }) => [['SADD', key, ...ids.map(number)]],
  },
  'sorted set': {
    ...TABLE,
    add: (key, ids, { member, number }) => [
      ['ZADD', key, ...ids.flatMap((id) => [number(), member(id)])],
    ],
  },
  list: {
    counts: [8],
    bytes: [8 * KB, 16 * KB, 2 * MB],
    add: (key, ids, { text }) => [['RPUSH', key, ...ids.map(text)]],
  },
  stream: {
    counts: [2, 100],
    bytes: [4 * KB, 64 * KB, MB],
    add: (key, ids, { text }) => ids.map((id) => ['XADD', key, `${id + 1}-0`, 'f', text()]),
  },
  'stream with a group': {
    counts: [8, 4096],
    bytes: [],
    add: (key, ids, elements) => [
      ...TYPES.stream.add(key, ids, elements),
      ...(ids[0] === 0 ? [['XGROUP', 'CREATE', key, 'g', '0']] : []),
      ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', key, '>'],
    ],
  },
  array: {
    counts: [8, 4096],
    bytes: [],
    add: (key, ids, { text }) => [['ARSET', key, `${ids[0]}`, ...ids.map(text)]],
  },
  JSON: {
    counts: [8],
    bytes: [4 * KB, 64 * KB, MB],
    add: (key, ids, { text }) => [
      ids[0] === 0
        ? ['JSON.SET', key, '$', JSON.stringify(ids.map(text))]
        : ['JSON.ARRAPPEND', key, '$', ...ids.map(() => `"${text()}"`)],
    ],
  },
  'time series': {
    counts: [8, 1024],
    bytes: [],
    isNumeric: true,
    add: (key, ids, { number }) => [
      ...(ids[0] === 0 ? [['TS.CREATE', key]] : []),
      ['TS.MADD', ...ids.flatMap((id) => [key, `${1000 * (id + 1)}`, number()])],
    ],
  },
};

const RESTORE = `local dump = redis.call('DUMP', KEYS[1])
  return dump and redis.call('RESTORE', KEYS[1], 0, dump, 'REPLACE')`;

/**
 * What happens to each key once it is complete.
 * @type {Record<string, (key: string, db: number) => string[]>}
 */
const HISTORIES = {
  MOVE: (key, db) => ['MOVE', key, `${db ^ 1}`],
  COPY: (key, db) => ['COPY', key, key, 'DB', `${db ^ 1}`],
  RENAME: (key) => ['RENAME', key, `${key}.`],
  RESTORE: (key) => ['EVAL', RESTORE, '1', key],
  SWAPDB: (_key, db) => ['SWAPDB', `${db}`, `${db ^ 1}`],
};
/** What happens to a full server before it is filled again. A flush of one database is that of database 0. */
const ENDINGS = ['FLUSHDB SYNC', 'FLUSHDB ASYNC', 'FLUSHALL SYNC', 'FLUSHALL ASYNC', 'full sync'];

/**
 * One shape on each side of each threshold of each type.
 * @param {number} seed
 * @param {number} maxBytes for the keys that grow at the same time, so that many fit
 * @returns {Shape[]}
 */
export function generateShapes(seed, maxBytes) {
  const random = seeded(seed);
  /** Log-uniform. @param {number} low @param {number} high */
  const between = (low, high) => low * (high / low) ** random();
  const around = (/** @type {number} */ threshold) => [
    Math.floor(threshold * between(0.8, 0.99)),
    Math.ceil(threshold * between(1.001, 1.25)),
  ];
  const shapes = Object.entries(TYPES).flatMap(([type, { counts, bytes, isNumeric }]) => {
    const sizes = [
      ...counts.flatMap(around).map((count) => {
        const longest = Math.max(Math.min(300, maxBytes / count / 2), 8);
        return { count, length: isNumeric ? 8 : Math.round(between(8, longest)) };
      }),
      ...bytes.flatMap(around).map((total) => {
        const count = type === 'string' ? 1 : Math.ceil(total / between(100, 2000));
        return { count, length: Math.round(total / count) };
      }),
    ];
    return sizes.map(({ count, length }) => ({
      type,
      count,
      length,
      isVarying: random() < 0.5 && !isNumeric && length < maxBytes / 8,
      hasTtl: random() < 0.3,
      together: random() < 0.3 && count > 1 && 16 * count * length < maxBytes ? 8 : 1,
      databases: random() < 0.15 ? 16 : 1,
      isCompressed: random() < (type.endsWith('string') ? 0.5 : 0.1),
    }));
  });
  /** @param {string[]} all */
  const pick = (all) => all[Math.floor(random() * all.length)];
  return shapes
    .filter(({ count, length }) => count * length <= maxBytes)
    .map((shape) => {
      const history = random() < 0.5 ? undefined : pick(['MOVE', ...Object.keys(HISTORIES)]);
      return { ...shape, history, ending: history && pick(ENDINGS) };
    });
}

/** @param {Shape} shape */
export function shapeName({ type, count, length, ...shape }) {
  const size = [
    type !== 'string' && count,
    !TYPES[type].isNumeric && `${shape.isVarying ? '~' : ''}${length} B`,
  ];
  return [
    `${type}: ${size.filter(Boolean).join(' × ')}`,
    shape.hasTtl && 'TTL',
    shape.together > 1 && 'interleaved',
    shape.databases > 1 && `${shape.databases} databases`,
    shape.isCompressed && 'compression',
    shape.history,
    shape.ending,
  ]
    .filter(Boolean)
    .join(', ');
}

let cachedText = '';

/** Words from a small vocabulary, which deflate to about a third. */
function sampleText() {
  if (cachedText !== '') return cachedText;
  const random = seeded(1);
  const words = Array.from({ length: 256 }, () => `${random().toString(36).slice(2, 9)} `);
  const piece = Array.from({ length: MB / 8 }, () => words[Math.floor(random() * words.length)]);
  cachedText = piece.join('').repeat(TEXT_BYTES / MB);
  return cachedText;
}

/**
 * Writes new keys without end, in batches of about `batchBytes`.
 * @param {Shape} shape @param {number} batchBytes @param {string} prefix of the keys
 * @returns {Generator<string[][], never>}
 */
export function* shapeBatches(shape, batchBytes, prefix) {
  const { count, length, together } = shape;
  const random = seeded(count + length);
  const pool = sampleText();
  const text = () => {
    const size = shape.isVarying ? logNormalSize(random, length, TEXT_BYTES / 2) : length;
    const start = Math.floor(random() * (pool.length - size));
    return pool.slice(start, start + size);
  };
  /** @type {Elements} */
  const elements = {
    text,
    member: (id) => `${text().slice(5)}:${id.toString(36).padStart(4, '0')}`,
    number: () => `${Math.floor(random() * 1e9)}`,
  };
  const step =
    together > 1 ? Math.min(Math.ceil(count / 4), ELEMENTS_PER_COMMAND) : ELEMENTS_PER_COMMAND;
  /** @param {number} round @param {number} i */
  const keyOf = (round, i) => `${prefix}:${1e8 + round * together + i}`;
  let batch = [];
  let bytes = 0;
  for (let round = 0; ; round++) {
    if (shape.databases > 1) batch.push(['SELECT', `${round % shape.databases}`]);
    for (let from = 0; from < count; from += step) {
      const ids = Array.from({ length: Math.min(step, count - from) }, (_, i) => from + i);
      for (let i = 0; i < together; i++) {
        const key = keyOf(round, i);
        batch.push(...TYPES[shape.type].add(key, ids, elements));
        if (shape.hasTtl && from === 0) batch.push(['EXPIRE', key, TTL_SECONDS]);
        bytes += ids.length * length + key.length;
      }
      if (bytes < batchBytes) continue;
      yield batch;
      batch = [];
      bytes = 0;
    }
    for (let i = 0; shape.history && i < (shape.history === 'SWAPDB' ? 1 : together); i++)
      batch.push(HISTORIES[shape.history](keyOf(round, i), round % shape.databases));
  }
}
