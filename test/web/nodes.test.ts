// @slow
/** The endpoints that ask every node of a cluster. */
import { expect, it } from 'vitest';
import { createCluster } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { type Json, Visitor } from './visitor.js';

const opened = new Opened();
const OPTIONS = { 'http-port': 'any', 'cluster-node-timeout': 15_000 } as const;

/** The web UI runs on the master of `b`, and `other` is that of `a`. */
async function start(replicas: number) {
  const cluster = opened.keep(await createCluster({ ...OPTIONS, replicas }));
  const [other, own] = ['a', 'b'].map((key) => cluster.masterOf(key));
  const visitor = new Visitor(own.server.httpPort);
  const nodes = async (): Promise<Json[]> => (await visitor.ask('nodes')).json.nodes;
  const node = async (id: unknown) => (await nodes()).find((one) => one.id === id);
  const otherId = other.server.call('CLUSTER', 'MYID');
  return { cluster, other, otherId, own, visitor, nodes, node };
}

it("lists each node's figures and lag, and keeps a node that is down", async () => {
  const { cluster, node, nodes, other, otherId } = await start(1);
  const replica = async () => (await nodes()).find(({ masterId }) => masterId === otherId);
  other.server.call('CONFIG', 'SET', 'maxmemory', '1gb');
  other.server.call('MSET', 'a', 1, '{a}2', 2);
  expect(await node(otherId)).toMatchObject({
    address: `127.0.0.1:${other.port}`,
    isLocal: false,
    isReplica: false,
    figures: { keys: 2, maxBytes: 2 ** 30 },
  });
  expect((await nodes()).reduce((sum, { slotCount }) => sum + slotCount, 0)).toBe(16384);
  await expect
    .poll(replica)
    .toMatchObject({ isReplica: true, figures: { keys: 2, link: 'up', lagBytes: 0 } });

  const { id } = await replica();
  const { server } = cluster.nodes.find((one) => one.server.call('CLUSTER', 'MYID') === id)!;
  server.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
  other.server.call('SET', 'a', 'x'.repeat(5000));
  await expect.poll(async () => (await replica()).figures.lagBytes).toBeGreaterThan(5000);
  server.call('CLIENT', 'UNPAUSE');

  await cluster.kill(other);
  expect(await nodes()).toHaveLength(6);
  const { figures, problem } = await node(otherId);
  expect([figures, problem]).toEqual([undefined, expect.stringContaining('cannot be reached')]);
  await expect.poll(replica).toMatchObject({ figures: { link: 'down' } });
  expect((await replica()).figures.lagBytes).toBeUndefined();
});

it('keeps a node whose address another node has taken', async () => {
  const { node, other, otherId, own } = await start(0);
  other.server.call('CLUSTER', 'RESET', 'HARD');
  await expect.poll(() => own.server.call('CLUSTER', 'NODES')).toContain('noaddr');
  expect((await node(otherId)).problem).toContain('cannot be reached');
});

it('merges the slow logs, and names a node that is missing', async () => {
  const { cluster, other, own, visitor } = await start(0);
  for (const { port, server } of [other, own]) {
    server.call('CONFIG', 'SET', 'slowlog-log-slower-than', 0);
    await opened.redis(server).echo(`127.0.0.1:${port}`);
  }
  const read = async () => {
    const { entries, problems } = (await visitor.ask('cluster-slowlog')).json;
    const echoes = entries.filter(({ command, node }: Json) => command[1] === node);
    return [echoes.length, problems];
  };
  expect(await read()).toEqual([2, []]);
  await cluster.kill(other);
  expect(await read()).toEqual([1, [expect.stringContaining(`:${other.port} cannot be reached`)]]);
});

it("applies each node's ACL rules", async () => {
  const { cluster, node, other, otherId, own, visitor } = await start(0);
  for (const { server } of cluster.masters) server.call('ACL', 'SETUSER', 'u', 'on', '>p', '+@all');
  other.server.call('ACL', 'SETUSER', 'u', '-info');
  await visitor.login('u', 'p');
  expect((await node(otherId)).problem).toContain('NOPERM');
  own.server.call('ACL', 'SETUSER', 'u', '-info', '-slowlog');
  for (const path of ['nodes', 'cluster-slowlog'])
    expect((await visitor.ask(path)).status).toBe(403);
});

it('has no nodes outside a cluster', async () => {
  const { httpPort } = await opened.server({ 'http-port': 'any' });
  expect((await new Visitor(httpPort).ask('nodes')).status).toBe(404);
});
