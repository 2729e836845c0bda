/**
 * The server's source of time, injected so that tests and simulations can control it.
 *
 * An administrator can set the wall clock backward or forward. It is therefore used only for values
 * that users give or see as dates (expiry times, LASTSAVE, log lines). Intervals, timeouts and ages
 * use the monotonic clock.
 */
import type { ErrorSink } from '../../platform/guarded.js';
export interface Clock {
  /** Receives exceptions from timers, deferred calls and other background work. */
  readonly onError?: ErrorSink;
  /** Wall-clock Unix time in ms. */
  now(): number;
  /** Wall-clock Unix time in microseconds. */
  unixMicros(): number;
  /**
   * Monotonic time in fractional ms. It starts at the Unix time of the process's start, so that 0
   * lies far in the past, but it is not a date.
   */
  monotonicNow(): number;
  /** `monotonicNow`, cached when the current requests started running. */
  readonly monotonicMs: number;
  /**
   * A stopwatch in microseconds for measuring work. It runs even while a manual clock is stopped.
   */
  micros(): number;
  /**
   * Calls `callback` once, after `ms`.
   * @param kind `'tick'` if the callback sets the timer again, as the cron does. A manual clock can skip
   * time without running ticks.
   */
  setTimer(callback: () => void, ms: number, kind?: 'tick'): TimerHandle;
  clearTimer(timer: TimerHandle | undefined): void;
  /**
   * Calls `callback` after the event loop has handled pending I/O, even if the clock is stopped.
   * @param kind `'rest'` to leave the core to other processes first, for about a millisecond of real time.
   * Only the real clock does that, and not on Windows.
   */
  defer(callback: () => void, kind?: 'rest'): void;
}

export type TimerHandle = object;
