import { equal, notEqual } from 'node:assert/strict';
import { beforeEach, describe, expect, it } from 'vitest';
import { SEGMENT_BYTES } from '../../../src/datastructs/memory/arena.js';
import type { Database } from '../../../src/keyspace/database.js';
import { Defragmenter } from '../../../src/keyspace/defrag/defragmenter.js';
import { chooseSegments } from '../../../src/keyspace/defrag/sparse-segments.js';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { Kind } from '../../../src/keyspace/kinds.js';
import { KeySet } from '../../../src/keyspace/set/key-set.js';
import { Random } from '../../differential/random.js';
import { recount } from '../../support/recount.js';

const SETTINGS = {
  isOn: true,
  ignoreBytes: 1024 * 1024,
  lowerPercent: 10,
  upperPercent: 100,
  minEffort: 1,
  maxEffort: 25,
};

let keyspace: Keyspace;
let db: Database;
let random: Random;
let pending: (() => void)[];
let micros: number;
let isHeld: boolean;
let settings: typeof SETTINGS;

beforeEach(() => {
  random = new Random(7);
  keyspace = new Keyspace({ databases: 2, random: () => random.fraction(), debugArena: false });
  db = keyspace.databases[0]!;
  pending = [];
  micros = 0;
  isHeld = false;
  settings = SETTINGS;
});

function make(): Defragmenter {
  return new Defragmenter({
    keyspace,
    settings: () => settings,
    micros: () => (micros += 10),
    isHeld: () => isHeld,
    later: (go) => pending.push(go),
  });
}

/** Runs deferred work until none is left. @param between is called after each slice */
function runAll(between: () => void = () => {}): void {
  for (let go = pending.shift(); go !== undefined; go = pending.shift()) {
    go();
    between();
  }
}

function giveBack(): void {
  while (db.trim(() => {}));
}

function textOf(i: number): Buffer {
  return Buffer.from(`value ${i} `.repeat(1 + (i % 40)));
}

function put(i: number): number {
  const key = Buffer.from(`key:${i}`);
  const value = textOf(i);
  return db.addString(key, 0, key.length, 0, value, 0, value.length);
}

function entryOf(i: number): number {
  const key = Buffer.from(`key:${i}`);
  return db.find(key, 0, key.length, 0);
}

/**
 * Fills the database, some keys with a TTL, and deletes nine keys in ten. @returns the remaining
 * keys
 */
function fillAndThin(count: number): number[] {
  for (let i = 0; i < count; i++) {
    const e = put(i);
    if (i % 7 === 0) db.setExpiry(e, 1_000_000 + i);
  }
  const left: number[] = [];
  for (let i = 0; i < count; i++) {
    if (random.chance(0.1)) left.push(i);
    else db.remove(entryOf(i));
  }
  return left;
}

function expectThere(left: readonly number[]): void {
  expect(db.size).toBe(left.length);
  for (const i of left) {
    const e = entryOf(i);
    notEqual(e, 0);
    equal(db.stringBytes(e).equals(textOf(i)), true);
    equal(db.expiry(e), i % 7 === 0 ? 1_000_000 + i : -1);
  }
}

describe('active defragmentation', () => {
  it('reclaims the memory that deleting nine keys in ten has fragmented', () => {
    const left = fillAndThin(400_000);
    giveBack();
    const before = db.arena.capacityBytes;
    expect(before).toBeGreaterThan(db.arena.usedBytes * 5);
    const defragmenter = make();
    defragmenter.check();
    expect(defragmenter.effort).toBe(25);
    runAll();
    giveBack();
    expect(defragmenter.effort).toBe(0);
    expect(defragmenter.hits).toBeGreaterThan(10_000);
    // The capacity exceeds the used bytes by less than two segments.
    expect(db.arena.capacityBytes).toBeLessThan(db.arena.usedBytes + 2 * 32 * 1024 * 1024);
    expect(db.dict.entryTop).toBe(db.size + 1);
    expectThere(left);
  });

  it('works while keys are added and deleted', () => {
    const left = new Set(fillAndThin(120_000));
    settings = { ...SETTINGS, ignoreBytes: 1, lowerPercent: 0 };
    const defragmenter = make();
    defragmenter.check();
    let next = 1_000_000;
    runAll(() => {
      for (let k = 0; k < 3; k++) {
        put(next);
        if (next % 7 === 0) db.setExpiry(entryOf(next), 1_000_000 + next);
        left.add(next++);
      }
      const [first] = left;
      db.remove(entryOf(first!));
      left.delete(first!);
    });
    expectThere([...left]);
  });

  it('moves collections without changing their contents', () => {
    const set = new KeySet();
    const names: Buffer[] = [];
    fillAndThin(80_000);
    for (let i = 0; i < 50; i++) {
      const key = Buffer.from(`set:${i}`);
      names.push(key);
      db.addRaw(
        key,
        0,
        key.length,
        0,
        Kind.SetIntset,
        new Uint8Array([2, 0, 0, 0, 0, 0, 0, 0]),
        0,
        8,
      );
      const e = db.find(key, 0, key.length, 0);
      set.attach(db, e);
      for (let m = 0; m < 1000; m++) {
        const member = Buffer.from(`member ${m}`);
        set.add(member, 0, member.length, 0);
      }
    }
    settings = { ...SETTINGS, ignoreBytes: 1, lowerPercent: 0 };
    make().check();
    runAll();
    for (const key of names) {
      set.attach(db, db.find(key, 0, key.length, 0));
      expect(set.size).toBe(1000);
      const member = Buffer.from('member 999');
      expect(set.has(member, 0, member.length, 0)).toBe(true);
    }
  });

  it('does not run during a snapshot, when it is off, or when there is little to gain', () => {
    fillAndThin(150_000);
    const defragmenter = make();
    isHeld = true;
    defragmenter.check();
    expect(defragmenter.effort).toBe(0);
    isHeld = false;
    settings = { ...SETTINGS, ignoreBytes: 1e9 };
    defragmenter.check();
    expect(defragmenter.effort).toBe(0);
    settings = SETTINGS;
    defragmenter.check();
    expect(defragmenter.effort).toBeGreaterThan(0);
    settings = { ...SETTINGS, isOn: false };
    defragmenter.check();
    expect(defragmenter.effort).toBe(0);
    runAll();
  });

  it('checks its time budget after each segment, however many there are', () => {
    fillAndThin(400_000);
    let looks = 0;
    const looksAt: number[] = [];
    const { arena } = db;
    for (const name of ['sparseBytes', 'beginEmptying', 'endEmptying'] as const) {
      const original = arena[name] as (segment: number) => never;
      arena[name] = (segment: number) => {
        looksAt.push(looks);
        return original.call(arena, segment);
      };
    }
    const defragmenter = new Defragmenter({
      keyspace,
      settings: () => settings,
      micros: () => {
        looks++;
        return (micros += 10);
      },
      isHeld: () => isHeld,
      later: (go) => pending.push(go),
    });
    defragmenter.check();
    runAll();
    const perLook = new Map<number, number>();
    for (const look of looksAt) perLook.set(look, (perLook.get(look) ?? 0) + 1);
    expect(perLook.size).toBeGreaterThan(6);
    // Before it is emptied, a segment is measured once more.
    expect(Math.max(...perLook.values())).toBeLessThanOrEqual(2);
  });

  it('handles a database that is flushed meanwhile', () => {
    fillAndThin(150_000);
    const defragmenter = make();
    defragmenter.check();
    pending.shift()!();
    db.clear();
    runAll();
    expect(defragmenter.effort).toBe(0);
    put(1);
    expectThere([1]);
  });
});

