/** Sorted sets of both encodings against a sorted array; encodings, copies, memory. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SipHasher } from '../../../src/datastructs/hashing/siphash.js';
import { Listpack } from '../../../src/datastructs/listpack.js';
import { HeapBytes } from '../../../src/datastructs/memory/byte-store.js';
import { Database } from '../../../src/keyspace/database.js';
import { EncodingLimits } from '../../../src/keyspace/encoding-limits.js';
import { copyKey, moveKey } from '../../../src/keyspace/key-transfer.js';
import { Kind } from '../../../src/keyspace/kinds.js';
import { WIDE_MAX_BYTES, WIDE_MAX_MEMBERS } from '../../../src/keyspace/wide-limits.js';
import { ZsetReader, ZsetWriter } from '../../../src/keyspace/zset/open.js';
import { ScoreTable } from '../../../src/keyspace/zset/score-table.js';
import {
  type MemberBound,
  MemberRange,
  ScoreRange,
  type Zset,
} from '../../../src/keyspace/zset/zset.js';
import { ZsetListpack } from '../../../src/keyspace/zset/zset-listpack.js';
import type { ZsetSkiplist } from '../../../src/keyspace/zset/zset-skiplist.js';

const hasher = new SipHasher(3, 4);
const KEY = Buffer.from('key');

function database(entries = 128): Database {
  const limits = new EncodingLimits();
  limits.zsetMaxListpackEntries = entries;
  return new Database(0, hasher, limits, { debugArena: true });
}

interface Pair {
  member: string;
  score: number;
}

/** A key with a sorted set, beside an array with its expected contents. */
class Model {
  readonly writer = new ZsetWriter();
  readonly db: Database;
  expected: Pair[] = [];
  entry: number;

  constructor(db: Database) {
    this.db = db;
    this.writer.begin(db, db.limits.zsetMaxListpackEntries === 0 ? WIDE_MAX_MEMBERS + 1 : 0, 0);
    const { object } = this.writer;
    const { buf, off, len } = this.writer.bytes.range;
    this.entry =
      object === undefined
        ? db.addRaw(KEY, 0, KEY.length, 0, Kind.ZsetListpack, buf, off, len)
        : db.addObjectKey(KEY, 0, KEY.length, 0, Kind.ZsetSkiplist, object);
  }

  open(): Zset {
    return this.writer.open(this.db, this.entry);
  }

  set(member: string, score: number): void {
    const zset = this.open();
    const bytes = Buffer.from(`<${member}>`, 'latin1');
    const p = zset.find(bytes, 1, member.length);
    if (p === 0) this.writer.add(bytes, 1, member.length, score);
    else zset.setScore(p, bytes, 1, member.length, score);
    this.writer.commitChanges();
    this.expected = this.expected.filter((pair) => pair.member !== member);
    this.expected.push({ member, score });
    this.expected.sort(comparePairs);
  }

  remove(member: string): void {
    const p = find(this.open(), member);
    if (p !== 0) this.writer.zset.remove(p);
    this.writer.commitChanges();
    this.expected = this.expected.filter((pair) => pair.member !== member);
  }

  removeRange(rank: number, count: number): void {
    const zset = this.open();
    const from = Math.min(rank, zset.size);
    const n = Math.min(count, zset.size - from);
    if (n > 0) zset.removeRange(from, n);
    this.writer.commitChanges();
    this.expected.splice(from, n);
  }

  check(): void {
    const zset = new ZsetReader().open(this.db, this.entry);
    expect(content(zset)).toEqual(this.expected);
    expect(zset.size).toBe(this.expected.length);
    const backwards: Pair[] = [];
    for (let p = zset.last(); p !== 0; p = zset.prev(p)) backwards.push(pairAt(zset, p));
    expect(backwards.reverse()).toEqual(this.expected);
    this.expected.forEach(({ member }, rank) => {
      const p = find(zset, member);
      expect(zset.rank(p)).toBe(rank);
      expect(zset.at(rank)).toBe(p);
    });
    expect([zset.at(-1), zset.at(zset.size), find(zset, 'absent')]).toEqual([0, 0, 0]);
  }
}

function find(zset: Zset, member: string): number {
  const bytes = Buffer.from(member, 'latin1');
  return zset.find(bytes, 0, bytes.length);
}

