/**
 * Checks that `maxmemory` bounds the resident memory for generated shapes of data (lib/shapes.mjs),
 * and that about as many keys fit as in Redis.
 *
 * A master with an AOF and a replica gets three times the keys that fit, and rewrites the AOF before
 * the last third. Two more servers then start from its AOF and from its RDB file. If the shape has an
 * ending, the servers are first filled once more, and then flushed or synchronized anew.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection } from './lib/connection.mjs';
import { GOALS, residentGoal } from './lib/goals.mjs';
import { takePeakResidentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, table } from './lib/report.mjs';
import { redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { generateShapes, shapeBatches, shapeName } from './lib/shapes.mjs';
import { ask, field } from './lib/wire.mjs';

const MB = 2 ** 20;
const BATCH_BYTES = 256 * 1024;
/** Keys evicted per key that fits. Redis only has to be full. */
const EVICTED = { respd: 2, redis: 0.1 };
const MIN_KEYS = 24;
/** The writer waits for the replica this often, because output for a slow one is outside the bound. */
const BATCHES_PER_WAIT = 8;
const PHASES = ['master', 'replica', 'AOF', 'RDB'];
const WORST = 5;
const POLL_MS = 20;
/** A key can be evicted between two of its commands. */
const LOST_KEY = /^NOGROUP|exist|no such key/;
/** Redis 8.8 refuses a rare write although it has keys to evict. respd must not. */
const RARE_REFUSAL = /^OOM/;

/** @typedef {import('./lib/shapes.mjs').Shape} Shape */
/** @typedef {{ name: string, peaksMb: number[], peakMb: number, keyRatio?: number, flushMs?: number }} Row */

/** @param {{ maxmemoryMb: number, seed: number }} options */
export async function benchShapes({ maxmemoryMb, seed }) {
  const maxmemory = maxmemoryMb * MB;
  const goalMb = residentGoal(maxmemory) / MB;
  console.log(`\n## Shapes of data\n\n${machineLine(machine())}`);
  console.log(`maxmemory ${maxmemoryMb} MB, allkeys-lru, seed ${seed}`);
  console.log(
    `Peak RSS in MB of ${PHASES.join(', ')} (goal ${goalMb.toFixed(0)}); keys relative to Redis; ms of the flush\n`,
  );
  const pattern = new RegExp(process.env.ROWS ?? '', 'i');
  /** @param {Row} row */
  const cells = ({ name, peaksMb, keyRatio, flushMs }) => [
    name,
    ...peaksMb.map((mb) => `${mb.toFixed(0)}${mb > goalMb ? ' !' : ''}`),
    keyRatio === undefined ? '' : `${keyRatio.toFixed(2)}${keyRatio < GOALS.minKeys ? ' !' : ''}`,
    flushMs?.toFixed(0) ?? '',
  ];
  /** @type {Row[]} */
  const rows = [];
  for (const shape of generateShapes(seed, maxmemory / MIN_KEYS)) {
    if (!pattern.test(shapeName(shape))) continue;
    rows.push(await measure(shape, maxmemory));
    console.log(cells(rows[rows.length - 1]).join(' | '));
  }
  const worst = {
    'most memory': rows.toSorted((a, b) => b.peakMb - a.peakMb),
    'longest flush': rows.toSorted((a, b) => (b.flushMs ?? 0) - (a.flushMs ?? 0)),
    'fewest keys': rows
      .filter((row) => row.keyRatio)
      .sort((a, b) => Number(a.keyRatio) - Number(b.keyRatio)),
  };
  for (const [title, sorted] of Object.entries(worst))
    console.log(
      `\n${table([title, ...PHASES, 'keys', 'flush, ms'], sorted.slice(0, WORST).map(cells))}`,
    );
  const broken = rows.map((row) => cells(row).join(' | ')).filter((line) => line.includes('!'));
  return { name: 'shapes', maxmemory, seed, rows, broken };
}

/** @param {Shape} shape @param {number} maxmemory @returns {Promise<Row>} */
async function measure(shape, maxmemory) {
  const limit = ['--maxmemory', `${maxmemory}`, '--maxmemory-policy', 'allkeys-lru'];
  const dir = mkdtempSync(join(tmpdir(), 'respd-bench-'));
  const compression = ['--value-compression', shape.isCompressed ? 'yes' : 'no'];
  const [{ flushMs, keys, peaksMb }, redisKeys] = await Promise.all([
    runRespd(shape, [...respdCommand(), ...limit, ...compression], dir),
    keysInRedis(shape, limit),
  ]).finally(() => rmSync(dir, { recursive: true, force: true }));
  const keyRatio = redisKeys && keys / redisKeys;
  return { name: shapeName(shape), peaksMb, peakMb: Math.max(...peaksMb), keyRatio, flushMs };
}

