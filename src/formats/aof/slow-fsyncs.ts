/**
 * Decides whether a write to the AOF waits for the background fsync of `everysec`.
 *
 * Most file systems accept writes during an fsync, so by default nothing waits. Some block them, and
 * with them the event loop. After that has happened, writes are postponed during the next fsyncs: their
 * clients wait as they would in the kernel, but all others are served. Then one write tries again.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { LogThrottle } from '../../platform/log-throttle.js';

/** A write counts as blocked if it takes this long, and this share of the fsync's time. */
const BLOCKED_US = 5000;
const BLOCKED_SHARE = 0.25;
/** The number of fsyncs that are waited for grows by this factor while writes keep blocking. */
const BACKOFF = 4;
const WAITS_MAX = 64;
/** As in Redis, no write waits longer, and each such period of an fsync counts as a delay. */
const DELAY_SECONDS = 2;

const TOO_SLOW =
  'Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without ' +
  'waiting for fsync to complete, this may slow down Redis.';

export class SlowFsyncs {
  /** `aof_delayed_fsync`: the writes that went ahead although an fsync was overdue. */
  delayed = 0;
  /** `aof_fsync_waits`: the fsyncs that have held up a write, in the kernel or here. */
  waits = 0;

  private beganUs = DOUBLE_FIELD;
  private overdueAt = 0;
  /** The longest write during the running fsync; negative if there was none. */
  private longestUs = DOUBLE_FIELD;
  private hasPostponed = false;
  private waitsLeft = 0;
  private nextWaits = 1;
  private readonly throttle = new LogThrottle(() => this.clock.seconds() * 1000);

  constructor(
    private readonly clock: { seconds(): number; micros(): number },
    private readonly notice: (message: string) => void,
  ) {}

  began(): void {
    this.beganUs = this.clock.micros();
    this.overdueAt = this.clock.seconds() + DELAY_SECONDS;
    this.longestUs = -1;
    this.hasPostponed = false;
  }

  /** Whether to postpone a write during the running fsync. */
  mustWait(): boolean {
    const now = this.clock.seconds();
    if (now < this.overdueAt) {
      this.hasPostponed ||= this.waitsLeft > 0;
      return this.waitsLeft > 0;
    }
    this.overdueAt = now + DELAY_SECONDS;
    this.delayed++;
    this.notice(TOO_SLOW);
    return false;
  }

  wrote(us: number): void {
    this.longestUs = Math.max(this.longestUs, us);
  }

  ended(): void {
    const { longestUs } = this;
    const syncUs = this.clock.micros() - this.beganUs;
    const hasBlocked = longestUs >= Math.max(BLOCKED_US, BLOCKED_SHARE * syncUs);
    if (hasBlocked || this.hasPostponed) this.waits++;
    if (this.waitsLeft > 0) this.waitsLeft--;
    if (hasBlocked) this.backOff();
    else if (longestUs >= 0) this.nextWaits = 1;
  }

  private backOff(): void {
    this.waitsLeft = this.nextWaits;
    this.nextWaits = Math.min(WAITS_MAX, BACKOFF * this.nextWaits);
    if (!this.throttle.allows()) return;
    this.notice(
      `A write to the AOF was blocked for ${Math.round(this.longestUs / 1000)} ms during an fsync. While that ` +
        'keeps happening, clients that write wait for each fsync, so that the others can be served.',
    );
  }
}
