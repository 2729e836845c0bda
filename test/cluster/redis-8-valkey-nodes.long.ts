/** respd in one cluster with Redis 8.8 and Valkey 9.1: the features that Redis 7 lacks. */
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { lacksSuccessors, type Successor, startSuccessor } from '../support/redis-8-valkey.js';
import { ask, run, text } from '../support/resp-client.js';

const opened = new Opened();

type Node = Awaited<ReturnType<typeof start>>;

async function start(kind: Successor | 'respd', directives: Record<string, string | number> = {}) {
  const busPort = await freePort();
  const all = { 'cluster-port': busPort, 'repl-diskless-sync-delay': 0, ...directives };
  const args = Object.entries(all).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const { port } =
    kind === 'respd'
      ? await opened.server({ 'cluster-enabled': true, ...all })
      : await startSuccessor(opened, kind, ['--cluster-enabled', 'yes', ...args]);
  const client = await opened.client({ port });
  const until = (request: string, wanted: string) =>
    expect.poll(() => ask(client, request)).toContain(wanted);
  return { busPort, client, id: await text(client, 'CLUSTER MYID'), port, until };
}

/** Gives each master an equal share of the slots, and waits until all nodes know each other. */
async function join(masters: Node[], others: Node[] = []): Promise<void> {
  const all = [...masters, ...others];
  const first = (i: number) => Math.floor((i * 16384) / masters.length);
  for (const [i, { client }] of masters.entries()) {
    await ask(client, `CLUSTER ADDSLOTSRANGE ${first(i)} ${first(i + 1) - 1}`);
  }
  for (const [i, { client }] of all.entries()) {
    for (const { busPort, port } of all.slice(0, i)) {
      await ask(client, `CLUSTER MEET 127.0.0.1 ${port} ${busPort}`);
    }
  }
  for (const node of all) {
    await node.until('CLUSTER INFO', 'cluster_state:ok');
    for (const { id } of all) await node.until('CLUSTER NODES', id);
  }
}

describe.skipIf(lacksSuccessors())('in a cluster with Redis 8 and Valkey 9', () => {
  test.each(['REDIS_8_SERVER', 'VALKEY_SERVER'] as const)(
    'a cluster-wide query names the shard of %s',
    async (kind) => {
      const [respd, other] = [await start('respd'), await start(kind)];
      await join([respd, other]);
      expect(await ask(respd.client, 'TS.QUERYINDEX site=a')).toBe(
        `-ERR Shard 127.0.0.1:${other.port} (${other.id}) is not a version of respd that supports cluster-wide queries`,
      );
    },
  );

  test('client addresses reach only Valkey, and refused migrations show the way that works', async () => {
    const announce = (n: number) => ({
      'cluster-announce-client-ipv4': `192.0.2.${n}`,
      'cluster-announce-client-port': 1000 + n,
    });
    const valkey = await start('VALKEY_SERVER', announce(1));
    const respd = await start('respd', announce(2));
    const redis = await start('REDIS_8_SERVER');
    await join([valkey, respd, redis]);
    await respd.until('GET b', 'MOVED 3300 192.0.2.1:1001');
    await valkey.until('GET c', 'MOVED 7365 192.0.2.2:1002');
    await ask(valkey.client, `CLUSTER MIGRATESLOTS SLOTSRANGE 1 2 NODE ${respd.id}`);
    await valkey.until('CLUSTER GETSLOTMIGRATIONS', 'valkey-cli --cluster reshard');
    await ask(redis.client, 'CLUSTER MIGRATION IMPORT 7365 7365');
    await redis.until('CLUSTER MIGRATION STATUS ALL', 'redis-cli --cluster reshard');
    expect(await ask(redis.client, 'GET c')).toBe(`-MOVED 7365 127.0.0.1:${respd.port}`);
    expect(await ask(respd.client, 'GET foo')).toBe(`-MOVED 12182 127.0.0.1:${redis.port}`);
  });

  test.each([
    ['VALKEY_SERVER', 'respd'],
    ['respd', 'VALKEY_SERVER'],
  ] as const)('SHUTDOWN FAILOVER hands all databases from %s to %s', async (from, to) => {
    // The timeout rules out an automatic failover.
    const directives = { 'cluster-databases': 4, 'cluster-node-timeout': 200_000 };
    const [master, replica] = [await start(from, directives), await start(to, directives)];
    await join([master, await start('respd'), await start('VALKEY_SERVER')], [replica]);
    await run(master.client, 'SELECT 1', 'SET bar synced');
    await ask(replica.client, `CLUSTER REPLICATE ${master.id}`);
    await replica.until('INFO replication', 'master_link_status:up');
    await run(master.client, 'COPY bar bar DB 2', 'APPEND bar +streamed', 'MOVE bar 3', 'WAIT 1 0');
    await expect(ask(master.client, 'SHUTDOWN FAILOVER')).rejects.toThrow();
    await replica.until('ROLE', 'master');
    await replica.until('GET bar', 'null');
    expect(await run(replica.client, 'SELECT 2', 'GET bar')).toBe('"synced"');
    expect(await run(replica.client, 'SELECT 3', 'GET bar')).toBe('"synced+streamed"');
  });
});