/** @param {Shape} shape @param {string[]} command @param {string} dir */
async function runRespd(shape, command, dir) {
  const start = (/** @type {string[]} */ ...args) => startServer('respd', [...command, ...args]);
  const aof = ['--dir', dir, '--appendonly', 'yes', '--rdbcompression', 'no'];
  const master = await start(
    ...aof,
    '--repl-diskless-sync-delay',
    '0',
    '--auto-aof-rewrite-percentage',
    '0',
  );
  const replica = await start('--replicaof', '127.0.0.1', `${master.port}`);
  await synchronized(replica.port);
  const flushMs = await end(shape, master.port, replica.port);
  await fill(master.port, shape, EVICTED.respd / 2, 1, 'old');
  await ask(master.port, ['BGREWRITEAOF']);
  while (field(await ask(master.port, ['INFO', 'persistence']), 'aof_rewrite_in_progress'))
    await sleep(POLL_MS);
  await fill(master.port, shape, EVICTED.respd, 1);
  // From here on, all must have the same keys.
  await ask(master.port, ['CONFIG', 'SET', 'maxmemory-policy', 'noeviction']);
  await ask(master.port, ['SAVE']);
  const keys = keyCount(await ask(master.port, ['INFO', 'keyspace']));
  const finish = async (/** @type {typeof master} */ { pid, port, stop }) => {
    const info = await ask(port, ['INFO', 'keyspace', 'stats']);
    const loaded = keyCount(info) + (port === master.port ? 0 : field(info, 'evicted_keys'));
    if (loaded !== keys) throw new Error(`${shapeName(shape)}: ${loaded} keys instead of ${keys}.`);
    const peakMb = takePeakResidentBytes(pid) / MB;
    await stop();
    return peakMb;
  };
  const peaksMb = [await finish(master), await finish(replica)];
  const restarts = [start(...aof), start('--dir', dir)].map((server) => server.then(finish));
  return { flushMs, keys, peaksMb: [...peaksMb, ...(await Promise.all(restarts))] };
}

/** @param {number} port of a replica */
async function synchronized(port) {
  while (!(await ask(port, ['ROLE'])).includes('connected')) await sleep(POLL_MS);
}

/** @param {Shape} shape @param {number} master @param {number} replica @returns the ms of a flush */
async function end(shape, master, replica) {
  if (shape.ending === undefined) return undefined;
  await fill(master, shape, EVICTED.redis, 1, 'end');
  await ask(master, ['CONFIG', 'RESETSTAT']);
  if (shape.ending === 'full sync') {
    await ask(replica, ['REPLICAOF', 'NO', 'ONE']);
    await ask(replica, ['REPLICAOF', '127.0.0.1', `${master}`]);
    await synchronized(replica);
    return undefined;
  }
  const beganMs = performance.now();
  await ask(master, shape.ending.split(' '));
  return performance.now() - beganMs;
}

/** @param {Shape} shape @param {string[]} args @returns undefined if it lacks the type */
async function keysInRedis(shape, args) {
  const server = await startServer('redis', [...redisCommand(), ...args]);
  try {
    return await fill(server.port, shape, EVICTED.redis, 0);
  } catch (error) {
    if (/unknown command/.test(String(error))) return undefined;
    throw error;
  } finally {
    await server.stop();
  }
}

/**
 * @param {number} port @param {Shape} shape @param {number} evictedShare @param {number} replicas
 * @returns the number of keys
 */
async function fill(port, shape, evictedShare, replicas, prefix = 'key') {
  const connection = new Connection(port);
  const batches = shapeBatches(shape, BATCH_BYTES, prefix);
  const isRedis = replicas === 0;
  const expected = isRedis ? [LOST_KEY, RARE_REFUSAL] : [LOST_KEY];
  try {
    for (let batch = batches.next().value, sent = 1; ; sent++) {
      const replies = connection.send(batch);
      batch = batches.next().value;
      for (const reply of await replies)
        if (reply instanceof Error && !expected.some((error) => error.test(reply.message)))
          throw reply;
      if (sent % BATCHES_PER_WAIT !== 0 && shape.length < BATCH_BYTES) continue;
      const [, info] = await connection.send([
        ['WAIT', `${replicas}`, '0'],
        ['INFO', 'keyspace', 'stats'],
      ]);
      const keys = keyCount(String(info));
      if (field(String(info), 'evicted_keys') > evictedShare * keys) return keys;
    }
  } finally {
    connection.close();
  }
}

/** @param {string} info */
function keyCount(info) {
  return [...info.matchAll(/:keys=(\d+)/g)].reduce((sum, match) => sum + Number(match[1]), 0);
}
