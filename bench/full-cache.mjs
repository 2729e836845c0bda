/**
 * Measures a cache that is always full of incompressible values of realistic sizes: peak RSS, CPU
 * time, and the slowest PING of another client.
 *
 * Each round starts every server anew, one at a time and in alternating order. All get the same
 * bytes. Values are views of one pool, so the load generator does not copy them.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { GOALS, residentGoal } from './lib/goals.mjs';
import { startProbe } from './lib/probe.mjs';
import { cpuTimeNs, takePeakResidentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, median, misses, table } from './lib/report.mjs';
import { logNormalSize, seeded, seededBytes } from './lib/seeded.mjs';
import { bringIntoUse, freePort, redisVersion, respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, field, Template } from './lib/wire.mjs';

const KB = 1024;
const MB = 2 ** 20;
const MEDIANS = [KB, 36 * KB, 5 * KB];
/** The bytes of one phase or row, as a multiple of `maxmemory`. */
const TURNOVER = 900 / 512;
const POOL_BYTES = 8 * MB;
const CLIENTS = 20;
/** The rows with one value size use keys for this fraction of `maxmemory`, so they do not evict. */
const FILLED = 0.25;
/** Excludes the garbage collection that follows startup. */
const BEFORE_IDLE_MS = 10_000;
const IDLE_SECONDS = 10;
const TTL = Buffer.from('\r\n$2\r\nEX\r\n$4\r\n3600\r\n');

/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */
/** @typedef {{ maxmemory: number, pool: Buffer, tls?: { port: number, ca: Buffer } }} Setup */
/**
 * @typedef {object} Row
 * @property {string} name
 * @property {{ unit: string, ratio?: number, limit?: (maxmemory: number) => number }[]} figures
 *   what `run` returns, with a relative or an absolute goal
 * @property {(server: BenchServer, setup: Setup) => Promise<number[]>} run
 * @property {string[]} [args]
 * @property {boolean} [isTls]
 */

const { fullCache } = GOALS;
/** @type {Row[]} */
const ROWS = [
  {
    name: 'evicting',
    figures: [
      { unit: 'peak RSS MB', limit: (maxmemory) => residentGoal(maxmemory) / MB },
      { unit: 'CPU s', ratio: fullCache.evicting },
      ...MEDIANS.map((bytes) => ({ unit: `CPU s at ${bytes / KB} KB` })),
      { unit: 'rejected SETs', limit: () => 0 },
    ],
    run: evict,
  },
  { name: 'pause', figures: [{ unit: 'max PING ms' }, { unit: 'excl. CPU wait' }], run: pause },
  oneSize('SET 200 KB', 200 * KB, fullCache.large),
  oneSize('SET 2 MB', 2 * MB, fullCache.large),
  oneSize('GET 2 MB', 2 * MB, fullCache.large),
  {
    ...oneSize('SET 32 KB with AOF', 32 * KB, fullCache.aof),
    args: ['--appendonly', 'yes', '--auto-aof-rewrite-percentage', '0'],
  },
  { ...oneSize('SET 32 KB with TLS', 32 * KB, fullCache.tls), isTls: true },
  { name: 'idle', figures: [{ unit: 'CPU ms/s', ratio: fullCache.idle }], run: idle },
];

