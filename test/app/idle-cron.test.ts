/** The cron slows down on an idle server, without delaying anything that clients can see. */
import { afterEach, expect, test } from 'vitest';
import { slowCronWhenIdle } from '../../src/app/idle-cron.js';
import { SlowRig } from '../support/slow-client.js';

let rig: SlowRig;
afterEach(() => rig.close());

/** @returns the number of cron runs */
async function pass(ms: number): Promise<number> {
  const { runs } = rig.server.cron;
  for (let i = 0; i < ms; i += 100) await rig.advance(100);
  return rig.server.cron.runs - runs;
}

async function idleAfter(request: string) {
  rig = new SlowRig();
  slowCronWhenIdle(rig.server);
  const client = rig.connect();
  await rig.ask(client, request);
  await pass(10_000);
  return client;
}

test('the cron runs once a second until the next command', async () => {
  const client = await idleAfter('SET k v EX 3600');
  expect(await pass(10_100)).toBe(10);
  await rig.ask(client, 'PING');
  expect(await pass(1000)).toBe(10);
});

test('dynamic-hz no keeps the full rate', async () => {
  await idleAfter('CONFIG SET dynamic-hz no');
  expect(await pass(1000)).toBe(10);
});

test.each(['SET k v PX 12350', 'HSETEX k PX 12350 FIELDS 1 f v'])(
  '%s expires on time',
  async (set) => {
    await idleAfter(set);
    await pass(2300);
    expect(rig.server.keyspace.databases[0]!.size).toBe(1);
    await pass(200);
    expect(rig.server.keyspace.databases[0]!.size).toBe(0);
  },
);

test('the first command sees a current LRU clock', async () => {
  const client = await idleAfter('SET k v');
  expect(await rig.ask(client, 'OBJECT IDLETIME k')).toBe(':10\r\n');
});
