/** Cluster nodes as respd or redis-server processes, joined with redis-cli. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { infoNumber } from '../../support/info.js';
import type { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { type Kind, TcpProcess } from '../../support/tcp-process.js';

export type NodeProcess = TcpProcess & { readonly id: string };

export async function startNode(opened: Opened, kind: Kind): Promise<NodeProcess> {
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

type Queryable = Pick<TcpProcess, 'text' | 'until'>;

/** Waits until all nodes are up and agree on roles and slots. */
export async function settled(nodes: readonly Queryable[]): Promise<void> {
  const viewOf = async (node: Queryable) =>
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
 * Promotes a replica, repeating CLUSTER FAILOVER until it is a master with a newer config epoch.
 * Redis replies OK but does nothing if the masters voted on that shard within two node timeouts, or
 * if the replica started an election within four. Soon after an election, Redis 7 even counts those
 * votes again: it is then a master with its old epoch, until another node corrects it.
 */
export async function takeOver(replica: NodeProcess): Promise<void> {
  // A replica reports its master's epoch.
  const epoch = async () => infoNumber(await replica.text('CLUSTER INFO'), 'cluster_my_epoch');
  const before = await epoch();
  const hasWon = async () =>
    (await replica.text('CLUSTER FAILOVER')).includes('to a replica') && (await epoch()) > before;
  await expect.poll(hasWon, { timeout: 60_000 }).toBe(true);
}

export function reshard(from: NodeProcess, to: NodeProcess, slots: number): Promise<string> {
  return manage(
    `reshard ${from.address} --cluster-from ${from.id} --cluster-to ${to.id} --cluster-slots ${slots}`,
  );
}
