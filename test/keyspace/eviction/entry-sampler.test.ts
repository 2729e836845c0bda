import { expect, test } from 'vitest';
import { EntrySampler } from '../../../src/keyspace/eviction/entry-sampler.js';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { seeded } from '../../support/seeded.js';

const KEYS = 40_000;

test('samples are uniform, and never an entry that was removed after its draw', () => {
  const below = seeded(1);
  const random = () => below(2 ** 24) / 2 ** 24;
  const db = new Keyspace({ databases: 1, random }).databases[0]!;
  for (let i = 0; i < KEYS; i++) {
    const key = Buffer.from(`k${i}`);
    db.addString(key, 0, key.length, 0, key, 0, key.length);
  }
  const sampler = new EntrySampler();
  const quarters = [0, 0, 0, 0];
  while (db.size > KEYS / 2) {
    const e = sampler.next(db.dict, random);
    expect(db.dict.isUsed(e)).toBe(true);
    quarters[Math.floor((4 * (e - 1)) / KEYS)]!++;
    db.remove(e);
  }
  for (const count of quarters) expect(count / (KEYS / 8)).toBeCloseTo(1, 1);
});
