// @slow
/** Hashes of every encoding against a Map, with field TTLs and checked memory. */

import { equal } from 'node:assert/strict';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Database } from '../../../src/keyspace/database.js';
import { expireFieldsIn } from '../../../src/keyspace/hash/expire-fields.js';
import { HashFields } from '../../../src/keyspace/hash/hash-fields.js';
import { copyKey, moveKey } from '../../../src/keyspace/key-transfer.js';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { encodingName, Kind } from '../../../src/keyspace/kinds.js';
import { WIDE_MAX_BYTES, WIDE_MAX_MEMBERS } from '../../../src/keyspace/wide-limits.js';

const NOW = 1_700_000_000_000;

interface Expected {
  value: string;
  expiresAt: number;
}

function bytes(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

/** The hashes of one keyspace, beside Maps with their expected contents. */
class Model {
  readonly keyspace = new Keyspace({ databases: 2, random: Math.random, debugArena: true });
  readonly fields = new HashFields();
  readonly expected = new Map<string, Map<string, Expected>>();

  /** @param first the value of an initial field `first` in every hash; empty for none */
  constructor(
    entries: number,
    value: number,
    readonly first = '',
  ) {
    this.keyspace.limits.hashMaxListpackEntries = entries;
    this.keyspace.limits.hashMaxListpackValue = value;
  }

  /** The database of a key: those in capitals are in the second one. */
  db(key: string): Database {
    return this.keyspace.databases[key === key.toLowerCase() ? 0 : 1]!;
  }

  entry(key: string): number {
    return this.db(key).find(bytes(key), 0, key.length, 0);
  }

  open(key: string): HashFields {
    return this.fields.open(this.db(key), this.entry(key));
  }

  find(field: string): boolean {
    // The field lies somewhere in a bigger buffer, as it does in a request.
    return this.fields.find(bytes(`xx${field}yy`), 2, field.length);
  }

  hash(key: string): Map<string, Expected> {
    const hash = this.expected.get(key) ?? new Map<string, Expected>();
    this.expected.set(key, hash);
    return hash;
  }

  set(key: string, field: string, value: string, keepsTtl = false): void {
    const db = this.db(key);
    const { fields, first } = this;
    if (this.entry(key) === 0 && first !== '' && field !== 'first') this.set(key, 'first', first);
    const e = this.entry(key);
    if (e === 0) fields.begin(db);
    else fields.open(db, e);
    const f = bytes(field);
    const v = bytes(value);
    const isNew = keepsTtl
      ? fields.update(f, 0, f.length, v, 0, v.length)
      : fields.set(f, 0, f.length, v, 0, v.length);
    if (e === 0) this.keep(key);
    else fields.commitChanges();
    const hash = this.hash(key);
    expect(isNew).toBe(!hash.has(field));
    const expiresAt = keepsTtl ? (hash.get(field)?.expiresAt ?? 0) : 0;
    hash.set(field, { value, expiresAt });
  }

  remove(key: string, field: string): void {
    if (this.entry(key) === 0) return;
    const { fields } = this;
    this.open(key);
    expect(this.find(field)).toBe(this.hash(key).delete(field));
    if (fields.place === 0) return;
    fields.remove();
    if (fields.count === 0) this.removeKey(key);
    else fields.commitChanges();
  }

  setFieldExpiry(key: string, field: string, expiresAt: number): void {
    if (this.entry(key) === 0) return;
    const { fields } = this;
    this.open(key);
    fields.allowFieldTtls();
    if (!this.find(field)) return;
    fields.setFieldExpiry(expiresAt);
    fields.commitChanges();
    this.hash(key).get(field)!.expiresAt = expiresAt;
  }

  copy(key: string, to: string): void {
    if (this.entry(key) === 0 || this.entry(to) !== 0) return;
    copyKey(this.db(key), this.entry(key), this.db(to), bytes(to));
    const copy = [...this.hash(key)].map(([f, v]) => [f, { ...v }] as const);
    this.expected.set(to, new Map(copy));
  }

  move(key: string, to: string): void {
    if (this.entry(key) === 0 || this.entry(to) !== 0) return;
    moveKey(this.db(key), this.entry(key), this.db(to), bytes(to));
    this.expected.set(to, this.hash(key));
    this.expected.delete(key);
  }

  removeKey(key: string): void {
    const e = this.entry(key);
    if (e !== 0) this.db(key).remove(e);
    this.expected.delete(key);
  }

  /** Asserts that every hash matches its Map. */
  check(): void {
    for (const [key, hash] of this.expected) {
      if (hash.size === 0) {
        equal(this.entry(key), 0);
        continue;
      }
      const fields = this.open(key);
      expect(this.walked()).toEqual(new Map(hash));
      equal(fields.count, hash.size);
      const deadlines = [...hash.values()].map(({ expiresAt }) => expiresAt).filter((at) => at > 0);
      equal(fields.countExpired(NOW), deadlines.filter((at) => at < NOW).length);
      for (const [field, { value }] of hash) {
        equal(this.find(field), true);
        equal(textOf(fields.value, fields.valueOff, fields.valueLen), value);
      }
      equal(this.find('no such field'), false);
      if (fields.hasFieldTtls) {
        const earliest = Math.min(...deadlines, Number.POSITIVE_INFINITY);
        expect(this.db(key).content.fieldExpiry(this.entry(key))).toBeLessThanOrEqual(earliest);
      }
    }
    for (const db of this.keyspace.databases)
      equal(db.content.fieldExpires.size, this.scheduled(db));
  }

  /** Removes everything, and asserts that no memory is left in use. */
  clear(): void {
    for (const key of [...this.expected.keys()]) this.removeKey(key);
    for (const db of this.keyspace.databases) {
      expect(db.arena.leaks()).toEqual([]);
      expect([
        db.content.objectBytes,
        db.content.fieldExpires.size,
        db.content.objects.size,
      ]).toEqual([0, 0, 0]);
    }
  }

  private walked(): Map<string, Expected> {
    const { fields } = this;
    const found = new Map<string, Expected>();
    for (fields.rewind(); fields.next();) {
      const { value, valueOff, valueLen, expiresAt } = fields;
      const name = textOf(fields.field, fields.fieldOff, fields.fieldLen);
      found.set(name, { value: textOf(value, valueOff, valueLen), expiresAt });
    }
    return found;
  }

  /** Counts the hashes of the database that have field TTLs. */
  private scheduled(db: Database): number {
    let count = 0;
    for (const [key, hash] of this.expected) {
      if (this.db(key) !== db) continue;
      if ([...hash.values()].some(({ expiresAt }) => expiresAt > 0)) count++;
    }
    return count;
  }

  private keep(key: string): void {
    const { fields } = this;
    const db = this.db(key);
    const name = bytes(key);
    if (fields.table !== undefined) {
      db.addObjectKey(name, 0, name.length, 0, fields.kind, fields.table);
    } else {
      const { buf, off, len } = fields.begun.range;
      db.addRaw(name, 0, name.length, 0, fields.kind, buf, off, len);
    }
  }
}

function textOf(buf: Uint8Array, off: number, len: number): string {
  return Buffer.from(buf.subarray(off, off + len)).toString('latin1');
}

const key = fc.constantFrom('a', 'b', 'A', 'B');
const field = fc.oneof(
  fc.constantFrom('f', 'g', 'h', 'i', '1', '2', '300', '-5000', '', 'a longer field'),
  fc.nat(30).map((n) => `f${n}`),
);
const value = fc.oneof(
  fc.string({ maxLength: 4 }),
  fc.integer().map(String),
  fc.constantFrom('x'.repeat(20), 'y'.repeat(200)),
);
const expiresAt = fc.oneof(
  fc.constant(0),
  fc.integer({ min: -5, max: 5 }).map((delta) => NOW + delta),
  fc.constant(2 ** 46 - 1),
);

type Step = (model: Model) => void;
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.tuple(key, field, value, fc.boolean()).map(
      ([k, f, v, keeps]) =>
        (m: Model) =>
          m.set(k, f, v, keeps),
    ),
  },
  {
    weight: 3,
    arbitrary: fc.tuple(key, field).map(
      ([k, f]) =>
        (m: Model) =>
          m.remove(k, f),
    ),
  },
  {
    weight: 6,
    arbitrary: fc.tuple(key, field, expiresAt).map(([k, f, at]) => (m: Model) => {
      m.setFieldExpiry(k, f, at);
    }),
  },
  {
    weight: 1,
    arbitrary: fc.tuple(key, key).map(
      ([k, to]) =>
        (m: Model) =>
          m.copy(k, to),
    ),
  },
  {
    weight: 1,
    arbitrary: fc.tuple(key, key).map(
      ([k, to]) =>
        (m: Model) =>
          m.move(k, to),
    ),
  },
  { weight: 1, arbitrary: key.map((k) => (m: Model) => m.removeKey(k)) },
);

