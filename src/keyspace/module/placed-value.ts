/**
 * Lifecycle callbacks from a database to its module values, for values that refer to each other.
 */
import type { Rax } from '../../datastructs/rax/rax.js';
import type { Work } from '../../datastructs/work.js';
import type { OwnedObject } from '../object-table.js';

/** An index of entry numbers that values maintain, in an arena of their database. */
export interface ValueIndex {
  readonly rax: Rax;
  renumbered(from: number, to: number): void;
  /** See `OwnedObject.evacuate`. */
  evacuate(count: number): Work;
}

export interface PlacedValue<D> extends OwnedObject {
  /** The value was stored in entry `e`. Also called for a database that only a snapshot uses. */
  stored(db: D, e: number): void;
  /**
   * The value was removed from entry `e`. Not called on a flush, which discards a ValueIndex
   * along with the values.
   */
  removed(db: D, e: number): void;
  /** RENAME or MOVE is about to move the value to another key. */
  beforeMove(db: D, target: D, key: Uint8Array): void;
}
