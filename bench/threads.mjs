/**
 * Measures how much CPU time `io-threads` takes off the main thread, and how much it adds in total,
 * for GET without pipelining.
 */
import { availableParallelism } from 'node:os';
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs, threadCpuNs } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, misses, table, thousands } from './lib/report.mjs';
import { CLIENTS, redisBenchmark } from './lib/run.mjs';
import { freePort, respdCommand, startServer } from './lib/servers.mjs';
import { ask } from './lib/wire.mjs';

/** Running more threads than cores is not informative. */
const COUNTS = availableParallelism() > 4 ? [1, 2, 4] : [1, 2];

/** @param {{ rounds: number, requests: number | undefined }} options */
export async function benchThreads({ rounds, requests = 50_000 }) {
  console.log(`\n## I/O threads: GET, ${CLIENTS} connections\n\n${machineLine(machine())}\n`);
  const servers = [];
  for (const count of COUNTS) servers.push(await start(count));
  const info = await ask(servers[1].port, ['INFO', 'server']);
  const rows = [];
  if (process.platform === 'linux' && info.includes('io_threads_active:1')) {
    for (const isTls of [false, true])
      rows.push(...(await compare(servers, isTls, rounds, requests)));
    const cells = rows.map((row) => [
      row.name,
      row.mainUs.toFixed(1),
      marked(row.main, row.mainGoal),
      row.totalUs.toFixed(1),
      marked(row.total, row.totalGoal),
      thousands(row.perSecond),
    ]);
    console.log(
      table(
        ['io-threads', 'main thread µs', 'ratio', 'all threads µs', 'ratio', 'requests/s'],
        cells,
      ),
    );
  } else
    console.log('not measured: this needs Linux and a Node.js version that supports I/O threads');
  await Promise.all(servers.map((server) => server.stop()));
  const broken = rows
    .filter((row) => misses(row.main, row.mainGoal) || misses(row.total, row.totalGoal))
    .map(
      (row) =>
        `io-threads ${row.name}: main thread ${row.main.toFixed(2)}, all ${row.total.toFixed(2)}`,
    );
  console.log(
    `\nGoal: with 2 threads, ratios of at most ${GOALS.threads.mainThread} for the main thread (${GOALS.threads.mainThreadWithTls} with TLS) and ${GOALS.threads.total} for all threads`,
  );
  return { name: 'threads', rows, broken };
}

/** @typedef {Awaited<ReturnType<typeof start>>} Started */

/** @param {number} count */
async function start(count) {
  const tlsPort = await freePort();
  const args = ['--io-threads', `${count}`, '--tls', '--tls-port', `${tlsPort}`];
  const server = await startServer('respd', [...respdCommand(), ...args]);
  await ask(server.port, ['SET', 'key', 'xxx']);
  return { ...server, tlsPort };
}

/** @param {Started[]} servers @param {boolean} isTls @param {number} rounds @param {number} requests */
async function compare(servers, isTls, rounds, requests) {
  /** @type {number[][][]} */
  const runs = servers.map(() => []);
  for (const server of servers) await run(server, isTls, requests);
  for (let round = 0; round < rounds; round++) {
    for (const [i, server] of servers.entries()) runs[i].push(await run(server, isTls, requests));
  }
  const medians = runs.map((all) => all[0].map((_, i) => median(all.map((figures) => figures[i]))));
  const mainGoal = isTls ? GOALS.threads.mainThreadWithTls : GOALS.threads.mainThread;
  return medians.map(([mainUs, totalUs, perSecond], i) => ({
    name: `${COUNTS[i]}${isTls ? ', TLS' : ''}`,
    mainUs,
    totalUs,
    perSecond,
    main: mainUs / medians[0][0],
    total: totalUs / medians[0][1],
    mainGoal: COUNTS[i] === 2 ? mainGoal : Infinity,
    totalGoal: COUNTS[i] === 2 ? GOALS.threads.total : Infinity,
  }));
}

/**
 * @param {Started} server @param {boolean} isTls @param {number} requests
 * @returns {Promise<number[]>} µs of the main thread and of all per request, and requests per second
 */
async function run({ pid, port, tlsPort }, isTls, requests) {
  const usedNs = () => [threadCpuNs(pid, pid), cpuTimeNs(pid)];
  const before = usedNs();
  const perSecond = await redisBenchmark([
    ...(isTls ? ['-p', `${tlsPort}`, '--tls', '--insecure'] : ['-p', `${port}`]),
    ...['-h', '127.0.0.1', '-c', `${CLIENTS}`, '-n', `${requests}`, '--csv', 'GET', 'key'],
  ]);
  return [...usedNs().map((ns, i) => (ns - before[i]) / 1000 / requests), perSecond];
}
