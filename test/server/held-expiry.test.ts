/** Logically expired keys while expiry is suspended, as during a pause or on a replica. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RandomWrites } from '../support/random-writes.js';
import { Recorder } from '../support/recorder.js';
import { type RigClient, WaitingRig } from '../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;
let log: Recorder;

beforeEach(async () => {
  rig = new WaitingRig({ save: [], 'proto-max-bulk-len': 2 ** 20 });
  client = rig.connect();
  log = new Recorder();
  rig.server.propagation.feed(log, true);
  await rig.ask(
    client,
    'SET k v PX 10',
    'SET other v',
    'HSET h a 1 b 2',
    'HPEXPIRE h 10 FIELDS 1 a',
  );
  log.taken();
  rig.server.keyspace.expiryHeld = true;
  await rig.advance(50);
});

afterEach(() => rig.close());

describe('An expired key or hash field, while expiry is suspended,', () => {
  it('is hidden from reads but not deleted', async () => {
    rig.server.databasesCron.expireCycle.slow();
    const replies = await rig.ask(client, 'GET k', 'EXISTS k', 'TTL k', 'HGET h a', 'DBSIZE');
    expect(replies).toBe('$-1 :0 :-2 $-1 :3');
    expect(await rig.ask(client, 'SCAN 0 COUNT 100 TYPE string')).toBe('*2 $1 0 *1 $5 other');
    expect(log.taken()).toEqual([]);
    expect(rig.server.keyspace.expired).toBe(0);
  });

  it('is deleted by a write, and the deletion is propagated', async () => {
    expect(await rig.ask(client, 'APPEND k new', 'GET k', 'TTL k')).toBe(':3 $3 new :-1');
    expect(await rig.ask(client, 'HINCRBY h a 1', 'HGETALL h', 'DBSIZE')).toMatch(/^:1 \*4 .* :3$/);
    expect(log.taken()).toEqual([
      'MULTI',
      'DEL k',
      'APPEND k new',
      'EXEC',
      'MULTI',
      'HDEL h a',
      'HINCRBY h a 1',
      'EXEC',
    ]);
  });

  it('is never duplicated by random writes', async () => {
    const { databases } = rig.server.keyspace;
    for (const seed of [1, 2, 3]) {
      const writes = new RandomWrites({ seed });
      for (let i = 0; i < 20; i++) {
        await client.askBytes(Array.from({ length: 30 }, () => writes.next()).flat());
        await rig.advance(writes.random.below(2e8));
        for (const db of databases) {
          for (let e = 1; e < db.dict.entryTop; e++) {
            if (!db.dict.isUsed(e)) continue;
            const key = db.keyName(e);
            expect(db.find(key, 0, key.length, 0)).toBe(e);
          }
        }
      }
    }
  });
});
