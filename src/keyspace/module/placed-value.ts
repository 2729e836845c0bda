/**
 * Lifecycle callbacks from a database to its module values, for values that refer to each other.
 */
import type { OwnedObject } from '../object-table.js';

export interface PlacedValue<D> extends OwnedObject {
  /** The value was stored in entry `e`. Also called for a database that only a snapshot uses. */
  stored(db: D, e: number): void;
  /**
   * The value was removed from `db`. Not called on a flush, which discards `ObjectTable.common`
   * along with the values.
   */
  removed(db: D): void;
  /** RENAME or MOVE is about to move the value to another key. */
  beforeMove(db: D, target: D, key: Uint8Array): void;
}
