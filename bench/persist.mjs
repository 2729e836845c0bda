/**
 * Measures BGSAVE and BGREWRITEAOF in respd and Redis under full write load: PING latency, the
 * additional memory of the server and its child process, and duration.
 *
 * Each job runs twice, once for latency and once for memory, because reading a process's page
 * statistics stalls it.
 *
 * PING latency includes the server's waits for a core, for which it competes with the load
 * generator, the child process and other programs. The goals apply only to the server's own work:
 * the slowest PING and the longest event-loop turn, both excluding those waits. The load generator
 * has a lower priority than the servers, and the probe a higher one.
 */

import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { GOALS } from './lib/goals.mjs';
import { insideSummary, startObserved } from './lib/observed.mjs';
import { startProbe } from './lib/probe.mjs';
import { descendantsOf, proportionalBytes } from './lib/process-stats.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

const CONNECTIONS = 8;
const DEPTH = 16;
const KEY = 'key:#############';
const VALUE = 'xxxxxxx#############';
const QUIET_SECONDS = 5;
const POLL_MS = 20;
const MEMORY_POLL_MS = 200;
const PATIENCE_MS = 300_000;
const DRIVER_NICENESS = 10;

/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/**
 * @typedef {object} Run
 * @property {string} server
 * @property {string} what
 * @property {number} seconds
 * @property {import('./lib/probe.mjs').PingSummary} ping
 * @property {number | undefined} turnMs
 * @property {number | undefined} extra additional memory, as a fraction of the memory before
 * @property {number} writesPerSecond
 */

/** Each job's command, and the line of INFO persistence that shows that it has finished. */
const JOBS = [
  { what: 'BGSAVE', done: 'rdb_bgsave_in_progress:0' },
  { what: 'BGREWRITEAOF', done: 'aof_rewrite_in_progress:0' },
];

/** @param {{ keys: number }} options */
export async function benchPersist({ keys }) {
  const about = machine();
  console.log(`## Saving under load\n\n${machineLine(about)}`);
  console.log(
    `${thousands(keys)} keys, ${CONNECTIONS} connections of ${DEPTH} SETs on random keys\n`,
  );
  // The observer uses memory, also in the worker process, so memory is measured on a separate
  // server.
  const subjects = [
    { server: await startObserved(GOALS.turnMs), looksAt: ['time'] },
    { server: await startServer('respd', respdCommand()), looksAt: ['memory'] },
    { server: await startServer('redis-server', redisCommand()), looksAt: ['time', 'memory'] },
  ].map((subject) => ({ ...subject, probe: startProbe(subject.server) }));
  // The processes started above keep their original priority.
  setPriority(0, DRIVER_NICENESS);
  /** @type {Run[]} */
  const runs = [];
  for (const { server, probe, looksAt } of subjects) {
    try {
      runs.push(...(await measure(server, probe, keys, looksAt)));
    } finally {
      probe.stop();
      await server.stop();
    }
  }
  console.log(asTable(runs));
  console.log(`\n${subjects[0].probe.explanation}`);
  console.log('\nGoals:');
  console.log(`- no PING or iteration longer than ${GOALS.turnMs} ms, excluding CPU wait`);
  console.log(`- at most ${100 * GOALS.snapshotExtraMemory} % extra memory`);
  return { name: 'persist', machine: about, keys, runs, broken: runs.flatMap(broken) };
}

/**
 * @param {BenchServer} server @param {import('./lib/probe.mjs').Probe} probe
 * @param {number} keys @param {readonly string[]} looksAt
 * @returns {Promise<Run[]>}
 */
