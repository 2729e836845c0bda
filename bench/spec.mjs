/**
 * Compares CPU time per request on the workloads of redis-benchmarks-specification. Each gets two new servers.
 * Redis warms up for a fixed time, and its speed then sets the number of requests for both.
 */
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { verifyCheckout } from './lib/checkout.mjs';
import { Connection } from './lib/connection.mjs';
import { cpuTimeNs, residentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, measuredOn, median } from './lib/report.mjs';
import { rewriteSection } from './lib/sections.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { parseWorkload, summaryTable } from './lib/spec-workloads.mjs';

const COMMIT = '15164ed290476eb3d4fe1c24571c62083d1250f7';
const FOLDER = 'redis_benchmarks_specification/test-suites';
const FLAGS = ['--bind', '127.0.0.1', '--enable-debug-command', 'yes'];
const MEMTIER = process.env.MEMTIER_BENCHMARK || 'memtier_benchmark';
/** @type {import('node:child_process').ExecFileOptionsWithStringEncoding} */
const MEMTIER_LIMITS = { timeout: 120_000, killSignal: 'SIGKILL', maxBuffer: 2 ** 26 };
/** A round takes this multiple of `--seconds`. Shorter ones would mostly measure connects and V8's compiler. */
const ROUND_FACTOR = 4;
/** The length of the warm-up, in rounds. */
const WARM_UP_ROUNDS = 5;
const MAX_ERROR_SHARE = 0.05;

/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/** @typedef {import('./lib/spec-workloads.mjs').Workload} Workload */
/** @typedef {import('./main.mjs').Options} Options */

/** @param {BenchServer} server @param {string[]} args @returns {Promise<number>} the requests that were answered */
async function memtier({ port }, args) {
  const address = ['-s', '127.0.0.1', '-p', String(port)];
  const run = promisify(execFile)(MEMTIER, [...args, ...address], MEMTIER_LIMITS);
  const { stderr } = await run.catch((error) => {
    const cause = error.killed
      ? 'it took too long'
      : error.stderr
          .trim()
          .split(/[\r\n]/)
          .at(-1);
    throw new Error(`memtier_benchmark failed: ${cause}`);
  });
  const requests = Number([...stderr.matchAll(/(\d+) ops,/g)].at(-1)?.[1]);
  if (!(requests > 0)) throw new Error('memtier_benchmark reports no requests');
  return requests;
}

/** @param {BenchServer} server @param {string[][]} commands */
async function send({ port }, commands) {
  if (commands.length === 0) return [];
  const connection = new Connection(port);
  const lost = once(connection.socket, 'close').then(() => [new Error('the connection was lost')]);
  const replies = await Promise.race([connection.send(commands), lost]);
  connection.close();
  const error = replies.find((reply) => reply instanceof Error);
  if (error !== undefined) throw error;
  return replies;
}

/** @param {BenchServer} server @param {Workload} workload */
async function load(server, { settings, preload, commands }) {
  await send(server, settings);
  if (preload !== undefined) await round(server, preload);
  await send(server, commands);
}

/** @param {BenchServer} server @param {string[]} args */
async function round(server, args) {
  await send(server, [['CONFIG', 'RESETSTAT']]);
  const beforeNs = cpuTimeNs(server.pid);
  const requests = await memtier(server, args);
  const requestNs = (cpuTimeNs(server.pid) - beforeNs) / requests;
  const [info] = await send(server, [['INFO', 'stats']]);
  const errors = Number(/total_error_replies:(\d+)/.exec(String(info))?.[1]);
  if (errors > requests * MAX_ERROR_SHARE)
    throw new Error(`${errors} errors in ${requests} requests`);
  return { requests, requestNs };
}

