/**
 * Measures the election's timeouts, and runs its ticks. Time in which this process was frozen or busy hardly counts,
 * because answers may then be waiting to be read.
 */
import type { TimerHandle } from '../../../server/api/clock.js';
import type { ElectionParts } from '../parts.js';

const TICK_MS = 100;

export class AwakeClock {
  private awakeMs = 0;
  private tickedMs: number;
  private timer: TimerHandle | undefined = undefined;

  constructor(private readonly parts: Pick<ElectionParts, 'clock' | 'config' | 'pauses'>) {
    this.tickedMs = parts.clock.monotonicNow();
  }

  get timeoutMs(): number {
    return this.parts.config.values['synchronous-failover-timeout'];
  }

  get nowMs(): number {
    const sinceTickMs = this.parts.clock.monotonicNow() - this.tickedMs;
    return this.awakeMs + Math.min(sinceTickMs, 2 * this.tickMs);
  }

  private get tickMs(): number {
    return Math.min(TICK_MS, this.timeoutMs / 4);
  }

  start(onTick: () => void): void {
    const { clock, pauses } = this.parts;
    const tick = (): void => {
      // A test has frozen this server, but not its process.
      if (pauses.has('frozen')) return void this.start(onTick);
      this.awakeMs = this.nowMs;
      this.tickedMs = clock.monotonicNow();
      this.start(onTick);
      onTick();
    };
    this.timer = clock.setTimer(tick, this.tickMs, 'tick');
  }

  stop(): void {
    this.parts.clock.clearTimer(this.timer);
  }
}
