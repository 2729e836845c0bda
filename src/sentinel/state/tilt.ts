/**
 * TILT mode. After the process has stalled, all of its timestamps are stale. It keeps monitoring,
 * but takes no decisions until it has had time to hear from every instance again. Comparing three
 * clocks shows what happened:
 *
 *     monotonic   uptime   wall clock
 *     jumps       jumps    jumps        the process was stopped, or got no CPU     TILT
 *     -           jumps    jumps        the machine was suspended                  TILT
 *     -           -        jumps        the time was set; no timeout uses it       only logged
 *
 * Redis (`sentinelCheckTiltCondition`) has only the wall clock, so it enters TILT in all three
 * cases, and stays there for the full `tilt-period`.
 */
import type { Outside } from './outside.js';
import type { Periods } from './settings.js';

export class Tilt {
  /** Monotonic time at which TILT was last entered; 0 outside TILT. */
  sinceMs = 0;
  /** How many times TILT has been entered. */
  count = 0;
  /** Offsets of the wall clock and the uptime from the monotonic clock. */
  private dateOffsetMs: number;
  private uptimeOffsetMs: number;

  constructor(
    private readonly outside: Outside,
    private readonly periods: Periods,
    private readonly announce: (name: string, text: string) => void,
  ) {
    this.dateOffsetMs = outside.unixMs() - outside.monotonicMs();
    this.uptimeOffsetMs = outside.uptimeMs() - outside.monotonicMs();
  }

  get isOn(): boolean {
    return this.sinceMs !== 0;
  }

  /** @param lastMs the time of the previous call */
  check(lastMs: number, nowMs: number): void {
    const { outside, periods } = this;
    const triggerMs = periods['tilt-trigger'];
    const leapMs = outside.unixMs() - nowMs - this.dateOffsetMs;
    this.dateOffsetMs += leapMs;
    if (nowMs - lastMs > triggerMs) this.begin(nowMs, 'This process was stalled', nowMs - lastMs);
    else if (Math.abs(leapMs) > triggerMs) {
      const sleptMs = outside.uptimeMs() - nowMs - this.uptimeOffsetMs;
      this.uptimeOffsetMs += sleptMs;
      if (sleptMs > triggerMs) this.begin(nowMs, 'This machine was suspended', sleptMs);
      else
        outside.log(
          'notice',
          `The system clock was changed by ${Math.round(leapMs)} ms. Timeouts are not affected.`,
        );
    } else if (this.isOn && nowMs - this.sinceMs >= this.lengthMs) {
      this.sinceMs = 0;
      this.announce('-tilt', '#tilt mode exited');
    }
  }

  /** TILT lasts long enough to reconnect and to receive two hellos from each other Sentinel. */
  private get lengthMs(): number {
    const { periods } = this;
    return Math.min(periods['tilt-period'], periods['ping-period'] + 2 * periods['publish-period']);
  }

  private begin(nowMs: number, cause: string, forMs: number): void {
    this.sinceMs = nowMs;
    this.count++;
    this.outside.log('warning', `${cause} for ${Math.round(forMs)} ms.`);
    this.announce('+tilt', '#tilt mode entered');
  }
}
