/**
 * A soak test of a full cache with an AOF and a replica, under a rate-limited load (soak-load.mjs)
 * whose sizes and types change with each phase.
 *
 * A phase includes an AOF rewrite. Its peak RSS may exceed `residentGoal` only by the largest sample
 * of the buffers that `maxmemory` excludes. At the end the master, the replica and a new server
 * that loads the AOF must have the same digest. Neither an excess nor a wrong reply ends the run.
 */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { until } from './lib/cluster-nodes.mjs';
import { residentGoal } from './lib/goals.mjs';
import {
  descendantsOf,
  lifetimeCpuNs,
  proportionalBytes,
  takePeakResidentBytes,
} from './lib/process-stats.mjs';
import { machine, machineLine, thousands } from './lib/report.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';
import { ALL_TYPES, INDEX, SHORT_TTL_MS, SoakLoad } from './lib/soak-load.mjs';
import { ask, field } from './lib/wire.mjs';

const KB = 1024;
const MB = 2 ** 20;
const TICK_MS = 100;
const TICKS_PER_QUERY = 10;
/** The rate also limits the commands, so that small values do not take a whole core. */
const COMMANDS_PER_MB = 400;
const MAX_PRINTED_FAULTS = 20;
const TIMEOUT_MS = 120_000;
const COLLECTIONS = ['hash', 'list', 'set', 'zset'];
const PHASES = [
  { name: 'all 8 KB', medianBytes: 8 * KB, elements: 6, types: ALL_TYPES },
  { name: 'strings 1 KB', medianBytes: KB, elements: 2, types: ['string'] },
  { name: 'strings 36 KB', medianBytes: 36 * KB, elements: 4, types: ['string'] },
  { name: 'collections 2 KB', medianBytes: 2 * KB, elements: 4, types: COLLECTIONS },
  { name: 'all 200 KB', medianBytes: 200 * KB, elements: 20, types: ALL_TYPES },
  { name: 'documents 3 KB', medianBytes: 3 * KB, elements: 6, types: ['doc', 'json'] },
  { name: 'all 200 B', medianBytes: 200, elements: 3, types: ALL_TYPES },
  { name: 'collections 30 KB', medianBytes: 30 * KB, elements: 100, types: COLLECTIONS },
  { name: 'events 10 KB', medianBytes: 10 * KB, elements: 4, types: ['stream', 'series'] },
  { name: 'strings 5 KB', medianBytes: 5 * KB, elements: 4, types: ['string'] },
];
const COLUMNS = [
  'peak RSS',
  'bound',
  'RSS',
  'used',
  'waste',
  'JS heap',
  'excluded',
  'worker',
  'written',
  'CPU %',
];

/** @typedef {Awaited<ReturnType<typeof start>>} Node */
/** @typedef {{ load: SoakLoad, nodes: Node[], checked: number, faults: number }} Run */

