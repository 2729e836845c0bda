/** The append-only file, as commands see it. */
import type { ClientApi } from './client.js';

/** What becomes of BGREWRITEAOF. */
export type RewriteRequest = 'started' | 'scheduled' | 'in progress' | 'failed';

export interface AppendOnlyApi {
  /** Whether `appendonly` is on. */
  readonly isOn: boolean;
  /** A pause before each write to the file, in microseconds (DEBUG AOF-FLUSH-SLEEP). */
  flushSleepMicros: number;
  /** Has the file rewritten, now or as soon as that can be. @returns soon, if the disk has to be waited for */
  rewrite(): RewriteRequest | Promise<RewriteRequest>;
  /** 1 if all that this client's commands have changed is on the disk, else 0. */
  syncedLocally(client: ClientApi): number;
}