async function measure(server, probe, keys, looksAt) {
  const { port } = server;
  const load = { port, connections: CONNECTIONS, depth: DEPTH };
  await drive({ ...load, total: keys, template: new Template(['SET', KEY, VALUE]) });
  const write = new Template(['SET', KEY, VALUE], [() => Math.floor(Math.random() * keys)]);
  const endless = { ...load, total: Number.POSITIVE_INFINITY, template: write };
  /** @type {Run[]} */
  const runs = [];
  /**
   * @param {string} what
   * @param {() => Promise<number | undefined>} work returns the additional memory
   */
  const run = async (what, work) => {
    await insideSummary(server);
    await probe.summary();
    const stop = new AbortController();
    const before = performance.now();
    const writing = drive({ ...endless, signal: stop.signal });
    const extra = await work();
    const seconds = (performance.now() - before) / 1000;
    const ping = await probe.summary();
    const inside = await insideSummary(server);
    stop.abort();
    const { sent } = await writing;
    const turnMs = inside?.worstOwnTurnMs;
    const writesPerSecond = sent / seconds;
    runs.push({ server: server.name, what, seconds, ping, turnMs, extra, writesPerSecond });
  };
  if (looksAt.includes('time'))
    await run('writes alone', () => sleep(QUIET_SECONDS * 1000, undefined));
  for (const { what, done } of JOBS) {
    if (what === 'BGREWRITEAOF') {
      await ask(port, ['CONFIG', 'SET', 'appendonly', 'yes']);
      await untilDone(port, done);
      await sleep(500);
    }
    if (looksAt.includes('time')) {
      await run(what, async () => {
        await ask(port, [what]);
        await untilDone(port, done);
        return undefined;
      });
      await sleep(500);
    }
    if (looksAt.includes('memory')) {
      await run(`${what}, memory`, () => peakDuring(server, what, done));
    }
  }
  return runs;
}

/** @param {number} port @param {string} line */
async function untilDone(port, line) {
  const end = Date.now() + PATIENCE_MS;
  do await sleep(POLL_MS);
  while (!(await ask(port, ['INFO', 'persistence'])).includes(line) && Date.now() < end);
}

/**
 * The peak additional memory of a server and its child processes during a job.
 * @param {BenchServer} server
 * @param {string} what
 * @param {string} done
 * @returns {Promise<number>} as a fraction of the memory before the job
 */
async function peakDuring({ pid, port }, what, done) {
  const before = proportionalBytes(pid);
  let peak = before;
  await ask(port, [what]);
  const end = Date.now() + PATIENCE_MS;
  do {
    const helpers = descendantsOf(pid).map(proportionalBytes);
    peak = Math.max(
      peak,
      helpers.reduce((sum, bytes) => sum + bytes, proportionalBytes(pid)),
    );
    await sleep(MEMORY_POLL_MS);
  } while (!(await ask(port, ['INFO', 'persistence'])).includes(done) && Date.now() < end);
  return (peak - before) / before;
}

/** @param {Run[]} runs */
function asTable(runs) {
  const head = [
    'server',
    'what',
    's',
    'writes/s',
    'max PING ms',
    'excl. CPU wait',
    'p99.9',
    'p50',
    'max iteration ms',
    'extra memory',
  ];
  const rows = runs.map(({ server, what, seconds, ping, turnMs, extra, writesPerSecond }) => [
    server,
    what,
    seconds.toFixed(2),
    thousands(writesPerSecond),
    ping.worst.toFixed(2),
    ping.worstOwn.toFixed(2),
    ping.p999.toFixed(2),
    ping.p50.toFixed(2),
    turnMs?.toFixed(2) ?? '-',
    extra === undefined ? '-' : `${(extra * 100).toFixed(1)} %`,
  ]);
  return table(head, rows);
}

/** @param {Run} run */
function broken({ what, ping, turnMs = 0, extra, server }) {
  if (server !== 'respd') return [];
  const told = [];
  // Measuring memory stalls the server, so the PINGs of those runs do not count.
  if (extra === undefined && ping.worstOwn > GOALS.turnMs)
    told.push(`a PING of ${ping.worstOwn.toFixed(2)} ms during ${what}`);
  if (turnMs > GOALS.turnMs) told.push(`an iteration of ${turnMs.toFixed(2)} ms during ${what}`);
  if (extra !== undefined && extra > GOALS.snapshotExtraMemory)
    told.push(`${(extra * 100).toFixed(0)} % more memory during ${what}`);
  return told;
}
