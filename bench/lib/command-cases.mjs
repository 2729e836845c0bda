/**
 * The commands whose CPU time per request is measured, by group.
 *
 * Most are redis-benchmark's own tests (`-t name`). Tests that redis-benchmark precedes with a
 * loading run, or that only its newer versions have, are given as explicit commands, so that only
 * the command itself is measured. A test that consumes data (a pop) gets enough items before each
 * run; otherwise it would mostly measure an empty key. For a test that writes to random keys or
 * members, all of them exist beforehand, however short the run is.
 */
import { createHash } from 'node:crypto';
import { GOALS } from './goals.mjs';

/** Random keys range from 0 to KEY_SPACE - 1 (redis-benchmark's -r). */
export const KEY_SPACE = 1_000_000;

/**
 * @typedef {object} BenchTest
 * @property {string} name its name on the command line
 * @property {string[]} drive the redis-benchmark arguments that select it
 * @property {string[]} probe a sample command, sent first to check that the server supports it
 * @property {number[]} goal one of `GOALS.speed`
 * @property {Fill[]} [setUp] commands to run once, before the first run
 * @property {string[][]} [transaction] sent between MULTI and EXEC as one request, instead of
 *   `drive`
 * @property {number} [subscribers] number of clients subscribed to CHANNEL
 * @property {number} weight the cost of one request, in SETs; divides the number of requests
 * @property {(requests: number) => Fill[]} prepare unmeasured commands to run before each run
 */

/**
 * A command to be sent `count` times; each run of '#' in it becomes the number of the repetition,
 * with leading zeros.
 * @typedef {{ args: string[], count: number }} Fill
 */

const ITEMS_PER_FILL = 50;
const LIST_LENGTH_FOR_LRANGE = 10_000;

export const CHANNEL = 'news';

/** A rate limiter. */
const SCRIPT = `local count = redis.call('INCR', KEYS[1])
if redis.call('TTL', KEYS[1]) < 0 then redis.call('EXPIRE', KEYS[1], ARGV[1]) end
return count`;
const SCRIPT_SHA = createHash('sha1').update(SCRIPT).digest('hex');

/**
 * @param {string} command sent once for each number of the key space
 * @returns {Fill}
 */
const forAll = (command) => ({ args: command.split(' '), count: KEY_SPACE });

const nothing = () => [];

/**
 * @param {string} key
 * @returns {(requests: number) => Fill[]}
 */
const emptied = (key) => () => [{ args: ['DEL', key], count: 1 }];

/**
 * @param {string} name
 * @param {number[]} goal
 * @param {string} command
 * @param {Partial<BenchTest>} [rest]
 * @returns {BenchTest}
 */
function written(name, goal, command, rest = {}) {
  const probe = command.split(' ');
  return { name, goal, drive: probe, probe, weight: 1, prepare: nothing, ...rest };
}

/** @type {typeof written} */
const builtIn = (name, goal, command, rest) =>
  written(name, goal, command, { drive: ['-t', name], ...rest });

/** @param {number} requests @returns {Fill[]} */
function filledList(requests) {
  const items = Array(ITEMS_PER_FILL).fill('xxx');
  return [
    { args: ['DEL', 'mylist'], count: 1 },
    { args: ['RPUSH', 'mylist', ...items], count: Math.ceil(requests / ITEMS_PER_FILL) },
  ];
}

/** @param {number} requests @returns {Fill[]} */
function filledSet(requests) {
  return [
    { args: ['DEL', 'myset'], count: 1 },
    { args: ['SADD', 'myset', 'element:############'], count: requests },
  ];
}

/** @param {number} requests @returns {Fill[]} */
function filledSortedSet(requests) {
  return [
    { args: ['DEL', 'myzset'], count: 1 },
    { args: ['ZADD', 'myzset', '############', 'element:############'], count: requests },
  ];
}

/** @param {number} length @returns {BenchTest} */
function lrange(length) {
  return written(`lrange_${length}`, GOALS.speed.ranges, `LRANGE mylist 0 ${length - 1}`, {
    weight: length / 10,
    prepare: () => filledList(LIST_LENGTH_FOR_LRANGE),
  });
}

