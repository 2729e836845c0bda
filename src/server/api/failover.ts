/** A planned change of master: FAILOVER. */
import type { MasterAddress } from '../config/types/list.js';

/** In INFO's words. */
export type FailoverState = 'no-failover' | 'waiting-for-sync' | 'failover-in-progress';

export interface FailoverOptions {
  /** The replica that is to take over; undefined: whichever has all first. */
  readonly target: MasterAddress | undefined;
  /** How long it is waited for, in ms; undefined: without end. */
  readonly timeoutMs: number | undefined;
  /** Whether it takes over even if it lacks something by then. */
  readonly isForced: boolean;
}

export interface FailoverApi {
  readonly state: FailoverState;
  /** Has a replica take this master's place. @throws ReplyError if that can't be */
  begin(options: FailoverOptions): void;
  /** @throws ReplyError if there is none under way */
  abort(): void;
}
