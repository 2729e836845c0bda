/**
 * The two basic Clock implementations: real time, and a manual clock that tests advance.
 *
 * `tick` reads the time once per batch of requests and caches it in `ms`, `monotonicMs` and `us`,
 * like Redis's updateCachedTime. The commands of a batch thus see the same time and do not each pay
 * for a clock read.
 */
import { performance } from 'node:perf_hooks';
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { type ErrorSink, guarded } from '../../platform/guarded.js';
import { clearTimeout, dateNow, setImmediate, setTimeout } from '../../platform/timers.js';
import type { Clock, TimerHandle } from '../api/clock.js';

/** How far the high-resolution time may drift from the system clock before it is distrusted. */
const TOLERANCE_MS = 3;
/** Timers longer than this are set in steps (Node's limit is 2^31-1 ms). */
const LONGEST_TIMER_MS = 0x7fffffff;
/** On Windows, a timer of 1 ms takes up to 16 ms. */
const HAS_FINE_TIMERS = process.platform !== 'win32';

export interface ServerClock extends Clock {
  /** Unix ms, as of the last `tick`. */
  ms: number;
  /** `monotonicNow`, as of the last `tick`. */
  monotonicMs: number;
  /** `micros`, as of the last `tick`. */
  us: number;
  /** Whether `ms` was cached in an earlier turn of the event loop. */
  stale: boolean;
  /** `micros` at the first `tick` of this turn, or of the previous turn while `stale`. */
  turnUs: number;
  /** Called at a turn's first `tick`. It must schedule the end of the turn, which sets `stale`. */
  onTurn: () => void;
  tick(): void;
  /** Creates a clock for another server, starting at the same time. */
  clone(): ServerClock;
}

/** How often the cached date is resynchronized with the system clock, in microseconds. */
const SYNC_PERIOD_US = 50_000;

export class RealClock implements ServerClock {
  ms = 0;
  us = 0;
  turnUs = DOUBLE_FIELD;
  stale = false;
  onTurn: () => void = () => {};
  monotonicMs = DOUBLE_FIELD;
  /** The starting value of `monotonicNow`. */
  private readonly originMs = performance.timeOrigin;
  /**
   * Unix ms minus `performance.now()`. It includes the fraction that Date.now() truncates: a clock
   * that lags by a millisecond would answer 10001 to PTTL for a key that expires in 10 s.
   */
  private offsetMs = this.originMs;
  private lastSyncUs = Number.NEGATIVE_INFINITY;

  /** @param keepsProcess whether pending timers keep the process alive */
  constructor(
    protected readonly keepsProcess = true,
    readonly onError: ErrorSink = undefined,
  ) {
    this.tick();
  }

  tick(): void {
    const sinceStartMs = performance.now();
    const us = sinceStartMs * 1000;
    this.us = us;
    this.monotonicMs = sinceStartMs + this.originMs;
    if (us - this.lastSyncUs > SYNC_PERIOD_US) this.sync(us);
    this.ms = Math.floor(sinceStartMs + this.offsetMs);
    if (!this.stale) return;
    this.stale = false;
    this.turnUs = us;
    this.onTurn();
  }

  /** Follows changes to the system clock, and otherwise preserves the sub-millisecond fraction. */
  private sync(us: number): void {
    this.lastSyncUs = us;
    const system = dateNow();
    // The thread can be suspended between two readings, which must not look like a change.
    const before = us / 1000 + this.offsetMs;
    const after = performance.now() + this.offsetMs;
    if (after < system) this.offsetMs += system - after;
    else if (before >= system + 1) this.offsetMs -= before - (system + 0.999);
  }

  clone(): ServerClock {
    return new RealClock(this.keepsProcess, this.onError);
  }

  now(): number {
    return dateNow();
  }

  unixMicros(): number {
    const ms = performance.timeOrigin + performance.now();
    // The system clock may have been set since the process started.
    const trueMs = dateNow();
    return Math.floor((Math.abs(ms - trueMs) < TOLERANCE_MS ? ms : trueMs) * 1000);
  }

  monotonicNow(): number {
    return performance.now() + this.originMs;
  }

  micros(): number {
    return performance.now() * 1000;
  }

  setTimer(callback: () => void, ms: number): TimerHandle {
    const timer: { handle?: NodeJS.Timeout } = {};
    const run = guarded(callback, this.onError);
    const arm = (left: number) => {
      const step = Math.min(left, LONGEST_TIMER_MS);
      timer.handle = setTimeout(() => (left > step ? arm(left - step) : run()), step);
      if (!this.keepsProcess) timer.handle.unref();
    };
    arm(Math.max(0, ms));
    return timer;
  }

