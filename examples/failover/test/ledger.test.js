import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { createSentinels } from 'respd';
import { Ledger } from '../src/ledger.js';

let deployment;
let ledger;

function openLedger(options) {
  const { addresses, name } = deployment;
  return new Ledger({ sentinels: addresses, name, onError: () => {}, ...options });
}

beforeEach(async () => {
  deployment = await createSentinels({ sentinels: 3, replicas: 2 });
  ledger = openLedger();
  await ledger.record('shop', 'opening', 100);
});
afterEach(async () => {
  ledger.close();
  await deployment.close();
});

test('no payment is lost in a planned failover', async () => {
  let isDone = false;
  const failover = deployment.failover().finally(() => {
    isDone = true;
  });
  let payments = 0;
  while (!isDone) await ledger.record('shop', `payment-${++payments}`, 1);
  await failover;

  assert.equal(await ledger.balance('shop'), 100 + payments);
});

test('a payment waits for the successor of a crashed master', async () => {
  await deployment.kill(deployment.master);

  await ledger.record('shop', 'during-outage', 50);
  assert.equal(await ledger.balance('shop'), 150);
});

test('the client leaves a frozen master', async () => {
  await deployment.pause(deployment.master);

  await ledger.record('shop', 'during-freeze', 50);
  assert.equal(await ledger.balance('shop'), 150);
});

test('a payment whose reply was lost is counted once', async () => {
  const { master } = deployment;
  master.server.delay({ command: 'hset', ms: 60_000 });
  const recorded = ledger.record('shop', 'unanswered', 50);
  await master.server.waitFor({ blocked: 1 });
  await deployment.kill(master);

  await recorded;
  assert.equal(await ledger.balance('shop'), 150);
});

test('a payment is not confirmed without a replica', async (t) => {
  const impatient = openLedger({ patienceMs: 0 });
  t.after(() => impatient.close());
  for (const replica of deployment.replicas) await deployment.kill(replica);

  await assert.rejects(impatient.record('shop', 'alone', 50), /No replica/);
});
