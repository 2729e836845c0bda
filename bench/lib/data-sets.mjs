/**
 * Builds values of any size for each family of commands. data-cases.mjs generates the requests for
 * them.
 *
 * A family is a group of COMMAND DOCS, or the prefix of a command name (`json` for JSON.GET). A new
 * entry in DATA_SETS adds all commands of a type to the benchmark and to
 * test/commands/growth.long.ts.
 */

/**
 * @typedef {{ count: number, bytes: number }} Size elements of a collection, bytes of a string
 * @typedef {object} Place the part of a value that a request addresses
 * @property {number} at index of the element that an argument names
 * @property {number} first start of a range of elements
 * @property {number} last
 * @property {number} bytes length of a string
 * @property {string} command
 * @typedef {Record<string, (place: Place) => string | number>} Words argument values, by argument
 *   name
 * @typedef {object} DataSet
 * @property {(key: string, numbers: number[], size: Size) => string[][]} fill requests that build a
 *   value from the elements with these numbers
 * @property {Words} [words] overrides of the default argument values
 * @property {string[]} [more] additional requests, with space-separated arguments. They must not
 *   modify the keys `a` and `b`. A leading `NAME:` sets the row's title.
 */

/** @param {number} i */
export const member = (i) => `member:${String(i).padStart(6, '0')}`;
/**
 * A pseudo-random number for each index.
 * @param {number} i
 */
const scattered = (i) => Math.imul(i + 1, 0x9e3779b1) >>> 12;
/** @param {number} i */
const longitude = (i) => String(13 + (scattered(i) % 1000) / 1000);
/** @param {number} i */
const latitude = (i) => String(52 + (scattered(i) % 997) / 1000);
/** Three floats from 0.1 to 4, whose bytes are ASCII. @param {number} i */
const floats = (i) =>
  [0, 6, 12]
    .map((shift) => (scattered(scattered(i)) >> shift) & 63)
    .map((n) => `00${String.fromCharCode(60 + n, 62 + (n % 3))}`)
    .join('');
/** @param {number} i */
const streamId = (i) => `${1_700_000_000_000 + i}-0`;
/** @param {number} i */
const record = (i) => ({ id: i, name: member(i), price: i + 0.25, tags: ['new', 'red'], on: true });

/**
 * Text with repeating words, like natural language.
 * @param {number} bytes
 * @param {number} seed
 */
function page(bytes, seed) {
  const word = (/** @type {number} */ i) => scattered(scattered(i * i + seed) % 500).toString(36);
  const words = Array.from({ length: Math.min(bytes, 4000) }, (_, i) => word(i));
  return ''.padEnd(bytes, words.join(' '));
}

/** @type {DataSet['fill']} */
const fillString = (key, [first], { bytes }) => [['SET', key, page(bytes, first)]];

