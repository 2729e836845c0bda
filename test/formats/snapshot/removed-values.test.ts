/** Large values that are deleted or replaced during a snapshot. */
import { describe, expect, it } from 'vitest';
import type { ChunkWriter } from '../../../src/formats/rdb/chunk-writer.js';
import { RdbFormat } from '../../../src/formats/snapshot/rdb-format.js';
import { Snapshot } from '../../../src/formats/snapshot/snapshot.js';
import type { Database } from '../../../src/keyspace/database.js';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { Kind } from '../../../src/keyspace/kinds.js';
import { DictSet } from '../../../src/keyspace/set/dict-set.js';
import { readRdb } from '../../support/rdb-file.js';

const MEMBERS = 30_000;

/** A sink that collects what is written. */
class Sink {
  readonly isFull = false;
  private readonly chunks: Buffer[] = [];

  write(out: ChunkWriter): void {
    this.chunks.push(Buffer.from(out.take()));
  }

  end(header: Uint8Array): void {
    this.chunks.unshift(Buffer.from(header));
  }

  get bytes(): Buffer {
    return Buffer.concat(this.chunks);
  }
}

function addString(db: Database, name: string): void {
  const key = Buffer.from(name);
  db.addString(key, 0, key.length, 0, key, 0, key.length);
}

function addSet(db: Database, name: string): number {
  const set = DictSet.create(db.arena, db.hasher, MEMBERS);
  for (let i = 0; i < MEMBERS; i++) {
    const member = Buffer.from(`${name}:${i};`);
    set.add(member, 0, member.length, 0);
  }
  return db.addObjectKey(Buffer.from(name), 0, name.length, 0, Kind.SetDict, set);
}

function snapshotOf(keyspace: Keyspace) {
  const sink = new Sink();
  const snapshot = new Snapshot({
    keyspace,
    format: new RdbFormat({ auxFields: [], functions: [] }),
    sink,
    compression: false,
    entriesPerLook: 1,
    micros: () => 0,
  });
  return { sink, snapshot };
}

function setup() {
  const keyspace = new Keyspace({ databases: 1, random: () => 0.5, debugArena: true });
  const db = keyspace.databases[0]!;
  addString(db, 'first');
  const big = addSet(db, 'big');
  addString(db, 'last');
  return { big, db, ...snapshotOf(keyspace) };
}

/** The blocks that remain once all deleted values have been freed. */
function blocksLeft(db: Database): number {
  return db.arena.leaks().length;
}

/** Asserts that each member of the set was written exactly once. */
function expectAll(sink: Sink, name: string): void {
  const text = sink.bytes.toString('latin1');
  const found = [...text.matchAll(new RegExp(`${name}:(\\d+);`, 'g'))].map((match) => match[1]);
  expect(found).toHaveLength(MEMBERS);
  expect(new Set(found).size).toBe(MEMBERS);
}

describe('a large value that is removed during a snapshot', () => {
  it('is not serialized by the deletion, but before the other keys', () => {
    const { big, db, sink, snapshot } = setup();
    db.remove(big);
    expect(snapshot.copiedBytes).toBe(0);
    expect(db.size).toBe(2);
    expect([db.content.objectBytes, db.arena.usedBytes]).toEqual([0, db.dict.blockBytes]);
    while (snapshot.step(0) === 'more');
    expectAll(sink, 'big');
    expect(snapshot.processed).toBe(3);
    expect(sink.bytes.toString('latin1')).toMatch(/big.*first.*last/s);
  });

  it('is not serialized by an overwrite, and the new value is not in the snapshot', () => {
    const { big, db, sink, snapshot } = setup();
    db.setExpiry(big, 1_900_000_000_000);
    db.setString(big, Buffer.from('other'), 0, 5, false);
    expect(snapshot.copiedBytes).toBe(0);
    expect(db.stringBytes(big).toString()).toBe('other');
    while (snapshot.step(0) === 'more');
    expectAll(sink, 'big');
    expect(sink.bytes.includes('other')).toBe(false);
  });

  it('is serialized completely if the snapshot was in the middle of it', () => {
    const { big, db, sink, snapshot } = setup();
    snapshot.step(0);
    snapshot.step(0);
    expect(snapshot.processed).toBe(2);
    const before = sink.bytes.length;
    db.remove(big);
    addString(db, 'added');
    expect(sink.bytes.length).toBe(before);
    while (snapshot.step(0) === 'more');
    expectAll(sink, 'big');
    expect(snapshot.processed).toBe(3);
    expect(sink.bytes.includes('added')).toBe(false);
  });

  it('is freed at once if it was already saved, or was created after the cut', () => {
    const { big, db, snapshot } = setup();
    while (snapshot.processed < 3) snapshot.step(0);
    const added = addSet(db, 'added');
    db.remove(big);
    db.remove(added);
    expect(blocksLeft(db)).toBe(2);
    while (snapshot.step(0) === 'more');
    expect(snapshot.copiedBytes).toBe(0);
  });

  it('is freed as soon as it has been serialized', () => {
    const { big, db, snapshot } = setup();
    db.remove(big);
    while (snapshot.processed < 2) snapshot.step(0);
    expect([blocksLeft(db), db.cut !== undefined]).toEqual([2, true]);
  });

  it('is freed when the snapshot ends or is aborted', () => {
    const whole = setup();
    whole.db.remove(whole.big);
    expect(blocksLeft(whole.db)).toBeGreaterThan(MEMBERS);
    while (whole.snapshot.step(0) === 'more');
    expect([blocksLeft(whole.db), whole.db.arena.heldBytes]).toEqual([2, 0]);

    const broken = setup();
    broken.snapshot.step(0);
    broken.snapshot.step(0);
    broken.db.remove(broken.big);
    broken.snapshot.abort();
    expect([blocksLeft(broken.db), broken.db.arena.heldBytes]).toEqual([2, 0]);
  });

  it.each([0, 2])('survives a flush of its database after %i steps', (steps) => {
    const { big, db, sink, snapshot } = setup();
    for (let i = 0; i < steps; i++) snapshot.step(0);
    db.remove(big);
    db.clear();
    do while (db.trim());
    while (snapshot.step(0) === 'more');
    expectAll(sink, 'big');
  });
});

it('a key that is removed while a large value waits to be written stays in its database', () => {
  const [saved, loaded] = [0, 1].map(() => new Keyspace({ databases: 2, random: () => 0.5 }));
  const db = saved.databases[1]!;
  const big = addSet(db, 'big');
  addString(db, 'k');
  const { sink, snapshot } = snapshotOf(saved);
  db.cut!.beforeChange(big);
  db.remove(db.find(Buffer.from('k'), 0, 1, 0));
  while (snapshot.step(0) === 'more');
  const noChecksum = Buffer.alloc(8);
  expect(
    readRdb(loaded, Buffer.concat([sink.bytes, noChecksum]), { now: 0 }).fault,
  ).toBeUndefined();
  expect(loaded.databases.map(({ size }) => size)).toEqual([0, 2]);
});
