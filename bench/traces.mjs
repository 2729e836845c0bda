/**
 * Replays traces cache-aside (a GET, then a SET on a miss) and counts misses and missed bytes. All
 * servers get the same requests in lockstep.
 *
 * By default the trace is generated, its values are real JSON and HTML, and respd compresses them.
 * The other servers' `maxmemory` is raised until their peak RSS equals respd's.
 *
 * TRACES names a directory of files with lines of `key size`. These compare only the policies, with
 * equal memory for data. Such small caches turn over within a tick of Redis's LRU clock (1 s), so the
 * other servers run under `faketime` and the replay is paced by their clock. The column "exact LRU" is
 * computed, without any overhead per key, and shows whether a handicap remains.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { listFolder } from '../scripts/project-files.mjs';
import { Connection } from './lib/connection.mjs';
import { GOALS } from './lib/goals.mjs';
import { takePeakResidentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, misses, table } from './lib/report.mjs';
import { sampleValues } from './lib/sample-values.mjs';
import { seeded, seededBytes, zipfRanks } from './lib/seeded.mjs';
import { redisVersion, respdCommand, startServer } from './lib/servers.mjs';
import { field } from './lib/wire.mjs';

const MB = 2 ** 20;
const BATCH = 32;
/** The generated trace ends after `seconds` or `requestsPerKey`. Its last third is measured. */
const GENERATED = {
  maxmemory: 880 * MB,
  keys: 750_000,
  zipf: 0.9,
  htmlEvery: 4,
  requestsPerKey: 4,
  seconds: 210,
};
const BATCHES_PER_STEP = 100;
/** The other servers start at this share of respd's `maxmemory`, since a peak cannot be lowered. */
const FIRST_SHARE = 0.8;
/** Cache sizes, as shares of the bytes of a file's distinct keys. */
const SHARES = [0.02, 0.1];
const CLOCK_SPEED = 100;
const REQUESTS_PER_CLOCK_SECOND = 200;

/** @typedef {[key: string, value: Buffer]} Request */

/** A server with its counters. */
class Cache {
  misses = 0;
  missedBytes = 0;
  maxmemory = 0;
  peakBytes = 0;

  /** @param {import('./lib/servers.mjs').BenchServer} server */
  constructor(server) {
    this.server = server;
    this.connection = new Connection(server.port);
  }

  /** @param {(string | Buffer)[][]} commands */
  async send(commands) {
    const replies = await this.connection.send(commands);
    // A value too large for the cache just stays missing.
    const error = replies.find((reply) => reply instanceof Error && !/^OOM/.test(reply.message));
    if (error) throw new Error(`${this.server.name}: ${error}`);
    return replies;
  }

  /** A key that is missing twice in a batch is one miss, as without pipelining. @param {Request[]} batch */
  async access(batch) {
    const replies = await this.send(batch.map(([key]) => ['GET', key]));
    const missing = [...new Map(batch.filter((_, i) => replies[i] === null))];
    this.misses += missing.length;
    for (const [, value] of missing) this.missedBytes += value.length;
    if (missing.length > 0) await this.send(missing.map((request) => ['SET', ...request]));
  }

  /** @param {string} name */
  async info(name) {
    return field(String(await this.send([['INFO', 'memory', 'stats']])), name);
  }

  /** Raises `maxmemory` to at least `bytes` above the current usage. @param {number} bytes */
  async allow(bytes) {
    this.maxmemory = Math.max(this.maxmemory, Math.round((await this.info('used_memory')) + bytes));
    await this.send([['CONFIG', 'SET', 'maxmemory', String(this.maxmemory)]]);
  }

  async stop() {
    this.connection.close();
    await this.server.stop();
  }
}

/**
 * Starts respd, the first rival with LRU and with LFU, and the other rivals with LRU.
 * @param {string[]} rivals @param {string[]} wrapper the command that runs a rival
 */
function startCaches([first, ...others], wrapper) {
  /** @param {string} name @param {string[]} command @param {string} policy */
  const start = async (name, command, policy) => {
    const options = ['--maxmemory-policy', `allkeys-${policy}`, '--latency-tracking', 'no'];
    return new Cache(await startServer(`${name} ${policy}`, [...command, ...options]));
  };
  const rivals = [[first, 'lru'], [first, 'lfu'], ...others.map((program) => [program, 'lru'])];
  return Promise.all([
    start('respd', respdCommand(), 'adaptive'),
    ...rivals.map(([program, policy]) =>
      start(redisVersion(program), [...wrapper, program], policy),
    ),
  ]);
}

