import { expect, test } from 'vitest';
import { Evictor } from '../../src/keyspace/eviction/evictor.js';
import { Keyspace } from '../../src/keyspace/keyspace.js';
import { recount } from '../support/recount.js';
import { seeded } from '../support/seeded.js';

const VALUE = Buffer.from('value');

/** A database after random changes, and the model of its keys. */
function scrambled(blessedShare) {
  const below = seeded(7);
  const random = () => below(2 ** 32) / 2 ** 32;
  const keyspace = new Keyspace({ databases: 1, random });
  const [db] = keyspace.databases;
  const model = new Map();
  for (let step = 0; step < 20_000; step++) {
    const name = `key:${below(4000)}`;
    const key = Buffer.from(name);
    const e = db.find(key, 0, key.length, 0) || db.addString(key, 0, key.length, 0, VALUE, 0, 5);
    const state = { isBlessed: random() < blessedShare, hasTtl: random() < 0.5 };
    model.set(name, state);
    db.setBlessed(e, state.isBlessed);
    if (state.hasTtl) db.setExpiry(e, 1e13 + step);
    else if (step % 2) db.persist(e);
    else db.setString(e, VALUE, 0, 3, false);
    if (random() < 0.9) continue;
    db.remove(e);
    model.delete(name);
  }
  const names = (isWanted) => [...model.keys()].filter((name) => isWanted(model.get(name))).sort();
  return { keyspace, db, names };
}

const POLICIES = ['allkeys-lru', 'allkeys-random', 'volatile-ttl', 'volatile-random'];

test.each(POLICIES.flatMap((policy) => [0.1, 0.99, 1].map((share) => [policy, share])))(
  '%s evicts all but the blessed keys, whose share is %d',
  (policy, share) => {
    const { keyspace, db, names } = scrambled(share);
    const evictor = new Evictor(keyspace, { lfuDecayMinutes: () => 1, samples: () => 5 });
    evictor.policy = policy;
    const evicted = [];
    for (let e = evictor.choose(); e !== 0; e = evictor.choose()) {
      evicted.push(String(db.keyName(e)));
      keyspace.evict(db, e);
    }
    const takesAll = policy.startsWith('allkeys');
    expect(evicted.sort()).toEqual(names((key) => !key.isBlessed && (key.hasTtl || takesAll)));
    expect(recount(keyspace).faults).toEqual([]);
  },
);

test('a scan finds every blessed key while entries are renumbered', () => {
  const { keyspace, db, names } = scrambled(0.05);
  for (let e = 1; e < db.dict.entryTop; e++)
    if (db.dict.isUsed(e) && !db.isBlessed(e)) db.remove(e);
  db.dict.entryTable.beginCompaction();
  const seen = new Set();
  let cursor = 0;
  do {
    const found = [];
    cursor = db.content.blessed.scan(cursor, 3, found);
    for (const e of found) seen.add(String(db.keyName(e)));
    db.content.compactEntries(200);
  } while (cursor !== 0);
  expect(db.dict.entryTop).toBe(db.size + 1);
  expect([...seen].sort()).toEqual(names((key) => key.isBlessed));
  expect(recount(keyspace).faults).toEqual([]);
  for (let e = db.size; e > 0; e--) db.remove(e);
  expect([db.content.blessed, db.content.objectBytes]).toEqual([undefined, 0]);
});
