/**
 * A mixed cluster of respd and redis-server nodes, used through redis-cli and real client
 * libraries.
 */

import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { describeWithRedis } from '../../support/real-redis.js';
import { run } from '../../support/resp-client.js';
import type { Kind } from '../../support/tcp-process.js';
import { manage, reshard, settled, startCluster, startNode, takeOver } from './node-process.js';
import { Workload } from './workload.js';

const opened = new Opened();

/**
 * Migrates slots both ways, then kills and restarts two masters in turn. @returns the clients'
 * errors
 */
async function reshardAndFailOver(masters: Kind[], replicas: Kind[]): Promise<string[]> {
  const nodes = await startCluster(opened, masters, replicas);
  const [a, b, , ofA, ofB] = nodes;
  const workload = opened.keep(new Workload(nodes));
  const allGoOn = async () => {
    for (const [name, before] of Object.entries(workload.successes)) {
      await expect
        .poll(() => workload.successes[name], { timeout: 60_000, message: name })
        .toBeGreaterThan(before + 50);
    }
  };
  await allGoOn();
  for (const [from, to] of [
    [a, b],
    [b, a],
  ]) {
    await reshard(from, to, from === a ? 30 : 60);
    await settled(nodes);
  }
  expect([...workload.errors]).toEqual([]);
  for (const [master, replica] of [
    [a, ofA],
    [b, ofB],
  ]) {
    await master.close();
    await replica.until('ROLE', /^master/);
    await allGoOn();
    await master.run();
    await master.until('INFO replication', 'master_link_status:up');
    await settled(nodes);
  }
  for (const node of [a, b]) {
    await takeOver(node);
    await settled(nodes);
  }
  await allGoOn();
  expect(await workload.lost()).toEqual([]);
  await workload.close();
  for (const node of nodes) await node.close();
  return [...workload.errors];
}

describeWithRedis('A cluster of respd and redis-server', () => {
  test('reshards and fails over both ways without losing writes confirmed by WAIT or causing new client errors', async () => {
    const real = await reshardAndFailOver(['redis', 'redis', 'redis'], ['redis', 'redis', 'redis']);
    const mixed = await reshardAndFailOver(
      ['respd', 'redis', 'respd'],
      ['redis', 'respd', 'redis'],
    );
    expect(real).toEqual(expect.arrayContaining(mixed));
  });

  test('can be managed with redis-cli --cluster', async () => {
    const nodes = await startCluster(opened, ['respd', 'redis', 'respd']);
    const [a, b, c] = nodes;
    const single = await opened.server({ 'enable-debug-command': 'yes' });
    await run(await opened.client(single), 'DEBUG POPULATE 299', 'SET bar 1');
    await manage(`import ${a.address} --cluster-from 127.0.0.1:${single.port}`);
    expect(await manage(`call ${a.address} PING`)).toMatch(/(PONG[\s\S]*){3}/);
    expect(await a.text(`CLUSTER MIGRATESLOTS SLOTSRANGE 0 9 NODE ${b.id}`)).toContain(
      'not known to be respd',
    );
    await a.text(`CLUSTER MIGRATESLOTS SLOTSRANGE 0 999 NODE ${c.id}`);
    await b.until('CLUSTER NODES', ' 0-999 10923-16383');
    // The source refuses SETSLOT until its export has ended.
    await a.until('CLUSTER GETSLOTMIGRATIONS', 'success');

    await b.text(`CLUSTER SETSLOT 5061 IMPORTING ${a.id}`);
    expect(await a.text(`CLUSTER SETSLOT 5061 MIGRATING ${b.id}`)).toContain('OK');
    await expect(manage(`check ${a.address}`)).rejects.toThrow('slots are open: 5061');
    await manage(`fix ${a.address}`);
    expect(await b.text('GET bar')).toBe('1');
    await settled(nodes);

    const added = await startNode(opened, 'respd');
    await manage(`add-node ${added.address} ${b.address}`);
    await settled([...nodes, added]);
    await reshard(b, added, 20);
    await settled([...nodes, added]);
    await manage(`rebalance ${a.address} --cluster-weight ${added.id}=0`);
    await settled([...nodes, added]);
    await manage(`del-node ${a.address} ${added.id}`);
    await settled(nodes);
    expect(await manage(`info ${a.address}`)).toContain('300 keys in 3 masters');
    const backup = opened.folder();
    await manage(`backup ${a.address} ${backup}`);
    expect(readdirSync(backup).filter((name) => name.endsWith('.rdb'))).toHaveLength(3);
  });

  test("lets respd and redis-server replace each other on a node's files", async () => {
    const nodes = await startCluster(opened, ['redis', 'respd', 'respd']);
    const [a] = nodes;
    await a.text('SET bar 1');
    for (const kind of ['respd', 'redis'] as const) {
      await a.text('SAVE');
      await a.close();
      await a.run(kind);
      await a.until('GET bar', /^1$/);
      expect(await a.text('CLUSTER MYID')).toBe(a.id);
      await settled(nodes);
    }
  });
});
