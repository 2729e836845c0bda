/** Cases for the commands of Redis itself. The syntax is explained in ../workload.ts. */

const STRINGS = `
APPEND @string more%n
SETRANGE @string %n x
SET @string v%n
SET @list v%n PX 5
SET @volatile v%n KEEPTTL GET
SET @string v%n EX 9000000 IFNE other
SETNX @new v%n
SETEX @string 9000000 v%n
PSETEX @hash 9000000000 v%n
GETSET @string v%n
GETDEL @string
GETEX @string EX 9000000
GETEX @volatile PERSIST
MSET @string a @zset b @new c
MSETNX @new a @new2 b
MSETEX 2 @string a @new b EX 9000000
DELEX @string IFNE other
DELIFEQ @number 10
INCR @number
DECR @number
INCRBY @number %n
DECRBY @number %n
INCRBYFLOAT @number 0.1
INCREX @number BYFLOAT 0.3 EX 9000000
SETBIT @string 100%n 1
BITFIELD @string INCRBY u8 %n 7
BITOP XOR @list @string @number
PFADD @hll a%n b%n c%n d%n e%n f%n g%n h%n
PFCOUNT @hll
PFMERGE @new @hll
PFMERGE @hll @new
PFADD @new a; PFDEBUG TODENSE @new
`;

const KEYS = `
DEL @zset @json
UNLINK @stream @source
EXPIRE @list 9000000
PEXPIRE @set 5
EXPIREAT @tdigest 1900000000
PEXPIREAT @hash 1
PERSIST @volatile
BLESS SET @zset NO-EVICT
BLESS SET @volatile NO-EVICT; RENAME @volatile @new
BLESS SET @list NO-EVICT; BLESS CLEAR @list NO-EVICT
RENAME @stream @set
RENAME @source @new
RENAME @source:avg @new; TS.ADD @source 100200 3
RENAMENX @hash @new
COPY @stream @zset REPLACE
COPY @tdigest @new; TDIGEST.ADD @new 1 2 3
RESTORE @set 9000000000 %dump REPLACE
RESTORE-ASKING @new 0 %dump
MIGRATE 127.0.0.1 %port @zset 0 60000 REPLACE
SORT @list ALPHA STORE @set
`;

const LISTS = `
LPUSH @list a%n
RPUSH @list a%n b
LPUSHX @list a%n
RPUSHX @list a%n
LPOP @list
RPOP @list 2
LMPOP 2 @new @list LEFT COUNT 2
LINSERT @list BEFORE m5 a%n
LSET @list 3 a%n
LREM @list 0 m7
LTRIM @list 2 -2
LMOVE @list @list2 LEFT RIGHT
LMOVEM @list @list2 LEFT RIGHT COUNT 3 BULK
RPOPLPUSH @list @list2
BLPOP @new @list 0
BRPOP @list 0
BLMPOP 0 1 @list RIGHT
BLMOVE @list @list2 RIGHT LEFT 0
BLMOVEM @list @list2 RIGHT LEFT 0 EXACTLY 2 OBO
BRPOPLPUSH @list @list2 0
`;

const SETS = `
SADD @set a%n
SADD @intset a%n
SREM @set m3 m4
SPOP @set
SPOP @set 15
SMOVE @set @intset m5
SUNIONSTORE @set @set @intset
SINTERSTORE @new @set @set2
SDIFFSTORE @zset @set @intset
SEXPIRE @set2 9000000 MEMBERS 2 m4 m5
SPEXPIRE @timed 5 MEMBERS 2 m4 m11
SEXPIREAT @intset2 1900000000 MEMBERS 1 6
SPEXPIREAT @timed 1 MEMBERS 1 m7
SPERSIST @timed MEMBERS 2 m1 m2
SADDEX @timed EX 9000000 MEMBERS 2 m9 a%n
SISMEMBER @timed m2; SADD @timed m3; SPOP @timed 2
SMOVE @timed @set2 m1
SUNIONSTORE @new @timed @set; SORT @timed2 ALPHA STORE @list
`;

const SORTED_SETS = `
ZADD @zset %n a%n
ZADD @zset GT INCR 0.1 m3
ZINCRBY @zset 0.%n m4
ZREM @zset m5
ZPOPMIN @zset 2
ZPOPMAX @zset
ZMPOP 1 @zset MIN
BZPOPMIN @zset 0
BZPOPMAX @new @zset 0
BZMPOP 0 1 @zset MAX COUNT 2
ZMOVE @zset @lex MAX COUNT 3
ZMOVE @zset @new BYSCORE -inf +inf
BZMOVE @zset @new MIN 0
ZMOVEMEMBER @zset @lex XX MEMBERS 3 m7 none m2
ZREMRANGEBYRANK @zset 1 3
ZREMRANGEBYSCORE @zset 4 9
ZREMRANGEBYLEX @lex [m1 [m3
ZRANGESTORE @list @zset 0 5
ZUNIONSTORE @zset 2 @zset @set WEIGHTS 0.1 3
ZINTERSTORE @new 2 @zset @set
ZDIFFSTORE @new 2 @zset @intset
GEOADD @geo 14 39.%n a%n
GEORADIUS @geo 13 38 10 km STOREDIST @zset
GEORADIUSBYMEMBER @geo m1 10 km STORE @new
GEOSEARCHSTORE @new @geo FROMLONLAT 13 38 BYBOX 20 20 km
`;

