/** createCluster and createSentinels, including fault injection. */
import { readFileSync } from 'node:fs';
import { Cluster, Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import {
  createCluster,
  createGroup,
  createSentinels,
  type RespdCluster,
  type RespdNode,
} from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { text } from '../support/resp-client.js';

const opened = new Opened();
const ask = async (node: RespdNode, request: string) => text(await opened.client(node), request);

function keep<Client extends Redis | Cluster>(client: Client): Client {
  opened.keep({ close: () => client.disconnect() });
  return client.on('error', () => {}) as Client;
}

describe('a cluster', () => {
  const start = async (options = {}) =>
    opened.keep(await createCluster({ clock: 'manual', data: { k: 1 }, ...options }));
  const clientOf = ({ addresses }: RespdCluster, redisOptions = {}) =>
    keep(new Cluster(addresses, { redisOptions, retryDelayOnFailover: 10 }));

  test.each([
    [3, 1],
    [2, 2],
    [1, 0],
  ])(
    'of %i masters with %i replicas each is up without advancing the clock',
    async (masters, replicas) => {
      const cluster = await start({ masters, replicas, startMs: 1e12 });
      for (const node of cluster.nodes) {
        const redis = opened.redis(node.server);
        expect(await redis.cluster('INFO')).toContain('cluster_state:ok');
        expect((await redis.cluster('SLOTS')).map((range) => range.length - 3)).toEqual(
          Array(masters).fill(replicas),
        );
        expect((await redis.time())[0]).toBe('1000000000');
      }
      expect(cluster.nodes.flatMap(({ server }) => server.keys())).toHaveLength(1 + replicas);
      cluster.flush();
      expect(await clientOf(cluster).get('k')).toBe(null);
    },
  );

  test('works with TLS and a password', async () => {
    const cluster = await start({ tls: true, requirepass: 'secret' });
    const tls = { ca: readFileSync(cluster.nodes[0].server.caFile) };
    await cluster.restart(cluster.masterOf('k'));
    await cluster.settled();
    expect(await clientOf(cluster, { tls, password: 'secret' }).incr('k')).toBe(2);
  });

  test('fails over a master that is killed, paused or partitioned, and lets it rejoin', async () => {
    const cluster = await start();
    const redis = clientOf(cluster);
    const first = cluster.masterOf('k');
    await cluster.kill(first);
    await cluster.settled();
    expect(await redis.incr('k')).toBe(2);
    await cluster.restart(first);
    await cluster.settled();
    expect([first.role, first.server.call('GET', 'k')]).toEqual(['replica', '2']);

    const second = cluster.masterOf('k');
    await cluster.pause(second);
    const late = ask(second, 'INCR k');
    await cluster.settled();
    await cluster.resume(second);
    expect(await late).toMatch(/CLUSTERDOWN|MOVED/);
    await cluster.settled();

    await cluster.cut([first]);
    await cluster.advance(5000);
    expect(await ask(first, 'INCR k')).toContain('CLUSTERDOWN');
    expect(cluster.masterOf('k').name).toBe(second.name);
    await cluster.heal();
    await cluster.settled();
    expect((await cluster.failover(second)).name).toBe(first.name);
    expect(await redis.incr('k')).toBe(3);
  });

  test('can hold a slot in mid-migration, replying ASK and TRYAGAIN', async () => {
    const cluster = await start({ data: { '{a}1': 1, '{a}2': 2 } });
    const source = cluster.masterOf('a');
    const slot = await cluster.openSlot('a');
    await slot.move('{a}1');
    expect(await ask(source, 'GET {a}1')).toContain('ASK');
    expect(await ask(source, 'MGET {a}1 {a}2')).toContain('TRYAGAIN');
    await slot.finish();
    expect(await ask(source, 'GET {a}2')).toContain('MOVED');
    expect(await clientOf(cluster).mget('{a}1', '{a}2')).toEqual(['1', '2']);
  });

  test('advances a month in one step without a failover', async () => {
    const cluster = await start();
    const redis = clientOf(cluster);
    await redis.expire('k', 30 * 86_400 + 1);
    await cluster.advance(30 * 86_400_000);
    expect(await redis.pttl('k')).toBe(1000);
    expect(cluster.masters.map(({ name }) => name)).toEqual(['node 0', 'node 1', 'node 2']);
  });

  test.runIf(process.platform === 'linux')(
    'redirects a client to the address that it connected to',
    async () => {
      const cluster = await start({ bind: ['127.0.0.1', '127.0.0.2'] });
      const client = await opened.client(cluster.nodes[0], '127.0.0.2');
      expect(await text(client, 'GET k')).toContain(` 127.0.0.2:${cluster.masterOf('k').port}`);
    },
  );

  test('explains why settled() timed out, and rejects invalid requests and options', async () => {
    const cluster = await start({ replicas: 0 });
    await cluster.kill(cluster.nodes[1]);
    await expect(cluster.settled(20)).rejects.toThrow('no replica was promoted for node 1');
    await expect(cluster.failover(cluster.nodes[0])).rejects.toThrow('no running replica');
    await expect(createCluster({ masters: 0 })).rejects.toThrow('masters: expected a whole number');
    await expect(createCluster({ appendonly: true })).rejects.toThrow('respd cluster --dir');
  });
});

test.each(['manual', 'real'] as const)(
  'Sentinels fail over a master with the %s clock',
  async (clock) => {
    // In real time, a stall of this process must not look like a failure of the master.
    const patience = clock === 'real' ? { 'down-after-milliseconds': 60_000 } : {};
    const all = opened.keep(
      await createSentinels({ clock, data: { k: 1 }, requirepass: 'secret', ...patience }),
    );
    const redis = keep(new Redis({ sentinels: all.addresses, name: all.name, password: 'secret' }));
    const first = all.master;
    expect((await all.failover()).name).not.toBe(first.name);
    expect(await redis.incr('k')).toBe(2);
    if (clock === 'real') return;
    await all.restart(all.sentinels[0]);
    for (const [harm, repair] of [
      ['kill', 'restart'],
      ['pause', 'resume'],
    ] as const) {
      const { master } = all;
      await all[harm](master);
      await all.settled();
      await all[repair](master);
      await all.settled();
      expect(master.role).toBe('replica');
    }
    expect(await redis.incr('k')).toBe(3);
  },
);

describe.each([
  ['a cluster', createCluster],
  ['a group', createGroup],
  ['a Sentinel deployment', createSentinels],
])('the nodes of %s', (_name, create) => {
  test.each([
    ['a password', 'default on >secret ~* &* +@all'],
    ['few commands', 'default on nopass ~* +@read'],
    ['no access', ['default off', 'app on >secret ~* +@all -@dangerous']],
  ])('connect to each other if `user` gives the default user %s', async (_what, user) => {
    const deployment = opened.keep(await create({ clock: 'manual', user, data: { k: 1 } }));
    const master = deployment.master ?? deployment.masterOf('k');
    expect((await deployment.failover(master)).server.call('GET', 'k')).toBe('1');
  });

  test('are not started with credentials that cannot work', async () => {
    await expect(create({ requirepass: 'secret', masterauth: 'wrong' })).rejects.toThrow(
      /the nodes cannot connect to each other: user default .* another password/,
    );
  });
});

test('failover() of Sentinels tries again after an attempt has been aborted', async () => {
  const deployment = opened.keep(await createSentinels({ clock: 'manual' }));
  const { master } = deployment;
  master.server.fail({ command: 'failover', times: 2 });
  expect(await deployment.failover()).not.toBe(master);
});

test('failover() of Sentinels has longer timeouts for its retries, and restores them', async () => {
  const log = { warning: (line: string) => line.includes('+selected-slave') && delayReplicas() };
  const deployment = opened.keep(await createSentinels({ clock: 'manual', log }));
  const { master, replicas, sentinels } = deployment;
  // Each attempt finds that the replicas need 3 s to catch up, which is twice the limit of the first.
  const delayReplicas = () => {
    for (const { server } of replicas) server.call('CLIENT', 'PAUSE', 3000, 'WRITE');
    master.server.call('INCR', 'n');
  };
  const promoted = await deployment.failover();
  expect(promoted.server.call('GET', 'n')).toBe('2');
  for (const sentinel of sentinels) {
    const settings = await ask(sentinel, 'SENTINEL MASTER mymaster');
    expect(settings).toMatch(/down-after-milliseconds 1000 .*failover-timeout 3000 /);
  }
});
