/**
 * Measures what replicas cost their master: a full sync of two replicas under write load, a full
 * sync of a slow replica, and the replication stream. The master is respd or Redis; the replicas
 * are always Redis.
 *
 * A master with 2 million keys gets 50,000 SETs per second while two replicas attach. The results
 * are the time until both are in sync, the master's latency, and its memory beyond the data and the
 * replication buffer. Time and memory are measured in separate runs, because reading a process's
 * page statistics stalls it. persist.mjs explains the PING figures.
 */

import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { chooseTests } from './lib/command-cases.mjs';
import { GOALS } from './lib/goals.mjs';
import { insideSummary, startObserved } from './lib/observed.mjs';
import { startProbe } from './lib/probe.mjs';
import { descendantsOf, proportionalBytes } from './lib/process-stats.mjs';
import { machine, machineLine, median, table, thousands } from './lib/report.mjs';
import { runOnce } from './lib/run.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { SlowWire } from './lib/slow-wire.mjs';
import { ask, drive, field, Template } from './lib/wire.mjs';

const WRITES_PER_SECOND = 50_000;
const CONNECTIONS = 8;
const DEPTH = 16;
const KEY = 'key:#############';
/**
 * 87 incompressible characters. Otherwise Redis's snapshot would be a fraction of the data's size.
 */
const NOISE = createHash('sha512').update('respd').digest('base64').slice(0, 87);
const VALUE = `${NOISE}#############`;
/** Makes the master wait for both replicas, so that they share one snapshot. */
const TOGETHER = ['--repl-diskless-sync-max-replicas', '2'];
const POLL_MS = 50;
const MEMORY_POLL_MS = 250;
const PATIENCE_MS = 300_000;

/** The slow replica: its bandwidth, its fraction of the keys, and its output buffer limit. */
const SLOW_BYTES_PER_SECOND = 2e6;
const SLOW_PART = 0.1;
const SLOW_LIMIT = 'replica 32mb 0 0';
const SLOW_ATTEMPTS = 3;

const SETS = 1_000_000;
const SET_ROUNDS = 5;

/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/**
 * @typedef {object} Run
 * @property {string} master
 * @property {number} seconds until both replicas are in sync
 * @property {number} writesPerSecond
 * @property {import('./lib/probe.mjs').PingSummary | undefined} ping
 * @property {number | undefined} turnMs
 * @property {number | undefined} onCoreMs the most CPU time in one turn
 * @property {number | undefined} extra additional memory, as a fraction of the master's memory
 *   before
 */

/** @param {{ keys: number }} options */
export async function benchSync({ keys }) {
  const about = machine();
  console.log(`## Replication\n\n${machineLine(about)}`);
  console.log(
    `${thousands(keys)} keys, ${thousands(WRITES_PER_SECOND)} SETs of 100 bytes per second, two replicas\n`,
  );
  /** @type {Run[]} */
  const runs = [];
  /** @param {() => Promise<BenchServer>} start @param {boolean} looksAtMemory */
  const run = async (start, looksAtMemory) => {
    const master = await start();
    try {
      runs.push(await syncTwo(master, keys, looksAtMemory));
    } finally {
      await master.stop();
    }
  };
  const respd = [...respdCommand(), ...TOGETHER];
  const redis = [...redisCommand(), ...TOGETHER];
  await run(() => startObserved(GOALS.turnMs, TOGETHER), false);
  await run(() => startServer('redis-server', redis), false);
  await run(() => startServer('respd', respd), true);
  await run(() => startServer('redis-server', redis), true);
  console.log(asTable(runs));
  const slow = [
    await syncSlowly('respd', respdCommand(), keys * SLOW_PART),
    await syncSlowly('redis-server', redisCommand(), keys * SLOW_PART),
  ];
  for (const { master, seconds, attempts } of slow) {
    console.log(
      `\nFull sync at 2 MB/s of ${thousands(keys * SLOW_PART)} keys, ${master}: ` +
        (seconds === undefined
          ? `not in sync after ${attempts} attempts`
          : `in sync after ${seconds.toFixed(1)} s, at attempt ${attempts}`),
    );
  }
  const perSet = await cpuPerSet();
  console.log(
    `\nCPU time per SET with one replica, pipeline ${DEPTH}: ${perSet.ours.toFixed(2)} us, ` +
      `redis-server ${perSet.theirs.toFixed(2)} us, ratio ${(perSet.ours / perSet.theirs).toFixed(2)}`,
  );
  const broken = [...runs.flatMap((each) => whyBroken(each, runs))];
  if (slow[0].attempts > 1) broken.push('a slow replica is not in sync at its first attempt');
  if (perSet.ours / perSet.theirs > GOALS.setWithReplicaRatio)
    broken.push('CPU time per SET with a replica');
  console.log('\nGoals:');
  console.log('- in sync no later than Redis');
  console.log(`- no iteration longer than ${GOALS.turnMs} ms`);
  console.log(`- at most ${100 * GOALS.snapshotExtraMemory} % extra memory`);
  console.log('- a slow replica syncs at the first attempt');
  console.log(`- a SET ratio of at most ${GOALS.setWithReplicaRatio}`);
  return { name: 'sync', machine: about, keys, runs, slow, perSet, broken };
}