const HASHES = `
HSET @hash a%n v
HSET @hash f1 %n0
HMSET @hash a%n v b w
HSETNX @hash a%n v
HDEL @hash f1 f5
HINCRBY @hash f1 %n
HINCRBYFLOAT @hash f1 0.1
HEXPIRE @hash 9000000 FIELDS 2 f4 f5
HPEXPIRE @hash 5 FIELDS 2 f4 f11
HEXPIREAT @hash 1900000000 FIELDS 1 f6
HPEXPIREAT @hash 1 FIELDS 1 f7
HPERSIST @hash FIELDS 1 f1
HGETDEL @hash FIELDS 2 f1 f8
HGETEX @hash EX 9000000 FIELDS 1 f9
HSETEX @hash EX 9000000 FIELDS 2 f9 v a%n w
HIMPORT PREPARE fields a b; HIMPORT SET @hash fields %n 2
HGET @expiring f2; HRANDFIELD @expiring; HSET @expiring a%n v
`;

const STREAMS = `
XADD @stream * f v%n
XADD @stream MAXLEN ~ 5 * f v%n; XREADGROUP GROUP g ann STREAMS @stream >
XADD @stream IDMP p i%n * f v; XADD @stream IDMPAUTO q * f v%n; XADD @stream IDMP p other * f v
XADD @new IDMP p a * f v; XADD @new IDMP p b * f v; XADD @new IDMP p c * f v; XADD @new IDMP p a * f v
XCFGSET @stream IDMP-MAXSIZE 1%n
XIDMPRECORD @stream p i%n 3-1
XDEL @stream 2-1 15-1; XREADGROUP GROUP g ann COUNT 7 STREAMS @stream >
XDELEX @stream DELREF IDS 2 3-1 16-1
XTRIM @stream MAXLEN 3; XREADGROUP GROUP g bob STREAMS @stream >
XTRIM @stream MINID 5 DELREF
XSETID @stream 1900000000000-%n ENTRIESADDED 5000 MAXDELETEDID 0-5
XGROUP CREATE @stream other $ ENTRIESREAD 7
XGROUP CREATE @new g $ MKSTREAM
XGROUP SETID @stream g 3-1 ENTRIESREAD 3
XGROUP DESTROY @stream h
XGROUP CREATECONSUMER @stream g c%n
XGROUP DELCONSUMER @stream g bob
XREADGROUP GROUP g c%n COUNT 2 STREAMS @stream >
XREADGROUP GROUP h ann COUNT 3 NOACK STREAMS @stream @stream2 > >
XREADGROUP GROUP g cat COUNT 12 CLAIM 0 STREAMS @stream >
XREADGROUP GROUP g ann STREAMS @stream 0; XACK @stream g 1-1
XACK @stream g 1-1 7-1
XACKDEL @stream g IDS 2 2-1 8-1
XNACK @stream g FAIL IDS 2 2-1 8-1
XCLAIM @stream g cat 0 1-1 7-1 LASTID 12-1
XCLAIM @stream h cat 0 4-1 FORCE JUSTID RETRYCOUNT %n
XAUTOCLAIM @stream g cat 0 0 COUNT 3
`;

const ARRAYS = `
ARSET @array %n00 a b
ARMSET @array 3 a %n000 b
ARINSERT @array a%n
ARRING @array 8 a%n b
ARSEEK @array %n000
ARDEL @array 3 4
ARDELRANGE @array 2 9
`;

const SCRIPTS = `
EVAL "redis.call('HSET', KEYS[1], 'r', redis.call('SPOP', KEYS[2]))" 2 @hash @set
EVAL "return redis.call('ZADD', ARGV[1], 1, 'undeclared')" 1 @new @zset
FCALL %name(@library) 1 @list
FUNCTION LOAD %code(@new)
FUNCTION DELETE %name(@library)
FUNCTION RESTORE %functions REPLACE
MULTI; XREADGROUP GROUP g ann COUNT 3 NOACK STREAMS @stream >; INCRBY @number 3; EXEC
MULTI; INCRBY @number 3; SET @new %n; EXEC IFNE @number x
`;

/** Not in a cluster. `@list/2` is a key of database 2. */
export const DATABASE_CASES = `
MOVE @hash 1
COPY @list @zset DB 1; MOVE @zset 1 REPLACE
MOVE @source 1
COPY @json @new DB 1
SELECT 2; FLUSHDB; SELECT 0; EXISTS @list/2 @tdigest/2
SWAPDB 3 4; SELECT 4; RPUSH @list/3 a%n; SELECT 0
`;

/** These leave nothing to compare, so they have a workload of their own. */
export const FLUSH_CASES = `
FLUSHALL; SET @new v
FUNCTION FLUSH
`;

export const CORE_CASES = [
  STRINGS,
  KEYS,
  LISTS,
  SETS,
  SORTED_SETS,
  HASHES,
  STREAMS,
  ARRAYS,
  SCRIPTS,
].join('');
