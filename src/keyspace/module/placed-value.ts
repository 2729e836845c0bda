/** What a database tells the values of Kind.Module, for those that keep track of each other. */
import type { OwnedObject } from '../object-table.js';

export interface PlacedValue<D> extends OwnedObject {
  /** It has become the value of an entry; also in a database that only a snapshot sees. */
  stored(db: D, e: number): void;
  /** It is no value of that database any more. Not told of a flush: what is in `db.objects.common` goes then too. */
  removed(db: D): void;
  /** RENAME or MOVE is about to give it to another key. */
  beforeMove(db: D, target: D, key: Uint8Array): void;
}
