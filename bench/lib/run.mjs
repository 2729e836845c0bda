/**
 * Runs one test on one server. The cost of a request is the server's CPU time during the run,
 * divided by the number of requests.
 */
import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { CHANNEL, KEY_SPACE } from './command-cases.mjs';
import { cpuTimeNs } from './process-stats.mjs';
import { drive, encode, Line, Template } from './wire.mjs';

export const CLIENTS = 50;
/** Time for the server to process the disconnections. */
const AFTERMATH_MS = 10;
const WARM_REQUESTS_PIPELINED = 200_000;
const WARM_REQUESTS_UNPIPELINED = 30_000;
const CONNECTING_TRIES = 8;
const MIN_REQUESTS = 1000;
const MAX_REQUESTS = 20_000_000;

/** @typedef {import('./command-cases.mjs').BenchTest} BenchTest */
/** @typedef {import('./servers.mjs').BenchServer} BenchServer */
/** @typedef {{ cpuUs: number, perSecond: number }} Run */

/** @param {BenchServer} server @param {import('./command-cases.mjs').Fill[]} [fills] */
export async function fill({ port }, fills = []) {
  for (const { args, count } of fills) {
    await drive({ port, connections: 1, depth: 4096, total: count, template: new Template(args) });
  }
}

/**
 * Sets every key of the key space, so that each GET is a hit.
 * @param {BenchServer} server
 */
export function loadKeys(server) {
  return fill(server, [{ args: ['SET', 'key:############', 'xxx'], count: KEY_SPACE }]);
}

/**
 * Warms up each server with one unmeasured run.
 * @param {BenchTest} test
 * @param {number} depth
 * @param {BenchServer[]} servers
 * @param {number} seconds
 * @param {number | undefined} fixed
 * @returns {Promise<number>} the number of requests for each measured run
 */
export async function warm(test, depth, servers, seconds, fixed) {
  const base = depth === 1 ? WARM_REQUESTS_UNPIPELINED : WARM_REQUESTS_PIPELINED;
  const count = fixed ?? wholeBatches(base / test.weight, depth);
  /** @type {Run[]} */
  const runs = [];
  for (const server of servers) runs.push(await runOnce(test, depth, count, server));
  // Use CPU time, so that a busy machine does not shorten the runs.
  const perSecond = 1e6 / Math.min(...runs.map((run) => run.cpuUs));
  return fixed ?? wholeBatches(perSecond * seconds, depth);
}

/** @param {number} requests @param {number} depth */
function wholeBatches(requests, depth) {
  const bounded = Math.max(MIN_REQUESTS, Math.min(MAX_REQUESTS, requests));
  return Math.ceil(bounded / (CLIENTS * depth)) * CLIENTS * depth;
}

/**
 * @param {BenchTest} test
 * @param {number} depth
 * @param {number} requests
 * @param {BenchServer} server
 * @param {() => Promise<unknown>} [onPrepared]
 * @returns {Promise<Run>}
 */
export async function runOnce(test, depth, requests, server, onPrepared) {
  const { pid, port } = server;
  await fill(server, test.prepare(requests));
  const subscribers = await Promise.all(
    Array.from({ length: test.subscribers ?? 0 }, () => subscribe(port)),
  );
  await onPrepared?.();
  const before = cpuTimeNs(pid);
  const perSecond =
    test.transaction !== undefined
      ? await sendTransactions(test.transaction, port, depth, requests)
      : await redisBenchmark([
          ...['-h', '127.0.0.1', '-p', String(port), '-c', String(CLIENTS), '-n', String(requests)],
          ...['-P', String(depth), '-r', String(KEY_SPACE), '--csv', ...test.drive],
        ]);
  await sleep(AFTERMATH_MS);
  const cpuUs = (cpuTimeNs(pid) - before) / 1000 / requests;
  for (const line of subscribers) line.close();
  return { cpuUs, perSecond };
}

/**
 * The minimum CPU time to connect and disconnect a run's clients. In a short run it would inflate
 * the cost per request. `storm` measures connection cost itself.
 * @param {BenchServer} server
 * @returns {Promise<number>} microseconds
 */
export async function connectingUs({ pid, port }) {
  let leastNs = Infinity;
  for (let i = 0; i < CONNECTING_TRIES; i++) {
    const before = cpuTimeNs(pid);
    const lines = await Promise.all(Array.from({ length: CLIENTS }, () => Line.open(port)));
    await lines[CLIENTS - 1].ask(['PING']);
    for (const line of lines) line.close();
    await sleep(AFTERMATH_MS);
    leastNs = Math.min(leastNs, cpuTimeNs(pid) - before);
  }
  return leastNs / 1000;
}

/** @param {number} port */
async function subscribe(port) {
  const line = await Line.open(port);
  await line.ask(['SUBSCRIBE', CHANNEL]);
  line.socket.resume();
  return line;
}

/**
 * Sends transactions, which redis-benchmark cannot do.
 * @param {string[][]} commands
 * @param {number} port
 * @param {number} depth
 * @param {number} total
 * @returns {Promise<number>} transactions per second
 */
async function sendTransactions(commands, port, depth, total) {
  const requests = [['MULTI'], ...commands, ['EXEC']];
  const template = new Template(requests.map(encode).join(''), [
    () => Math.floor(Math.random() * KEY_SPACE),
  ]);
  template.replies = requests.length + commands.length;
  const { seconds } = await drive({ port, connections: CLIENTS, depth, total, template });
  return total / seconds;
}

/**
 * @param {string[]} args
 * @returns {Promise<number>} requests per second
 */
export function redisBenchmark(args) {
  const program = process.env.REDIS_BENCHMARK || 'redis-benchmark';
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    const killChild = () => child.kill('SIGKILL');
    process.once('exit', killChild);
    let output = '';
    let errors = '';
    child.stdout.on('data', (chunk) => {
      output += chunk;
    });
    child.stderr.on('data', (chunk) => {
      errors += chunk;
    });
    child.once('error', reject);
    child.once('close', (code) => {
      process.off('exit', killChild);
      const perSecond = lastRate(output);
      if (code === 0 && perSecond > 0) resolve(perSecond);
      else reject(new Error(`${program} ${args.join(' ')} failed (${code}):\n${output}${errors}`));
    });
  });
}

/** The second column of the last line of redis-benchmark's CSV. */
/** @param {string} csv */
function lastRate(csv) {
  const line = csv.trim().split('\n').pop() ?? '';
  return Number(/^".*?","([\d.]+)"/.exec(line)?.[1] ?? Number.NaN);
}
