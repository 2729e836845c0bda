import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { keySlot } from '../../src/keyspace/key-slot.js';
import { Keyspace } from '../../src/keyspace/keyspace.js';

const TAGS = ['a', 'b', 'c'];
const step = fc.record({
  action: fc.constantFrom('add', 'add', 'add', 'remove', 'remove', 'close gaps', 'clear'),
  tag: fc.constantFrom(...TAGS),
  from: fc.nat(30),
  count: fc.oneof(
    { weight: 60, arbitrary: fc.nat(30) },
    { weight: 1, arbitrary: fc.constant(17_000) },
  ),
});

test('the hash slot index lists the keys of each slot through adds, deletes and compaction', async () => {
  const property = fc.property(fc.array(step, { maxLength: 20, size: 'max' }), (steps) => {
    const keyspace = new Keyspace({ databases: 1, random: () => 0.5, indexesSlots: true });
    const db = keyspace.databases[0]!;
    const model = new Set<string>();
    for (const { action, count, from, tag } of steps) {
      if (action === 'clear') {
        db.clear();
        model.clear();
      } else if (action === 'close gaps') {
        db.dict.entryTable.beginCompaction();
        while (db.content.compactEntries(100));
      }
      for (let i = from; i < from + count; i++) {
        const key = Buffer.from(`{${tag}}${i}`);
        const e = db.find(key, 0, key.length, 0);
        if (action === 'remove' && model.delete(String(key))) db.remove(e);
        if (action !== 'add' || e !== 0) continue;
        db.addString(key, 0, key.length, 0, key, 0, 1);
        model.add(String(key));
      }
    }
    for (const tag of TAGS) {
      const slot = keySlot(Buffer.from(tag), 0, 1);
      const keys: string[] = [];
      for (let e = db.slotIndex.first(slot); e !== 0; e = db.slotIndex.next(e))
        keys.push(String(db.keyName(e)));
      expect(keys.sort().join()).toBe(
        [...model]
          .filter((key) => key[1] === tag)
          .sort()
          .join(),
      );
      expect(db.slotIndex.count(slot)).toBe(keys.length);
    }
    expect(keyspace.meter.usedBytes).toBe(keyspace.usedBytes);
  });
  await fc.assert(property, { seed: 25, numRuns: 50 });
});
