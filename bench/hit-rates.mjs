/**
 * Compares the cache hit rates of the eviction policies in respd and Redis.
 *
 * Each server gets a `maxmemory` that holds the same number of keys, and both get the same accesses
 * at the same time: a GET, then a SET on a miss. Only the choice of victims then differs; `memory`
 * and `members` measure how many keys fit. The LRU clock counts seconds, so it is less informative
 * the faster the accesses come.
 *
 *     zipf      a few keys are hot, and most are cold
 *     scans     zipf, interrupted by long sequences of keys that are read once
 *     shifting  zipf, with a set of hot keys that changes over time
 */
import { Connection } from './lib/connection.mjs';
import { machine, machineLine, table } from './lib/report.mjs';
import { seeded, zipfRanks } from './lib/seeded.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { ask } from './lib/wire.mjs';

const POLICIES = ['allkeys-lru', 'allkeys-lfu', 'allkeys-random'];
/** Policies whose hit rate must not be below Redis's by more than CHANCE. */
const PROMISED = new Set(['allkeys-lru', 'allkeys-lfu']);
const CHANCE = 0.005;
const UNIVERSE = 200_000;
const CAPACITY = 20_000;
const VALUE = 'x'.repeat(100);
const BATCH = 200;
const ZIPF_EXPONENT = 0.9;
const NUMBER_DIGITS = 8;
const LIMIT_TRIES = 4;
const SCAN_EVERY = 50_000;
const SCAN_LENGTH = 15_000;
const SHIFT_EVERY = 100_000;
const SHIFT_BY = 3_000;
const SEED = 20_240_601;

const hotRanks = () => zipfRanks(seeded(SEED), UNIVERSE, ZIPF_EXPONENT);

/**
 * All names have the same length, so that each key takes the same memory.
 * @param {number} number
 */
function keyName(number) {
  return `key:${String(number).padStart(NUMBER_DIGITS, '0')}`;
}

/** @type {Record<string, (accesses: number) => Generator<string>>} */
const TRACES = {
  *zipf(accesses) {
    const rank = hotRanks();
    for (let i = 0; i < accesses; i++) yield keyName(rank());
  },
  *scans(accesses) {
    const rank = hotRanks();
    for (let i = 0; i < accesses; i++) {
      if (i % SCAN_EVERY < SCAN_LENGTH && i >= SCAN_EVERY) yield keyName(UNIVERSE + i);
      else yield keyName(rank());
    }
  },
  *shifting(accesses) {
    const rank = hotRanks();
    for (let i = 0; i < accesses; i++) {
      const shift = Math.floor(i / SHIFT_EVERY) * SHIFT_BY;
      yield keyName((rank() + shift) % UNIVERSE);
    }
  },
};

/** @param {number} port @param {string} field */
async function info(port, field) {
  const text = await ask(port, ['INFO', 'memory']);
  return Number(new RegExp(`\\b${field}:(\\d+)`).exec(text)?.[1]);
}

/**
 * Sets a `maxmemory` that holds just CAPACITY keys. Overhead and headroom differ between the
 * servers, so the limit is calibrated by filling the server and correcting it several times.
 * @param {number} port
 * @param {Connection} connection
 * @param {string} policy
 */
async function setLimit(port, connection, policy) {
  await connection.send([['CONFIG', 'SET', 'maxmemory-policy', policy]]);
  const empty = await info(port, 'used_memory');
  await addKeys(connection, CAPACITY);
  let limit = await info(port, 'used_memory');
  const bytesPerKey = (limit - empty) / CAPACITY;
  for (let tries = 0; tries < LIMIT_TRIES; tries++) {
    await connection.send([['CONFIG', 'SET', 'maxmemory', String(limit)]]);
    await addKeys(connection, 2 * CAPACITY);
    const keys = Number(await ask(port, ['DBSIZE']).then((reply) => reply.slice(1)));
    limit += Math.round((CAPACITY - keys) * bytesPerKey);
  }
  await connection.send([['FLUSHALL'], ['CONFIG', 'SET', 'maxmemory', String(limit)]]);
  return limit;
}