/** @param {BenchServer[]} servers @param {Workload} workload @param {Options} options */
async function compare([respd, redis], workload, { rounds, seconds }) {
  const { args, clients, pipeline } = workload;
  let current = redis;
  /** @param {BenchServer} server @param {number} requests */
  const cost = async (server, requests) => {
    current = server;
    const perClient = Math.max(pipeline, Math.round(requests / clients));
    return (await round(server, [...args, '-n', String(perClient)])).requestNs;
  };
  try {
    await load(redis, workload);
    const warmUp = await round(redis, [
      ...args,
      '--test-time',
      String(Math.ceil(seconds * ROUND_FACTOR * WARM_UP_ROUNDS)),
    ]);
    // respd loads second, so a machine that runs out of memory would look like its failure.
    if (2 * residentBytes(redis.pid) > totalmem())
      return { skipped: 'two copies of its data do not fit in memory' };
    current = respd;
    await load(respd, workload);
    const warmUpRatio = (await cost(respd, warmUp.requests)) / warmUp.requestNs;
    const requests = warmUp.requests / WARM_UP_ROUNDS;
    const ratios = [];
    while (ratios.length < rounds) {
      const theirs = await cost(redis, requests);
      ratios.push((await cost(respd, requests)) / theirs);
    }
    return { pipeline, ratio: median(ratios), warmUpRatio };
  } catch (error) {
    const { message } = /** @type {Error} */ (error);
    return current === redis ? { skipped: `on Redis, ${message}` } : { failed: message };
  }
}

/** @param {string} file @param {Options} options */
async function measure(file, options) {
  const workload = parseWorkload(readFileSync(file, 'utf8'));
  if ('skipped' in workload) return workload;
  const servers = [
    await startServer('respd', [...respdCommand(), ...FLAGS]),
    await startServer('redis', [...redisCommand(), ...FLAGS]),
  ];
  const result = await compare(servers, workload, options);
  for (const server of servers) await server.stop();
  return result;
}

/** Without ROWS, a fixed sixth of the workloads runs. Never tune respd on it. @param {string} name */
function isSelected(name) {
  return process.env.ROWS ? new RegExp(process.env.ROWS).test(name) : crc32(name) % 6 === 2;
}

/** @param {Options} options */
export async function benchSpec(options) {
  const { checkout } = options;
  if (checkout === undefined) throw new Error('spec needs --checkout. See docs/test-suite.md.');
  verifyCheckout(checkout, COMMIT, FOLDER);
  if (spawnSync(MEMTIER, ['--version']).error)
    throw new Error(`Cannot run ${MEMTIER}. Install it, or set MEMTIER_BENCHMARK.`);
  console.log(`\n## Redis's benchmark suite\n\n${machineLine(machine())}\n`);
  const rows = [];
  const broken = [];
  for (const file of readdirSync(join(checkout, FOLDER))) {
    const name = /^memtier_benchmark-(.*)\.yml$/.exec(file)?.[1];
    if (name === undefined || !isSelected(name)) continue;
    const result = await measure(join(checkout, FOLDER, file), options);
    if ('ratio' in result && result.ratio !== undefined) rows.push({ name, ...result });
    if ('failed' in result) broken.push(`${name} failed on respd`);
    const problem = 'failed' in result ? `FAILED: ${result.failed}` : `skipped: ${result.skipped}`;
    console.log(`${name}: ${'ratio' in result ? result.ratio?.toFixed(2) : problem}`);
  }
  if (rows.length === 0) throw new Error('No workload was measured.');
  if (broken.length > 0) process.exitCode = 1;
  console.log(`\n${summaryTable(rows)}`);
  return { name: 'spec', rows, broken };
}

/** @param {Awaited<ReturnType<typeof benchSpec>> & { machine: ReturnType<typeof machine> }} result */
export function writeSpecTable(result) {
  if (result.broken.length > 0) throw new Error('A workload failed, so the manual is unchanged.');
  rewriteSection(
    'performance.md',
    'spec',
    () => `${summaryTable(result.rows)}\n\n${measuredOn(result.machine)}`,
  );
}
