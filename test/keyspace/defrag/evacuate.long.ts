/**
 * How collections of every type move out of segments that are being emptied, even while they
 * change. Here every segment counts as being emptied, so that all blocks move.
 */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { coreCommands } from '../../../src/commands/index.js';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { atOnce } from '../../../src/datastructs/work.js';
import { PayloadWriter } from '../../../src/formats/rdb/payload.js';
import { defragment } from '../../../src/keyspace/defrag/pass.js';
import { isObject } from '../../../src/keyspace/kinds.js';
import { Maintenance } from '../../../src/keyspace/maintenance.js';
import type { OwnedObject } from '../../../src/keyspace/object-table.js';
import { HandlerRig } from '../../support/handler-rig.js';
import { recount } from '../../support/recount.js';
import { seeded } from '../../support/seeded.js';

const FEW = 600;
const MANY = 6000;

let rig: HandlerRig;

beforeEach(() => {
  rig = new HandlerRig(coreCommands);
});

afterEach(() => {
  vi.restoreAllMocks();
});

function numbered(count: number, text: string): string[] {
  return Array.from({ length: count }, (_, i) => `${text}${i}`);
}

/** One of each kind of collection, and a stream with groups. */
function fill(count: number): void {
  rig.run(['SADD', 'set', ...numbered(count, 'member')]);
  rig.run(['SADDEX', 'timed', 'EX', '100', 'MEMBERS', `${count}`, ...numbered(count, 'member')]);
  rig.run(['HSET', 'hash', ...numbered(2 * count, 'field')]);
  rig.run(['HPEXPIRE', 'hash', '100000', 'FIELDS', '2', 'field0', 'field2']);
  rig.run(['ZADD', 'zset', ...numbered(2 * count, '')]);
  rig.run(['RPUSH', 'list', ...numbered(count, 'an element that is not so short '.repeat(16))]);
  rig.run('XGROUP CREATE stream one 0 MKSTREAM');
  rig.run('XGROUP CREATE stream two 0');
  for (let i = 0; i < count; i++) rig.run(`XADD stream ${i + 1}-0 field value${i}`);
  for (const consumer of ['Alice', 'Bob', 'Carol']) {
    rig.run(`XREADGROUP GROUP one ${consumer} COUNT ${count / 4} STREAMS stream >`);
    rig.run(`XREADGROUP GROUP two ${consumer} COUNT ${count / 3} STREAMS stream >`);
  }
  rig.run(['XDEL', 'stream', ...numbered(count / 2, '').map((i) => `${Number(i) * 2}-0`)]);
}

function objects(): OwnedObject[] {
  const db = rig.keyspace.databases[0]!;
  const found: OwnedObject[] = [];
  for (let e = 1; e < db.dict.entryTop; e++) {
    if (db.dict.isUsed(e) && isObject(db.kind(e))) found.push(db.objectOf(e) as OwnedObject);
  }
  return found;
}

/** The DUMP payloads of all values in the database. */
function contents(db = rig.keyspace.databases[0]!): string[] {
  const found: string[] = [];
  for (let e = 1; e < db.dict.entryTop; e++) {
    if (db.dict.isUsed(e))
      found.push(Buffer.from(new PayloadWriter().write(db, e, false)).toString('hex'));
  }
  return found;
}

/** Moves all blocks. @returns the number of steps */
function evacuate(object: OwnedObject, between: () => void): number {
  const walk = object.evacuate(5);
  let steps = 0;
  vi.spyOn(Arena.prototype, 'isLeaving').mockReturnValue(true);
  while (!walk.next().done) {
    vi.restoreAllMocks();
    between();
    steps++;
    // An object that was deleted or converted to another encoding no longer needs moving.
    if (!objects().includes(object)) return steps;
    vi.spyOn(Arena.prototype, 'isLeaving').mockReturnValue(true);
  }
  vi.restoreAllMocks();
  return steps;
}

