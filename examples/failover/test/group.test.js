/** An application with a plain Redis URL, on a synchronous group whose master fails. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { Redis } from 'ioredis';
import { createGroup } from 'respd';

let group;
let redis;

beforeEach(async () => {
  group = await createGroup({ requirepass: 'secret' });
  redis = new Redis(group.url).on('error', () => {});
});
afterEach(async () => {
  redis.disconnect();
  await group.close();
});

const FAULTS = {
  'hands over': () => group.failover(),
  crashes: () => group.kill(group.master),
  freezes: () => group.pause(group.master),
  'is cut off': () => group.cut([group.master]),
};

for (const [name, fault] of Object.entries(FAULTS)) {
  test(`no payment is lost if the master ${name}`, async () => {
    const { master } = group;
    await redis.hset('payments', 'before', 100);
    await fault();
    // ioredis reconnects, and repeats a command that got no reply. A field named by its ID counts once.
    await redis.hset('payments', 'during', 50);

    assert.notEqual(group.master, master);
    assert.deepEqual(await redis.hgetall('payments'), { before: '100', during: '50' });
  });
}
