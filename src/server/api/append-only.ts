/** The AOF interface for commands. */
import type { ClientApi } from './client.js';

/** The outcome of BGREWRITEAOF. */
export type RewriteRequest = 'started' | 'scheduled' | 'in progress' | 'failed';

export interface AppendOnlyApi {
  /** Whether `appendonly` is on. */
  readonly isOn: boolean;
  /** A delay before each AOF write, in microseconds (DEBUG AOF-FLUSH-SLEEP). */
  flushSleepMicros: number;
  /** Starts or schedules an AOF rewrite. @returns a promise if it must wait for the disk first */
  rewrite(): RewriteRequest | Promise<RewriteRequest>;
  /** Called after a change to the data that the AOF lacks, so that a restart leads to a full sync. */
  forgetPosition(): void;
  /** 1 if all of this client's writes have been fsynced, otherwise 0. */
  syncedLocally(client: ClientApi): number;
}