function pairAt(zset: Zset, p: number): Pair {
  const score = zset.score(p);
  zset.read(p);
  const member = Buffer.from(zset.buf.subarray(zset.off, zset.off + zset.len)).toString('latin1');
  return { member, score };
}

function content(zset: Zset): Pair[] {
  const pairs: Pair[] = [];
  for (let p = zset.first(); p !== 0; p = zset.next(p)) pairs.push(pairAt(zset, p));
  return pairs;
}

/** The members that `selectScores` or `selectMembers` selected, in that direction. */
function selected(zset: Zset, reversed: boolean): string[] {
  const members: string[] = [];
  let p = zset.from;
  for (let left = zset.count; left > 0; left--) {
    members.push(pairAt(zset, p).member);
    p = reversed ? zset.prev(p) : zset.next(p);
  }
  return members;
}

function comparePairs(a: Pair, b: Pair): number {
  if (a.score !== b.score) return a.score < b.score ? -1 : 1;
  return compareText(a.member, b.member);
}

function compareText(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a, 'latin1'), Buffer.from(b, 'latin1'));
}

const members = fc.oneof(
  fc.integer({ min: 0, max: 30 }).map((n) => `m${n}`),
  fc.constantFrom('', '0', '-7', '12345678901234567890', '\0', '\xff', 'm1\0', 'z'.repeat(60)),
);
const scores = fc.oneof(
  fc.integer({ min: -3, max: 3 }),
  fc.constantFrom(-Infinity, Infinity, 0.5, 0.1, -1e300, 2 ** 53, 2 ** 62, 123456.789, 5e-324),
);
const pairs = fc.array(fc.record({ member: members, score: scores }), { maxLength: 50 });
const steps = fc.array(
  fc.oneof(
    fc.record({ op: fc.constant('set' as const), member: members, score: scores }),
    fc.record({ op: fc.constant('remove' as const), member: members }),
    fc.record({ op: fc.constant('range' as const), rank: fc.nat(15), count: fc.nat(5) }),
  ),
  { maxLength: 60 },
);
const bounds: fc.Arbitrary<MemberBound> = fc.record({
  infinite: fc.constantFrom(0 as const, 0 as const, 0 as const, -1 as const, 1 as const),
  bytes: members.map((member) => Buffer.from(member, 'latin1')),
  exclusive: fc.boolean(),
});

describe.each([
  ['listpack', 128],
  ['skiplist that was one from the start', 0],
  ['listpack that grows to a skiplist', 8],
  ['listpack that reports skiplist before it grows to one', 1],
])('a sorted set as a %s', (_name, entries) => {
  it('keeps members in order, both ways and by rank, through any changes', async () => {
    await fc.assert(
      fc.property(steps, (list) => {
        const model = new Model(database(entries));
        for (const step of list) {
          if (step.op === 'set') model.set(step.member, step.score);
          else if (step.op === 'remove') model.remove(step.member);
          else model.removeRange(step.rank, step.count);
        }
        model.check();
      }),
      { numRuns: 80 },
    );
  });

  it('selects score ranges in both directions', async () => {
    const flags = fc.tuple(fc.boolean(), fc.boolean(), fc.boolean());
    await fc.assert(
      fc.property(pairs, scores, scores, flags, (list, min, max, [minEx, maxEx, reversed]) => {
        const model = new Model(database(entries));
        for (const { member, score } of list) model.set(member, score);
        const zset = model.open();
        zset.selectScores(new ScoreRange(min, max, minEx, maxEx), reversed);
        const inRange = model.expected.filter(
          ({ score }) =>
            (minEx ? score > min : score >= min) && (maxEx ? score < max : score <= max),
        );
        const names = inRange.map(({ member }) => member);
        expect(selected(zset, reversed)).toEqual(reversed ? names.reverse() : names);
      }),
      { numRuns: 80 },
    );
  });

  it('selects lexicographic ranges in both directions', async () => {
    const list = fc.array(members, { maxLength: 40 });
    await fc.assert(
      fc.property(list, bounds, bounds, fc.boolean(), (names, min, max, reversed) => {
        const model = new Model(database(entries));
        for (const member of names) model.set(member, 0);
        const zset = model.open();
        zset.selectMembers(new MemberRange(min, max), reversed);
        const inRange = model.expected
          .map(({ member }) => member)
          .filter((member) => isBehind(member, min) && isBefore(member, max));
        expect(selected(zset, reversed)).toEqual(reversed ? inRange.reverse() : inRange);
      }),
      { numRuns: 80 },
    );
  });

  it('is copied and moved with its key', () => {
    const model = new Model(database(entries));
    for (let i = 0; i < 40; i++) model.set(`m${i}`, (i * 7) % 11);
    const other = database(entries);
    const copied = copyKey(model.db, model.entry, other, KEY);
    expect(content(new ZsetReader().open(other, copied))).toEqual(model.expected);
    other.remove(copied);
    const moved = moveKey(model.db, model.entry, other, KEY);
    expect(content(new ZsetReader().open(other, moved))).toEqual(model.expected);
    expect(model.db.arena.usedBytes).toBe(0);
    other.remove(moved);
    expect(other.arena.usedBytes).toBe(0);
    expect(other.content.objectBytes).toBe(0);
  });
});

