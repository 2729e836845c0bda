/**
 * Data of every type, encoding and kind of index, for shrinking.long.ts. In a request, `#` is the number of the
 * item, `%n` is a vector of n dimensions, `~` is a space, and `{n:words}` repeats the words with `^` counting up.
 */
import { WIDE_MAX_BYTES } from '../../src/keyspace/wide-limits.js';
import type { Arg } from '../support/resp-client.js';
import { seeded } from '../support/seeded.js';

export interface ShrinkLoad {
  readonly name: string;
  readonly count: number;
  /** The requests that add an item, separated by `;`. */
  readonly add: string;
  readonly setup?: string;
  /** The requests that remove an item, if it is not the key `k#`. */
  readonly remove?: string;
  /** The share of the memory that may remain, if it is more than usual. */
  readonly maxShare?: number;
}

/** Expands a template for each of the items. */
export function requestsOf(template: string, items: readonly number[]): Arg[][] {
  const requests = template
    .replace(/\{(\d+):(.*?)\}/g, (_, length: string, words: string) =>
      Array.from({ length: Number(length) }, (_, n) => words.replaceAll('^', `${n}`)).join(' '),
    )
    .split(';')
    .map((request) => request.split(' ').map((word) => word.replaceAll('~', ' ')));
  const below = seeded(1);
  const argOf = (word: string, item: number): Arg =>
    word[0] === '%'
      ? Buffer.from(new Float32Array(Number(word.slice(1))).map(() => below(999) - 499).buffer)
      : word.replaceAll('#', `${item}`);
  return items.flatMap((item) => requests.map((words) => words.map((word) => argOf(word, item))));
}

const LONG = 'v'.repeat(100);
const HUGE = 'v'.repeat(4200);
/** Too long for its hash to stay in the key's block. */
const TABLE_VALUE = 'v'.repeat(WIDE_MAX_BYTES);
const keys = (name: string, add: string, count = 600): ShrinkLoad => ({ name, add, count });
const indexed = (field: string, value: string, count = 1000): ShrinkLoad => ({
  ...keys(`hashes indexed as ${field}`, `HSET k# f ${value}`, count),
  setup: `FT.CREATE ix PAYLOAD_FIELD p SCHEMA f ${field}`,
});
const vectors = (dimensions: number) => `TYPE FLOAT32 DIM ${dimensions} DISTANCE_METRIC L2`;

export const KEY_LOADS: readonly ShrinkLoad[] = [
  keys('integers', 'SET k# #', 2000),
  keys('strings with a TTL', `SET k# ${LONG} EX 9999`, 1000),
  keys('long strings', `SET k# ${HUGE}`, 200),
  keys('appended strings', `SET k# a;APPEND k# ${HUGE}`, 200),
  keys('HyperLogLogs', 'PFADD k# {9:^}', 2000),
  keys('listpack lists', `RPUSH k# {4:${LONG}}`),
  keys('quicklists', `RPUSH k# {3:${HUGE}}`, 200),
  keys('intsets', 'SADD k# {20:9999999999^}'),
  keys('listpack sets', 'SADD k# {20:member-^}'),
  keys('hashtable sets', `SADD k# {20:${LONG}^}`, 200),
  keys('listpack hashes', 'HSET k# {10:field-^ value-^}'),
  keys('hashtable hashes', `HSET k# f ${TABLE_VALUE}`, 200),
  keys('listpack hashes with field TTLs', 'HSETEX k# EX 9999 FIELDS 9 {9:field-^ value-^}'),
  keys('hashtable hashes with field TTLs', `HSETEX k# EX 9999 FIELDS 1 f ${TABLE_VALUE}`, 200),
  keys('listpack sorted sets', 'ZADD k# {10:^ a-long-member-^}'),
  keys('skiplists', `ZADD k# {10:^ ${LONG}^}`, 200),
  keys('streams', 'XADD k# * f v;XGROUP CREATE k# g 0;XREADGROUP GROUP g c STREAMS k# >'),
  keys('arrays', 'ARSET k# 0 v'),
  keys('JSON documents', `JSON.SET k# $ ["${LONG}"]`, 1000),
  keys('time series with labels', 'TS.ADD k# 1 1 LABELS sensor s# area north'),
  keys('vector sets', 'VADD k# FP32 %8 e'),
  keys('Bloom filters', 'BF.ADD k# a'),
  keys('cuckoo filters', 'CF.ADD k# a'),
  keys('count-min sketches', 'CMS.INITBYDIM k# 40 2'),
  keys('top-k sketches', 'TOPK.RESERVE k# 3;TOPK.ADD k# a'),
  keys('t-digests', 'TDIGEST.CREATE k#;TDIGEST.ADD k# 1'),
  keys('suggestion dictionaries', 'FT.SUGADD k# word 1'),
  indexed('TEXT PHONETIC dm:en WITHSUFFIXTRIE', 'running~dogs~w#ing~x#'),
  indexed('TEXT SORTABLE', 'word p payload'),
  indexed('TAG SORTABLE INDEXMISSING', 'all,t#'),
  indexed('NUMERIC', '#'),
  indexed('GEO', '1.#,2.#'),
  indexed('GEOSHAPE FLAT', 'POLYGON((0~0,0~1,1#~1,0~0))', 600),
  indexed(`VECTOR FLAT 6 ${vectors(4)}`, '%4'),
  indexed(`VECTOR FLAT 6 ${vectors(768)}`, '%768'),
  indexed(`VECTOR HNSW 8 EF_CONSTRUCTION 16 ${vectors(64)}`, '%64'),
  {
    ...keys('indexed JSON arrays', 'JSON.SET k# $ [[#,1],[2,#]]', 1000),
    setup: `FT.CREATE ix ON JSON SCHEMA $[0] AS n NUMERIC $[*] AS v VECTOR FLAT 6 ${vectors(2)}`,
  },
];

