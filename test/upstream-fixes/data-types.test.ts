// @slow
/** Bugs of Redis and Valkey in the commands on keys and core types, which respd must not have. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { encodeCommand, wordsOf } from '../support/resp-client.js';
import { testTranscripts } from './transcripts.js';

const opened = new Opened();
const MAX = 2n ** 63n - 1n;
/** 1 in 32 bits. */
const WIDE = 2 ** 32 + 1;
/** The DUMP payload of the string `new`, without a checksum. */
const PAYLOAD = String.raw`"\x00\x03new\x09${'\\x00'.repeat(9)}"`;
const STREAM = 'XADD s 1 f v ;; XADD s 2 f v ;; XADD s 3 f v ;; XGROUP CREATE s g 0';
const READ = 'XREADGROUP GROUP g c STREAMS s >';
const EXPIRED_FIELD = 'HSET h old x live 1 ;; HPEXPIRE h 5 FIELDS 1 old ;; AFTER 9';
/** A sparse HyperLogLog whose runs add up to more than 2^32 registers. */
const LONG_RUNS = String.raw`EVAL 'redis.call("SET", "p", "HYLL\1\0\0\0" .. ("\255"):rep(8) .. ("\127\255"):rep(262145) .. "\128")' 0`;

testTranscripts(
  opened,
  String.raw`
list indexes and counts have 64 bits (Redis 15407, 12465)
  RPUSH l a b a ;; LINDEX l ${WIDE} => null-bulk ;; LPOS l a RANK ${WIDE} => null-bulk
  LSET l 4294967296 x => -ERR index out of range ;; LSET l -${WIDE} x => -ERR index out of range
  LSET l ${MAX} x => -ERR index out of range ;; LTRIM l -${WIDE} ${WIDE}
  LRANGE l 0 ${WIDE} => ["a" "b" "a"] ;; LPOS l a COUNT ${WIDE} MAXLEN ${WIDE} => [:0 :2]
  SORT l ALPHA LIMIT ${WIDE} 1 => [] ;; LREM l ${WIDE} a => :2
  RPUSH l c c d ;; LREM l ${-MAX - 1n} c => :2 ;; LPOP l ${WIDE} => ["b" "d"]

other indexes and counts have 64 bits (Redis 15021)
  SET k abc ;; GETRANGE k ${WIDE} -1 => "" ;; SETRANGE k ${WIDE} x => -ERR… ;; SETBIT k ${WIDE} 1 => -ERR…
  SELECT ${WIDE} => -ERR… ;; MOVE k ${WIDE} => -ERR… ;; COPY k c DB ${WIDE} => -ERR… ;; SWAPDB 0 ${WIDE} => -ERR…
  MSETEX ${WIDE} k v => -ERR… ;; BITFIELD k GET u${WIDE} 0 => -ERR… ;; BITCOUNT k ${WIDE} -1 => :0
  SADD t 1 2 ;; SINTERCARD 1 t LIMIT ${WIDE} => :2 ;; SPOP t ${WIDE} ;; EXISTS t => :0
  ZADD z 1 a 2 b ;; ZREMRANGEBYRANK z ${WIDE} ${WIDE} => :0 ;; ZRANGEBYSCORE z 0 9 LIMIT ${WIDE} 1 => []
  ZUNION ${WIDE} z => -ERR… ;; ZPOPMIN z ${WIDE} => ["a" "1" "b" "2"]
  HSET h f v ;; HEXPIRE h 0 FIELDS ${WIDE} f => -ERR… ;; HEXPIRE h 0 FIELDS ${MAX} f => -ERR…
  HGETDEL h FIELDS ${WIDE} f => -ERR… ;; HSETEX h FIELDS ${2 ** 31 + 1} f w => -ERR…
  ${STREAM} ;; XTRIM s MAXLEN ${WIDE} => :0 ;; XDELEX s IDS ${WIDE} 1 => -ERR… ;; XRANGE s - + COUNT ${WIDE} => …3-0…
  ARRING r ${WIDE} a b ;; ARCOUNT r => :2 ;; ARSET r -18446744073709551615 x => -ERR invalid array index
  ARDELRANGE r 0 -02 => -ERR invalid array index ;; ARGET r -0 => "a"

BITFIELD does not overflow (Redis 15433, 15545)
  BITFIELD k SET u8 #${2n ** 61n} 7 => -ERR bit offset… ;; BITFIELD_RO k GET i16 #-${2n ** 60n} => -ERR bit offset…
  BITFIELD k OVERFLOW FAIL SET i64 0 5 INCRBY i64 0 -${MAX} => [:0 :${5n - MAX}]

a bitmap's growth is counted (Redis 15699)
  SETBIT k 0 1 ;; SETBIT k 8000 1 ;; BITFIELD k SET u8 #5000 1 ;; INFO keysizes => …strings_sizes:4K=1\r…

BITCOUNT and BITPOS check their range before the key (Redis 11734, 12394)
  BITCOUNT k a b => -ERR value is not… ;; BITCOUNT k -1 -2 WORD => -ERR syntax error ;; BITPOS k 1 a => -ERR value is not…
  BITPOS k 1 0 1 WORD => -ERR syntax error ;; RPUSH l a ;; BITCOUNT l a b => -ERR value is not…

a time that overflows is refused, and the key stays (Redis 15756, 15626)
  SET k 1 ;; HSET h f v
  RESTORE k ${MAX} ${PAYLOAD} REPLACE => -ERR invalid expire time in 'restore' command
  ${['SET k 2 PX', 'SET k 2 EXAT', 'GETEX k PX', 'MSETEX 1 k 2 PX', 'INCREX k PX', 'PEXPIRE k', 'EXPIREAT k'].map((start) => `${start} ${MAX} => -ERR invalid expire…`).join('\n')}
  PSETEX k ${MAX} 2 => -ERR invalid expire… ;; EXPIRE k -${MAX} => -ERR invalid expire… ;; GET k => "1"
  HPEXPIRE h ${MAX} FIELDS 1 f => -ERR invalid expire… ;; HGETEX h EX ${MAX} FIELDS 1 f => -ERR invalid expire…
  HSETEX h PX ${MAX} FIELDS 1 f w => -ERR invalid expire… ;; HGET h f => "v"
  BLPOP l ${MAX} => -ERR timeout is out of range ;; XREAD BLOCK ${MAX} STREAMS s 0 => -ERR timeout is out of range

the latest times survive a reload (Valkey 4312)
  RESTORE k ${MAX} ${PAYLOAD} ABSTTL ;; HSET h f v ;; HPEXPIREAT h ${MAX} FIELDS 1 f => [:1]
  DEBUG RELOAD ;; PEXPIRETIME k => :${MAX} ;; EXPIRETIME k => :9223372036854776 ;; HGET h f => "v"

SET clears the TTL (Redis 14216)
  SET k a EX 9
  SET k ${'long'.repeat(30)} ;; TTL k => :-1

stored results have the configured encoding (Redis 13148, 13042)
  ZADD z 1 a 2 b ;; ZRANGESTORE d z 0 9 BYSCORE ;; OBJECT ENCODING d => "listpack"
  CONFIG SET list-max-listpack-size 1 ;; SORT z ALPHA STORE l ;; OBJECT ENCODING l => "quicklist"

long decimals are rounded correctly (Redis 15111)
  ZINCRBY z 9007199254740993.0000000001 a => "9007199254740994"

WATCH sees changes, and only those (Valkey 2787)
  RPUSH l a ;; WATCH l ;; LTRIM l 0 5 ;; MULTI ;; EXEC => []
  WATCH k ;; BITFIELD k OVERFLOW FAIL SET u1 0 2 ;; MULTI ;; EXEC => null-array

LMOVEM notifies the push first, as LMOVE does (Redis 15587)
  RPUSH l a b ;; EVENTS => rpush ;; LMOVEM l l LEFT RIGHT ;; LMOVEM l m LEFT RIGHT ;; EVENTS => rpush lpop rpush lpop

TOUCH touches despite NO-TOUCH, also in a script (Valkey 1499)
  SET k v ;; CLIENT NO-TOUCH on ;; AFTER 5000 ;; EVAL "redis.call('TOUCH', 'k')" 0 ;; OBJECT IDLETIME k => :0

keys with the same integer have their own idle time (Valkey 250)
  MSET a 1 b 1 ;; AFTER 5000 ;; GET a ;; OBJECT IDLETIME b => :5

RANDOMKEY returns while expiry is paused (Redis 13863)
  SET k v PX 1 ;; AFTER 5 ;; CLIENT PAUSE 1000 WRITE ;; RANDOMKEY => "k"

a long pattern needs no stack (CVE-2024-31228)
  SET ${'ab'.repeat(20_000)} v ;; KEYS ${'*b'.repeat(20_000)}c => []

a HyperLogLog with too many registers is corrupt (CVE-2025-32023, Valkey 3184)
  ${LONG_RUNS} ;; PFCOUNT p => -INVALIDOBJ… ;; PFCOUNT p q => -INVALIDOBJ… ;; PFMERGE q p => -INVALIDOBJ…
  CONFIG SET hll-sparse-max-bytes 0 ;; PFADD p a => -INVALIDOBJ…

ARLASTITEMS reaches the elements behind a gap (Redis 15875)
  ARINSERT a a b c d e ;; ARDEL a 2 ;; ARLASTITEMS a 5 => ["a" "b" null-bulk "d" "e"]
  ARDEL a 0 4 ;; ARLASTITEMS a 99 REV => [null-bulk "d" null-bulk "b"]
  ARRING r 4 a b c d e ;; ARDEL r 2 ;; ARLASTITEMS r 99 => ["b" null-bulk "d" "e"]
  ARMSET m 0 a ${MAX} b ;; ARLASTITEMS m 1 => ["b"] ;; ARLASTITEMS m ${MAX} => -ERR range exceeds…
  ARLASTITEMS none 5 => []

field commands check FIELDS (Redis 14883, Valkey 4049, 4300, 3516)
  HSET h f v ;; HGETEX h PERSIST PERSIST FIELDS => -ERR… ;; HGETEX h EX 5 FIELDS => -ERR…
  HGETEX h FIELDS 1 f FIELDS 1 f => -ERR… ;; HSETEX h FIELDS 1 f w FIELDS 1 g w => -ERR…
  HGETDEL h X 1 f => -ERR… ;; HPERSIST h X 1 f => -ERR… ;; HTTL h X 1 f => -ERR… ;; HPEXPIRETIME h X 1 f => -ERR…
  SET k v ;; HPERSIST k FIELDS 1 f => -WRONGTYPE… ;; HGETALL h => ["f" "v"]

a failed condition neither creates nor deletes (Valkey 2716, 2998, 3000, 3023)
  HSETEX h fxx FIELDS 1 f v => :0 ;; HSETEX h PXAT 1 FIELDS 1 f v ;; EXISTS h => :0
  HSETEX h fnx FIELDS 1 f v => :1 ;; HEXPIRE h 0 XX FIELDS 1 f => [:0] ;; HEXPIREAT h 1 GT FIELDS 1 f => [:0]
  DEBUG LOADAOF ;; HGET h f => "v"

a past field TTL is a deletion (Redis 13408, 13364, 13931, Valkey 3001)
  HSET h f v g v ;; HEXPIREAT h 1 FIELDS 1 f ;; HGETEX h PXAT 1 FIELDS 1 g ;; EVENTS => hset hdel hdel del
  HSETEX h PXAT 1 FIELDS 1 f v ;; EVENTS => hset hdel del ;; DEBUG LOADAOF ;; EXISTS h => :0

HRANDFIELD skips expired fields (Valkey 4047, 3022)
  ${EXPIRED_FIELD} ;; HRANDFIELD h 2 => ["live"] ;; HPEXPIRE h 1 FIELDS 1 live ;; AFTER 5 ;; HRANDFIELD h => null-bulk

writes to fields with a TTL are replayed alike (Redis 14224, Valkey 3060, 2974, 4732)
  ${EXPIRED_FIELD} ;; HINCRBY h old 2 => :2 ;; HEXPIRE h 50 FIELDS 1 live ;; HINCRBYFLOAT h live 0.5
  DEBUG LOADAOF ;; HMGET h old live => ["2" "1.5"] ;; HTTL h FIELDS 2 old live => [:-1 :50]
  ${EXPIRED_FIELD} ;; HSETEX h KEEPTTL FIELDS 1 old y ;; DEBUG LOADAOF ;; HTTL h FIELDS 1 old => [:-1]
  ${EXPIRED_FIELD} ;; HEXPIRE h 9 FIELDS 1 live ;; HPERSIST h FIELDS 2 old live => [:-2 :1]
  DEBUG LOADAOF ;; HGET h old => null-bulk

field TTLs follow their key (Redis 13539, 13470, Valkey 3003, 3950)
  HSETEX h PX 5 FIELDS 1 f v ;; HSET h g v ;; HDEL h f ;; INFO keyspace => …avg_ttl=0,subexpiry=0\r\n"
  RENAME h i ;; HPEXPIRE i 5 FIELDS 1 g ;; HSETEX k PX 5 FIELDS 1 f v ;; SET k v
  DEBUG SET-ACTIVE-EXPIRE 1 ;; AFTER 1000 ;; KEYS * => ["k"]

an import keeps times of zero and below as expired (Valkey 3006, 2944)
  CONFIG SET import-mode yes ;; CLIENT IMPORT-SOURCE on ;; SET k v ;; PEXPIREAT k -1
  HSET h f v g v ;; HPEXPIREAT h 0 FIELDS 1 f ;; CLIENT IMPORT-SOURCE off ;; CONFIG SET import-mode no
  DEBUG RELOAD ;; GET k => null-bulk ;; HKEYS h => ["g"]

entries-read stays within entries-added (Redis 15489, 14259)
  ${STREAM} ;; XGROUP SETID s g $ ENTRIESREAD 9 ;; XINFO GROUPS s => …"entries-read" :3 "lag" :0]]
  XTRIM s MAXLEN 1 ;; XSETID s 3 ENTRIESADDED 1 ;; XINFO GROUPS s => …"entries-read" :1 "lag" :0]]

stream counters do not wrap around (Redis 15308)
  ${STREAM} ;; ${READ} ;; XSETID s 3 ENTRIESADDED ${MAX} ;; XADD s 4 f v ;; XINFO STREAM s => …"entries-added" :${MAX} …
  XCLAIM s g c 0 1 RETRYCOUNT ${MAX} ;; XCLAIM s g c 0 1 IDLE -${MAX} ;; XPENDING s g - + 1 => [["1-0" "c" :0 :${MAX}]]

the lag allows for deletions and trims (Redis 13338, 13473, 13958)
  ${STREAM} ;; XREADGROUP GROUP g c COUNT 1 STREAMS s > ;; XTRIM s MAXLEN 1 ;; XINFO GROUPS s => …"lag" :1]]
  XADD s 4 f v ;; XADD s 5 f v ;; XDEL s 4 ;; XINFO GROUPS s => …"lag" null-bulk]]

changes to a group are propagated (Redis 15569, 14963, 12898)
  ${STREAM} ;; ${READ} ;; XREADGROUP GROUP g idle STREAMS s 0 ;; XDEL s 1 2
  XDELEX s DELREF IDS 1 1 ;; XACKDEL s g DELREF IDS 1 2 ;; DEBUG LOADAOF
  XINFO GROUPS s => …"consumers" :2 "pending" :1 … "entries-read" :3 …

references do not keep entries for ever (Redis 14552, 14623, 14276, CVE-2025-62507)
  ${STREAM} ;; XGROUP CREATE s done $ ;; XDELEX s ACKED IDS 1 1 => [:2] ;; XGROUP DESTROY s g
  XDELEX s ACKED IDS 1 1 => [:1] ;; XGROUP CREATE s g 0 ;; ${READ} ;; DEBUG RELOAD
  XACKDEL s g IDS 99 ${'9 '.repeat(98)}2 => [:-1 … :1] ;; XTRIM s MAXLEN ~ 0 DELREF => :1 ;; XPENDING s g => [:0 …

XREAD + finds the last entry that is left (Valkey 2742, 3591)
  ${STREAM} ;; XDEL s 3 ;; XREAD STREAMS s + => …"2-0"… ;; XTRIM s MINID 3 => :2 ;; XREAD STREAMS s + => null-array

idempotent XADDs are stored, and forgotten in time (Redis 14858, 14869, 14897)
  XADD s IDMP p m * f v ;; XADD s IDMP p m * f v ;; DEBUG LOADAOF ;; XINFO STREAM s => …"iids-duplicates" :1 …
  DEBUG RELOAD ;; RENAME s t ;; XADD t IDMP p m * f v ;; XLEN t => :1
  AFTER 102000 ;; XINFO STREAM t => …"iids-tracked" :0 …

a negative sequence number does not wrap around
  XADD s 1-1 f v
  XTRIM s MINID 1--01 => -ERR Invalid stream ID…
  XADD s "1- -1" f v => -ERR Invalid stream ID…
  XDEL s 1--18446744073709551615 => -ERR Invalid stream ID…
  XRANGE s 1--0 1-+01 => [["1-1" ["f" "v"]]]

zero times infinity counts as 0 in any input of an intersection (Valkey 4997)
  ZADD a 5 m ;; ZADD b inf m
  ZINTER 2 a b WEIGHTS 1 0 WITHSCORES => ["m" "5"]
  ZINTER 2 a b WEIGHTS 1 0 AGGREGATE MIN WITHSCORES => ["m" "0"]
  ZINTERSTORE c 2 a b WEIGHTS 1 0 ;; DEBUG LOADAOF ;; ZSCORE c m => "5"

a large sorted set takes hexadecimal scores and a negative offset, and can be its own destination (Valkey 4637, Redis 16125)
  CONFIG SET zset-max-listpack-entries 0 ;; ZADD z 1 a 0x1f b
  ZRANGEBYSCORE z 2 inf LIMIT -1 1 => [] ;; ZREVRANGEBYLEX z + - LIMIT -1 1 => []
  ZRANGESTORE z z 1 1 ;; ZRANGE z 0 -1 WITHSCORES => ["b" "31"]

increments and weights are documented as doubles (Valkey 5210)
  COMMAND DOCS zincrby => …"increment" "type" "double"… ;; COMMAND DOCS zunion => …"weight" "type" "double"…

LSET splits and merges compressed nodes (Redis 13040)
  CONFIG SET list-max-listpack-size 3 list-compress-depth 1 ;; RPUSH l a b c d e f g
  LSET l 4 ${'x'.repeat(9000)} ;; LSET l 4 E ;; DEBUG RELOAD
  LRANGE l 0 -1 => ["a" "b" "c" "d" "E" "f" "g"]

options that repeat or look like others reach the AOF intact (Redis 16096; Valkey 5090, 4945)
  MSETEX 1 a get EX 5 EX 9 ;; SET a new IFEQ get GET KEEPTTL
  HSETEX fields EX 5 FIELDS 1 f v ;; HGETEX fields EX 7 FIELDS 1 f
  DEBUG LOADAOF
  GET a => "new" ;; TTL a => :9 ;; HTTL fields FIELDS 1 f => [:7]

a huge count of fields or keys is refused (Valkey 5821, Redis 13380)
  HSETEX h FIELDS 4611686018427387905 f v => -ERR… ;; HSETEX h FIELDS 2147483649 f v => -ERR…
  COMMAND GETKEYSANDFLAGS ZUNION 2000000000 k => -ERR…

an expired field stays deleted in a copy, and after HEXPIRE (Valkey 4939, 4772)
  HSET h f 1 g 2 ;; HPEXPIRE h 5 FIELDS 1 f ;; AFTER 10
  COPY h copy ;; HINCRBY copy f 7 => :7 ;; HEXPIRE h 9 FIELDS 2 f g => [:-2 :1]
  DEBUG LOADAOF
  HGET copy f => "7" ;; HKEYS h => ["g"]

a claim of nothing still creates its consumer in the AOF (Redis 15930)
  XGROUP CREATE s g 0 MKSTREAM ;; XCLAIM s g one 0 1 ;; XAUTOCLAIM s g two 0 0
  DEBUG LOADAOF ;; XINFO CONSUMERS s g => …"one"…"two"…

an idempotent ID that has expired and is used again gives two entries in the AOF (Redis 15955)
  XADD s IDMP p i * f v ;; AFTER 200000 ;; XADD s IDMP p i * f v
  DEBUG LOADAOF ;; XLEN s => :2

DELEX follows lazyfree-lazy-user-del (Redis 16120)
  CONFIG SET lazyfree-lazy-user-del yes ;; SADD s ${Array.from({ length: 200 }, (_, i) => `m${i}`).join(' ')}
  DELEX s ;; INFO memory => …lazyfreed_objects:1…
`,
);

test.each([
  ['RPUSH k a b', `LSET k ${WIDE} x`, 'LRANGE k 0 -1', '["a" "x"]'],
  ['SET k a', `BITFIELD k SET u8 #${2n ** 61n} 120`, 'GET k', '"x"'],
  ['ARSET k 0 a b', 'ARSET k -18446744073709551615 x', 'ARGET k 1', '"x"'],
  ['HSETEX k EX 99 FIELDS 1 f v', 'HPERSIST k X 1 f', 'HTTL k FIELDS 1 f', '[:-1]'],
  ['HSET k f v', 'HPEXPIREAT k 0 FIELDS 1 f', 'HGET k f', 'null-bulk'],
  ['SET k v', 'PEXPIREAT k -1', 'GET k', 'null-bulk'],
])('after %s, a replayed %s has the effect that it had', async (fill, write, read, reply) => {
  const dir = opened.folder();
  const commands = [fill, write].map((line) => encodeCommand(wordsOf(line)));
  writeFileSync(join(dir, 'appendonly.aof'), Buffer.concat(commands));
  const { ask } = await opened.start({ dir, appendonly: true });
  expect(await ask(read)).toBe(reply);
});
