/** The adaptive policies: what they keep, and how commands and the configuration see them. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Evictor } from '../../../src/keyspace/eviction/evictor.js';
import { seeded } from '../../support/seeded.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;

beforeEach(() => {
  const next = seeded(1);
  rig = new WaitingRig(
    { 'maxmemory-policy': 'allkeys-adaptive', save: [] },
    { random: () => next(2 ** 30) / 2 ** 30 },
  );
  // Time slices and recounts of client memory would otherwise change which keys are sampled.
  let micros = 1e12;
  rig.server.clock.micros = () => ++micros;
  client = rig.connect();
});
afterEach(() => rig.close());

const VALUE = 'x'.repeat(200);
const ask = (...requests: string[]): Promise<string> => rig.ask(client, ...requests);
const limit = (): Promise<string> => ask(`CONFIG SET maxmemory ${rig.server.memory.used()}`);

/** Accesses keys, and writes those that are missing. @returns the miss ratio */
async function replay(count: number, keyOf: (i: number) => number, value = VALUE): Promise<number> {
  let misses = 0;
  for (let at = 0; at < count; at += 50) {
    const requests = Array.from({ length: 50 }, (_, i) => `SET ${keyOf(at + i)} ${value} NX`);
    misses += (await ask(...requests)).split('+OK').length - 1;
  }
  return misses / count;
}

describe('a full cache of 500 keys', () => {
  beforeEach(async () => {
    await replay(500, (i) => i);
    await limit();
  });

  it('keeps part of a loop, of which LRU keeps nothing, and then follows a moving working set', async () => {
    await replay(8000, (i) => i % 1000);
    expect(await replay(2000, (i) => i % 1000)).toBeLessThan(0.7);
    const moving = (i: number): number => 1000 + Math.floor(i / 10 + Math.random() * 200);
    await replay(8000, moving);
    expect(await replay(2000, (i) => moving(8000 + i))).toBeLessThan(0.12);
  });

  it('keeps hot keys during a scan of another database', async () => {
    await replay(2000, (i) => i % 100);
    await ask('SELECT 1');
    await replay(700, (i) => i);
    await ask('SELECT 0');
    expect(await replay(100, (i) => i)).toBeLessThan(0.1);
  });

  it('serves a large key just written, but evicts it before older small ones', async () => {
    for (let i = 0; i < 20; i++)
      expect(await ask(`SET large${i} ${VALUE.repeat(100)}`, `EXISTS large${i}`)).toBe('+OK :1');
    await replay(300, (i) => 1000 + i);
    await ask(`SET large ${VALUE.repeat(50)}`);
    await replay(250, (i) => 2000 + i);
    expect(await ask('EXISTS large')).toBe(':0');
  });

  it('evicts only keys with a TTL under volatile-adaptive', async () => {
    await ask(
      `CONFIG SET maxmemory-policy volatile-adaptive maxmemory ${rig.server.memory.used() + 50_000}`,
    );
    expect(await replay(1000, (i) => 1000 + i, `${VALUE} EX 1000`)).toBe(1);
    expect(rig.server.keyspace.evicted).toBeGreaterThan(500);
    expect(await replay(500, (i) => i)).toBe(0);
  });

  it('counts its tables, and frees them with the policy', async () => {
    const { keyspace, memory } = rig.server;
    const modelBytes = keyspace.ranking!.bytes;
    await replay(100, (i) => 1000 + i);
    await ask('CONFIG SET maxmemory 0');
    const { bytes } = keyspace.ranking!;
    expect(bytes).toBeGreaterThan(modelBytes);
    const before = memory.used();
    await ask('CONFIG SET maxmemory-policy allkeys-lru');
    expect(before - memory.used()).toBe(bytes);
    expect(await ask('SET new 1', 'OBJECT IDLETIME new')).toBe('+OK :0');
  });
});

it('reports a count that outlives eviction, and that NO-TOUCH leaves alone', async () => {
  await ask('SET a 1', 'SET b 1', 'GET a', 'SET c 1', 'CLIENT NO-TOUCH ON', 'GET a', 'SET d 1');
  expect(await ask('OBJECT FREQ a', 'OBJECT IDLETIME a')).toMatch(/^:2 -ERR An LFU/);
  const { keyspace } = rig.server;
  const db = keyspace.databases[0]!;
  keyspace.evict(db, db.find(Buffer.from('a'), 0, 1, 0));
  expect(await ask('SADD a 1', 'OBJECT FREQ a')).toBe(':1 :3');
});

it('ranks heap objects by size', async () => {
  // IDMP keeps a stream from being packed.
  await ask('XADD small IDMP p 1 * f v', `XADD large IDMP p 1 * f ${VALUE.repeat(200)}`);
  await replay(50, (i) => i);
  const settings = { lfuDecayMinutes: () => 1, samples: () => 5, takesObjectsOnly: true };
  const evictor = new Evictor(rig.server.keyspace, settings);
  evictor.policy = 'allkeys-adaptive';
  const e = evictor.choose();
  expect(String(evictor.database!.keyName(e))).toBe('large');
});