/** @param {number} part @param {number} whole */
const percent = (part, whole) => ((100 * part) / whole).toFixed(1);

/** Prints a ratio. @param {string} what @param {number} ratio @param {number} goal @returns {string[]} */
function missedGoals(what, ratio, goal) {
  console.log(`${what}: ${ratio.toFixed(3)} (goal: ${goal})`);
  return misses(ratio, goal) ? [`traces: ${what}`] : [];
}

/** @param {Cache[]} caches */
async function equalizePeaks(caches) {
  for (const cache of caches) {
    cache.peakBytes = Math.max(cache.peakBytes, takePeakResidentBytes(cache.server.pid));
    const gap = caches[0].peakBytes - cache.peakBytes;
    if (gap > 0) await cache.allow(gap / 2);
  }
}

/** @param {string[]} rivals @param {number} scale */
async function replayGenerated(rivals, scale) {
  const [json, html] = [sampleValues('json'), sampleValues('html')];
  const keys = Math.ceil(GENERATED.keys * scale);
  const nextRank = zipfRanks(seeded(1), keys, GENERATED.zipf);
  const caches = await startCaches(rivals, []);
  const [ours] = caches;
  await ours.send([['CONFIG', 'SET', 'value-compression', 'yes']]);
  for (const cache of caches)
    await cache.allow(GENERATED.maxmemory * scale * (cache === ours ? 1 : FIRST_SHARE));
  const total = { requests: 0, bytes: 0 };
  /** @returns {Request} */
  const nextRequest = () => {
    const rank = nextRank() + 1;
    const values = rank % GENERATED.htmlEvery === 0 ? html : json;
    const value = values[Math.floor(rank / GENERATED.htmlEvery) % values.length];
    total.requests++;
    total.bytes += value.length;
    return [`key:${rank}`, value];
  };
  const steps = [];
  const endMs = performance.now() + GENERATED.seconds * 1000;
  while (total.requests < keys * GENERATED.requestsPerKey && performance.now() < endMs) {
    const evicted = await ours.info('evicted_keys');
    steps.push({ ...total, evicted, caches: caches.map((cache) => ({ ...cache })) });
    for (let i = 0; i < BATCHES_PER_STEP; i++) {
      const batch = Array.from({ length: BATCH }, nextRequest);
      await Promise.all(caches.map((cache) => cache.access(batch)));
    }
    await equalizePeaks(caches);
  }
  await Promise.all(caches.map((cache) => cache.stop()));
  const warm = steps[Math.floor((steps.length * 2) / 3)];
  const missed = caches.map((cache, i) => cache.misses - warm.caches[i].misses);
  const rows = caches.map((cache, i) => [
    cache.server.name,
    ...[cache.maxmemory, cache.peakBytes].map((bytes) => (bytes / MB).toFixed(0)),
    percent(missed[i], total.requests - warm.requests),
    percent(cache.missedBytes - warm.caches[i].missedBytes, total.bytes - warm.bytes),
  ]);
  console.log(`The last third of ${total.requests} requests to ${keys} keys`);
  if (warm.evicted === 0) console.log('respd was not yet full at its start. Use a lower --scale.');
  console.log(table(['server', 'maxmemory MB', 'peak RSS MB', 'misses %', 'byte misses %'], rows));
  const ratio = missed[0] / missed[1];
  return { rows, broken: missedGoals("misses / LRU's at equal RSS", ratio, GOALS.traces.equalRss) };
}

/** @param {string} path @returns {Request[]} */
function readTrace(path) {
  let bytes = seededBytes(0);
  return readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((line, i) => {
      const [, key, size] = /^(\S+) (\d+)\s*$/.exec(line) ?? [];
      if (key === undefined) throw new Error(`${path}:${i + 1}: expected "key size".`);
      if (Number(size) > bytes.length) bytes = seededBytes(2 * Number(size));
      return [key, bytes.subarray(0, Number(size))];
    });
}

