/**
 * A clock driven by `Date.now()`, so that a test framework's fake timers also move the server's
 * time.
 *
 * The date is read for each batch of requests, and polled every few milliseconds while timers are
 * pending. The server therefore notices a jump by itself, and keeps working when the fake timers
 * are removed.
 */
import type { ErrorSink } from '../../platform/guarded.js';
import { clearInterval, setInterval } from '../../platform/timers.js';
import type { TimerHandle } from '../api/clock.js';
import { ManualClock, type ServerClock } from './clock.js';

const POLL_MS = 5;

export class DateClock extends ManualClock {
  private seenMs = this.ms;
  private pollTimer: NodeJS.Timeout | undefined = undefined;

  /** @param keepsProcess whether pending timers keep the process alive */
  constructor(
    private readonly keepsProcess = true,
    onError?: ErrorSink,
  ) {
    super(undefined, onError);
  }

  override tick(): void {
    this.ms = Date.now();
    super.tick();
  }

  override now(): number {
    return Date.now();
  }

  override unixMicros(): number {
    return Date.now() * 1000;
  }

  override clone(): ServerClock {
    return new DateClock(this.keepsProcess, this.onError);
  }

  override setTimer(callback: () => void, ms: number): TimerHandle {
    this.pollTimer ??= setInterval(() => this.poll(), POLL_MS);
    if (!this.keepsProcess) this.pollTimer.unref();
    return super.setTimer(callback, ms);
  }

  override clearTimer(timer: TimerHandle | undefined): void {
    super.clearTimer(timer);
    if (this.hasTimers) return;
    clearInterval(this.pollTimer);
    this.pollTimer = undefined;
  }

  /** Advances by the change in the date. Setting the date back counts as no elapsed time. */
  private poll(): void {
    const ms = Date.now();
    const passed = Math.max(0, ms - this.seenMs);
    this.seenMs = ms;
    this.leap(passed);
    this.ms = ms;
  }
}