describe.each([FEW, MANY])('collections of %i members', (count) => {
  it('keep their contents, and leak no block, when all blocks are moved step by step', () => {
    fill(count);
    const before = contents();
    for (const object of objects()) {
      expect(evacuate(object, () => {})).toBeGreaterThan(count / 100);
      expect(recount(rig.keyspace).faults).toEqual([]);
    }
    expect(contents()).toEqual(before);
    expect(rig.run('XPENDING stream one')).toContain('Alice');
    expect(rig.run('XACK stream one 1-0 3-0')).toBe(':2\r\n');
    expect(rig.run('SISMEMBER set member5')).toBe(':1\r\n');
    expect(rig.run('ZSCORE zset 1')).toContain('0');
  });

  it('may change between the steps', () => {
    fill(count);
    const random = seeded(count);
    let more = count;
    const change = () => {
      const i = random(count);
      more++;
      rig.run(`SADD set more${more}`);
      rig.run(`SREM set member${i} member${i + 1}`);
      rig.run(`HSET hash more${more} x`);
      rig.run(`HDEL hash field${2 * i} field${2 * i + 2}`);
      rig.run(`ZADD zset ${i} more${more}`);
      rig.run(`ZREM zset ${2 * i + 1}`);
      rig.run(`LPUSH list more${more}`);
      rig.run('RPOP list');
      rig.run(`LSET list ${random(10)} other`);
      rig.run(`XADD stream ${more + 1}-0 field more`);
      rig.run(`XDEL stream ${i}-0 ${i + 1}-0`);
      rig.run(`XACK stream one ${i}-0`);
      rig.run(`XCLAIM stream one Dave 0 ${i}-0 ${i + 1}-0`);
      if (i % 9 === 0) rig.run('XGROUP DESTROY stream two');
      if (i % 7 === 0) rig.run('XGROUP DELCONSUMER stream one Bob');
      if (i % 5 === 0) rig.run('XTRIM stream MAXLEN = 100');
    };
    for (const object of objects()) {
      evacuate(object, change);
      expect(recount(rig.keyspace).faults).toEqual([]);
    }
  });
});

describe('a large collection after MOVE', () => {
  const KEYS = ['set', 'timed', 'hash', 'zset', 'list', 'stream'];
  const loans = () => rig.keyspace.databases.slice(0, 3).map((db) => db.loans.size);
  const move = (to: number) => KEYS.map((key) => `MOVE ${key} ${to}`);

  function runChecked(lines: string[]): void {
    for (const line of lines) {
      if (line.startsWith('SELECT')) rig.selected = Number(line.at(-1));
      else rig.run(line);
    }
    atOnce(rig.keyspace.freeDeleted());
    for (const db of rig.keyspace.databases) while (db.trim());
    expect(recount(rig.keyspace).faults).toEqual([]);
  }

  it.each([
    ['stays in its arena', [], [6, 6, 0]],
    ['survives a flush of its old database', ['FLUSHDB'], [6, 6, 0]],
    [
      'survives that under a new name',
      ['SELECT 1', 'RENAME set s', 'SELECT 0', 'FLUSHDB'],
      [6, 6, 0],
    ],
    ['can return', ['SELECT 1', ...move(0), 'FLUSHDB'], [0, 0, 0]],
    ['can move on', ['SELECT 1', ...move(2), 'FLUSHDB'], [6, 0, 6]],
  ])('%s', (_title, lines, expected) => {
    fill(3 * FEW);
    const before = contents().sort();
    runChecked([...move(1), ...lines]);
    expect(loans()).toEqual(expected);
    expect(rig.keyspace.databases.flatMap((db) => contents(db)).sort()).toEqual(before);
  });

  it.each([`DEL ${KEYS.join(' ')}`, 'FLUSHDB', 'FLUSHALL'])('is freed by %s', (line) => {
    fill(3 * FEW);
    runChecked([...move(1), 'SELECT 1', line]);
    expect(loans()).toEqual([0, 0, 0]);
    expect(rig.keyspace.databases[0]!.arena.usedBytes).toBe(0);
  });

  it('lets no writer outrun the flush of its old database', () => {
    fill(3 * FEW);
    for (const line of [
      ...move(1),
      ...numbered(5000, 'INCR a-counter-with-a-name-'),
      'FLUSHDB ASYNC',
    ])
      rig.run(line);
    const { arena } = rig.keyspace.databases[0]!;
    let micros = 0;
    const maintenance = new Maintenance(rig.keyspace, { micros: () => micros++ });
    expect(arena.heldBytes).toBeGreaterThan(0);
    maintenance.releaseForWriter(arena.heldBytes / 10, 2 ** 30);
    expect(arena.heldBytes).toBe(0);
  });

  it('is compacted with its old database', () => {
    const value = 'v'.repeat(4000);
    const names = numbered(16_000, 'f');
    for (const [i, name] of names.entries())
      rig.run(['HSET', i % 10 ? 'gaps' : 'hash', name, value]);
    runChecked(['DEL gaps', 'MOVE hash 1']);
    const { arena } = rig.keyspace.databases[0]!;
    const before = arena.wastedBytes;
    atOnce(defragment(rig.keyspace.databases, 2 ** 30, { hits: 0, misses: 0 }));
    expect(arena.wastedBytes).toBeLessThan(before / 2);
    runChecked([]);
  });
});
