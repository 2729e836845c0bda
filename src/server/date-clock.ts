/**
 * Time as `Date.now()` tells it, which test tools fake: whoever moves their date moves the server.
 *
 * The date is looked at with each batch of requests, and while there are timers every few milliseconds
 * besides. So the server notices a leap by itself, and goes on if the fake is taken away.
 */
import type { ErrorSink } from '../platform/guarded.js';
import { clearInterval, setInterval } from '../platform/timers.js';
import type { TimerHandle } from './api/clock.js';
import { ManualClock, type ServerClock } from './clock.js';

const LOOK_MS = 5;

export class DateClock extends ManualClock {
  private seenMs = this.ms;
  private looking: NodeJS.Timeout | undefined = undefined;

  /** @param keepsProcess whether the process goes on while there are timers */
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
    this.looking ??= setInterval(() => this.look(), LOOK_MS);
    if (!this.keepsProcess) this.looking.unref();
    return super.setTimer(callback, ms);
  }

  override clearTimer(timer: TimerHandle | undefined): void {
    super.clearTimer(timer);
    if (this.hasTimers) return;
    clearInterval(this.looking);
    this.looking = undefined;
  }

  /** A date that was set back makes no time pass. */
  private look(): void {
    const ms = Date.now();
    const passed = Math.max(0, ms - this.seenMs);
    this.seenMs = ms;
    this.leap(passed);
    this.ms = ms;
  }
}