describe('a hash', () => {
  it.each([
    ['a listpack', 1000, 1000, ''],
    ['a hash table in name only', 0, 0, ''],
    ['a table', 0, 0, 'x'.repeat(5000)],
    ['a listpack that becomes a table in name', 6, 16, ''],
    ['a listpack that becomes a table', 6, 5000, 'x'.repeat(4000)],
  ])(
    'as %s holds what a Map would, including field TTLs',
    async (_name, entries, longest, first) => {
      await fc.assert(
        fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
          const model = new Model(entries, longest, first);
          for (const each of steps) each(model);
          model.check();
          model.clear();
        }),
        { numRuns: 80 },
      );
    },
  );

  it('reports its encoding as Redis 7.4 does', () => {
    const model = new Model(2, 10);
    const encoding = (k: string) => encodingName(model.db(k).kind(model.entry(k)));
    model.set('a', 'f', '1');
    expect(encoding('a')).toBe('listpack');
    model.setFieldExpiry('a', 'f', NOW + 5);
    expect(encoding('a')).toBe('listpackex');
    model.setFieldExpiry('a', 'f', 0);
    expect(encoding('a')).toBe('listpackex');
    model.set('a', 'g', 'longer than ten bytes');
    expect(encoding('a')).toBe('hashtable');
    model.set('b', 'f', '1');
    model.set('b', 'g', '1');
    expect(encoding('b')).toBe('listpack');
    model.set('b', 'h', '1');
    expect(encoding('b')).toBe('hashtable');
    model.check();
    model.clear();
  });

  it('compacts its entries after losing nearly all of its fields', () => {
    const model = new Model(16, 64);
    for (let i = 0; i < 20_000; i++) model.set('a', `f${i}`, `v${i}`);
    for (let i = 0; i < 20_000; i++) if (i % 1000 !== 0) model.remove('a', `f${i}`);
    for (let i = 0; i < 5; i++) model.setFieldExpiry('a', `f${i * 1000}`, NOW + i);
    const { dict } = model.open('a').table!;
    expect(dict.entryTop).toBeLessThan(4096);
    model.check();
    model.clear();
  });

  it('of many fields keeps them and their TTLs as a copy or in another database', () => {
    const model = new Model(16, 64);
    for (let i = 0; i < 4106; i++) model.set('a', `f${i}`, `v${i}`);
    for (let i = 0; i < 3000; i++) model.setFieldExpiry('a', `f${i}`, NOW - 1500 + i);
    model.copy('a', 'b');
    model.move('a', 'A');
    for (let i = 0; i < 4096; i++) model.remove('b', `f${i}`);
    expect(model.db('b').arena.usedBytes).toBeGreaterThan(0);
    model.check();
    model.clear();
  });

  it('picks each field with equal probability', () => {
    for (const first of ['v', 'v'.repeat(WIDE_MAX_BYTES)]) {
      const model = new Model(100, 64, first);
      for (let i = 0; i < 19; i++) model.set('a', `f${i}`, 'v');
      const fields = model.open('a');
      const drawn = new Map<number, number>();
      for (let i = 0; i < 20_000; i++) {
        const place = fields.randomPlace(Math.random);
        drawn.set(place, (drawn.get(place) ?? 0) + 1);
      }
      expect(drawn.size).toBe(20);
      for (const times of drawn.values()) expect(Math.abs(times - 1000)).toBeLessThan(250);
    }
  });
});