/** @param {{ rivals: string[], rounds: number, maxmemoryMb: number, scale: number }} options */
export async function benchFullCache({ rivals, rounds, maxmemoryMb, scale }) {
  const maxmemory = Math.round(maxmemoryMb * scale * MB);
  const setup = { maxmemory, pool: seededBytes(POOL_BYTES) };
  const respd = { name: 'respd', command: respdCommand() };
  const others = rivals.map((path) => ({ name: redisVersion(path), command: [path] }));
  const servers = select('SERVERS', [respd, ...others]);
  const hasRespd = servers[0] === respd;
  const hasRatio = hasRespd && servers[1] === others[0];
  console.log(`\n## A full cache\n\n${machineLine(machine())}`);
  console.log(`maxmemory ${Math.round(maxmemory / MB)} MB, allkeys-lru; median of ${rounds}\n`);
  const rows = [];
  for (const row of select('ROWS', ROWS)) {
    /** @type {number[][][]} by server, round and figure */
    const runs = servers.map(() => []);
    const order = [...servers.keys()];
    for (let round = 0; round < rounds; round++, order.reverse())
      for (const i of order) runs[i].push(await measure(row, servers[i], setup));
    for (const [i, figure] of row.figures.entries()) {
      const samples = runs.map((all) => all.map((figures) => figures[i]));
      const values = samples.map(median);
      const ratio =
        hasRatio && !figure.limit
          ? median(samples[0].map((ours, n) => ours / samples[1][n]))
          : undefined;
      const goal = figure.limit?.(maxmemory) ?? figure.ratio;
      const checked = figure.limit && hasRespd ? values[0] : ratio;
      const isMissed = checked !== undefined && misses(checked, goal ?? Infinity);
      rows.push({
        name: `${row.name}, ${figure.unit}`,
        samples,
        values,
        ratio,
        goal,
        checked,
        isMissed,
      });
    }
  }
  const names = servers.map(({ name }) => name);
  const cells = rows.map(({ name, values, ratio, goal, isMissed }) => [
    name,
    ...[...values, ratio].map((value) => value?.toFixed(2) ?? ''),
    `${goal?.toFixed(2) ?? ''}${isMissed ? ' !' : ''}`,
  ]);
  console.log(table(['', ...names, 'ratio', 'goal'], cells));
  const broken = rows
    .filter(({ isMissed }) => isMissed)
    .map(
      ({ name, checked, goal }) =>
        `full-cache ${name}: ${checked?.toFixed(2)} against a goal of ${goal?.toFixed(2)}`,
    );
  return { name: 'full-cache', maxmemory, servers: names, rows, broken };
}

/**
 * @template {{ name: string }} T
 * @param {string} variable an environment variable with a pattern
 * @param {T[]} all
 */
function select(variable, all) {
  const pattern = new RegExp(process.env[variable] ?? '', 'i');
  const chosen = all.filter(({ name }) => pattern.test(name));
  if (chosen.length > 0) return chosen;
  throw new Error(`${variable} must match one of: ${all.map(({ name }) => name).join(', ')}.`);
}

/** @param {Row} row @param {{ name: string, command: string[] }} program @param {Setup} setup */
async function measure(row, { name, command }, setup) {
  const { run, args = [], isTls } = row;
  const tls = isTls ? await prepareTls() : undefined;
  const limit = ['--maxmemory', `${setup.maxmemory}`, '--maxmemory-policy', 'allkeys-lru'];
  const server = await startServer(name, [
    ...command,
    ...limit,
    ...args,
    ...(tls?.args ?? []),
  ]).finally(tls?.removeFiles);
  await bringIntoUse(server);
  return run(server, { ...setup, tls })
    .catch((error) => {
      throw new Error(`${row.name} failed on ${name}: ${error.message}`);
    })
    .finally(server.stop);
}

/** Chooses a port, and creates a self-signed certificate. */
async function prepareTls() {
  const dir = mkdtempSync(join(tmpdir(), 'respd-bench-'));
  const [cert, key] = [join(dir, 'cert.pem'), join(dir, 'key.pem')];
  const request =
    'req -x509 -newkey rsa:2048 -nodes -subj /CN=bench -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', [...request.split(' '), '-out', cert, '-keyout', key], { stdio: 'pipe' });
  const port = await freePort();
  const files = ['--tls-cert-file', cert, '--tls-key-file', key];
  const args = ['--tls-port', `${port}`, '--tls-auth-clients', 'no', ...files];
  return {
    port,
    ca: readFileSync(cert),
    args,
    removeFiles: () => rmSync(dir, { recursive: true }),
  };
}

