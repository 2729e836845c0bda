/** A plain client writes to a master that a partition has cut off, and the Sentinels replace that master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { createSentinels } from 'respd';

/** @returns the payments that were acknowledged, but are gone after the partition */
async function lostPayments(t, options) {
  const deployment = await createSentinels(options);
  const { addresses, name } = deployment;
  const redis = new Redis({ sentinels: addresses, name }).on('error', () => {});
  t.after(() => {
    redis.disconnect();
    return deployment.close();
  });
  const acknowledged = [];
  async function pay(id) {
    await redis.sadd('payments', id);
    acknowledged.push(id);
  }

  await pay('before');
  await deployment.cut([deployment.master]);
  // A group's old master cannot confirm it. ioredis gets an error, or resends it to the new master.
  await pay('during').catch((error) => assert.match(error.message, /^NOREPLICAS/));

  await deployment.settled(); // The Sentinels have promoted a replica.
  await deployment.heal();
  await deployment.settled(); // The old master follows it.
  const kept = deployment.master.server.call('SMEMBERS', 'payments');
  return acknowledged.filter((id) => !kept.includes(id));
}

test('a failover loses an acknowledged write', async (t) => {
  assert.ok((await lostPayments(t, {})).includes('during'));
});

test('a synchronous group keeps every acknowledged write', async (t) => {
  assert.deepEqual(await lostPayments(t, { synchronous: true }), []);
});
