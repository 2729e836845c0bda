/** The interface for propagation: how commands and scripts send changes to the AOF and replicas. */
import type { Database } from '../../keyspace/database.js';
import type { Args } from '../../resp/args.js';

/** The propagation targets, as bits. */
export const PropagateTo = {
  None: 0,
  Aof: 1 << 0,
  Replicas: 1 << 1,
  All: (1 << 0) | (1 << 1),
} as const;

export interface PropagationApi {
  /**
   * The PropagateTo bits for subsequent commands, as set by a script's `redis.set_repl`. The caller
   * that changes it must reset it to All.
   */
  targets: number;
  /** Sends the running script's further writes only to these targets (`redis.set_repl`). */
  restrict(targets: number): void;
  /** Counts the commands propagated to the AOF. WAITAOF compares against it. */
  readonly sequence: number;
  /**
   * Starts an atomic unit (a transaction or script) that lasts until the matching `end`. Its
   * changes are propagated together when the enclosing command finishes.
   */
  begin(): void;
  end(): void;
  /**
   * Propagates an extra command ahead of the running one, even if nothing changed (alsoPropagate in
   * Redis).
   * @param to PropagateTo bits, further limited by `targets`
   */
  also(db: Database, request: Args, to: number): void;
}
