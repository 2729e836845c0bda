/**
 * Time, handed in so that tests and simulations can drive it.
 *
 * The date may be set by whoever looks after the machine, back as well as forward. So it is only for
 * what users give or see as a date (a key's expiry, LASTSAVE, a log line); periods, timeouts and ages
 * go by the monotonic clock.
 */
import type { ErrorSink } from '../../platform/guarded.js';
export interface Clock {
  /** Takes what timers, deferred calls and other background work throw. */
  readonly onError?: ErrorSink;
  /** The date: Unix time in ms. */
  now(): number;
  /** The date: Unix time in microseconds. */
  unixMicros(): number;
  /**
   * Milliseconds of a clock that nobody sets, with a fraction. It was at the Unix time when the
   * process began, so that 0 is long ago; a date it is not.
   */
  monotonicNow(): number;
  /** The same, when the requests came that are being run. */
  readonly monotonicMs: number;
  /** Microseconds of a stopwatch for what work takes; it runs even while a manual clock stands still. */
  micros(): number;
  /** Calls once, after `ms`. */
  setTimer(callback: () => void, ms: number): TimerHandle;
  clearTimer(timer: TimerHandle | undefined): void;
  /** Calls once the event loop has served others: soon, whatever the clock shows. */
  defer(callback: () => void): void;
}

export type TimerHandle = object;
