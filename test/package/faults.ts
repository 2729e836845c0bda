/**
 * Compares createCluster's injected faults with the same faults on six redis-server nodes, as a
 * cluster client sees them.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, test } from 'vitest';
import { settled, startCluster, takeOver } from '../cluster/interchange/node-process.js';
import { Opened } from '../support/opened.js';
import { describeWithRedis } from '../support/real-redis.js';
import { text } from '../support/resp-client.js';
import { folder } from './project.js';

const opened = new Opened();
/** The slot of the hash tag {b}, which the first master owns. */
const SLOT = 3300;

/** Nodes are numbers: 0 to 2 are masters at first, 3 to 5 their replicas. */
async function ours() {
  const cluster = opened.keep(await createRequire(join(folder, 'any.js'))('respd').createCluster());
  const { nodes } = cluster;
  return {
    nodes,
    kill: (i) => cluster.kill(nodes[i]),
    restart: (i) => cluster.restart(nodes[i]),
    pause: (i) => cluster.pause(nodes[i]),
    resume: (i) => cluster.resume(nodes[i]),
    failover: (i) => cluster.failover(nodes[i]),
    isolate: (i) => cluster.cut([nodes[i]]),
    settled: () => cluster.settled(),
    openSlot: () => cluster.openSlot('b'),
  };
}

async function real() {
  const nodes = await startCluster(
    opened,
    ['redis', 'redis', 'redis'],
    ['redis', 'redis', 'redis'],
  );
  const signal = (name) => (i) => void nodes[i].process.kill(name);
  return {
    nodes,
    kill: (i) => nodes[i].close(),
    restart: (i) => nodes[i].run(),
    pause: signal('SIGSTOP'),
    resume: signal('SIGCONT'),
    failover: (i) => takeOver(nodes[(i + 3) % 6]),
    // For the remaining node, this is the same as a partition.
    isolate: (i) => [...nodes.keys()].filter((other) => other !== i).forEach(signal('SIGSTOP')),
    settled: () => settled(nodes),
    async openSlot() {
      const [source, target] = [nodes[3], nodes[1]];
      const move = (key) => source.text(`MIGRATE 127.0.0.1 ${target.port} ${key} 0 5000`);
      await target.text(`CLUSTER SETSLOT ${SLOT} IMPORTING ${source.id}`);
      await source.text(`CLUSTER SETSLOT ${SLOT} MIGRATING ${target.id}`);
      const finish = async () => {
        await move('{b}2');
        for (const node of [target, source])
          await node.text(`CLUSTER SETSLOT ${SLOT} NODE ${target.id}`);
      };
      return { move, finish };
    },
  };
}

describeWithRedis('faults on demand', () => {
  test.each([
    ['createCluster', ours],
    ['redis-server', real],
  ])('look the same with %s', async (_, start) => {
    const all = await start();
    const addresses = all.nodes.map(({ port }) => ({ host: '127.0.0.1', port }));
    const redis = new Cluster(addresses, { maxRedirections: 600 }).on('error', () => {});
    opened.keep({ close: () => redis.disconnect() });
    const ask = async (i, request) => {
      const client = await opened.client(all.nodes[i]);
      return text(client, request).finally(() => client.close());
    };
    const until = (i, request, wanted) =>
      expect.poll(() => ask(i, request), { timeout: 60_000 }).toContain(wanted);
    const follows = async (i) => {
      await until(i, 'INFO replication', 'master_link_status:up');
      await until(i, 'DBSIZE', '2');
      await all.settled();
    };
    await redis.mset('{b}1', 'x', '{b}2', 'y');
    await follows(3);

    await all.kill(0);
    await expect(ask(0, 'PING')).rejects.toThrow('ECONNREFUSED');
    expect(await redis.get('{b}1')).toBe('x');
    await all.restart(0);
    await follows(0);

    await all.pause(3);
    const late = redis.get('{b}1');
    expect(await Promise.race([late, until(0, 'ROLE', 'master').then(() => 'hangs')])).toBe(
      'hangs',
    );
    await all.resume(3);
    expect(await late).toBe('x');
    await follows(3);

    await all.failover(0);
    await follows(0);
    expect([await ask(0, 'GET {b}1'), await redis.get('{b}1')]).toEqual([
      expect.stringContaining('MOVED'),
      'x',
    ]);

    const slot = await all.openSlot();
    await slot.move('{b}1');
    expect([await ask(3, 'GET {b}1'), await redis.get('{b}1')]).toEqual([
      expect.stringContaining('ASK'),
      'x',
    ]);
    expect(await ask(3, 'MGET {b}1 {b}2')).toContain('TRYAGAIN');
    const both = redis.mget('{b}1', '{b}2');
    await slot.finish();
    expect(await both).toEqual(['x', 'y']);

    // With a stale slot map the client would query a stopped node and hang.
    await all.settled();
    await new Promise((resolve) => redis.refreshSlotsCache(resolve));
    await redis.get('{b}1');
    await all.isolate(1);
    await until(1, 'GET {b}1', 'CLUSTERDOWN');
    redis.options.maxRedirections = 0;
    await expect(redis.get('{b}1')).rejects.toThrow('CLUSTERDOWN');
  });
});
