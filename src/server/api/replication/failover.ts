/** The interface of FAILOVER: a coordinated switch from a master to one of its replicas. */
import type { MasterAddress } from '../../config/types/list.js';

/** The states, as INFO names them. */
export type FailoverState = 'no-failover' | 'waiting-for-sync' | 'failover-in-progress';

export interface FailoverOptions {
  /** The replica to promote; undefined for the first one that catches up. */
  readonly target: MasterAddress | undefined;
  /** How long to wait for it to catch up, in ms; undefined for no limit. */
  readonly timeoutMs: number | undefined;
  /** Whether to promote it after the timeout even if it has not caught up. */
  readonly isForced: boolean;
}

export interface FailoverApi {
  readonly state: FailoverState;
  /** Starts a failover. @throws ReplyError if that is not possible */
  begin(options: FailoverOptions): void;
  /** @throws ReplyError if no failover is in progress */
  abort(): void;
}