/** @param {{ minutes: number, maxmemoryMb: number, rateMb: number }} options */
export async function benchSoak({ minutes, maxmemoryMb, rateMb }) {
  console.log(`\n## Soak\n\n${machineLine(machine())}`);
  console.log(
    `${minutes} minutes, maxmemory ${maxmemoryMb} MB, up to ${rateMb} MB/s. Sizes are in MB.`,
  );
  console.log('`worker` is the peak PSS of the snapshot process, which is not part of RSS.\n');
  const maxmemory = Math.round(maxmemoryMb * MB);
  const limit = ['--maxmemory', `${maxmemory}`, '--maxmemory-policy', 'allkeys-lru'];
  const aof = ['--appendonly', 'yes', '--auto-aof-rewrite-percentage', '0'];
  const master = await start('master', [...limit, ...aof, '--repl-diskless-sync-delay', '0']);
  await master.dbs[0].call('FT.CREATE', INDEX);
  const replica = await start('replica', [...limit, '--replicaof', '127.0.0.1', `${master.port}`]);
  await until(replica, 'INFO replication', 'master_link_status:up');
  const run = { load: new SoakLoad(), nodes: [master, replica], checked: 0, faults: 0 };
  const rows = [];
  printRow('', COLUMNS);
  try {
    for (const phase of PHASES)
      rows.push(
        ...(await runPhase(run, phase, (minutes * 60_000) / PHASES.length, rateMb, maxmemory)),
      );
    const info = await master.dbs[0].info();
    const counters = ['evicted_keys', 'expired_keys', 'aof_rewrites', 'sync_full'];
    console.log(`\n${counters.map((name) => `${name} ${field(info, name)}`).join(', ')}`);
    if (field(info, 'evicted_keys') === 0)
      fault(run, 'The cache was never full. Raise --minutes or --rate.');
    await compareDigests(run);
  } catch (error) {
    fault(run, `The run ended early: ${error}`);
    for (const { name, output } of run.nodes) console.log(`\nOutput of ${name}:\n${output.text}`);
  }
  for (const node of run.nodes.toReversed()) await node.stop();
  const { checked, faults } = run;
  console.log(`${thousands(checked)} values checked, ${faults} faults`);
  const broken = rows
    .filter(({ peak, bound }) => peak > bound)
    .map(
      ({ name, peak, bound }) =>
        `soak ${name}: RSS ${thousands(peak / MB)} MB, above ${thousands(bound / MB)}`,
    );
  if (faults > 0) broken.push(`soak: ${faults} faults`);
  return { name: 'soak', maxmemory, rows, checked, faults, broken };
}

/** Starts a server with a connection to each database. @param {string} name @param {string[]} args */
async function start(name, args) {
  const server = await startServer(name, [
    ...respdCommand(),
    '--enable-debug-command',
    'local',
    ...args,
  ]);
  const options = {
    host: '127.0.0.1',
    port: server.port,
    retryStrategy: () => null,
    socketTimeout: TIMEOUT_MS,
  };
  return { ...server, dbs: [0, 1].map((db) => new Redis({ ...options, db, protocol: 2 })) };
}

/** @param {string} name @param {string[]} cells */
function printRow(name, cells) {
  console.log(name.padEnd(27) + cells.map((cell) => cell.padStart(9)).join(''));
}

/** @param {Run} run @param {string} message */
function fault(run, message) {
  if (run.faults++ < MAX_PRINTED_FAULTS) console.log(`Fault: ${message}`);
  process.exitCode = 1;
}

/**
 * @param {Run} run @param {typeof PHASES[number]} phase
 * @param {number} durationMs @param {number} rateMb @param {number} maxmemory
 */
