/**
 * Measures how long respd and Redis stall clients while millions of keys are written, read, saved,
 * flushed and expired, and while large collections grow and are deleted.
 *
 * Inside respd, observe.mjs measures every event-loop turn and GC pause; the goal applies to the
 * turns. To compare the two servers, an external probe sends each a PING every millisecond.
 */

import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { GOALS } from './lib/goals.mjs';
import { insideSummary, startObserved } from './lib/observed.mjs';
import { startProbe } from './lib/probe.mjs';
import { residentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, marked, table, thousands } from './lib/report.mjs';
import { redisCommand, SETTLE_MS, startServer } from './lib/servers.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

const CONNECTIONS = 50;
const DEPTH = 16;
const KEY = 'key:#############';
const VALUE = 'xxxxxxx#############';
/** The number of reads, and of members in each collection, as a fraction of the keys. */
const SHARE = 0.2;
/** Requests that run before V8 has optimized respd's code. */
const FIRST_REQUESTS = 20_000;
const POLL_MS = 50;
const WATCH_AFTER_FLUSH_SECONDS = 3;
/** All keys with a TTL expire within this span, which starts after the last one is written. */
const EXPIRY_SPAN_MS = 5000;
const MAX_EXPIRY_SECONDS = 60;
/** Writing keys with a TTL may take this much longer than without, before the first key expires. */
const LOAD_TIME_RESERVE = 1.5;
const LOAD_TIME_EXTRA_MS = 2000;
/** GC events are reported slightly after the pauses that they describe. */
const REPORT_DELAY_MS = 100;
const DRIVER_NICENESS = 10;

/** @typedef {import('./lib/observe.mjs').PhaseSummary} PhaseSummary */
/** @typedef {import('./lib/probe.mjs').PingSummary} PingSummary */
/**
 * @typedef {object} Phase
 * @property {string} name
 * @property {number} seconds
 * @property {number} keysPerSecond
 * @property {PhaseSummary | undefined} inside undefined where respd is no Node process
 * @property {PingSummary} ping
 * @property {number} residentBytes
 */

/** @param {{ keys: number }} options */
export async function benchPauses({ keys }) {
  const about = machine();
  console.log(`## Pauses\n\n${machineLine(about)}`);
  console.log(`${thousands(keys)} keys, ${CONNECTIONS} connections of ${DEPTH} requests\n`);
  const server = await startObserved(GOALS.turnMs);
  const redis = await startServer('redis', redisCommand());
  try {
    // The load generator must not take a core away from a server.
    setPriority(0, DRIVER_NICENESS);
    const { phases, explanation } = await probed(server, keys);
    const { phases: redisPhases } = await probed(redis, keys);
    console.log(phasesAsTable(phases, redisPhases));
    console.log(`\n${explanation}`);
    const broken = phases.flatMap(brokenPromise);
    console.log(`\nGoal: no iteration longer than ${GOALS.turnMs} ms, excluding CPU wait`);
    return { name: 'pauses', machine: about, keys, phases, redisPhases, broken };
  } finally {
    await Promise.all([server.stop(), redis.stop()]);
  }
}

/** @param {import('./lib/servers.mjs').BenchServer} server @param {number} keys */
async function probed(server, keys) {
  const probe = startProbe(server);
  try {
    return { phases: await runPhases(server, probe, keys), explanation: probe.explanation };
  } finally {
    probe.stop();
  }
}

/**
 * @param {import('./lib/servers.mjs').BenchServer} server
 * @param {import('./lib/probe.mjs').Probe} probe
 * @param {number} keys
 */
