/**
 * A database as it was at one instant, while a snapshot saves it in slices (persistence/snapshot). The
 * snapshot must hear of every entry before that entry changes.
 *
 * The database itself reports entries that are removed or replaced, and a flush. A change inside a value
 * (APPEND, HSET, XACK …) is reported by the access that hands the value out for writing: `Call.write` and
 * its relatives for a command's keys, `Database.beforeChange` for any other key. Key flags play no part.
 */
export interface Cut<D> {
  /** An entry is about to change or go. If it is not saved yet, it is encoded now, however long that takes. */
  beforeChange(e: number): void;
  /**
   * An entry's object is about to go: the key is removed, or gets another value.
   * @returns where to move it, under the same key; undefined: nobody wants it, but `beforeChange` does
   */
  beforeLoss(e: number): D | undefined;
  /** Whether `beforeChange` would stall the event loop: the value is large and not fully encoded. */
  wouldStall(e: number): boolean;
  /**
   * Encodes one slice of such a value, for a writer that can wait and ask again.
   * @returns whether the entry can now change without a stall
   */
  encodeAhead(e: number): boolean;
  /** All keys have gone to another database, which is the snapshot's alone. */
  detached(twin: D): void;
}
