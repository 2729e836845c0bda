/** Starts benchmark servers in cluster mode, and joins them into a cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort, startServer } from './servers.mjs';
import { ask } from './wire.mjs';

const SLOTS = 16384;
const POLL_MS = 10;
const PATIENCE_MS = 120_000;

/** @typedef {import('./servers.mjs').BenchServer} BenchServer */

export async function nodeOptions() {
  return [
    '--bind',
    '127.0.0.1',
    '--cluster-enabled',
    'yes',
    '--cluster-port',
    String(await freePort()),
  ];
}

/** @param {string[]} command */
export async function startNode(command) {
  return startServer('a node', [...command, ...(await nodeOptions())]);
}

/**
 * Joins the nodes, and waits until the cluster is up.
 * @param {BenchServer[]} nodes
 * @param {number} masters the slots are divided among this many nodes, from the first
 * @returns {Promise<string[]>} the node IDs
 */
export async function formCluster(nodes, masters) {
  const busPort = /@(\d+)/.exec(await ask(nodes[0].port, ['CLUSTER', 'NODES']))?.[1];
  /** @param {number} i */
  const first = (i) => Math.floor((i * SLOTS) / masters);
  const ids = [];
  for (const [i, node] of nodes.entries()) {
    ids.push((await ask(node.port, ['CLUSTER', 'MYID'])).split('\r\n')[1]);
    await until(node, `CLUSTER SET-CONFIG-EPOCH ${i + 1}`, '+OK');
    if (i < masters)
      await until(node, `CLUSTER ADDSLOTSRANGE ${first(i)} ${first(i + 1) - 1}`, '+OK');
    if (i > 0) await until(node, `CLUSTER MEET 127.0.0.1 ${nodes[0].port} ${busPort}`, '+OK');
  }
  for (const node of nodes) {
    await until(node, 'CLUSTER INFO', `cluster_known_nodes:${nodes.length}\r`);
    await until(node, 'CLUSTER INFO', 'cluster_state:ok');
  }
  return ids;
}

/**
 * Repeats a request until its reply contains `wanted`.
 * @param {{ port: number }} server
 * @param {string} request
 * @param {string} wanted
 */
export async function until({ port }, request, wanted) {
  for (const deadline = Date.now() + PATIENCE_MS; ; await sleep(POLL_MS)) {
    const reply = await ask(port, request.split(' '));
    if (reply.includes(wanted)) return;
    if (Date.now() > deadline) throw new Error(`${request} was answered with ${reply}`);
  }
}