async function runPhases(server, probe, keys) {
  const { port } = server;
  const load = { port, connections: CONNECTIONS, depth: DEPTH, total: keys };
  /** @type {Phase[]} */
  const phases = [];
  /**
   * @param {string} name
   * @param {() => Promise<number>} work returns the number of keys processed
   */
  const phase = async (name, work) => {
    const started = performance.now();
    const done = await work();
    const seconds = (performance.now() - started) / 1000;
    await sleep(REPORT_DELAY_MS);
    const inside = await insideSummary(server);
    const ping = await probe.summary();
    const memory = residentBytes(server.pid);
    const rate = done / seconds;
    phases.push({ name, seconds, keysPerSecond: rate, inside, ping, residentBytes: memory });
    return seconds;
  };

  // Discard the measurements of the startup.
  await insideSummary(server);
  await probe.summary();
  await phase('idle', () => sleep(1000, 0));
  await phase('first requests', () =>
    drive({ ...load, total: FIRST_REQUESTS, template: new Template(['GET', KEY]) }).then(sentOf),
  );
  await phase('warm-up', () => sleep(SETTLE_MS, 0));
  const set = new Template(['SET', KEY, VALUE]);
  const loadSeconds = await phase('load', () => drive({ ...load, template: set }).then(sentOf));
  const anyKey = () => Math.floor(Math.random() * keys);
  const total = Math.ceil(keys * SHARE);
  /** @param {Template} template */
  const send = (template) => drive({ ...load, total, template }).then(sentOf);
  await phase('read', () => send(new Template(['GET', KEY], [anyKey])));
  await phase('overwrite', () => send(new Template(['SET', KEY, VALUE], [anyKey])));
  await phase('BGSAVE', () => save(port).then(() => keys));
  await phase('sorted set grows', () =>
    send(new Template(['ZADD', 'z', '##########', KEY], [anyKey, (i) => i])),
  );
  await phase('hash grows', () => send(new Template(['HSET', 'h', KEY, VALUE])));
  await phase('UNLINK of both', () => ask(port, ['UNLINK', 'z', 'h']).then(() => sleep(1000, 0)));
  await phase('flush', async () => {
    const reply = await ask(port, ['FLUSHALL', 'ASYNC']);
    if (!reply.startsWith('+OK')) console.log(`nothing flushed: ${reply}`);
    await sleep(WATCH_AFTER_FLUSH_SECONDS * 1000);
    return reply.startsWith('+OK') ? keys : 0;
  });
  const reserveMs = loadSeconds * 1000 * LOAD_TIME_RESERVE + LOAD_TIME_EXTRA_MS;
  const firstExpiry = Math.round(Date.now() + reserveMs);
  const setExpiring = new Template(
    ['SET', KEY, VALUE, 'PXAT', '#############'],
    [(i) => i, (i) => i, (i) => firstExpiry + (i % EXPIRY_SPAN_MS)],
  );
  await phase('load with TTL', () => drive({ ...load, template: setExpiring }).then(sentOf));
  await phase('wait', () => sleep(Math.max(0, firstExpiry - Date.now()), 0));
  await phase('expire', async () => keys - (await untilExpired(port)));
  return phases;
}

/** @param {number} port */
async function save(port) {
  const reply = await ask(port, ['BGSAVE']);
  if (!reply.startsWith('+')) throw new Error(`BGSAVE was answered with ${reply}`);
  do await sleep(POLL_MS);
  while ((await ask(port, ['INFO', 'persistence'])).includes('rdb_bgsave_in_progress:1'));
}

/** @param {{ sent: number }} result */
function sentOf({ sent }) {
  return sent;
}

/**
 * Waits until no key is left. If the server has no DBSIZE, waits for the expected duration instead.
 * @param {number} port
 * @returns {Promise<number>} the keys left at the timeout, or NaN if unknown
 */
async function untilExpired(port) {
  const deadline = Date.now() + MAX_EXPIRY_SECONDS * 1000;
  for (;;) {
    const left = Number(/^:(\d+)/.exec(await ask(port, ['DBSIZE']))?.[1] ?? Number.NaN);
    if (Number.isNaN(left)) await sleep(2 * EXPIRY_SPAN_MS);
    if (!(left > 0) || Date.now() > deadline) return left;
    await sleep(POLL_MS);
  }
}

/** @param {Phase[]} phases @param {Phase[]} redisPhases */
function phasesAsTable(phases, redisPhases) {
  const head = [
    'phase',
    's',
    'keys/s',
    'max iteration ms',
    'excl. CPU wait',
    `iterations > ${GOALS.turnMs} ms`,
  ];
  const rows = phases.map(({ name, seconds, keysPerSecond, inside, ping, residentBytes }, i) => [
    name,
    seconds.toFixed(1),
    keysPerSecond > 0 ? thousands(keysPerSecond) : '-',
    inside?.worstTurnMs.toFixed(2) ?? '-',
    inside ? marked(inside.worstOwnTurnMs, GOALS.turnMs) : '-',
    inside ? String(inside.longTurns) : '-',
    inside ? gcText(inside.worstGcMs) : '-',
    ping.worst.toFixed(2),
    ping.worstOwn.toFixed(2),
    ping.p999.toFixed(2),
    ping.p50.toFixed(2),
    thousands(residentBytes / 1024 / 1024),
    redisPhases[i].ping.worstOwn.toFixed(2),
    redisPhases[i].ping.p50.toFixed(2),
  ]);
  const rest = ['max GC ms', 'max PING ms', 'excl. CPU wait', 'p99.9', 'p50', 'MiB'];
  return table([...head, ...rest, 'Redis max PING excl. CPU wait', 'Redis p50'], rows);
}

/** @param {Record<string, number>} worstByKind */
function gcText(worstByKind) {
  const kinds = Object.entries(worstByKind).sort(([a], [b]) => a.localeCompare(b));
  return kinds.map(([kind, ms]) => `${kind} ${ms.toFixed(2)}`).join(', ') || 'none';
}

/** @param {Phase} phase */
function brokenPromise({ name, inside }) {
  if (inside === undefined || inside.worstOwnTurnMs <= GOALS.turnMs) return [];
  const worst = inside.worstOwnTurnMs.toFixed(2);
  return [`an iteration of ${worst} ms in phase ${name}, goal ${GOALS.turnMs} ms`];
}
