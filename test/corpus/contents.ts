/**
 * The data that every corpus server is given: each type, small and large, integers of every width,
 * binary and compressible strings, TTLs, and commands that are rewritten for the AOF.
 * Servers support different commands, so requests come in groups, each with a probe command.
 * "Large" values leave the compact encoding through one long member or the member count. The data
 * is kept small because the files are checked in.
 */
import { INTEGERS, noise, ODD, range } from '../interchange/data.js';
import type { Arg } from '../support/resp-client.js';

export interface Group {
  /** A probe command: a server that has it also supports the group's other commands and options. */
  readonly needs: string;
  readonly requests: readonly Arg[][];
}

/** Unix ms, in the year 2096. */
const LATER_MS = 4_000_000_000_123;
/** Longer than any compact encoding keeps by default. */
const LONG = 'm'.repeat(65);
const numbered = (count: number, name: string) => range(count).map((n) => `${name}${n}`);
const pairs = (count: number) => range(count).flatMap((n) => [`f${n}`, String(n * n * n * 1001)]);

/** A key that takes 20 KB where nothing is compressed. */
export const LONG_KEY = 'string:long';

const values: Arg[][] = [
  ...[...ODD, ...INTEGERS].map((text, i): Arg[] => ['SET', `string:${i}`, text]),
  ['SET', 'string:44', 'a'.repeat(44)],
  ['SET', 'string:compressible', 'abcdefg'.repeat(60)],
  ['SET', 'string:noise', noise(300)],
  ['SETRANGE', LONG_KEY, 20_000, 'x'],
  ['SET', '', 'the empty key'],
  ['SET', Buffer.from([0xff, 0, 13, 10]), 'a key of odd bytes'],
  ['SET', '12345', 'a key that is a number'],
  ['SET', 'k'.repeat(70), 'a long key'],

  ['RPUSH', 'list:small', ...ODD, ...INTEGERS],
  ['RPUSH', 'list:large', ...numbered(60, 'element '), ...INTEGERS, LONG],
  ['RPUSH', 'list:numbers', ...range(150).map((n) => n * 1009)],

  ['SADD', 'set:16', ...range(10)],
  ['SADD', 'set:32', 1, 100_000, -100_000],
  ['SADD', 'set:64', '1', '10000000000', '-9223372036854775808', '9223372036854775807'],
  ['SADD', 'set:integers', ...range(520)],
  ['SADD', 'set:small', ...ODD, ...INTEGERS],
  ['SADD', 'set:large', ...numbered(140, ''), LONG],

  ['ZADD', 'zset:small', ...INTEGERS.flatMap((n, i) => [n, `m${i}`])],
  [
    'ZADD',
    'zset:scores',
    '1.5',
    'a',
    '-1e300',
    'b',
    'inf',
    'c',
    '-inf',
    'd',
    '0.1',
    'e',
    '-0',
    'f',
  ],
  ['ZADD', 'zset:equal', ...ODD.flatMap((member) => ['1', member])],
  ['ZADD', 'zset:many', ...range(140).flatMap((n) => [n * 1001, `m${n}`])],
  ['ZADD', 'zset:large', ...INTEGERS.flatMap((n, i) => [n, `m${i}`]), '3.25', LONG],

  ['HMSET', 'hash:times', 'created_at', 1_700_000_000, 'updated_at', 1_700_000_000],
  ['HMSET', 'hash:small', ...INTEGERS.flatMap((n) => [n, n])],
  ['HMSET', 'hash:odd', ...ODD.flatMap((field, i) => [field, ODD[(i + 3) % ODD.length]!])],
  ['HMSET', 'hash:many', ...pairs(140)],
  ['HMSET', 'hash:large', ...pairs(20), 'long', LONG, 'noise', noise(100)],

  ['PFADD', 'hyperloglog', ...numbered(50, 'visitor ')],
];