describe('expired hash fields', () => {
  it.each([
    ['listpacks', 1000, 'v'],
    ['tables', 0, 'v'.repeat(WIDE_MAX_BYTES)],
  ])('in %s are removed by the expire cycle, and other fields are not', (_name, entries, first) => {
    const model = new Model(entries, 64, first);
    for (let k = 0; k < 200; k++) {
      for (let f = 0; f < 5; f++) {
        model.set(`key${k}`, `f${f}`, 'v');
        model.setFieldExpiry(`key${k}`, `f${f}`, f < k % 6 ? NOW - k : f === 4 ? 0 : NOW + k);
      }
    }
    const { keyspace } = model;
    const db = keyspace.databases[0]!;
    expect(expireFieldsIn(keyspace, db, NOW, () => 0, 1)).toBe(true);
    for (const hash of model.expected.values()) {
      for (const [field, { expiresAt }] of hash) {
        if (expiresAt !== 0 && expiresAt < NOW) hash.delete(field);
      }
    }
    model.check();
    expect(db.content.fieldExpires.earliest()).toBeGreaterThanOrEqual(NOW);
    model.clear();
  });

  it('of one big hash are removed incrementally, and the key with the last of them', () => {
    const model = new Model(0, 64);
    for (let f = 0; f < 5000; f++) {
      model.set('a', `f${f}`, 'v');
      model.setFieldExpiry('a', `f${f}`, NOW - 1 - (f % 7));
    }
    const { keyspace } = model;
    const db = keyspace.databases[0]!;
    let time = 0;
    let goes = 1;
    while (!expireFieldsIn(keyspace, db, NOW, () => time++, time + 10)) goes++;
    expect(goes).toBeGreaterThan(5);
    expect(keyspace.expiredFields).toBe(5000);
    expect([db.size, db.content.fieldExpires.size]).toEqual([0, 0]);
  });
});

