/**
 * Every way in which clients can make a server keep objects on V8's heap: each type of key, and each
 * table beside the keys. A load is an endless series of requests, of which each adds one more item.
 */
import { WIDE_MAX_BYTES, WIDE_MAX_MEMBERS } from '../../src/keyspace/wide-limits.js';

export interface HeapLoad {
  readonly name: string;
  /** Whether its items are keys, which eviction can remove. */
  readonly isKeys: boolean;
  /** Whether one connection can hold only so many items. */
  readonly needsManyConnections?: boolean;
  /** Sent once, first. */
  readonly setup: readonly string[][];
  /** The requests that add item `i`. */
  item(i: number): string[][];
}

/** Too long for a listpack. */
const LONG = 'v'.repeat(100);
/** With one more member, too many for a set or sorted set to stay in its key's block. */
const MANY = Array.from({ length: WIDE_MAX_MEMBERS }, (_, i) => i);
const STATEMENT = 'if~redis.call("exists",KEYS[1])==1~then~n=n+tonumber(ARGV[1])~end~';
const INDEX = 'FT.CREATE ix PREFIX 1 doc: SCHEMA t TEXT SORTABLE g TAG n NUMERIC';

/** A request is its words, separated by spaces; `~` is a space within one, `#` the item's number. */
function load(isKeys: boolean, name: string, requests: string[], setup: string[] = []): HeapLoad {
  const words = (request: string) => request.split(' ').map((word) => word.replaceAll('~', ' '));
  return {
    name,
    isKeys,
    setup: setup.map(words),
    item: (i) => requests.map((request) => words(request.replace(/#(?!!)/g, String(i)))),
  };
}

const keys = (name: string, requests: string[], setup?: string[]) =>
  load(true, name, requests, setup);
const table = (name: string, requests: string[], setup?: string[]) =>
  load(false, name, requests, setup);

/** Keys that must never fill the heap. */
export const PACKED_LOADS: readonly HeapLoad[] = [
  keys('sets', [`SADD k# ${LONG} ${MANY.join(' ')}`]),
  keys('hashes', [`HSET k# f ${'v'.repeat(WIDE_MAX_BYTES)}`]),
  keys('sorted sets', [`ZADD k# 1 ${LONG} 1 ${MANY.join(' 1 ')}`]),
  keys('streams', ['XADD k# * f v']),
  keys('streams with a group', [
    'XGROUP CREATE k# g $ MKSTREAM',
    'XADD k# * f v',
    'XREADGROUP GROUP g c STREAMS k# >',
  ]),
  keys('arrays', ['ARSET k# 0 v']),
  keys('JSON documents', ['JSON.SET k# $ [1]']),
  keys('time series', ['TS.ADD k# 1 1 LABELS sensor s# area north']),
  keys('Bloom filters', ['BF.ADD k# a']),
  keys('cuckoo filters', ['CF.RESERVE k# 16']),
  keys('count-min sketches', ['CMS.INITBYDIM k# 4 2']),
  keys('top-k sketches', ['TOPK.RESERVE k# 3', 'TOPK.ADD k# a b c']),
  keys('t-digests', ['TDIGEST.CREATE k# COMPRESSION 10', 'TDIGEST.ADD k# 1']),
];

export const HEAP_LOADS: readonly HeapLoad[] = [
  keys('sets with member TTLs', [
    `SADDEX k# EX 9999 MEMBERS ${MANY.length + 1} ${LONG} ${MANY.join(' ')}`,
  ]),
  keys('hashes with field TTLs', [`HSETEX k# EX 9999 FIELDS 1 f ${'v'.repeat(WIDE_MAX_BYTES)}`]),
  keys('lists', ['RPUSH k# a b'], ['CONFIG SET list-max-listpack-size 1']),
  keys('streams with a producer', ['XADD k# IDMP p m * f v']),
  keys('time series with many chunks', [
    'TS.CREATE k# ENCODING UNCOMPRESSED CHUNK_SIZE 48 LABELS sensor s#',
    `TS.MADD ${MANY.slice(0, 16)
      .map((i) => `k# ${i} 1`)
      .join(' ')}`,
  ]),
  keys('vector sets', ['VADD k# VALUES 3 1 2 3 e']),
  keys('long top-k sketches', ['TOPK.RESERVE k# 1025', 'TOPK.ADD k# a']),
  keys('suggestion dictionaries', ['FT.SUGADD k# word 1']),
  table('suggestions', ['FT.SUGADD k word# 1 PAYLOAD p#']),
  table('elements of a vector set', [
    `VADD k VALUES 2 # 1 e# SETATTR {"n":"${LONG.repeat(20)}"} EF 4 M 4`,
  ]),
  table('slices of an array', [`ARSET k #0 ${'v'.repeat(9000)}`]),
  table('consumer groups', ['XGROUP CREATE k g# $ MKSTREAM']),
  table('consumers', ['XREADGROUP GROUP g c# STREAMS k >'], ['XGROUP CREATE k g $ MKSTREAM']),
  table('idempotent producers', ['XADD k IDMP p# m * f v']),
  table('channels', ['SUBSCRIBE channel#']),
  table('patterns', ['PSUBSCRIBE pattern#*']),
  table('shard channels', ['SSUBSCRIBE channel#']),
  table('watched keys', ['WATCH k#']),
  table('queued commands', ['GET k#'], ['MULTI']),
  {
    ...table('tracking prefixes', ['CLIENT TRACKING ON BCAST PREFIX p#:']),
    needsManyConnections: true,
  },
  { ...table('fieldsets', ['HIMPORT PREPARE s# a b c']), needsManyConnections: true },
  table('synonyms', ['FT.SYNUPDATE ix g# a# b#'], [INDEX]),
  table('dictionary words', ['FT.DICTADD d word#']),
  table('dictionaries', [`FT.DICTADD d# ${[...'abcdefghijklmnopqrst'].join('# ')}#`]),
  table('index aliases', ['FT.ALIASADD alias# ix'], [INDEX]),
  table('indexes', [INDEX.replace('ix PREFIX 1 doc:', 'ix# PREFIX 1 doc#:')]),
  table(
    'cursors',
    [
      'FT.CREATE ix# PREFIX 1 doc: SCHEMA n NUMERIC',
      ...new Array<string>(20).fill('FT.AGGREGATE ix# * LOAD 1 n WITHCURSOR COUNT 1'),
    ],
    ['HSET doc:1 n 1', 'HSET doc:2 n 2', 'HSET doc:3 n 3'],
  ),
  table(
    'indexed shapes',
    ['HSET doc:# s POLYGON((0~0,0~1,#~1,0~0))'],
    ['FT.CREATE ix SCHEMA s GEOSHAPE FLAT'],
  ),
  // Only sources stay. The comments fill the heap without much compiling.
  table('scripts', [`SCRIPT LOAD return~redis.call("get",KEYS[1])..#~${'-'.repeat(2000)}`]),
  table('long scripts', [
    `SCRIPT LOAD local~n=#~${STATEMENT.repeat(20)}return~n~${'-'.repeat(20_000)}`,
  ]),
  table('functions', [
    'FUNCTION LOAD #!lua~name=l#\nredis.register_function("f#",function(keys)~return~keys[1]~end)',
  ]),
  // Last: no single command removes them.
  table('ACL users', ['ACL SETUSER u# on >secret +@read allkeys']),
  table('ACL roles', ['ACL SETROLE r# +@read allkeys']),
];