/** Commands that the AOF stores in rewritten form, and state that an AOF rewrite must reproduce. */
const changes: Arg[][] = [
  ['SETEX', 'later:seconds', 2_000_000_000, 'x'],
  ['PSETEX', 'later:ms', 2_000_000_000_000, 'x'],
  ['RPUSH', 'later:list', 'x', 12],
  ['PEXPIREAT', 'later:list', LATER_MS],
  ['HMSET', 'later:hash', ...pairs(5)],
  ['EXPIREAT', 'later:hash', 4_000_000_000],
  ['SET', 'never', 'x', 'PX', 2_000_000_000],
  ['PERSIST', 'never'],
  ['SET', 'past', 'x'],
  ['EXPIREAT', 'past', 1],
  ['INCRBY', 'counter', 70_000],
  ['INCRBYFLOAT', 'counter', '0.25'],
  ['HINCRBYFLOAT', 'counters', 'f', '10.5'],
  ['HINCRBY', 'counters', 'n', -40_000],
  ['SPOP', 'set:16'],
  ['RPOPLPUSH', 'list:numbers', 'list:other'],
  ['LINSERT', 'list:small', 'BEFORE', '12', 'before'],
  ['LREM', 'list:numbers', 1, 1009],
  ['SETBIT', 'bits', 77, 1],
  ['BITOP', 'NOT', 'other bits', 'bits'],
  ['SORT', 'set:32', 'STORE', 'sorted'],
  ['ZUNIONSTORE', 'zset:union', 2, 'zset:small', 'set:32', 'WEIGHTS', 2, 3],
  ['MULTI'],
  ['SET', 'in a transaction', 1],
  ['INCR', 'in a transaction'],
  ['EXEC'],
  ['EVAL', "redis.call('SET', KEYS[1], ARGV[1]) redis.call('INCR', KEYS[1])", 1, 'by a script', 41],
  ['SELECT', 9],
  ['SET', 'in another database', 'y'],
  ['HMSET', 'hash', ...pairs(3)],
  ['PEXPIREAT', 'hash', LATER_MS + 2],
  ['SET', 'moved', 'x'],
  ['MOVE', 'moved', 0],
  ['SELECT', 0],
];

const entries = range(45).map((n): Arg[] => [
  'XADD',
  'stream:large',
  `${1_700_000_000_000 + n * 3}-${n % 4}`,
  'name',
  `visitor ${n}`,
  ...(n % 7 === 0 ? ['extra', INTEGERS[n % INTEGERS.length]!] : []),
]);

const streams: Arg[][] = [
  ...entries,
  ['XDEL', 'stream:large', '1700000000000-0', '1700000000030-2'],
  ['XADD', 'stream:odd', '18446744073709551615-18446744073709551614', ...ODD],
  ['XADD', 'stream:numbers', '1-1', ...INTEGERS, 'odd'],
  ['XADD', 'stream:empty', '5-5', 'a', 'b'],
  ['XDEL', 'stream:empty', '5-5'],
  ['XADD', 'stream:trimmed', 'MAXLEN', 1, '6-1', 'a', 'b'],
  ['XADD', 'stream:trimmed', 'MAXLEN', 1, '6-2', 'a', 'b'],
  ['XGROUP', 'CREATE', 'stream:large', 'readers', '0'],
  ['XGROUP', 'CREATE', 'stream:large', 'late', '$'],
  ['XREADGROUP', 'GROUP', 'readers', 'Alice', 'COUNT', 9, 'STREAMS', 'stream:large', '>'],
  ['XREADGROUP', 'GROUP', 'readers', 'Bob', 'COUNT', 6, 'STREAMS', 'stream:large', '>'],
  ['XREADGROUP', 'GROUP', 'readers', 'Eve', 'NOACK', 'COUNT', 1, 'STREAMS', 'stream:large', '>'],
  ['XACK', 'stream:large', 'readers', '1700000000009-3', '1700000000012-0'],
  ['XCLAIM', 'stream:large', 'readers', 'Bob', 0, '1700000000015-1', 'RETRYCOUNT', 7],
];

const LIBRARY = `#!lua name=corpus
redis.register_function('answer', function() return 42 end)
redis.register_function{function_name='put', callback=function(keys, args)
  return redis.call('SET', keys[1], args[1])
end, description='sets a key'}`;