function startReplica() {
  return startServer('replica', redisCommand());
}

/** @param {BenchServer} master @param {number} keys */
async function load({ port }, keys) {
  const template = new Template(['SET', KEY, VALUE]);
  await drive({ port, connections: CONNECTIONS, depth: 64, total: keys, template });
}

/**
 * Runs `work` while clients write at a constant rate.
 * @param {BenchServer} master
 * @param {number} keys
 * @param {() => Promise<void>} work
 * @returns {Promise<{ seconds: number, writesPerSecond: number }>}
 */
async function underWrites({ port }, keys, work) {
  const template = new Template(['SET', KEY, VALUE], [() => Math.floor(Math.random() * keys)]);
  const stop = new AbortController();
  const writing = drive({
    port,
    connections: CONNECTIONS,
    depth: DEPTH,
    total: Number.POSITIVE_INFINITY,
    template,
    signal: stop.signal,
    perSecond: WRITES_PER_SECOND,
  });
  // If `work` fails, the server is stopped, and the resulting write error is expected.
  writing.catch(() => {});
  const before = performance.now();
  await work();
  const seconds = (performance.now() - before) / 1000;
  stop.abort();
  const result = await writing;
  return { seconds, writesPerSecond: result.sent / result.seconds };
}

/**
 * @param {BenchServer} master @param {number} keys @param {boolean} looksAtMemory
 * @returns {Promise<Run>}
 */
async function syncTwo(master, keys, looksAtMemory) {
  const replicas = [await startReplica(), await startReplica()];
  const probe = looksAtMemory ? undefined : startProbe(master);
  try {
    await load(master, keys);
    await insideSummary(master);
    await probe?.summary();
    /** @type {number | undefined} */
    let extra;
    const { seconds, writesPerSecond } = await underWrites(master, keys, async () => {
      const done = Promise.all(replicas.map((replica) => follow(replica, master.port)));
      if (looksAtMemory) extra = await peakUntil(done, master);
      await done;
    });
    const ping = await probe?.summary();
    const { worstOwnTurnMs: turnMs, worstOnCoreMs: onCoreMs } = (await insideSummary(master)) ?? {};
    return { master: master.name, seconds, writesPerSecond, ping, turnMs, onCoreMs, extra };
  } finally {
    probe?.stop();
    for (const replica of replicas) await replica.stop();
  }
}

/**
 * Attaches a replica to the master, and waits until it is in sync.
 * @param {BenchServer} replica
 * @param {number} masterPort
 */
async function follow({ port }, masterPort) {
  await ask(port, ['REPLICAOF', '127.0.0.1', String(masterPort)]);
  const end = Date.now() + PATIENCE_MS;
  while (Date.now() < end) {
    await sleep(POLL_MS);
    if (await isInSync(port)) return;
  }
  throw new Error('A replica did not complete its full sync.');
}

/**
 * Whether the replica has completed its full sync, regardless of its lag.
 * @param {number} port
 */
async function isInSync(port) {
  return (await ask(port, ['INFO', 'replication'])).includes('master_link_status:up');
}

/**
 * The peak additional memory of the master and its child processes, excluding the replication
 * buffer.
 * @param {Promise<unknown>} done
 * @param {BenchServer} master
 * @returns {Promise<number>} as a fraction of the memory before
 */
async function peakUntil(done, { pid, port }) {
  const before = proportionalBytes(pid);
  let isDone = false;
  done.finally(() => {
    isDone = true;
  });
  let peak = before;
  while (!isDone) {
    const stream = field(await ask(port, ['INFO', 'memory']), 'mem_total_replication_buffers');
    const all = [pid, ...descendantsOf(pid)].map(proportionalBytes);
    peak = Math.max(peak, all.reduce((sum, bytes) => sum + bytes) - stream);
    await sleep(MEMORY_POLL_MS);
  }
  return (peak - before) / before;
}

