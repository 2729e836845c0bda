/** The doctor names the node that is cut off from a cluster, whichever node it starts at. */
import { expect, test } from 'vitest';
import { createCluster } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { expectHealthy, report } from './harness.js';

const opened = new Opened();

test('a replica that is isolated, until the network is repaired', async () => {
  const cluster = opened.keep(await createCluster({ replicas: 1, 'cluster-node-timeout': 2000 }));
  const isolated = cluster.nodes.find(({ role }) => role === 'replica');
  const [master, replica] = [cluster.masters[0].server, isolated.server];
  await cluster.cut([isolated]);
  const countIn = (server, flag: RegExp) =>
    String(server.call('CLUSTER', 'NODES')).match(flag)?.length;
  await expect.poll(() => countIn(replica, /fail\?/g)).toBe(5);
  for (const { server } of cluster.nodes.filter(({ server }) => server !== replica))
    await expect.poll(() => countIn(server, /slave,fail /g)).toBe(1);
  // The doctor does not connect to a node that all others regard as down.
  for (const [start, check] of [
    [master, 'node-down'],
    [replica, 'cut-off'],
  ] as const) {
    const { findings } = await report(start, '-t', '3');
    const blamed = findings.filter(({ id }) => id === 'cut-off' || id === 'node-down');
    expect(blamed).toMatchObject([{ id: check, node: `127.0.0.1:${replica.port}` }]);
    expect(blamed[0].cure).toContain('check that the network');
  }
  await cluster.heal();
  await cluster.settled();
  await expect
    .poll(async () => (await report(master, '--ignore', 'slow-commands')).status)
    .toBe('ok');
  await expectHealthy(replica, 6);
});
