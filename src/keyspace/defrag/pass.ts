/**
 * One pass of defragmentation over all databases, in short steps. compactor.ts and defragmenter.ts decide when.
 *
 * A segment can be released or reused as a whole only when it is empty. After scattered deletions, each still holds
 * some blocks. A pass closes the sparsest segments, and scans all keys to move their blocks into the gaps of others.
 *
 *     segments   |#  # |###  |  # #|# ## |   #  |      # in use
 *     measure     keep  keep  empty keep  empty
 *     relocate   |## # |#### |     |#### |      |
 *
 * It then does the same for each collection that has its own arena (../collection.ts). Finally it compacts the
 * dict's entry table. Anything may be changed, deleted or flushed between two steps, and a snapshot may be running.
 */
import type { Dict } from '../../datastructs/dict.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../database.js';
import { isObject } from '../kinds.js';
import type { OwnedObject } from '../object-table.js';
import { chooseSegmentsOf, GAIN_MIN } from './sparse-segments.js';

/** Per step: keys or objects that are only examined, and members of a collection. */
const EXAMINED_AT_ONCE = 256;
const MEMBERS_AT_ONCE = 32;
/** More members than any collection in a shared arena has. */
const ALL_MEMBERS = 0x7fffffff;
/** A dict is compacted if this many entry numbers are unused, and they are this share of all. */
const GAPS_MIN = 4096;
const GAPS_SHARE = 0.5;
/** Above this `load`, keys move out of an arena until it is this dense. */
const OVERFULL_LOAD = 0.85;
const TARGET_DENSITY = 0.75;

export interface PassCounts {
  /** The number of keys that had blocks relocated, and of keys that had none. */
  hits: number;
  misses: number;
}

export function hasEntryGaps({ entryTop, size }: Dict): boolean {
  return entryTop - 1 - size >= Math.max(GAPS_MIN, GAPS_SHARE * entryTop);
}

/** Whether the growth of its collections is about to exhaust an arena's addresses. */
export function isOverfull({ load, touchedBytes, usedBytes }: Arena): boolean {
  return load > OVERFULL_LOAD && usedBytes > TARGET_DENSITY * touchedBytes;
}

/** @param maxMovedBytes per database or collection; 0 compacts only the entry tables */
export function* defragment(
  databases: readonly Database[],
  maxMovedBytes: number,
  counts: PassCounts,
): Work {
  for (const db of databases.filter(({ size }) => size > 0)) {
    const { dict } = db;
    // A flush replaces the dict.
    yield* asLongAs(() => db.dict === dict, new DatabasePass(db, maxMovedBytes, counts).run());
  }
}

function* asLongAs(isValid: () => boolean, work: Work): Work {
  try {
    while (isValid() && !work.next().done) yield;
  } finally {
    work.return();
  }
}

class DatabasePass {
  constructor(
    private readonly db: Database,
    private readonly maxMovedBytes: number,
    private readonly counts: PassCounts,
  ) {}

  *run(): Work {
    const { db } = this;
    if (this.maxMovedBytes > 0) {
      yield* this.empty(db.arenas.all, this.moveKeys(), db.arenas.all.some(isOverfull));
      // A snapshot holds entry numbers, and positions in large collections.
      yield* asLongAs(() => db.cut === undefined, this.moveCollections());
    }
    if (hasEntryGaps(db.dict)) yield* asLongAs(() => db.cut === undefined, this.compactEntries());
  }

  /** Closes the sparsest segments, lets `move` empty them, and releases them. */
  private *empty(arenas: readonly Arena[], move: Iterator<unknown>, mustMove = false): Work {
    const closed: [Arena, number][] = [];
    try {
      for (const arena of arenas) {
        for (const segment of yield* chooseSegmentsOf(arena, this.maxMovedBytes / arenas.length)) {
          arena.beginEmptying(segment);
          closed.push([arena, segment]);
          yield;
        }
      }
      if (closed.length > 0 || mustMove) while (!move.next().done) yield;
      for (let last = closed.pop(); last !== undefined; last = closed.pop()) {
        last[0].endEmptying(last[1]);
        yield;
      }
    } finally {
      for (const [arena, segment] of closed) arena.endEmptying(segment);
    }
    for (const arena of arenas) while (arena.trim((array) => arena.discard(array))) yield;
  }

  private *moveKeys(): Work {
    for (let e = 1; e < this.db.dict.entryTop; e = this.moveSomeKeys(e)) yield;
  }

  /** @returns the next entry number */
  private moveSomeKeys(first: number): number {
    const { counts, db } = this;
    const { dict } = db;
    let e = first;
    for (let cost = 0; cost < EXAMINED_AT_ONCE && e < dict.entryTop; e++, cost++) {
      if (!dict.isUsed(e)) continue;
      const mustLeave = dict.group !== undefined && isOverfull(dict.arenaOf(e));
      if (mustLeave) dict.moveBlockTo(e, db.arena);
      const hasMoved = mustLeave || dict.moveBlock(e);
      const hasObject = isObject(db.kind(e));
      if (hasMoved) cost += 8 + (dict.valLen >>> 9);
      if (hasMoved || hasObject) counts.hits++;
      else counts.misses++;
      if (!hasObject) continue;
      this.moveObject(e);
      cost = EXAMINED_AT_ONCE;
    }
    return e;
  }

  private moveObject(e: number): void {
    const { db } = this;
    const object = db.objectOf(e) as OwnedObject;
    const { arena, ownArena } = object;
    if (arena === undefined || ownArena !== undefined || db.cut?.isEncoding(e)) return;
    if (isOverfull(arena)) object.moveTo(db.arena);
    else object.evacuate(ALL_MEMBERS).next();
  }

  private *moveCollections(): Work {
    const { objects } = this.db;
    for (let id = 0; id < objects.top; id++) {
      const object = objects.get(id) as OwnedObject | undefined;
      const arena = object?.ownArena;
      if (arena !== undefined && arena.wastedBytes >= GAIN_MIN) {
        const isThere = () => objects.get(id) === object && object!.ownArena === arena;
        yield* asLongAs(isThere, this.empty([arena], object!.evacuate(MEMBERS_AT_ONCE)));
        this.counts.hits++;
      }
      if (id % EXAMINED_AT_ONCE === 0) yield;
    }
  }

  private *compactEntries(): Work {
    const { db } = this;
    const { dict } = db;
    dict.beginCompaction();
    try {
      while (db.compactEntries(EXAMINED_AT_ONCE)) yield;
    } finally {
      dict.endCompaction();
    }
    dict.shrinkIfSparse();
    while (dict.trim((array) => db.discard([array]))) yield;
    for (let steps = 1; dict.rehashAt >= 0; steps++) {
      dict.rehashStep();
      if (steps % EXAMINED_AT_ONCE === 0) yield;
    }
  }
}
