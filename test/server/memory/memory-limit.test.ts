/** Who waits while memory is over the limit. Tenacity 0 gives eviction its shortest slice. */
import { expect, test } from 'vitest';
import { ServerGate } from '../../../src/server/execution/gate.js';
import { Opened } from '../../support/opened.js';
import { until } from '../../support/wait.js';

const opened = new Opened();
const LIMIT = 1_000_000;
const BATCH_KEYS = 100;

async function start(policy: 'allkeys-lru' | 'noeviction' = 'allkeys-lru') {
  const server = await opened.server({
    maxmemory: LIMIT,
    'maxmemory-eviction-tenacity': 0,
    'maxmemory-policy': policy,
  });
  let key = 0;
  const pair = () => [key++, 'x'.repeat(1000)];
  const { databasesCron, keyspace, pauses } = server.direct.server;
  const { memoryLimit } = databasesCron;
  /** Like a pipeline that runs within one turn. */
  const write = (batches: number) => {
    for (let i = 0; i < batches; i++) {
      memoryLimit.makeRoom();
      server.call('MSET', ...Array.from({ length: BATCH_KEYS }, pair).flat());
    }
  };
  return { keyspace, pauses, memoryLimit, server, write };
}

test('a bulk writer evicts as much as it writes', async () => {
  const { keyspace, write } = await start();
  write(50);
  expect(keyspace.usedBytes).toBeLessThan(1.25 * LIMIT);
});

test('a writer pays for what it wrote while eviction was paused', async () => {
  const { keyspace, pauses, memoryLimit, write } = await start();
  for (let i = 0; i < 25; i++) {
    pauses.set('script', { waits: 'eviction' });
    write(2);
    pauses.lift('script');
    memoryLimit.makeRoom();
  }
  expect(keyspace.usedBytes).toBeLessThan(1.25 * LIMIT);
});

test('a lowered limit is reached in slices', async () => {
  const { keyspace, server, write } = await start();
  write(20);
  server.call('CONFIG', 'SET', 'maxmemory', LIMIT / 4);
  write(2);
  expect(keyspace.usedBytes).toBeGreaterThan(0.8 * LIMIT);
  await expect.poll(() => keyspace.usedBytes).toBeLessThanOrEqual(LIMIT / 4);
});

test('noeviction refuses writes during a slot export', async () => {
  const { pauses, server, write } = await start('noeviction');
  pauses.set('slot export', { waits: 'eviction' });
  write(12);
  await expect(opened.redis(server).set('a', 'b')).rejects.toThrow('OOM');
});

test.each([
  { maxmemory: '300mb', waits: false },
  { maxmemory: '5mb', waits: true },
])('after a flush with loans, only a write that lacks room waits: $maxmemory', async (row) => {
  const server = await opened.server({
    'enable-debug-command': 'yes',
    debugArena: false,
  });
  const { keyspace } = server.direct.server;
  const [writer, other] = [opened.redis(server), opened.redis(server)];
  await Promise.all([writer.ping(), other.ping()]);
  const fields = Array.from({ length: 300 }, (_, i) => [i, 'v'.repeat(100)]);
  server.call('HSET', 'hash', ...fields.flat());
  server.call('MOVE', 'hash', 1);
  server.call('DEBUG', 'POPULATE', 200_000);
  server.call('FLUSHDB', 'ASYNC');
  server.call('CONFIG', 'SET', 'maxmemory', row.maxmemory);
  const written = writer.set('large', Buffer.alloc(200_000)).then(() => keyspace.hasRemains);
  await until(() => server.direct.server.gate.has(ServerGate.FreeingFlush));
  expect([await other.set('small', 1), keyspace.hasRemains]).toEqual(['OK', true]);
  expect(await written).toBe(!row.waits);
});