describe('a hash that Redis would encode as hashtable', () => {
  const big = 'v'.repeat(100);

  it('is stored as a listpack while it is small', () => {
    const model = new Model(512, 64);
    for (let i = 0; i < 30; i++) model.set('a', `f${i}`, big);
    expect(model.db('a').kind(model.entry('a'))).toBe(Kind.HashWide);
    expect(encodingName(Kind.HashWide)).toBe('hashtable');
    for (let i = 30; i <= WIDE_MAX_MEMBERS; i++) model.set('a', `f${i}`, big);
    expect(model.db('a').kind(model.entry('a'))).toBe(Kind.HashDict);
    model.check();
    model.clear();
  });

  it('stays a listpack with field TTLs, up to the same limit', () => {
    const model = new Model(512, 64);
    model.set('a', 'f', big);
    model.setFieldExpiry('a', 'f', NOW + 1);
    for (let i = 1; i <= WIDE_MAX_MEMBERS; i++) {
      expect(model.db('a').kind(model.entry('a'))).toBe(Kind.HashWideEx);
      model.check();
      model.set('a', `f${i}`, big);
      if (i % 2 === 0) model.setFieldExpiry('a', `f${i}`, NOW + 100 - i);
    }
    expect(model.db('a').kind(model.entry('a'))).toBe(Kind.HashDictEx);
    for (let i = 0; i <= WIDE_MAX_MEMBERS; i++) model.set('b', `f${i}`, big);
    model.setFieldExpiry('b', 'f0', NOW + 1);
    expect(model.db('b').kind(model.entry('b'))).toBe(Kind.HashDictEx);
    model.check();
    model.clear();
  });

  it('takes less memory than a real hash table', () => {
    const used = ['', 'x'.repeat(WIDE_MAX_BYTES)].map((first) => {
      const model = new Model(512, 64, first);
      for (let i = 0; i < 5; i++) model.set('a', `f${i}`, big);
      const db = model.db('a');
      const { length } = first;
      return db.arena.usedBytes + db.content.objectBytes - length;
    });
    expect(used[0]).toBeLessThan(0.9 * used[1]!);
  });
});