/**
 * SETs with a TTL. Both functions take the index of the command.
 * @param {Buffer} pool @param {(index: number) => number} keyOf @param {(index: number) => number} sizeOf
 * @returns {import('./lib/wire.mjs').Requests}
 */
function sets(pool, keyOf, sizeOf) {
  const random = seeded(2);
  return {
    replies: 1,
    batch(from, count) {
      const parts = [];
      for (let i = from; i < from + count; i++) {
        const size = sizeOf(i);
        const start = Math.floor(random() * (pool.length - size));
        const key = `key:${String(keyOf(i)).padStart(12, '0')}`;
        const head = Buffer.from(`*5\r\n$3\r\nSET\r\n$${key.length}\r\n${key}\r\n$${size}\r\n`);
        parts.push(head, pool.subarray(start, start + size), TTL);
      }
      return parts;
    },
  };
}

/** Writes new keys, in one phase for each median size. @type {Row['run']} */
async function evict({ pid, port }, { maxmemory, pool }) {
  const random = seeded(3);
  const seconds = [];
  let keys = 0;
  const newKey = () => keys++;
  for (const medianBytes of MEDIANS) {
    /** @type {number[]} */
    const sizes = [];
    for (let left = maxmemory * TURNOVER; left > 0; left -= sizes[sizes.length - 1])
      sizes.push(logNormalSize(random, medianBytes, MB));
    const template = sets(pool, newKey, (i) => sizes[i]);
    const before = cpuTimeNs(pid);
    // Redis 8.8 answers a few SETs with OOM while large values replace small ones.
    await drive({
      port,
      connections: 1,
      depth: 50,
      total: sizes.length,
      template,
      allowsErrors: true,
    });
    seconds.push((cpuTimeNs(pid) - before) / 1e9);
  }
  const rejected = field(await ask(port, ['INFO', 'stats']), 'total_error_replies');
  return [takePeakResidentBytes(pid) / MB, seconds.reduce((a, b) => a + b), ...seconds, rejected];
}

/** A run of its own, because the PINGs would add to the CPU time. @type {Row['run']} */
async function pause(server, setup) {
  const probe = startProbe(server);
  await probe.summary();
  await evict(server, setup);
  const { worst, worstOwn } = await probe.summary();
  probe.stop();
  return [worst, worstOwn];
}

/**
 * Unpipelined requests for existing keys.
 * @param {string} name starts with the command @param {number} bytes @param {number} ratio
 * @returns {Row}
 */
function oneSize(name, bytes, ratio) {
  return {
    name,
    figures: [{ unit: 'CPU µs', ratio }],
    async run({ pid, port }, { maxmemory, pool, tls }) {
      const keys = Math.ceil((maxmemory * FILLED) / bytes);
      const keyOf = (/** @type {number} */ i) => i % keys;
      const writes = sets(pool, keyOf, () => bytes);
      const isRead = name.startsWith('GET');
      const template = isRead ? new Template(['GET', 'key:############'], [keyOf]) : writes;
      const plan = { port: tls?.port ?? port, ca: tls?.ca, connections: CLIENTS, depth: 1 };
      // Client buffers could otherwise cause evictions, and a GET that misses is cheap.
      await ask(port, ['CONFIG', 'SET', 'maxmemory', `${maxmemory + 4 * CLIENTS * bytes}`]);
      await drive({ ...plan, total: keys, template: writes });
      await drive({ ...plan, total: keys, template });
      const total = Math.ceil((maxmemory * TURNOVER) / bytes);
      const before = cpuTimeNs(pid);
      await drive({ ...plan, total, template });
      return [(cpuTimeNs(pid) - before) / 1000 / total];
    },
  };
}

/** @type {Row['run']} */
async function idle({ pid }) {
  await sleep(BEFORE_IDLE_MS);
  const before = cpuTimeNs(pid);
  await sleep(IDLE_SECONDS * 1000);
  return [(cpuTimeNs(pid) - before) / 1e6 / IDLE_SECONDS];
}
