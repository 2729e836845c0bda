/** Cluster nodes as respd or redis-server processes, joined with redis-cli. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import type { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { type Kind, TcpProcess } from '../../support/tcp-process.js';

export type NodeProcess = TcpProcess & { readonly id: string };

const START_TRIES = 3;

/** An outgoing connection can take a free port before the node binds it, so such a start is repeated. */
export async function startNode(opened: Opened, kind: Kind): Promise<NodeProcess> {
  for (let tries = 1; ; tries++) {
    try {
      return await startOnFreePorts(opened, kind);
    } catch (error) {
      if (tries === START_TRIES || !/address already in use/i.test(String(error))) throw error;
    }
  }
}

async function startOnFreePorts(opened: Opened, kind: Kind): Promise<NodeProcess> {
  const node = await TcpProcess.start(opened, kind, [
    'cluster-enabled yes',
    `cluster-port ${await freePort()}`,
    'cluster-node-timeout 2000',
    'repl-diskless-sync-delay 0',
    'enable-debug-command yes',
  ]);
  return Object.assign(node, { id: await node.text('CLUSTER MYID') });
}

/** Runs `redis-cli --cluster …`. @throws on failure, with its output */
export async function manage(words: string): Promise<string> {
  const run = promisify(execFile)(
    'redis-cli',
    ['--cluster', ...words.split(' '), '--cluster-yes'],
    { maxBuffer: 1 << 26, timeout: 200_000 },
  );
  run.child.stdin!.end('yes\n');
  const { stdout } = await run.catch((error) => {
    throw new Error(`${error.message}\n${error.stdout.slice(-3000)}`);
  });
  return stdout;
}

/** The nth replica replicates the nth master. */
export async function startCluster(opened: Opened, masterKinds: Kind[], replicaKinds: Kind[] = []) {
  const all: NodeProcess[] = [];
  for (const kind of [...masterKinds, ...replicaKinds]) all.push(await startNode(opened, kind));
  const masters = all.slice(0, masterKinds.length);
  await manage(`create ${masters.map(({ address }) => address).join(' ')}`);
  for (const [i, replica] of all.slice(masters.length).entries()) {
    await manage(
      `add-node ${replica.address} ${masters[i].address} --cluster-slave --cluster-master-id ${masters[i].id}`,
    );
    await replica.until('INFO replication', 'master_link_status:up');
  }
  await settled(all);
  return all;
}

/** Waits until all nodes are up and agree on roles and slots. */
export async function settled(nodes: readonly NodeProcess[]): Promise<void> {
  const viewOf = async (node: NodeProcess) =>
    (await node.text('CLUSTER NODES'))
      .replace(/myself,| \d+ \d+ \d+(?= \w*connected)/g, '')
      .split('\n')
      .sort()
      .join('\n');
  await expect
    .poll(async () => [...new Set(await Promise.all(nodes.map(viewOf)))], { timeout: 60_000 })
    .toEqual([expect.any(String)]);
  for (const node of nodes) await node.until('CLUSTER INFO', 'cluster_state:ok');
}

/**
 * Promotes a replica, repeating CLUSTER FAILOVER until it is a master. Redis replies OK but does
 * nothing if the masters voted on that shard within two node timeouts, or if the replica started an
 * election within four.
 */
export function takeOver(replica: NodeProcess): Promise<void> {
  return replica.until('CLUSTER FAILOVER', 'to a replica');
}

export function reshard(from: NodeProcess, to: NodeProcess, slots: number): Promise<string> {
  return manage(
    `reshard ${from.address} --cluster-from ${from.id} --cluster-to ${to.id} --cluster-slots ${slots}`,
  );
}
