/**
 * Measures embedded use in tests: starting a cluster, sequential small commands, and a snapshot.
 */

import { execFileSync } from 'node:child_process';
import { Redis } from 'ioredis';
import { startNode, until } from './lib/cluster-nodes.mjs';
import { GOALS } from './lib/goals.mjs';
import { machine, machineLine, median, table } from './lib/report.mjs';
import { redisCommand, startServer } from './lib/servers.mjs';
import { INDEX_FILE } from './startup.mjs';

const SETS = 2000;
const ROUNDS = 9;

export async function benchLibrary() {
  console.log(`\n## Embedded use\n\n${machineLine(machine())}\n`);
  const { createCluster, createGroup, createSentinels, createServer } = await import(
    INDEX_FILE.href
  );
  const server = await createServer();
  const real = await startServer('redis-server', redisCommand());
  const small = await createServer({ data: { ...Array(20).fill('value') } });
  /** @type {[string, number[], number?][]} */
  const rows = [
    [
      `${SETS} SETs without a socket`,
      await sets({ Connector: server.Connector }),
      GOALS.library.setsMs,
    ],
    ['the same over TCP', await sets({ port: server.port })],
    ['the same to redis-server', await sets({ port: real.port })],
    ['snapshot and restore, 20 keys', await times(() => small.restore(small.snapshot()))],
    ['createServer', await times(createServer)],
    ['createCluster, 3 + 3', await times(createCluster), GOALS.library.clusterStartMs],
    ['createGroup', await times(createGroup)],
    ['createSentinels, 3 + 3', await times(createSentinels)],
    ['six Redis servers and --cluster create', await times(realCluster, 1)],
  ];
  await Promise.all([server.close(), small.close(), real.stop()]);
  const cells = rows.map(([name, ms, limit]) => [
    name,
    ms[0].toFixed(1),
    median(ms).toFixed(1),
    String(limit ?? ''),
  ]);
  console.log(table(['ms', 'first', 'median', 'goal'], cells));
  const broken = rows
    .filter(([, ms, limit = Infinity]) => median(ms) > limit)
    .map(([name]) => name);
  return { name: 'library', rows, broken };
}

/**
 * @param {() => any} work its result, if any, is closed afterwards
 * @returns {Promise<number[]>} ms
 */
async function times(work, rounds = ROUNDS) {
  const all = [];
  while (all.length < rounds) {
    const begin = performance.now();
    const made = await work();
    all.push(performance.now() - begin);
    await made?.close();
  }
  return all;
}

/** @param {import('ioredis').RedisOptions} options */
async function sets(options) {
  const redis = new Redis({ host: '127.0.0.1', ...options });
  await redis.ping();
  const ms = await times(async () => {
    for (let i = 0; i < SETS; i++) await redis.set(`key:${i}`, 'value');
  });
  redis.disconnect();
  return ms;
}

/**
 * Starts a Redis cluster, and waits as `createCluster` does: until every node is up and lists all
 * nodes.
 */
async function realCluster() {
  /** @type {import('./lib/servers.mjs').BenchServer[]} */
  const nodes = [];
  while (nodes.length < 6) nodes.push(await startNode(redisCommand()));
  const addresses = nodes.map(({ port }) => `127.0.0.1:${port}`);
  execFileSync('redis-cli', [
    '--cluster',
    'create',
    ...addresses,
    '--cluster-replicas',
    '1',
    '--cluster-yes',
  ]);
  for (const node of nodes) {
    await until(node, 'CLUSTER INFO', 'cluster_state:ok');
    for (const { port } of nodes) await until(node, 'CLUSTER SLOTS', `:${port}\r`);
  }
  return { close: () => Promise.all(nodes.map((node) => node.stop())) };
}