/** @type {Record<string, DataSet>} */
export const DATA_SETS = {
  string: {
    fill: fillString,
    words: { value: (p) => page(p.bytes, 0), start: () => 0, end: (p) => p.bytes - 1 },
  },
  bitmap: {
    fill: (key, numbers, size) => [
      ...fillString(key, numbers, size),
      ['SETBIT', 'zeros', String(8 * size.bytes - 1), '1'],
    ],
    words: { value: () => 1, encoding: () => 'u8' },
    more: ['BITPOS zeros 1', 'BITOP NOT to a', 'BITFIELD a GET u8 0 INCRBY i16 99 0 GET i64 200'],
  },
  lcs: {
    // LCS costs the product of the two lengths, so that product is made proportional to `count`.
    fill: (key, [first], { count }) => [['SET', key, page(Math.round(20 * count ** 0.5), first)]],
    more: ['LCS a b LEN', 'LCS a b IDX'],
  },
  hash: {
    fill: (key, numbers) => [['HSET', key, ...numbers.flatMap((i) => [member(i), `${i}`])]],
    more: ["DUMP+RESTORE: EVAL redis.call('RESTORE','to',0,redis.call('DUMP','a'),'REPLACE') 0"],
  },
  list: {
    fill: (key, numbers) => [['RPUSH', key, ...numbers.map(member)]],
    more: ['SORT a ALPHA'],
  },
  set: { fill: (key, numbers) => [['SADD', key, ...numbers.map(member)]] },
  'sorted-set': {
    fill: (key, numbers) => [['ZADD', key, ...numbers.flatMap((i) => [`${i / 2}`, member(i)])]],
    words: { min: (p) => bound(p.command, p.first), max: (p) => bound(p.command, p.last) },
    more: ['ZRANGE a 0 -1 WITHSCORES'],
  },
  geo: {
    fill: (key, numbers) => [
      ['GEOADD', key, ...numbers.flatMap((i) => [longitude(i), latitude(i), member(i)])],
    ],
    words: {
      longitude: (p) => longitude(p.at),
      latitude: (p) => latitude(p.at),
      radius: () => 200_000,
    },
    more: ['GEOSEARCH a FROMLONLAT 13.5 52.5 BYBOX 60 60 km ASC WITHDIST'],
  },
  ts: {
    fill: (key, numbers) => [
      ['TS.CREATE', key, 'CHUNK_SIZE', '128', 'DUPLICATE_POLICY', 'LAST', 'LABELS', 'kind', 'load'],
      ['TS.MADD', ...numbers.flatMap((i) => [key, `${i}`, `${scattered(i) / 100}`])],
    ],
    words: {
      timestamp: (p) => 1e9 + p.at,
      from: (p) => p.first,
      to: (p) => p.last,
      aggregator: () => 'avg',
    },
    more: [
      'TS.RANGE a - + AGGREGATION avg 60',
      'TS.MRANGE - + FILTER kind=load GROUPBY kind REDUCE sum',
    ],
  },
  vectorset: {
    // A low EF makes the graph quick to build.
    fill: (key, numbers) =>
      numbers.map((i) => ['VADD', key, 'FP32', floats(i), member(i), 'EF', '16']),
    words: { blob: (p) => floats(p.at), start: (p) => `[${member(p.first)}`, end: () => '+' },
  },
  hyperloglog: { fill: (key, numbers) => [['PFADD', key, ...numbers.map(member)]] },
  bf: {
    fill: (key, numbers, { count }) => [
      ['BF.INSERT', key, 'CAPACITY', `${2 * count}`, 'ITEMS', ...numbers.map(member)],
    ],
  },
  cf: {
    fill: (key, numbers, { count }) => [
      ['CF.INSERT', key, 'CAPACITY', `${4 * count}`, 'ITEMS', ...numbers.map(member)],
    ],
  },
  cms: {
    fill: (key, numbers, { count }) => [
      ['CMS.INITBYDIM', key, `${count}`, '4'],
      ['CMS.INCRBY', key, ...numbers.flatMap((i) => [member(i), '1'])],
    ],
  },
  topk: {
    fill: (key, numbers, { count }) => [
      ['TOPK.RESERVE', key, '50', `${count}`, '4', '0.9'],
      ['TOPK.ADD', key, ...numbers.map(member)],
    ],
  },
  tdigest: {
    fill: (key, numbers) => [
      ['TDIGEST.CREATE', key],
      ['TDIGEST.ADD', key, ...numbers.map((i) => `${scattered(i)}`)],
    ],
    words: { value: (p) => scattered(p.at), quantile: () => 0.5, low_cut_quantile: () => 0.1 },
  },
  array: {
    fill: (key, numbers) => [
      ['ARINSERT', key, ...numbers.map(String)],
      ['ARSET', 'times', '0', ...numbers.map((i) => `${17n * 10n ** 17n + BigInt(scattered(i))}`)],
      ['ARSET', 'prices', '0', ...numbers.map((i) => `${scattered(i) / 100}`)],
      [
        'ARSET',
        'lines',
        '0',
        ...numbers.map((i) => `${member(i)} request completed after a cache miss`),
      ],
    ],
    words: { index: (p) => p.at, end: (p) => p.last, size: () => 1e9 },
    more: ['AROP times 0 9999 SUM', 'AROP prices 0 9999 SUM', 'ARGREP lines - + RE error|fatal'],
  },
  stream: {
    fill: (key, numbers) => [
      ...numbers.map((i) => ['XADD', key, streamId(i), 'name', member(i), 'number', `${i}`]),
      ['XGROUP', 'CREATE', key, 'group', '0'],
      ['XREADGROUP', 'GROUP', 'group', 'consumer', 'STREAMS', key, '>'],
    ],
    words: {
      id: (p) => streamId(p.at),
      start: (p) => streamId(p.first),
      end: (p) => streamId(p.last),
      group: (p) => (p.command === 'xgroup|create' ? 'other' : 'group'),
      consumer: () => 'consumer',
      threshold: (p) => p.first,
      'stream-id': (p) => streamId(p.at),
      'last-id': () => streamId(1e9),
      'min-idle-time': () => 0,
    },
    more: ['XINFO STREAM a', 'XINFO STREAM a FULL', 'XINFO GROUPS a', 'XPENDING a group - + 100'],
  },
  keys: {
    fill: (key, numbers) => [
      ['RPUSH', key, ...numbers.map((i) => `${scattered(i)}`)],
      ['MSET', ...numbers.flatMap((i) => [member(i), member(i), `w:${scattered(i)}`, `${i}`])],
    ],
    words: { script: () => 'return 1' },
    more: ['KEYS *', 'KEYS *:*7', 'SCAN 0 COUNT 100', 'SORT a BY w:* GET w:*'],
  },
  json: {
    fill: (key, numbers) => [
      ['JSON.SET', key, '$', JSON.stringify({ count: 1, on: true, list: numbers.map(record) })],
    ],
    words: { path: (p) => jsonPath(p.command), value: (p) => p.at, string: () => '"more"' },
    more: ['JSON.GET a $..price', 'JSON.GET a $.list[?(@.id<9)].name'],
  },
  ft: {
    fill: (key, numbers) => [
      ['FT.CREATE', key, 'PREFIX', '1', `${key}:`, 'SCHEMA', 'text', 'TEXT', 'tag', 'TAG'],
      ...numbers.flatMap((i) => [
        ['HSET', `${key}:${i}`, 'text', `common w${i}`, 'tag', `${i % 10}`],
        ['FT.SUGADD', key, member(i), '1'],
      ]),
      ['FT.SEARCH', key, 'common'],
    ],
    more: ['FT.SEARCH a common', 'FT.AGGREGATE a * GROUPBY 1 @tag REDUCE COUNT 0'],
  },
  document: {
    fill: (key, numbers) => [['SET', key, JSON.stringify(numbers.map(record))]],
    more: ["cjson: EVAL return(cjson.encode(cjson.decode(redis.call('GET',KEYS[1])))) 1 a"],
  },
};

/**
 * Commands that need a different data set than their group.
 * @type {Record<string, string>}
 */
export const OWN_FAMILY = {
  lcs: 'lcs',
  ...Object.fromEntries(
    'add card dim emb getattr info ismember links randmember range rem setattr sim'
      .split(' ')
      .map((name) => [`v${name}`, 'vectorset']),
  ),
  ...Object.fromEntries(
    ['mget', 'mset', 'msetnx', 'exists', 'touch', 'sort', 'sort_ro'].map((name) => [name, 'keys']),
  ),
};

/** Generic key commands are run on each of these types. */
export const TYPES = ['string', 'hash', 'list', 'set', 'sorted-set', 'stream'];

/**
 * A range boundary for a sorted set command.
 * @param {string} command
 * @param {number} i
 */
function bound(command, i) {
  if (command.includes('lex')) return `[${member(i)}`;
  return command === 'zrangestore' ? i : i / 2;
}

/**
 * A path to a value of the type that the command needs.
 * @param {string} command
 */
function jsonPath(command) {
  if (command.startsWith('json.arr')) return '$.list';
  return command === 'json.toggle' ? '$.on' : '$.count';
}
