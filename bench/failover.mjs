/**
 * Measures the time from `kill -9` of a master to the first write that its replica accepts, in a
 * cluster of six respd nodes and one of six Redis nodes. Both run concurrently, and a new node
 * replaces each killed one.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { formCluster, startNode, until } from './lib/cluster-nodes.mjs';
import { GOALS } from './lib/goals.mjs';
import { machine, machineLine, median, table } from './lib/report.mjs';
import { redisCommand, respdCommand } from './lib/servers.mjs';
import { ask } from './lib/wire.mjs';

const KILLS = 20;
const TIMEOUT_MS = 2000;
const OPTIONS = ['--cluster-node-timeout', String(TIMEOUT_MS), '--repl-diskless-sync-delay', '0'];

/** @typedef {import('./lib/servers.mjs').BenchServer} BenchServer */

export async function benchFailover() {
  console.log(`\n## Failover in a cluster\n\n${machineLine(machine())}`);
  console.log(`cluster-node-timeout ${TIMEOUT_MS}, ${KILLS} kills each\n`);
  const [respd, redis] = await Promise.all(
    [respdCommand(), redisCommand()].map((command) => kills([...command, ...OPTIONS])),
  );
  const cells = Object.entries({ respd, redis }).map(([name, ms]) => [
    name,
    ...[median(ms), Math.min(...ms), Math.max(...ms)].map((value) => value.toFixed(0)),
  ]);
  const ratio = median(respd) / median(redis);
  console.log(`${table(['nodes', 'median ms', 'min', 'max'], cells)}\n\nratio ${ratio.toFixed(2)}`);
  console.log(`\nGoal: a ratio of at most ${GOALS.failoverRatio}`);
  return {
    name: 'failover',
    respd,
    redis,
    broken: ratio > GOALS.failoverRatio ? ['failover time'] : [],
  };
}

/** @param {string[]} command @returns {Promise<number[]>} ms */
async function kills(command) {
  /** @type {import('./lib/servers.mjs').BenchServer[]} */
  const nodes = [];
  while (nodes.length < 6) nodes.push(await startNode(command));
  await formCluster(nodes, 3);
  for (let i = 0; i < 3; i++) await replicate(nodes[3 + i], nodes[i], nodes);
  const times = [];
  for (let i = 0; i < KILLS; i++) {
    const [master, , , replica] = nodes;
    const { id } = await identity(master);
    // Spread the kills evenly over the interval between two PINGs.
    await sleep((i * TIMEOUT_MS) / 2 / KILLS);
    const began = performance.now();
    process.kill(master.pid, 'SIGKILL');
    await until(replica, 'SET bar 1', '+OK');
    times.push(performance.now() - began);
    await master.stop();
    nodes[0] = replica;
    nodes[3] = await startNode(command);
    for (const { port } of nodes) await ask(port, ['CLUSTER', 'FORGET', id]);
    await replicate(nodes[3], replica, nodes);
  }
  await Promise.all(nodes.map((node) => node.stop()));
  return times;
}

/** @param {BenchServer} node */
async function identity({ port }) {
  const [, id, busPort] =
    /^(\w+) \S+@(\d+)\S* myself/m.exec(await ask(port, ['CLUSTER', 'NODES'])) ?? [];
  return { id, busPort };
}

/** @param {BenchServer} replica @param {BenchServer} master @param {BenchServer[]} all */
async function replicate(replica, master, all) {
  const { busPort, id } = await identity(master);
  await until(replica, `CLUSTER MEET 127.0.0.1 ${master.port} ${busPort}`, '+OK');
  await until(replica, `CLUSTER REPLICATE ${id}`, '+OK');
  await until(replica, 'INFO replication', 'master_link_status:up');
  for (const node of all) {
    await until(node, `CLUSTER REPLICAS ${id}`, `:${replica.port}@`);
    await until(node, 'CLUSTER INFO', 'cluster_state:ok');
  }
}