function isBehind(member: string, { infinite, bytes, exclusive }: MemberBound): boolean {
  if (infinite !== 0) return infinite < 0;
  const order = compareText(member, Buffer.from(bytes).toString('latin1'));
  return order > 0 || (order === 0 && !exclusive);
}

function isBefore(member: string, { infinite, bytes, exclusive }: MemberBound): boolean {
  if (infinite !== 0) return infinite > 0;
  const order = compareText(member, Buffer.from(bytes).toString('latin1'));
  return order < 0 || (order === 0 && !exclusive);
}

describe('the listpack of a sorted set', () => {
  it('alternates members and scores, with integers encoded as integers and the rest as strings', () => {
    const heap = new HeapBytes();
    Listpack.init(heap);
    const zset = new ZsetListpack(heap);
    for (const [member, score] of [
      ['c', 2 ** 62],
      ['a', -0],
      ['12', 0.1],
      ['b', 3],
      ['d', 1e20],
      ['e', -Infinity],
    ] as const) {
      zset.add(Buffer.from(member), 0, member.length, score);
    }
    const lp = new Listpack(heap);
    const elements: string[] = [];
    for (let p = lp.first(); p !== 0; p = lp.next(p)) {
      lp.read(p);
      const text = Buffer.from(lp.buf.subarray(lp.off, lp.off + lp.len)).toString();
      elements.push(lp.isInteger(p) ? `#${text}` : text);
    }
    const inOrder = ['e', '-inf', 'a', '#0', '#12', '0.1', 'b', '#3'];
    expect(elements).toEqual([...inOrder, 'c', '#4611686018427387904', 'd', '1e+20']);
  });
});

