/**
 * Large values that were deleted or replaced after a snapshot's cut, in a private database, until
 * the snapshot has encoded them. Their blocks stay in their arena, but no longer count as used.
 */

import type { Database } from '../../keyspace/database.js';
import { handOver } from '../../keyspace/key-transfer.js';
import type { OwnedObject } from '../../keyspace/object-table.js';

export class RemovedValues {
  /** The entry that `next` has last returned. */
  private at = 0;
  /** Entries whose encoding had already begun when they came here. */
  private readonly begun = new Set<number>();
  /** The bytes that each value holds in its arena, by entry. */
  private readonly held = new Map<number, number>();

  constructor(readonly db: Database) {}

  /** Takes over an entry's object and its blocks. */
  take(from: Database, entry: number, hasBegun: boolean): void {
    const { arena, sharedBytes } = from.objectOf(entry) as OwnedObject;
    const e = this.db.dict.entryTop;
    if (hasBegun) this.begun.add(e);
    arena?.hold(sharedBytes);
    if (arena !== undefined) this.held.set(e, sharedBytes);
    handOver(from, entry, this.db, from.keyName(entry));
    this.db.setClock(e, from.clockOf(entry));
  }

  /** Frees the values before the next, so none may be partly encoded. @returns its entry, or 0 */
  next(): number {
    do this.free(this.at++);
    while (this.begun.has(this.at));
    return this.at < this.db.dict.entryTop ? this.at : 0;
  }

  /** Must be called before the values' arena is discarded. */
  release(): void {
    for (const e of this.held.keys()) this.free(e);
    this.db.content.discard();
  }

  private free(e: number): void {
    const bytes = this.held.get(e);
    if (bytes === undefined) return;
    this.held.delete(e);
    const object = this.db.objectOf(e) as OwnedObject;
    object.arena!.hold(-bytes);
    this.db.discarded.add(object.dispose());
  }
}
