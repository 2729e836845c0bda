/**
 * Active defragmentation of collections that have their own arena (see collection.ts).
 *
 *     objects of a database   [ list | set | stream | … ]
 *                                         |
 *     its arena's segments        |###  |  #  |#    |     pick sparse segments, relocate their blocks
 *                                 |#####|     |     |     then release the empty segments
 *
 * A stream that was mostly trimmed, or a set that has lost nearly all members, still holds its peak
 * amount of system memory, in pages that are empty or nearly empty. The collection relocates its
 * own blocks (OwnedObject.evacuate), a few per step. It may be modified, deleted or flushed between
 * steps, so each step first checks that it still exists.
 */
import type { Arena } from '../datastructs/memory/arena.js';
import type { BigArray } from '../datastructs/memory/release.js';
import type { Database } from './database.js';
import type { ObjectTable, OwnedObject } from './object-table.js';
import { chooseSegmentsOf } from './sparse-segments.js';

/** Objects examined per step while searching for a fragmented collection. */
const OBJECTS_AT_ONCE = 128;
/** Entries of a collection examined per step. */
const PLACES_AT_ONCE = 32;
/** A collection with fewer reclaimable bytes than this is skipped. */
const GAIN_MIN = 1024 * 1024;

export class CollectionDefragmenter {
  /** The number of collections defragmented so far. */
  walked = 0;
  private db: Database | undefined = undefined;
  /** The table at the start of the pass. A flush replaces the database's table. */
  private objects: ObjectTable | undefined = undefined;
  private next = 0;

  /** The collection being defragmented, and its object ID. */
  private object: OwnedObject | undefined = undefined;
  private id = 0;
  private arena: Arena | undefined = undefined;
  private chosen: readonly number[] = [];
  /** Undefined once relocation has finished and the empty segments are being released. */
  private walk: Iterator<void> | undefined = undefined;
  private readonly give = (array: BigArray) => this.db!.discard([array]);

  /** Starts a pass over the collections of a database. */
  begin(db: Database): void {
    this.end();
    this.db = db;
    this.objects = db.objects;
    this.next = 0;
  }

  /** Performs one step. @returns whether there is more to do */
  step(): boolean {
    const { db } = this;
    if (db === undefined || db.objects !== this.objects) return false;
    if (this.object === undefined) return this.findNext();
    if (!this.isThere) this.forget();
    else if (this.walk === undefined) this.giveBack();
    else if (this.walk.next().done) this.endWalk();
    return true;
  }

  /** Ends the pass, even if it is incomplete. */
  end(): void {
    if (this.object !== undefined && this.isThere) this.endWalk();
    this.forget();
    this.db = undefined;
    this.objects = undefined;
  }

  private get isThere(): boolean {
    const { arena, db, id, object, objects } = this;
    return db!.objects === objects && objects!.get(id) === object && object!.ownArena === arena;
  }

  private findNext(): boolean {
    const objects = this.objects!;
    const end = Math.min(this.next + OBJECTS_AT_ONCE, objects.top);
    while (this.next < end) {
      const id = this.next++;
      const object = objects.get(id) as OwnedObject | undefined;
      const arena = object?.ownArena;
      if (arena === undefined || arena.segments < 2) continue;
      if (arena.touchedBytes - arena.usedBytes < GAIN_MIN) continue;
      const chosen = chooseSegmentsOf(arena);
      if (chosen.length === 0) continue;
      this.enter(object!, id, arena, chosen);
      return true;
    }
    return this.next < objects.top;
  }

  private enter(object: OwnedObject, id: number, arena: Arena, chosen: readonly number[]): void {
    this.walked++;
    this.object = object;
    this.id = id;
    this.arena = arena;
    this.chosen = chosen;
    for (const segment of chosen) arena.beginEmptying(segment);
    this.walk = object.evacuate(PLACES_AT_ONCE);
  }

  private endWalk(): void {
    for (const segment of this.chosen) this.arena!.endEmptying(segment);
    this.walk = undefined;
  }

  private giveBack(): void {
    if (!this.arena!.trim(this.give)) this.forget();
  }

  private forget(): void {
    this.object = undefined;
    this.arena = undefined;
    this.chosen = [];
    this.walk = undefined;
  }
}