  clearTimer(timer: TimerHandle | undefined): void {
    clearTimeout((timer as { handle?: NodeJS.Timeout } | undefined)?.handle);
  }

  defer(callback: () => void, kind?: 'rest'): void {
    const run = guarded(callback, this.onError);
    if (kind === 'rest' && HAS_FINE_TIMERS) setTimeout(run, 1);
    else setImmediate(run);
  }
}

/** A clock that tests can move. */
export interface MovableClock extends ServerClock {
  /** Advances the time by `ms`, and runs the elapsed timers in time order. */
  advance(ms: number): void;
  /** Like `advance`, but does not run the ticks that fall due. */
  skip(ms: number): void;
}

export interface PendingTimer {
  /** `monotonicMs` */
  readonly atMs: number;
  readonly callback: () => void;
  readonly isTick: boolean;
}

/** The earliest of the timers that are due at `endMs`. */
export function firstDue(
  timers: Iterable<PendingTimer>,
  endMs: number,
  withTicks: boolean,
): PendingTimer | undefined {
  let first: PendingTimer | undefined;
  for (const timer of timers) {
    if (timer.atMs > endMs || (timer.isTick && !withTicks)) continue;
    if (first === undefined || timer.atMs < first.atMs) first = timer;
  }
  return first;
}

/**
 * A clock that moves only with `advance`, which runs the elapsed timers in time order. Setting `ms`
 * simulates an administrator setting the system clock: only the date changes.
 */
export class ManualClock implements MovableClock {
  us = performance.now() * 1000;
  turnUs = DOUBLE_FIELD;
  stale = false;
  onTurn: () => void = () => {};
  monotonicMs: number;
  /** The date minus `monotonicMs`. */
  private offsetMs = 0;
  private timers: PendingTimer[] = [];

  /** @param ms Unix ms at the start */
  constructor(
    ms: number = dateNow(),
    readonly onError: ErrorSink = undefined,
  ) {
    this.monotonicMs = ms;
  }

  get ms(): number {
    return Math.floor(this.monotonicMs + this.offsetMs);
  }

  set ms(ms: number) {
    this.offsetMs = ms - this.monotonicMs;
  }

  tick(): void {
    this.us = performance.now() * 1000;
    if (!this.stale) return;
    this.stale = false;
    this.turnUs = this.us;
    this.onTurn();
  }

  clone(): ServerClock {
    return new ManualClock(this.ms, this.onError);
  }

  now(): number {
    return this.ms;
  }

  unixMicros(): number {
    return this.ms * 1000;
  }

  monotonicNow(): number {
    return this.monotonicMs;
  }

  micros(): number {
    return performance.now() * 1000;
  }

  setTimer(callback: () => void, ms: number, kind?: 'tick'): TimerHandle {
    const timer = {
      isTick: kind === 'tick',
      atMs: this.monotonicMs + Math.max(0, ms),
      callback: guarded(callback, this.onError),
    };
    this.timers.push(timer);
    return timer;
  }

  clearTimer(timer: TimerHandle | undefined): void {
    this.timers = this.timers.filter((t) => t !== timer);
  }

  defer(callback: () => void): void {
    setImmediate(guarded(callback, this.onError));
  }

  advance(ms: number): void {
    this.run(ms, true);
  }

  skip(ms: number): void {
    this.run(ms, false);
  }

  private run(ms: number, withTicks: boolean): void {
    const end = this.monotonicMs + ms;
    for (;;) {
      const next = firstDue(this.timers, end, withTicks);
      if (next === undefined) break;
      this.clearTimer(next);
      this.monotonicMs = Math.max(this.monotonicMs, next.atMs);
      next.callback();
    }
    this.monotonicMs = end;
  }

  /**
   * Jumps ahead as if the process had slept for `ms`: each elapsed timer fires once, at the new
   * time.
   */
  protected leap(ms: number): void {
    this.monotonicMs += ms;
    for (const timer of this.timers.filter(({ atMs }) => atMs <= this.monotonicMs)) {
      if (!this.timers.includes(timer)) continue;
      this.clearTimer(timer);
      timer.callback();
    }
  }

  protected get hasTimers(): boolean {
    return this.timers.length > 0;
  }
}
