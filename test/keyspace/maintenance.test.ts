// @slow
import { describe, expect, it } from 'vitest';
import {
  ALLOWANCE_BYTES,
  CollectorRelease,
} from '../../src/datastructs/memory/collector-release.js';
import { type BigArray, RELEASE_MIN, release } from '../../src/datastructs/memory/release.js';
import { ReleaseThread } from '../../src/datastructs/memory/release-thread.js';
import type { Database } from '../../src/keyspace/database.js';
import { Keyspace } from '../../src/keyspace/keyspace.js';
import { Kind } from '../../src/keyspace/kinds.js';
import type { LargeString } from '../../src/keyspace/large-string.js';
import { Maintenance } from '../../src/keyspace/maintenance.js';
import { DictSet } from '../../src/keyspace/set/dict-set.js';

function fill(db: Database, from: number, to: number): void {
  for (let i = from; i < to; i++) {
    const key = Buffer.from(`key:${i}`);
    db.addString(key, 0, key.length, 0, key, 0, key.length);
  }
}

function removeAll(db: Database, from: number, to: number): void {
  for (let i = from; i < to; i++) {
    const key = Buffer.from(`key:${i}`);
    db.remove(db.find(key, 0, key.length, 0));
  }
}

const MIB = 1024 * 1024;

/** A release thread that only records its calls. */
class NotingThread extends ReleaseThread {
  stops = 0;
  released = 0;
  /** Set by a test to simulate a thread that is still starting. */
  starting = false;

  override stop(): void {
    this.stops++;
  }

  override get hasQueued(): boolean {
    return this.starting;
  }

  override release(array: BigArray): void {
    this.released++;
    release(array);
  }
}

/** The garbage collector's allowance is used up, so all memory goes to the release thread. */
function setup(databases = 2, rehashes = true) {
  const keyspace = new Keyspace({ databases, random: Math.random });
  let micros = 0;
  const thread = new NotingThread();
  const deferred = [];
  const options = {
    micros: () => (micros += 10),
    rehashes: () => rehashes,
    defer: (go) => deferred.push(go),
  };
  const collector = new CollectorRelease();
  collector.takes(new Uint8Array(ALLOWANCE_BYTES + 1));
  return {
    keyspace,
    maintenance: new Maintenance(keyspace, options, thread, collector),
    thread,
    deferred,
  };
}