describe('the encoding of a sorted set', () => {
  it('becomes a skiplist with a member too many or too long, and stays one', () => {
    const model = new Model(database(4));
    for (let i = 0; i < 4; i++) model.set(`m${i}`, i);
    expect(model.db.kind(model.entry)).toBe(Kind.ZsetListpack);
    model.set('m4', 4);
    expect(model.db.kind(model.entry)).toBe(Kind.ZsetWide);
    model.removeRange(0, 4);
    expect(model.db.kind(model.entry)).toBe(Kind.ZsetWide);
    for (let i = 1; i < WIDE_MAX_MEMBERS; i++) model.set(`n${i}`, i);
    expect(model.db.kind(model.entry)).toBe(Kind.ZsetWide);
    model.set('last', 0);
    expect(model.db.kind(model.entry)).toBe(Kind.ZsetSkiplist);
    model.removeRange(0, WIDE_MAX_MEMBERS);
    expect(model.db.kind(model.entry)).toBe(Kind.ZsetSkiplist);
    model.check();

    const long = new Model(database(4));
    long.set('x'.repeat(64), 1);
    expect(long.db.kind(long.entry)).toBe(Kind.ZsetListpack);
    long.set('x'.repeat(65), 1);
    expect(long.db.kind(long.entry)).toBe(Kind.ZsetWide);
    long.set('x'.repeat(WIDE_MAX_BYTES - 100), 1);
    expect(long.db.kind(long.entry)).toBe(Kind.ZsetSkiplist);
    long.check();
  });

  it('preserves long members and the sign of zero while it is packed, and beyond', async () => {
    const member = fc.tuple(fc.nat(11), fc.constantFrom(65, 130, 12_000));
    const score = fc.oneof(scores, fc.constant(-0));
    const changes = fc.array(fc.tuple(member, score, fc.nat(4)), { maxLength: 25 });
    const kinds = new Set<number>();
    await fc.assert(
      fc.property(changes, (list) => {
        const model = new Model(database());
        for (const [[n, length], score, action] of list) {
          const name = `${n}`.padEnd(length, '.');
          if (action === 0) model.remove(name);
          else model.set(name, score);
        }
        model.check();
        const { db, entry } = model;
        kinds.add(db.kind(entry));
        db.remove(entry);
        expect([db.content.objectBytes, db.arena.leaks()]).toEqual([0, []]);
      }),
      { numRuns: 60, seed: 5 },
    );
    expect([...kinds]).toEqual(expect.arrayContaining([Kind.ZsetWide, Kind.ZsetSkiplist]));
  });

  it('keeps the TTL when it changes', () => {
    const model = new Model(database(2));
    model.set('a', 1);
    model.db.setExpiry(model.entry, 5000);
    for (let i = 0; i < WIDE_MAX_MEMBERS; i++) model.set(`m${i}`, i);
    expect(model.db.kind(model.entry)).toBe(Kind.ZsetSkiplist);
    expect(model.db.expiry(model.entry)).toBe(5000);
    model.check();
  });
});

describe('the memory of a big sorted set', () => {
  it('is in the arena with its tables, and is freed with it', () => {
    const model = new Model(database());
    const zset = fill(model, 5000);
    expect(zset.memoryBytes).toBeLessThan(2000);
    expect(model.db.arena.usedBytes - zset.sharedBytes).toBe(model.db.dict.blockBytes);
    expect(model.db.content.objectBytes).toBe(zset.memoryBytes);
    model.db.remove(model.entry);
    expect(model.db.arena.usedBytes).toBe(0);
    expect(model.db.content.objectBytes).toBe(0);
  });

  it('is counted with the database', () => {
    const model = new Model(database());
    const zset = fill(model, 1000);
    const { db } = model;
    expect(db.content.objectBytes).toBe(zset.memoryBytes);
    zset.removeRange(0, 990);
    db.content.updateMemory(zset);
    expect(db.content.objectBytes).toBe(zset.memoryBytes);
  });
});

/** Adds members until the sorted set, a skiplist, has `size` of them. */
function fill(model: Model, size: number): ZsetSkiplist {
  const zset = model.open();
  for (let i = zset.size; i < size; i++) {
    const bytes = Buffer.from(`member:${i}`);
    model.writer.add(bytes, 0, bytes.length, (i * 7919) % 1000);
  }
  model.writer.commitChanges();
  return model.writer.zset as ZsetSkiplist;
}

describe('a score table', () => {
  it('finds and sorts its members as it grows, and again after it was cleared', () => {
    const { hasher } = database();
    const table = new ScoreTable();
    // Like a listpack, this formats all integers in one buffer.
    const digits = Buffer.alloc(20);
    for (const count of [5000, 300, 3]) {
      const members = Array.from({ length: count }, (_, i) => (i % 3 ? `${i}` : `m${i}`));
      for (const isNew of [true, false]) {
        const numbers = members.map((member, i) => {
          const buf = i % 3 ? digits : Buffer.alloc(20);
          const len = buf.write(member);
          const n = table.find(buf, 0, len, hasher.hash(buf, 0, len));
          if (n < 0) table.add(buf, 0, len, i % 7, hasher.hash(buf, 0, len));
          return n;
        });
        expect(numbers).toEqual(members.map((_, i) => (isNew ? -1 : i)));
      }
      expect(table.longest).toBe(`m${count - 1}`.length);
      expect([...table.sorted().subarray(0, table.size)]).toEqual(
        [...members.keys()].sort(
          (a, b) => (a % 7) - (b % 7) || (members[a]! < members[b]! ? -1 : 1),
        ),
      );
      table.clear();
    }
  });
});
