/** Who waits while memory is over the limit. Tenacity 0 gives eviction its shortest slice. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';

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
