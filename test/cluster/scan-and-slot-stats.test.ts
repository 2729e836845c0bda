/** CLUSTERSCAN and CLUSTER SLOT-STATS. */

import { expect, test } from 'vitest';
import { createCluster } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { ask, run } from '../support/resp-client.js';
import { Nodes } from './nodes.js';

const opened = new Opened();
const nodes = new Nodes(opened);

test('CLUSTERSCAN returns every key of small and large slots, even during a slot migration', async () => {
  const [a, b] = await nodes.masters(2);
  const keys = Array.from({ length: 900 }, (_, i) => (i < 700 ? `{bar}${i}` : `key${i}`)).sort();
  for (const { client } of [a, b]) await client.pipeline(keys.map((key) => ['SET', key, 'v']));
  const [one, other] = [opened.redis(a.server), opened.redis(b.server)];
  const scan = async (options: string[], onCursor = async (_: string) => {}) => {
    const found: string[] = [];
    let cursor = '0';
    do {
      const args = [cursor, ...options];
      const reply = await one
        .call('CLUSTERSCAN', args)
        .catch(() => other.call('CLUSTERSCAN', args));
      const [next, some] = reply as [string, string[]];
      found.push(...some);
      cursor = next;
      await onCursor(cursor);
    } while (cursor !== '0');
    return found.sort();
  };
  for (const node of [a, b]) expect(await node.text('CLUSTERSCAN 0')).toContain('0-{06S}-0');
  expect(await b.ask('CLUSTERSCAN 0-{06S}-0')).toBe(`-MOVED 0 ${a.address}`);
  expect(await a.ask('CLUSTERSCAN 0-{06S}-0 SLOT 1')).toContain('mismatch');
  expect(await a.ask('CLUSTERSCAN {06S}')).toBe('-ERR Invalid cursor');
  expect(await scan([])).toEqual(keys);
  expect(await scan(['SLOT', '5061'])).toHaveLength(700);
  expect(await scan(['MATCH', 'key7*', 'COUNT', '1000'])).toHaveLength(100);
  expect(await scan(['TYPE', 'list', 'COUNT', '1000'])).toEqual([]);
  const found = await scan([], async (cursor) => {
    if (cursor.startsWith('0')) return;
    await b.ask('CLUSTER MIGRATION IMPORT 5000 6000');
    await nodes.until(a, 'CLUSTER MIGRATION STATUS ALL', 'completed');
  });
  expect(await b.ask('CLUSTER COUNTKEYSINSLOT 5061')).toBe(':700');
  expect([...new Set(found)]).toEqual(keys);
});

test('SLOT-STATS counts keys, and traffic once it is enabled', async () => {
  const [a] = await nodes.masters(1);
  const redis = opened.redis(a.server);
  const stats = async (words: string) =>
    ((await redis.call('CLUSTER', 'SLOT-STATS', ...words.split(' '))) as unknown[])
      .flat(2)
      .join(' ');
  await redis.set('bar', 'v');
  expect(await stats('ORDERBY key-count LIMIT 2')).toBe('5061 key-count 1 0 key-count 0');
  expect(await stats('ORDERBY key-count ASC LIMIT 1')).toBe('0 key-count 0');
  await expect(stats('ORDERBY cpu-usec')).rejects.toThrow('Unrecognized sort metric');
  await a.ask('CONFIG SET cluster-slot-stats-enabled yes');
  await redis.set('b', '1');
  await redis.multi().set('b', '1').exec();
  expect((await stats('SLOTSRANGE 3300 3300')).replace(/usec \d+/, 'usec')).toBe(
    `3300 key-count 1 memory-bytes ${await redis.memory('USAGE', 'b')} cpu-usec network-bytes-in 83 network-bytes-out 10`,
  );
  await a.ask('CONFIG RESETSTAT');
  expect(await stats('SLOTSRANGE 3300 3300')).toContain('network-bytes-in 0');
  await a.ask('CLUSTER DELSLOTS 7');
  expect(await stats('SLOTSRANGE 7 7')).toBe('');
});

async function shard() {
  const cluster = opened.keep(
    await createCluster({ masters: 1, replicas: 1, 'cluster-slot-stats-enabled': 'yes' }),
  );
  const clientOf = (role: string) =>
    opened.client(cluster.nodes.find((node) => node.role === role)!);
  return { clientOf, master: await clientOf('master'), replica: await clientOf('replica') };
}

test('SLOT-STATS counts what a slot sends to replicas and subscribers', async () => {
  const { clientOf, master, replica } = await shard();
  const stats = 'CLUSTER SLOT-STATS SLOTSRANGE 3300 3300';
  await run(master, 'SET b 1', 'WAIT 1 0');
  expect(await ask(master, stats)).toContain('"network-bytes-in" :27 "network-bytes-out" :32');
  expect(await ask(replica, stats)).toContain('"network-bytes-in" :27 "network-bytes-out" :0');
  await ask(await clientOf('replica'), 'SSUBSCRIBE b');
  await run(replica, 'CONFIG RESETSTAT', 'SPUBLISH b hello');
  expect(await ask(replica, stats)).toContain('"network-bytes-out" :40');
});

test('a replica runs a transaction that only publishes to shard channels', async () => {
  const { replica } = await shard();
  expect(await run(replica, 'MULTI', 'SPUBLISH b hello', 'PING', 'EXEC')).toBe('[:0 +PONG]');
  expect(await run(replica, 'MULTI', 'SPUBLISH b hello', 'GET b', 'EXEC')).toMatch(/^-EXECABORT/);
});
