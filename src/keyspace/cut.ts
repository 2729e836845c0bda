/**
 * The copy-on-write hooks of a snapshot. A cut is a database as of one instant, which the snapshot
 * saves in time slices (formats/snapshot). Redis gets copy-on-write from fork(); here the
 * snapshot must be notified before any entry changes.
 *
 * The database itself reports removed and replaced entries, and flushes. An in-place change
 * (APPEND, HSET, XACK …) is reported by the lookup that returns the value for writing: `Call.write`
 * and related methods for a command's keys, `Database.beforeChange` for any other key. A command's
 * key flags play no part.
 */
export interface Cut<D> {
  /**
   * Called before an entry is changed or removed. If the entry has not been saved yet, it is
   * encoded now, however long that takes.
   */
  beforeChange(e: number): void;
  /**
   * Called before an entry loses its object, because the key is removed or overwritten.
   * @returns whether the snapshot has taken the object; if not, `beforeChange` must be called
   */
  beforeLoss(e: number): boolean;
  /** Whether the entry is partly encoded, so that its blocks must not move. */
  isEncoding(e: number): boolean;
  /** Whether `beforeChange` would stall the event loop: the value is large and not fully encoded. */
  wouldStall(e: number): boolean;
  /**
   * Encodes such a value for one time slice, on behalf of a writer that can wait and retry.
   * @returns whether the entry can now change without a stall
   */
  encodeAhead(e: number): boolean;
  /** Called on a flush: all keys have moved to `twin`, which only the snapshot uses. */
  detached(twin: D): void;
}
