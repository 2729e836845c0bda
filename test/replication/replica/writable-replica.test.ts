/**
 * Expiry on a writable replica: the master deletes expired keys, except those whose TTL a local
 * client set.
 */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { FakeMaster } from '../../support/fake-master.js';
import { Recorder } from '../../support/recorder.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;
let master: FakeMaster;
let log: Recorder;

beforeEach(async () => {
  rig = new WaitingRig({ save: [], 'replica-read-only': false });
  client = rig.connect();
  rig.server.cron.start();
  rig.server.replication.role.follow();
  master = FakeMaster.begin(rig);
  log = new Recorder();
  rig.server.propagation.feed(log, true);
});

afterEach(() => rig.close());

function keysLeft(): string[] {
  const { dict } = rig.server.keyspace.databases[0]!;
  const entries = Array.from({ length: dict.entryTop }, (_, e) => e).filter((e) => dict.isUsed(e));
  return entries.map((e) => rig.server.keyspace.databases[0]!.keyName(e).toString()).sort();
}

/** Advances by `ms`, and then far enough for the cron to run. */
async function pass(ms: number): Promise<void> {
  await rig.advance(ms);
  await rig.advance(200);
}

test('expired keys of the master are hidden but kept until it sends DEL', async () => {
  master.send(`SET a 1 PXAT ${rig.clock.ms + 100}`);
  await pass(300);
  expect(await rig.ask(client, 'GET a', 'DBSIZE')).toBe('$-1 :1');
  master.send('DEL a');
  expect(await rig.ask(client, 'DBSIZE')).toBe(':0');
});

test('a replica expires keys with a TTL from a local client, whichever command set it', async () => {
  master.send('MSET m 1 p 1');
  await rig.settle();
  await rig.ask(
    client,
    'SET set 1 PX 100',
    'EXPIRE m 1',
    'GETEX p PX 100',
    'SET from 1 PX 100',
    'RENAME from renamed',
    'COPY set copied',
    'SET stays 1',
  );
  expect(rig.info('stats', 'slave_expires_tracked_keys')).toBe('6');
  log.taken();
  const { offset } = rig.server.replication.history;
  await pass(1500);
  expect(keysLeft()).toEqual(['stays']);
  expect(rig.info('stats', 'slave_expires_tracked_keys')).toBe('0');
  // The deletions go to its own AOF but not to its replicas, which get only the master's stream.
  expect(log.taken().sort()).toEqual(['DEL copied', 'DEL m', 'DEL p', 'DEL renamed', 'DEL set']);
  expect(rig.server.replication.history.offset).toBe(offset);
});

test('a key that the master overwrites is no longer expired locally', async () => {
  await rig.ask(client, 'SET a 1 PX 100', 'SET b 1 PX 100', 'SET c 1 PX 100');
  master.send(`SET a 2 PXAT ${rig.clock.ms + 150}`, 'SET b 2', 'DEL c');
  await rig.settle();
  await pass(500);
  expect(keysLeft()).toEqual(['a', 'b']);
});

test('a local write to an expired key starts from an empty value', async () => {
  master.send(`SET a 1 PXAT ${rig.clock.ms + 100}`);
  await pass(300);
  expect(await rig.ask(client, 'APPEND a 2', 'GET a', 'DBSIZE')).toBe(':1 $1 2 :1');
});

test('local TTLs are not tracked on a read-only replica or after promotion', async () => {
  const { keyspace } = rig.server;
  await rig.ask(client, 'SET a 1 PX 100', 'CONFIG SET replica-read-only yes');
  expect(keyspace.ownExpiries).toBeUndefined();
  await rig.ask(client, 'CONFIG SET replica-read-only no');
  expect(keyspace.ownExpiries).toBeDefined();
  rig.server.replication.role.lead();
  expect(keyspace.ownExpiries).toBeUndefined();
  await pass(300);
  expect(keysLeft()).toEqual([]);
});

test('many keys with local TTLs are expired incrementally, and none is missed', async () => {
  const { keyspace } = rig.server;
  const lines = Array.from({ length: 1000 }, (_, i) => `SET k${i} 1 PX ${i % 2 === 0 ? 100 : 9e6}`);
  await client.askBytes(lines.map((line) => line.split(' ').map((word) => Buffer.from(word))));
  const own = keyspace.ownExpiries!;
  let micros = 0;
  const later = rig.clock.ms + 200;
  // Every clock reading exceeds the time budget, so each run handles only a few keys.
  own.run(later, () => (micros += 1000));
  expect(own.size).toBeGreaterThan(900);
  for (let i = 0; i < 40; i++) own.run(later, () => (micros += 1000));
  expect(own.size).toBe(500);
  expect(keyspace.databases[0]!.size).toBe(500);
});