describe('choosing segments to empty', () => {
  const share = (...parts: number[]) =>
    parts.map((part, i) => ({
      segment: i + 1,
      used: part * SEGMENT_BYTES,
      touched: SEGMENT_BYTES,
    }));

  it('takes the emptiest, about as many as the free space can replace', () => {
    expect(chooseSegments(share(0.7, 0.55, 0.6, 0.7), Infinity)).toEqual([2, 3]);
    expect(chooseSegments(share(0.1, 0.5, 0.4), Infinity)).toEqual([1, 3, 2]);
    expect(chooseSegments(share(0.99, 1), Infinity)).toEqual([]);
  });

  it('moves no more than it may, but at least one segment', () => {
    expect(chooseSegments(share(0.1, 0.5, 0.3), 0.5 * SEGMENT_BYTES)).toEqual([1, 3]);
    expect(chooseSegments(share(0.1, 0.5, 0.3), 1)).toEqual([1]);
  });
});

describe('active defragmentation of large collections', () => {
  /** Builds a large set, then removes 19 members in 20. */
  function thinSet(): number[] {
    const set = new KeySet();
    const key = Buffer.from('big');
    const empty = new Uint8Array([2, 0, 0, 0, 0, 0, 0, 0]);
    set.attach(db, db.addRaw(key, 0, key.length, 0, Kind.SetIntset, empty, 0, empty.length));
    const member = Buffer.alloc(200);
    const write = (i: number) => member.write(`member ${i} `.repeat(10));
    for (let i = 0; i < 400_000; i++) set.add(member, 0, write(i), 0);
    const left: number[] = [];
    for (let i = 0; i < 400_000; i++) {
      if (i % 20 === 7) left.push(i);
      else set.remove(member, 0, write(i), 0);
    }
    set.commitChanges();
    return left;
  }

  function bigSet(): KeySet {
    const key = Buffer.from('big');
    return new KeySet().attach(db, db.find(key, 0, key.length, 0));
  }

  it('reclaims the memory of a set that has lost most of its members', () => {
    const left = thinSet();
    const wasted = db.arena.wastedBytes;
    expect(wasted).toBeGreaterThan(db.arena.usedBytes * 4);
    const defragmenter = make();
    defragmenter.check();
    expect(defragmenter.effort).toBe(25);
    runAll();
    expect(db.arena.wastedBytes).toBeLessThan(wasted / 4);
    expect(recount(keyspace).faults).toEqual([]);
    const set = bigSet();
    expect(set.size).toBe(left.length);
    for (const i of left) {
      const member = Buffer.from(`member ${i} `.repeat(10));
      expect(set.has(member, 0, member.length, 0)).toBe(true);
    }
    // Waste that cannot be reclaimed does not keep the defragmenter running.
    defragmenter.check();
    runAll();
    expect(defragmenter.effort).toBe(0);
  });

  it('abandons a set that is deleted or flushed meanwhile', () => {
    for (const goes of ['deleted', 'flushed']) {
      thinSet();
      const defragmenter = make();
      defragmenter.check();
      for (let i = 0; i < 40; i++) pending.shift()?.();
      const key = Buffer.from('big');
      if (goes === 'deleted') db.remove(db.find(key, 0, key.length, 0));
      else db.clear();
      runAll();
      expect(defragmenter.effort).toBe(0);
      expect(db.arena.usedBytes).toBe(0);
      expect(recount(keyspace).faults).toEqual([]);
    }
  });
});
