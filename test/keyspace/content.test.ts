/** A database's content: what a flush does with it, and the misuse that it detects. */
import { expect, test } from 'vitest';
import { EntryMarks } from '../../src/datastructs/entry-marks.js';
import type { Database } from '../../src/keyspace/database.js';
import { Keyspace } from '../../src/keyspace/keyspace.js';
import { Kind } from '../../src/keyspace/kinds.js';
import { beginLoan } from '../../src/keyspace/loans.js';

/** Entry 1 is a large string, and entries 2 and 3 have field TTLs. */
function filled() {
  const { databases, meter } = new Keyspace({ databases: 1, random: () => 0.5 });
  const [db] = databases;
  const emptyBytes = meter.usedBytes;
  db.addString(Buffer.of(1), 0, 1, 0, Buffer.alloc(70_000), 0, 70_000);
  for (const e of [2, 3]) {
    db.addRaw(Buffer.of(e), 0, 1, 0, Kind.HashListpackEx, Buffer.alloc(4, 0xff), 0, 4);
    db.content.setFieldExpiry(e, 1000);
  }
  return { db, emptyBytes, meter };
}

test('a flush gives the whole content to a snapshot, where it is no longer metered', () => {
  const { db, emptyBytes, meter } = filled();
  const { content } = db;
  let twin: Database;
  db.cut = { detached: (to) => (twin = to) } as never;
  db.clear();
  expect(twin.content).toBe(content);
  expect([db.size, twin.size, meter.usedBytes]).toEqual([0, 3, emptyBytes]);
  twin.remove(1);
  expect(meter.usedBytes).toBe(emptyBytes);
});

const VIOLATIONS: Record<string, (db: Database) => void> = {
  'an entry is in its bucket': ({ dict }) => {
    dict.table.fill(0);
    dict.remove(1);
  },
  'entries keep their numbers during a walk': ({ content, dict }) => {
    dict.entryTable.beginWalk(new EntryMarks(dict.entryTop));
    content.compactEntries(1);
  },
  'an object ID is freed once': (db) => {
    db.remove(1);
    db.content.objects.remove(0);
  },
  'a key frees its own expiry slot': (db) => {
    db.content.setFieldSlot(3, 0);
    db.remove(3);
  },
  'discarded content is not metered': (db) => db.content.discard(),
  'a lent value keeps its key': (db) => {
    beginLoan(db.objectOf(1) as never, { lender: db, holder: db, key: Buffer.of(9) });
    db.clear();
    db.discarded.freeRemains();
  },
};

test.each(Object.keys(VIOLATIONS))('it is asserted that %s', (rule) => {
  expect(() => VIOLATIONS[rule](filled().db)).toThrow(rule);
});