function value(
  name: string,
  add: string,
  remove: string,
  count = 6000,
  setup?: string,
): ShrinkLoad {
  return { name, add, remove, count, setup };
}

const GROUP = 'XGROUP CREATE k g 0 MKSTREAM';
const LINKS = 'e# EF 16';

export const ELEMENT_LOADS: readonly ShrinkLoad[] = [
  value('a list, by LPOP', `RPUSH k ${LONG}`, 'LPOP k'),
  value('a list, by LREM', `RPUSH k #${LONG}`, `LREM k 1 #${LONG}`),
  value('a set', 'SADD k m#', 'SREM k m#'),
  value('a set with member TTLs', 'SADDEX k EX 9999 MEMBERS 1 m#', 'SPEXPIRE k 1 MEMBERS 1 m#'),
  value('a hash', 'HSET k f# v', 'HDEL k f#'),
  value('a hash of long values', `HSET k f# ${HUGE}`, 'HDEL k f#', 600),
  value('a hash with field TTLs', 'HSETEX k EX 9999 FIELDS 1 f# v', 'HPEXPIRE k 1 FIELDS 1 f#'),
  value('a sorted set', 'ZADD k # m#', 'ZREM k m#'),
  // As in Redis, a node is freed with the last of its entries.
  value('a stream, by XDEL', `XADD k #-1 f ${HUGE}`, 'XDEL k #-1', 600),
  value('a stream, by XTRIM', `XADD k #-1 f ${LONG}`, 'XTRIM k MAXLEN 300'),
  value(
    'a pending entries list',
    'XADD k MAXLEN 1 #-1 f v;XREADGROUP GROUP g c STREAMS k >',
    'XACK k g #-1',
    6000,
    GROUP,
  ),
  value(
    'a consumer group',
    'XGROUP CREATECONSUMER k g c#',
    'XGROUP DELCONSUMER k g c#',
    2000,
    GROUP,
  ),
  value('a dense array', 'ARSET k # value-#', 'ARDEL k #'),
  value('a sparse array', 'ARSET k 1#0000 v', 'ARDEL k 1#0000', 2000),
  value('a JSON object', `JSON.SET k $.f# "${LONG}"`, 'JSON.DEL k $.f#', 2000, 'JSON.SET k $ {}'),
  value('a JSON array', `JSON.ARRAPPEND k $ "${LONG}"`, 'JSON.ARRPOP k', 2000, 'JSON.SET k $ []'),
  // Each chunk keeps its header.
  {
    ...value('a time series', 'TS.MADD {10:k 1#^ 0.^#7}', 'TS.DEL k 1#0 1#9', 2000, 'TS.CREATE k'),
    maxShare: 0.16,
  },
  {
    ...value('an uncompressed time series', 'TS.ADD k # 1 ENCODING UNCOMPRESSED', 'TS.DEL k # #'),
    maxShare: 0.16,
  },
  value('a vector set', `VADD k FP32 %256 ${LINKS}`, 'VREM k e#', 1000),
  value('a NOQUANT vector set', `VADD k FP32 %768 ${LINKS} NOQUANT`, 'VREM k e#', 600),
  value('a BIN vector set', `VADD k FP32 %64 ${LINKS} BIN SETATTR ${LONG}`, 'VREM k e#', 1000),
  value('a suggestion dictionary', 'FT.SUGADD k word# 1', 'FT.SUGDEL k word#', 2000),
  value('a spell-check dictionary', 'FT.DICTADD d word#', 'FT.DICTDEL d word#', 2000),
];