/** In the order in which they are sent. */
export const CONTENTS: readonly Group[] = [
  { needs: 'PFADD', requests: [...values, ...changes] },
  {
    // Redis 3.2.
    needs: 'GEOADD',
    requests: [
      ['SET', 'later:set', 'x', 'EX', 2_000_000_000, 'NX'],
      [
        'GEOADD',
        'places',
        '13.361389',
        '38.115556',
        'Palermo',
        '15.087269',
        '37.502669',
        'Catania',
      ],
      ['BITFIELD', 'fields', 'SET', 'u8', 0, 200, 'INCRBY', 'i5', 100, 3],
    ],
  },
  {
    // Redis 4.
    needs: 'SWAPDB',
    requests: [
      ['SWAPDB', 9, 10],
      ['UNLINK', 'moved'],
    ],
  },
  { needs: 'XADD', requests: [...streams, ['ZPOPMIN', 'zset:many', 2]] },
  {
    // Redis 6.2.
    needs: 'GETEX',
    requests: [
      // Redis 5 cannot load its own AOF of a stream that never had an entry.
      ['XGROUP', 'CREATE', 'stream:groups', 'alone', '$', 'MKSTREAM'],
      ['GETEX', 'never', 'PXAT', LATER_MS],
      ['COPY', 'hash:small', 'hash:copy'],
      ['LMOVE', 'list:numbers', 'list:other', 'LEFT', 'RIGHT'],
      ['ZADD', 'zset:small', 'GT', 'CH', 1_000_000, 'm0'],
      ['ZRANGESTORE', 'zset:range', 'zset:small', 2, 5],
      ['XAUTOCLAIM', 'stream:large', 'readers', 'Alice', 0, '1700000000024', 'COUNT', 2],
      ['XGROUP', 'CREATECONSUMER', 'stream:large', 'late', 'idle'],
    ],
  },
  {
    // Redis 7.
    needs: 'FUNCTION',
    requests: [
      ['FUNCTION', 'LOAD', LIBRARY],
      ['FCALL', 'put', 1, 'by a function', 'x'],
      ['LMPOP', 1, 'list:numbers', 'LEFT', 'COUNT', 2],
      ['EXPIRE', 'counter', 2_000_000_000, 'NX'],
      ['XGROUP', 'CREATE', 'stream:large', 'counted', '1700000000060-0', 'ENTRIESREAD', 12],
      ['DEBUG', 'QUICKLIST-PACKED-THRESHOLD', '100B'],
      ['RPUSH', 'list:plain', 'small', 'wide '.repeat(30), 7],
      ['DEBUG', 'QUICKLIST-PACKED-THRESHOLD', '0B'],
    ],
  },
  {
    // Redis 7.4.
    needs: 'HPEXPIREAT',
    requests: [
      ['HSET', 'hash:timed', ...pairs(6)],
      ['HPEXPIREAT', 'hash:timed', LATER_MS, 'FIELDS', 2, 'f1', 'f3'],
      ['HEXPIRE', 'hash:timed', 2_000_000_000, 'FIELDS', 1, 'f4'],
      ['HSET', 'hash:timed:large', ...pairs(10), 'long', LONG],
      ['HPEXPIREAT', 'hash:timed:large', LATER_MS, 'FIELDS', 3, 'f1', 'f3', 'long'],
      ['HPEXPIREAT', 'hash:timed:large', LATER_MS - 77, 'FIELDS', 1, 'f4'],
      ['HSET', 'hash:no longer timed', ...pairs(3)],
      ['HPEXPIREAT', 'hash:no longer timed', LATER_MS, 'FIELDS', 1, 'f1'],
      ['HPERSIST', 'hash:no longer timed', 'FIELDS', 1, 'f1'],
    ],
  },
  {
    // Redis 8.8.
    needs: 'XNACK',
    requests: [
      ...range(40).map((n) => ['XADD', 'stream:jobs', `${LATER_MS}-${n}`, 'n', n]),
      ['XGROUP', 'CREATE', 'stream:jobs', 'g', 0],
      ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 9, 'STREAMS', 'stream:jobs', '>'],
      ['XNACK', 'stream:jobs', 'g', 'SILENT', 'IDS', 2, `${LATER_MS}-7`, `${LATER_MS}-2`],
      ['XACKDEL', 'stream:jobs', 'g', 'ACKED', 'IDS', 1, `${LATER_MS}-4`],
      ['XDELEX', 'stream:jobs', 'DELREF', 'IDS', 1, `${LATER_MS}-5`],
      ['XACK', 'stream:jobs', 'g', `${LATER_MS}-1`],
      ['XTRIM', 'stream:jobs', 'MAXLEN', 0, 'ACKED'],
      ['XADD', 'stream:once', LATER_MS, 'f', 'v'],
      ['XCFGSET', 'stream:once', 'IDMP-MAXSIZE', 5],
      ['XADD', 'stream:once', 'IDMP', 'p', 'm', '*', 'f', 'v'],
      ...range(2).map(() => ['XADD', 'stream:once', 'IDMPAUTO', 'q', '*', 'f', 'v']),
      ['ARSET', 'array:values', 3, ...ODD, ...INTEGERS, LONG, '1.5', '1.0', '-0.0', '1e+22'],
      ['ARSET', 'array:values', '18446744073709551614', 'last'],
      ['ARRING', 'array:ring', 4, ...range(6)],
    ],
  },
];

/** Commands with no net effect, appended to the AOF after a rewrite. */
export const AFTERWARDS: readonly Arg[][] = [
  ['SET', 'passing', 1],
  ['RPUSH', 'list:small', 'passing'],
  ['RPOP', 'list:small'],
  ['DEL', 'passing'],
];
