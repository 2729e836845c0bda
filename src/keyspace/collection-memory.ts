/**
 * Measures fragmentation in collections that have their own arena (see collection.ts): the system
 * memory that they hold but do not use.
 *
 * Nothing signals that a collection has acquired an arena or has shrunk, so the cron scans all
 * objects incrementally, and the totals are those of the last complete pass. The scan also releases
 * the empty segments of a collection that has shrunk a lot, as Maintenance does for databases.
 * Segments that are only sparse are left to defrag/pass.ts.
 */
import { DOUBLE_FIELD } from '../datastructs/double-field.js';
import type { BigArray } from '../datastructs/memory/release.js';
import type { Database } from './database.js';
import type { Keyspace } from './keyspace.js';
import type { OwnedObject } from './object-table.js';

/** Objects examined per call: about 50 microseconds. */
const OBJECTS_AT_ONCE = 5000;
/** Unused bytes that an arena may keep for future allocations. */
const SPARE_BYTES = 64 * 1024 * 1024;

export class CollectionMemory {
  /** Bytes in these arenas that were once allocated and are now free. */
  wastedBytes = DOUBLE_FIELD;
  /** Bytes currently allocated in these arenas. */
  usedBytes = DOUBLE_FIELD;

  private roundWasted = DOUBLE_FIELD;
  private roundUsed = DOUBLE_FIELD;
  private database = 0;
  private next = 0;

  constructor(private readonly keyspace: Keyspace) {
    this.wastedBytes = 0;
    this.usedBytes = 0;
    this.roundWasted = 0;
    this.roundUsed = 0;
  }

  /** Continues the scan. Called by the cron. */
  run(): void {
    const { databases } = this.keyspace;
    let left = OBJECTS_AT_ONCE;
    while (left > 0) {
      if (this.database >= databases.length) {
        this.endRound();
        return;
      }
      const db = databases[this.database]!;
      const end = Math.min(this.next + left, db.objects.top);
      left -= Math.max(end - this.next, 0);
      while (this.next < end) this.measure(db, this.next++);
      if (this.next < db.objects.top) return;
      this.database++;
      this.next = 0;
    }
  }

  private measure(db: Database, id: number): void {
    const arena = (db.objects.get(id) as OwnedObject | undefined)?.ownArena;
    if (arena === undefined) return;
    const give = (array: BigArray) => db.discard([array]);
    if (arena.capacityBytes - arena.usedBytes > SPARE_BYTES) arena.trim(give);
    this.roundUsed += arena.usedBytes;
    this.roundWasted += arena.wastedBytes;
  }

  private endRound(): void {
    this.wastedBytes = this.roundWasted;
    this.usedBytes = this.roundUsed;
    this.roundWasted = 0;
    this.roundUsed = 0;
    this.database = 0;
    this.next = 0;
  }
}
