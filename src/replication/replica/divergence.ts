/**
 * Tracks whether this replica has failed to apply a command from its master, and when it should
 * resynchronize.
 *
 * From the failure until a full sync has completed, the replica has no valid replication offset: it
 * acknowledges nothing new, accepts no sub-replicas, and ranks last for promotion. The first full
 * sync starts at once. If the replica diverges again soon, the delay doubles, since each full sync
 * costs the master a snapshot. Meanwhile the stream is applied as far as possible, so that the
 * other keys stay current.
 */
import type { Clock } from '../../server/api/clock.js';
import type { Log } from '../../server/api/log.js';
import { backoffMs } from './backoff.js';

const MAX_DELAY_MS = 300_000;
/** The backoff is reset after this long without a failure. */
const RESET_MS = 2 * MAX_DELAY_MS;

export interface DivergenceParts {
  readonly clock: Pick<Clock, 'monotonicNow'>;
  readonly log: Log;
  /** In [0, 1). */
  random(): number;
}

export class Divergence {
  /** The first command that failed. Undefined if the replica has not diverged. */
  command: string | undefined = undefined;
  /**
   * Whether the diverged data set is still there, because no full sync has started to replace it.
   */
  hasData = false;
  /** Number of divergences since startup. */
  count = 0;
  private inARow = 0;
  /** When to start the full sync, in monotonic time. */
  private resyncMs = 0;
  private endedMs = 0;

  constructor(private readonly parts: DivergenceParts) {}

  get isActive(): boolean {
    return this.command !== undefined;
  }

  /** Milliseconds until the full sync should start; 0 if it should start now. */
  get resyncInMs(): number {
    return Math.max(0, this.resyncMs - this.parts.clock.monotonicNow());
  }

  begin(command: string): void {
    const { clock, log, random } = this.parts;
    const nowMs = clock.monotonicNow();
    if (nowMs - this.endedMs > RESET_MS) this.inARow = 0;
    const earlier = this.inARow++;
    const delayMs = earlier === 0 ? 0 : Math.round(backoffMs(earlier, MAX_DELAY_MS, random()));
    this.command = command;
    this.hasData = true;
    this.count++;
    this.resyncMs = nowMs + delayMs;
    log.warning(
      `This replica has diverged from its master: it could not apply '${command}'. It ranks last for ` +
        `promotion until a full resynchronization, which starts in ${delayMs} ms.`,
    );
  }

  /** A full sync has completed, or the server has been promoted. */
  end(): void {
    if (!this.isActive) return;
    this.command = undefined;
    this.hasData = false;
    this.endedMs = this.parts.clock.monotonicNow();
  }
}