describe('maintenance', () => {
  it('frees the old table after a rehash, which the rehash step itself does not', () => {
    const { keyspace, maintenance, thread } = setup(1);
    const db = keyspace.databases[0]!;
    fill(db, 0, 65_537);
    while (db.dict.rehashAt >= 0) db.dict.rehashStep();
    expect(db.discardedPieces).toBe(1);
    expect(db.content.usedBytes).toBe(keyspace.meter.usedBytes);
    maintenance.run();
    expect(db.discardedPieces).toBe(0);
    expect(thread.released).toBe(1);
    removeAll(db, 0, 65_000);
    for (let i = 0; db.dict.bucketCount > 1024 && i < 100; i++) maintenance.run();
    expect(db.dict.bucketCount).toBeLessThanOrEqual(1024);
    maintenance.run();
    expect(thread.released).toBeGreaterThan(1);
    expect(db.discardedPieces).toBe(0);
  });

  it('finishes rehashing an idle table, a slice at a time', () => {
    const { keyspace, maintenance } = setup();
    const db = keyspace.databases[1]!;
    fill(db, 0, 65_537);
    expect(db.dict.rehashAt).toBeGreaterThanOrEqual(0);
    let calls = 0;
    for (; db.dict.rehashAt >= 0; calls++) maintenance.run();
    expect(calls).toBeGreaterThan(1);
    expect(calls).toBeLessThan(100);
    expect(db.dict.buckets).toEqual([131_072, 0]);
  });

  it('leaves rehashing to the commands when activerehashing is off', () => {
    const { keyspace, maintenance } = setup(2, false);
    const db = keyspace.databases[0]!;
    fill(db, 0, 65_537);
    const { rehashAt } = db.dict;
    maintenance.run();
    expect(db.dict.rehashAt).toBe(rehashAt);
  });

  it('shrinks a table after mass deletion', () => {
    const { keyspace, maintenance } = setup();
    const db = keyspace.databases[0]!;
    fill(db, 0, 20_000);
    removeAll(db, 100, 20_000);
    for (let i = 0; i < 50; i++) maintenance.run();
    expect(db.dict.buckets).toEqual([128, 0]);
    removeAll(db, 0, 100);
    for (let i = 0; i < 50; i++) maintenance.run();
    expect(db.dict.buckets).toEqual([4, 0]);
  });

  it('reaches every one of many databases', () => {
    const { keyspace, maintenance } = setup(100);
    for (const db of keyspace.databases) {
      fill(db, 0, 300);
      removeAll(db, 0, 290);
    }
    for (let i = 0; i < 500; i++) maintenance.run();
    for (const db of keyspace.databases) expect(db.dict.buckets).toEqual([16, 0]);
  });

  it('frees the memory of a flushed database incrementally', () => {
    const { keyspace, maintenance } = setup();
    const db = keyspace.databases[0]!;
    fill(db, 0, 600_000);
    const { bytes } = db.arena;
    const segments = bytes.filter(({ length }) => length >= RELEASE_MIN);
    db.clear();
    expect(db.content.usedBytes).toBeLessThan(10_000);
    expect(segments.every((segment) => segment.length > 0)).toBe(true);
    for (let i = 0; i < 10; i++) maintenance.run();
    expect(segments.map((segment) => segment.length)).toEqual(segments.map(() => 0));
    fill(db, 0, 1000);
    expect(db.size).toBe(1000);
  });

  it('frees the memory of flushed collections and big strings', () => {
    const { keyspace, maintenance } = setup();
    const db = keyspace.databases[0]!;
    const arrays: Uint8Array[] = [];
    for (let i = 0; i < 3000; i++) {
      const key = Buffer.from(`key:${i}`);
      const array = new Uint8Array(i % 1000 === 0 ? 9 * MIB : 5000);
      const e = db.addString(key, 0, key.length, 0, array, 0, array.length);
      if (array.length > MIB) arrays.push((db.objectOf(e) as LargeString).buf);
    }
    const set = DictSet.create(db.arena, db.hasher, 100_000);
    for (let i = 0; i < 100_000; i++) {
      const member = Buffer.from(`member:${i}`);
      set.add(member, 0, member.length, 0);
    }
    const segment = set.arena.bytes.at(-1)!;
    db.addObjectKey(Buffer.from('set'), 0, 3, 0, Kind.SetDict, set);
    db.clear();
    expect(db.content.usedBytes).toBeLessThan(10_000);
    expect(arrays.map((array) => array.length)).toEqual([9 * MIB, 9 * MIB, 9 * MIB]);
    for (let i = 0; i < 20; i++) maintenance.run();
    expect(arrays.map((array) => array.length)).toEqual([0, 0, 0]);
    expect(segment.length).toBe(0);
    expect(db.trim()).toBe(false);
  });

  it('frees a deleted collection in a slice after each turn', () => {
    const { deferred, keyspace, maintenance } = setup();
    const db = keyspace.databases[1]!;
    const set = DictSet.create(db.arena, db.hasher, 0);
    for (let i = 100_000; i < 200_000; i++) set.add(Buffer.from(`${i}`), 0, 6, 0);
    set.dispose();
    maintenance.run();
    expect([keyspace.pendingPieces, maintenance.isReleasing]).toEqual([1, true]);
    for (const go of deferred) go();
    expect(deferred.length).toBeGreaterThan(2);
    expect([keyspace.pendingPieces, db.arena.blocks]).toEqual([0, 0]);
  });

  it('frees a deleted collection during a load, in a database that gets no further writes', () => {
    const { keyspace, maintenance } = setup();
    const db = keyspace.databases[1]!;
    const set = DictSet.create(db.arena, db.hasher, 0);
    for (let i = 100_000; i < 200_000; i++) set.add(Buffer.from(`${i}`), 0, 6, 0);
    set.dispose();
    for (let i = 0; i < 10; i++) maintenance.releaseForLoad();
    expect([keyspace.pendingPieces, db.arena.blocks]).toEqual([0, 0]);
  });

  it('lets a writer release discarded memory in proportion to what it writes', () => {
    const { keyspace, maintenance } = setup();
    const arrays = Array.from({ length: 4 }, () => new Uint8Array(MIB));
    keyspace.databases[1]!.discarded.add(arrays);
    maintenance.releaseForWriter(2 * MIB, MIB);
    expect(arrays.map(({ length }) => length)).toEqual([MIB, MIB, 0, 0]);
  });

  it('frees nothing more while the release thread is starting', () => {
    const { keyspace, maintenance, thread } = setup();
    const db = keyspace.databases[0]!;
    db.discarded.add([new Uint8Array(MIB), new Uint8Array(MIB)]);
    thread.starting = true;
    maintenance.run();
    expect(db.discardedPieces).toBe(2);
    thread.starting = false;
    maintenance.run();
    expect(db.discardedPieces).toBe(0);
  });

  it('keeps the release thread while the dataset is large, and for a while after', () => {
    const { keyspace, maintenance, thread } = setup();
    const db = keyspace.databases[0]!;
    const value = new Uint8Array(4 * MIB);
    for (let i = 0; i < 40; i++) {
      const key = Buffer.from(`key:${i}`);
      db.addString(key, 0, key.length, 0, value, 0, value.length);
    }
    for (let i = 0; i < 200; i++) maintenance.run();
    expect(thread.stops).toBe(0);
    removeAll(db, 0, 40);
    for (let i = 0; i < 50; i++) maintenance.run();
    // Eight values share a segment, and the page of the keys takes the place of one.
    expect(thread.released).toBe(6);
    expect(thread.stops).toBe(0);
    for (let i = 0; i < 100; i++) maintenance.run();
    expect(thread.stops).toBeGreaterThan(0);
  });
});