/**
 * Counts the attempts that a slow replica needs to complete a full sync while writes continue.
 * @param {string} name
 * @param {string[]} command
 * @param {number} keys
 * @returns {Promise<{ master: string, seconds: number | undefined, attempts: number }>}
 */
async function syncSlowly(name, command, keys) {
  const master = await startServer(name, [
    ...command,
    ...['--client-output-buffer-limit', SLOW_LIMIT, '--repl-diskless-sync-delay', '0'],
  ]);
  const wire = await SlowWire.to(master.port, SLOW_BYTES_PER_SECOND);
  const replica = await startReplica();
  const attempts = async () => field(await ask(master.port, ['INFO', 'stats']), 'sync_full');
  try {
    await load(master, keys);
    let isThere = false;
    const { seconds } = await underWrites(master, keys, async () => {
      await ask(replica.port, ['REPLICAOF', '127.0.0.1', String(wire.port)]);
      while (!isThere && (await attempts()) <= SLOW_ATTEMPTS) {
        await sleep(POLL_MS);
        isThere = await isInSync(replica.port);
      }
    });
    return {
      master: name,
      seconds: isThere ? seconds : undefined,
      attempts: Math.min(await attempts(), SLOW_ATTEMPTS),
    };
  } finally {
    wire.close();
    await replica.stop();
    await master.stop();
  }
}

/** The master's CPU time per SET with one replica, in microseconds. */
async function cpuPerSet() {
  const options = ['--repl-diskless-sync-delay', '0'];
  const masters = [
    await startServer('respd', [...respdCommand(), ...options]),
    await startServer('redis-server', [...redisCommand(), ...options]),
  ];
  const replicas = [await startReplica(), await startReplica()];
  const test = { ...chooseTests(['set'])[0], drive: ['-t', 'set', '-d', '100'] };
  /** @type {number[][]} */
  const samples = [[], []];
  try {
    for (const [i, { port }] of masters.entries()) await follow(replicas[i], port);
    // The first round warms up.
    for (let round = 0; round <= SET_ROUNDS; round++) {
      for (const [i, master] of masters.entries()) {
        const { cpuUs } = await runOnce(test, DEPTH, SETS, master);
        if (round > 0) samples[i].push(cpuUs);
      }
    }
    return { ours: median(samples[0]), theirs: median(samples[1]) };
  } finally {
    for (const server of [...replicas, ...masters]) await server.stop();
  }
}

/** @param {Run[]} runs */
function asTable(runs) {
  const head = [
    'master',
    'in sync after s',
    'writes/s',
    'max PING ms',
    'excl. CPU wait',
    'p99.9',
    'max iteration ms',
    'max iteration CPU ms',
    'extra memory',
  ];
  const rows = runs.map(({ master, seconds, writesPerSecond, ping, turnMs, onCoreMs, extra }) => [
    master,
    seconds.toFixed(1),
    thousands(writesPerSecond),
    ping?.worst.toFixed(2) ?? '-',
    ping?.worstOwn.toFixed(2) ?? '-',
    ping?.p999.toFixed(2) ?? '-',
    turnMs?.toFixed(2) ?? '-',
    onCoreMs?.toFixed(2) ?? '-',
    extra === undefined ? '-' : `${(extra * 100).toFixed(1)} %`,
  ]);
  return table(head, rows);
}

/** @param {Run} run @param {Run[]} runs */
function whyBroken({ extra, master, seconds, turnMs = 0 }, runs) {
  if (master !== 'respd') return [];
  const told = [];
  if (turnMs > GOALS.turnMs)
    told.push(`an iteration of ${turnMs.toFixed(2)} ms while replicas sync`);
  if (extra !== undefined && extra > GOALS.snapshotExtraMemory)
    told.push(`${(extra * 100).toFixed(0)} % more memory while replicas sync`);
  const theirs = runs.find(
    (run) => run.master !== master && (run.extra === undefined) === (extra === undefined),
  );
  if (theirs !== undefined && seconds > theirs.seconds)
    told.push(`in sync after ${seconds.toFixed(1)} s, Redis after ${theirs.seconds.toFixed(1)} s`);
  return told;
}