/**
 * Uses the same batch size as the traces.
 * @param {Connection} connection
 * @param {number} count
 */
async function addKeys(connection, count) {
  for (let i = 0; i < count; i += BATCH) {
    const keys = Array.from({ length: BATCH }, (_, k) => keyName(UNIVERSE + i + k));
    await connection.send(keys.map((key) => ['SET', key, VALUE]));
    await connection.send(keys.map((key) => ['GET', key]));
  }
}

/** One of the two servers, with its counters. */
class Side {
  /** @param {string} name @param {string[]} command @param {string} policy */
  static async start(name, command, policy) {
    const server = await startServer(name, command);
    const connection = new Connection(server.port);
    return new Side(server, connection, await setLimit(server.port, connection, policy));
  }

  /**
   * @param {import('./lib/servers.mjs').BenchServer} server @param {Connection} connection
   * @param {number} limit
   */
  constructor(server, connection, limit) {
    this.server = server;
    this.connection = connection;
    this.limit = limit;
    this.hits = 0;
    this.highest = 0;
  }

  /** @param {string[]} keys */
  async access(keys) {
    const replies = await this.connection.send(keys.map((key) => ['GET', key]));
    const missing = new Set(keys.filter((_, i) => replies[i] === null));
    this.hits += replies.filter((reply) => reply !== null).length;
    if (missing.size === 0) return;
    await this.connection.send([...missing].map((key) => ['SET', key, VALUE]));
  }

  async measure() {
    this.highest = Math.max(this.highest, await info(this.server.port, 'used_memory'));
  }

  /** @param {number} accesses */
  async end(accesses) {
    this.connection.close();
    await this.server.stop();
    return { hitRate: this.hits / accesses, overLimit: this.highest / this.limit };
  }
}

/** @param {string} policy @param {string} trace @param {number} accesses */
async function replay(policy, trace, accesses) {
  const sides = [
    await Side.start('respd', respdCommand(), policy),
    await Side.start('redis', redisCommand(), policy),
  ];
  let batches = 0;
  let keys = [];
  for (const key of TRACES[trace](accesses)) {
    keys.push(key);
    if (keys.length < BATCH) continue;
    const batch = keys;
    await Promise.all(sides.map((side) => side.access(batch)));
    if (batches++ % 100 === 0) await Promise.all(sides.map((side) => side.measure()));
    keys = [];
  }
  return Promise.all(sides.map((side) => side.end(batches * BATCH)));
}

/** @param {{ accesses: number }} options */
export async function benchHitRates({ accesses }) {
  console.log(`\nHit rates: ${accesses} accesses to ${UNIVERSE} keys, ${CAPACITY} of which fit`);
  console.log(machineLine(machine()));
  const rows = [];
  const broken = [];
  for (const policy of POLICIES) {
    for (const trace of Object.keys(TRACES)) {
      const [ours, theirs] = await replay(policy, trace, accesses);
      rows.push({ policy, trace, ours, theirs });
      if (PROMISED.has(policy) && ours.hitRate < theirs.hitRate - CHANCE) {
        broken.push(`hit rate of ${policy}, ${trace}`);
      }
    }
  }
  const percent = (/** @type {number} */ share) => `${(share * 100).toFixed(2)} %`;
  console.log(
    table(
      ['policy', 'trace', 'respd', 'redis', 'respd peak / maxmemory', 'redis peak / maxmemory'],
      rows.map(({ policy, trace, ours, theirs }) => [
        policy,
        trace,
        percent(ours.hitRate),
        percent(theirs.hitRate),
        ours.overLimit.toFixed(3),
        theirs.overLimit.toFixed(3),
      ]),
    ),
  );
  console.log(
    `\nGoal: LRU and LFU hit rates at most ${100 * CHANCE} percentage points below Redis's`,
  );
  return { name: 'hit-rates', broken, rows };
}