async function runPhase(run, phase, durationMs, rateMb, maxmemory) {
  const { load, nodes } = run;
  const [master, replica] = nodes;
  const samples = nodes.map((node) => ({
    node,
    cpuNs: lifetimeCpuNs(node.pid),
    info: '',
    excluded: 0,
    worker: 0,
  }));
  const [startMs, startBytes] = [performance.now(), load.writtenBytes];
  const elapsedMs = () => performance.now() - startMs;
  const tickMb = (rateMb * TICK_MS) / 1000;
  let hasRewritten = false;
  for (let tick = 0, allowedBytes = startBytes; elapsedMs() < durationMs; tick++) {
    const pause = sleep(TICK_MS);
    const requests = tick % TICKS_PER_QUERY === 0 ? load.queries() : [];
    allowedBytes = Math.min(allowedBytes, load.writtenBytes) + tickMb * MB;
    while (load.writtenBytes < allowedBytes && requests.length < tickMb * COMMANDS_PER_MB)
      requests.push(...load.next(phase));
    const reads = requests.filter(({ check }) => check);
    await Promise.all([send(run, master, requests), send(run, replica, reads)]);
    if (!hasRewritten && elapsedMs() > durationMs / 2)
      hasRewritten = (await ask(master.port, ['BGREWRITEAOF'])).startsWith('+');
    for (const sample of samples) {
      sample.info = await sample.node.dbs[0].info('memory');
      sample.excluded = Math.max(sample.excluded, field(sample.info, 'mem_not_counted_for_evict'));
      sample.worker = Math.max(
        sample.worker,
        ...descendantsOf(sample.node.pid).map(proportionalBytes),
      );
    }
    await pause;
  }
  if ((await master.dbs[0].info('persistence')).includes('_status:err'))
    fault(run, `Writing or rewriting the AOF failed:\n${master.output.text}`);
  return samples.map(({ node, cpuNs, info, excluded, worker }) => {
    const bytes = {
      peak: takePeakResidentBytes(node.pid),
      bound: residentGoal(maxmemory) + excluded,
      resident: field(info, 'used_memory_rss'),
      used: field(info, 'used_memory'),
      waste: field(info, 'allocator_active') - field(info, 'allocator_allocated'),
      heap: field(info, 'js_heap_used'),
      excluded,
      worker,
      written: load.writtenBytes - startBytes,
    };
    const name = `${phase.name}, ${node.name}`;
    const cpuPercent = (lifetimeCpuNs(node.pid) - cpuNs) / 1e4 / elapsedMs();
    const cells = [...Object.values(bytes).map((value) => value / MB), cpuPercent].map(thousands);
    if (bytes.peak > bytes.bound) cells[0] += ' !';
    printRow(name, cells);
    return { name, ...bytes, cpuPercent };
  });
}

/**
 * Sends one pipeline to each database, and checks the replies.
 * @param {Run} run @param {Node} node @param {import('./lib/soak-load.mjs').Request[]} requests
 */
async function send(run, { name, dbs }, requests) {
  for (const [index, client] of dbs.entries()) {
    const own = requests.filter(({ db }) => db === index);
    const replies = await client.pipeline(own.map(({ args }) => ['call', ...args])).exec();
    for (const [i, [error, reply]] of (replies ?? []).entries()) {
      if (error && error.name !== 'ReplyError') throw new Error(`${name}: ${error.message}`);
      const { args, check } = own[i];
      if (args[0] === 'TS.RANGE' && error?.message.includes('key does not exist')) continue;
      const results = error ? [] : (check?.(reply) ?? []);
      run.checked += results.length;
      const wrong = results.indexOf(false);
      if (error || wrong >= 0)
        fault(
          run,
          `${args[0]} ${args[1]} on the ${name}: ${error?.message ?? `value ${wrong} is corrupt`}`,
        );
    }
  }
}

/** @param {Run} run */
async function compareDigests(run) {
  const [master, replica] = run.nodes;
  const [client] = master.dbs;
  // No key may be evicted or expire between the digests. SCAN deletes the expired ones.
  await client.config('SET', 'maxmemory', 0);
  await sleep(SHORT_TTL_MS);
  for (const db of master.dbs) await once(db.scanStream({ count: 1000 }).resume(), 'end');
  await client.set('last', 'write');
  await until(replica, 'EXISTS last', ':1');
  await until(master, 'INFO persistence', 'aof_rewrite_in_progress:0');
  const digestOf = async (/** @type {Node} */ { name, dbs }) => {
    const digest = await dbs[0].call('DEBUG', 'DIGEST');
    console.log(`${digest} ${name}, ${await dbs[0].dbsize()} + ${await dbs[1].dbsize()} keys`);
    return digest;
  };
  const digests = new Set([await digestOf(master), await digestOf(replica)]);
  const [, dir] = /** @type {string[]} */ (await client.config('GET', 'dir'));
  // Unlike `stop`, this keeps the directory.
  process.kill(master.pid, 'SIGTERM');
  await once(master.child, 'exit');
  const loaded = await start('loaded AOF', ['--appendonly', 'yes', '--dir', dir]);
  run.nodes.push(loaded);
  if (digests.add(await digestOf(loaded)).size > 1) fault(run, 'The digests differ.');
}
