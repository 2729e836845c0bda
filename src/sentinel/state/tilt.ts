/**
 * TILT: after the process has stood still, all that it knows is old. It goes on watching, and judges nobody until
 * it has had the time to hear from everybody again.
 *
 * Three clocks tell what has happened:
 *
 *     monotonic   uptime   date
 *     leaps       leaps    leaps    the process was stopped, or got no CPU       TILT
 *     -           leaps    leaps    the machine slept                            TILT
 *     -           -        leaps    the date was set: no timeout goes by that    a line in the log
 *
 * Redis has the date alone. It has to distrust its clock in each case, and stays blind for `tilt-period`.
 */
import type { Outside } from './outside.js';
import type { Periods } from './settings.js';

export class Tilt {
  /** When it last began, by the monotonic clock; 0: it is over. */
  sinceMs = 0;
  /** How often it has begun. */
  count = 0;
  /** By how much the other two clocks are ahead of the monotonic one. */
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

  /** @param lastMs when this was called before */
  check(lastMs: number, nowMs: number): void {
    const { outside, periods } = this;
    const triggerMs = periods['tilt-trigger'];
    const leapMs = outside.unixMs() - nowMs - this.dateOffsetMs;
    this.dateOffsetMs += leapMs;
    if (nowMs - lastMs > triggerMs)
      this.begin(nowMs, 'This process has stood still', nowMs - lastMs);
    else if (Math.abs(leapMs) > triggerMs) {
      const sleptMs = outside.uptimeMs() - nowMs - this.uptimeOffsetMs;
      this.uptimeOffsetMs += sleptMs;
      if (sleptMs > triggerMs) this.begin(nowMs, 'This machine has slept', sleptMs);
      else
        outside.log(
          'notice',
          `The date was moved by ${Math.round(leapMs)} ms. No timeout depends on it.`,
        );
    } else if (this.isOn && nowMs - this.sinceMs >= this.lengthMs) {
      this.sinceMs = 0;
      this.announce('-tilt', '#tilt mode exited');
    }
  }

  /** Time to connect again, and for two hellos of each other Sentinel. */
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