/** @param {Request[]} trace @param {number} room in bytes */
function exactLru(trace, room) {
  /** @type {Map<string, number>} */
  const sizes = new Map();
  const oldest = sizes.entries();
  const result = { misses: 0, missedBytes: 0 };
  let evictedBytes = 0;
  for (const [key, { length }] of trace) {
    const size = sizes.get(key) ?? length;
    if (!sizes.delete(key)) {
      result.misses++;
      result.missedBytes += size;
    }
    sizes.set(key, size);
    while (result.missedBytes - evictedBytes > room) {
      const [victim, bytes] = /** @type {[string, number]} */ (oldest.next().value);
      sizes.delete(victim);
      evictedBytes += bytes;
    }
  }
  return result;
}

/** @param {string[]} rivals @param {Request[]} trace @param {number} room in bytes */
async function replayPaced(rivals, trace, room) {
  const caches = await startCaches(rivals, ['faketime', '-f', `+0 x${CLOCK_SPEED}`]);
  // The cron speeds up too. Twice a second is enough to advance the LRU clock.
  for (const cache of caches.slice(1)) await cache.send([['CONFIG', 'SET', 'hz', '2']]);
  for (const cache of caches) await cache.allow(room);
  const startMs = performance.now();
  for (let at = 0; at < trace.length; at += BATCH) {
    const dueMs = startMs + (1000 * at) / (CLOCK_SPEED * REQUESTS_PER_CLOCK_SECOND);
    while (performance.now() < dueMs) await sleep(1);
    await Promise.all(caches.map((cache) => cache.access(trace.slice(at, at + BATCH))));
  }
  await Promise.all(caches.map((cache) => cache.stop()));
  return caches.map(({ server, misses, missedBytes }) => ({
    name: server.name,
    misses,
    missedBytes,
  }));
}

/** @param {Request[]} requests */
const bytesOf = (requests) => requests.reduce((sum, [, value]) => sum + value.length, 0);

/** @param {string[]} rivals @param {string} directory */
async function replayFiles(rivals, directory) {
  const rows = [];
  for (const file of listFolder(directory).sort()) {
    const trace = readTrace(join(directory, file));
    const sizes = new Set(trace.map(([, value]) => value.length)).size === 1 ? 'equal' : 'varying';
    for (const share of SHARES) {
      const room = share * bytesOf([...new Map(trace)]);
      const results = await replayPaced(rivals, trace, room);
      results.push({ name: 'exact LRU', ...exactLru(trace, room) });
      rows.push({ file, share, sizes, requests: trace.length, bytes: bytesOf(trace), results });
    }
  }
  if (rows.length === 0) throw new Error(`${directory} has no traces.`);
  const cells = rows.map(({ file, share, requests, bytes, results }) => [
    `${file}, ${100 * share} %`,
    ...results.map(
      (one) => `${percent(one.misses, requests)} (${percent(one.missedBytes, bytes)})`,
    ),
  ]);
  console.log(table(['misses (byte misses) %', ...rows[0].results.map(({ name }) => name)], cells));
  const broken = [];
  for (const [sizes, goal] of Object.entries(GOALS.traces.bySizes)) {
    const group = rows.filter((row) => row.sizes === sizes).map((row) => row.results);
    if (group.length === 0) continue;
    const mean = (/** @type {'misses' | 'missedBytes'} */ what) =>
      group.reduce((all, [ours, lru]) => (all * ours[what]) / lru[what], 1) ** (1 / group.length);
    broken.push(...missedGoals(`misses / LRU's, ${sizes} sizes`, mean('misses'), goal));
    console.log(`byte misses / LRU's, ${sizes} sizes: ${mean('missedBytes').toFixed(3)}`);
  }
  const worst = Math.max(
    ...rows.map(({ results: [ours, lru, lfu] }) => ours.misses / Math.min(lru.misses, lfu.misses)),
  );
  broken.push(
    ...missedGoals('worst misses / the better of LRU and LFU', worst, GOALS.traces.worst),
  );
  return { rows, broken };
}

/** @param {{ rivals: string[], scale: number }} options */
export async function benchTraces({ rivals, scale }) {
  const { TRACES } = process.env;
  console.log(`\nCache misses: ${TRACES || 'a generated trace'}\n${machineLine(machine())}`);
  const result = await (TRACES ? replayFiles(rivals, TRACES) : replayGenerated(rivals, scale));
  return { name: 'traces', ...result };
}