const { members, others, ping, pushAndPop, sorted, strings } = GOALS.speed;

/** @type {Record<string, BenchTest[]>} */
export const GROUPS = {
  strings: [
    builtIn('ping_inline', ping, 'PING'),
    builtIn('ping_mbulk', ping, 'PING'),
    builtIn('set', strings, 'SET key:000000000000 xxx'),
    builtIn('get', strings, 'GET key:000000000000'),
    builtIn('mset', strings, 'MSET key:000000000000 xxx', { weight: 8 }),
    builtIn('incr', strings, 'INCR counter:000000000000', {
      setUp: [forAll('INCR counter:############')],
    }),
    written('incrbyfloat', others, 'INCRBYFLOAT price 0.1', { prepare: emptied('price') }),
  ],
  lists: [
    builtIn('lpush', pushAndPop, 'LPUSH mylist xxx', { prepare: emptied('mylist') }),
    builtIn('rpush', pushAndPop, 'RPUSH mylist xxx', { prepare: emptied('mylist') }),
    builtIn('lpop', pushAndPop, 'LPOP mylist', { prepare: filledList }),
    builtIn('rpop', pushAndPop, 'RPOP mylist', { prepare: filledList }),
    lrange(100),
    lrange(300),
    lrange(500),
    lrange(600),
  ],
  hashes: [
    builtIn('hset', members, 'HSET myhash element:000000000000 xxx', {
      setUp: [forAll('HSET myhash element:############ xxx')],
    }),
  ],
  sets: [
    builtIn('sadd', members, 'SADD myset element:000000000000', { setUp: filledSet(KEY_SPACE) }),
    builtIn('spop', pushAndPop, 'SPOP myset', { prepare: filledSet }),
  ],
  zsets: [
    builtIn('zadd', sorted, 'ZADD myzset 0 element:000000000000', {
      setUp: filledSortedSet(KEY_SPACE),
      weight: 4,
    }),
    builtIn('zpopmin', sorted, 'ZPOPMIN myzset', { prepare: filledSortedSet }),
  ],
  streams: [
    written('xadd', others, 'XADD mystream * myfield xxx', { prepare: emptied('mystream') }),
  ],
  compound: [
    written('evalsha', others, `EVALSHA ${SCRIPT_SHA} 1 limit 3600`, {
      setUp: [{ args: ['SCRIPT', 'LOAD', SCRIPT], count: 1 }],
      weight: 3,
    }),
    written('multi', others, 'MULTI', {
      transaction: Array.from({ length: 10 }, (_, i) =>
        i % 2 === 0 ? ['SET', 'key:############', 'xxx'] : ['GET', 'key:############'],
      ),
      weight: 10,
    }),
    written('publish', others, `PUBLISH ${CHANNEL} xxx`, { subscribers: 50, weight: 5 }),
  ],
};

/** Tests that add little to similar ones. They run only if they or their group are named. */
const VARIANTS = ['ping_inline', 'rpush', 'lpop', 'lrange_300', 'lrange_500'];

export const USUAL_TESTS = Object.values(GROUPS)
  .flat()
  .map(({ name }) => name)
  .filter((name) => !VARIANTS.includes(name));

/**
 * Resolves test and group names to tests, without duplicates, in the order of GROUPS.
 * @param {string[]} names
 * @returns {BenchTest[]}
 */
export function chooseTests(names) {
  const all = Object.values(GROUPS).flat();
  const wanted = new Set();
  for (const name of names) {
    const found = name === 'all' ? all : (GROUPS[name] ?? all.filter((test) => test.name === name));
    if (found.length === 0) {
      const known = [...Object.keys(GROUPS), ...all.map((test) => test.name)].join(', ');
      throw new Error(`There is no test or group named ${name}. Available: all, ${known}.`);
    }
    for (const test of found) wanted.add(test);
  }
  return all.filter((test) => wanted.has(test));
}
