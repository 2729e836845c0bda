/** `cluster-manual-failover-timeout`. */
import { expect, test } from 'vitest';
import { createCluster } from '../../src/index.js';

test.each([
  [undefined, 'slave'],
  [20_000, 'master'],
])(
  'with a timeout of %s, a master that answers after 8 s leaves its replica a %s',
  async (ms, role) => {
    await using cluster = await createCluster({
      masters: 3,
      replicas: 1,
      clock: 'manual',
      'cluster-node-timeout': 60_000,
      ...(ms && { 'cluster-manual-failover-timeout': ms }),
    });
    const replica = cluster.nodes.find((node) => node.role === 'replica')!;
    const master = cluster.nodes.find(
      (node) => node.port === (replica.server.call('ROLE') as unknown[])[2],
    )!;
    await cluster.pause(master);
    replica.server.call('CLUSTER', 'FAILOVER');
    await cluster.advance(8000);
    await cluster.resume(master);
    await cluster.advance(2000);
    expect((replica.server.call('ROLE') as unknown[])[0]).toBe(role);
  },
);
