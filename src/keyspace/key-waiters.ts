/**
 * The keyspace's interface to clients that are blocked on keys (BLPOP, XREAD BLOCK and so on). A
 * database without blocked clients has no KeyWaiters, so the common path costs one check.
 *
 * An implementation only marks keys as ready; the clients are served after the command ends.
 */

/** The blocked clients of one database, which has type `D`. */
export interface KeyWaiters<D> {
  /** A key was created or overwritten, with a value of any type. */
  keyAdded(key: Uint8Array, off: number, len: number): void;
  /** A key is about to be removed. */
  keyRemoved(key: Uint8Array, off: number, len: number): void;
  /** The database is about to be flushed. */
  cleared(): void;
  /** Another database now has the index that the clients are blocked in (SWAPDB). */
  replaced(db: D): void;
}
