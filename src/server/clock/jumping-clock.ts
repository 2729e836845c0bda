/**
 * Real time that a test can also move forward: the default clock of a server with test controls.
 *
 * A jump moves the date and the monotonic time alike. Only the date can be set back, as an administrator
 * would do it, so timeouts and ages are not affected by that.
 */
import type { ErrorSink } from '../../platform/guarded.js';
import { guarded } from '../../platform/guarded.js';
import type { TimerHandle } from '../api/clock.js';
import {
  firstDue,
  type MovableClock,
  type PendingTimer,
  RealClock,
  type ServerClock,
} from './clock.js';

export class JumpingClock extends RealClock implements MovableClock {
  /** The sum of all jumps. */
  private jumpedMs = 0;
  /** Each with the real timer that stands for it. */
  private readonly timers = new Map<PendingTimer, TimerHandle>();

  /** @param aheadMs how far the date is ahead of the system clock */
  constructor(
    keepsProcess?: boolean,
    onError?: ErrorSink,
    public aheadMs = 0,
  ) {
    super(keepsProcess, onError);
    // The base class has ticked before the fields of this class existed.
    this.tick();
  }

  override tick(): void {
    super.tick();
    this.ms += this.aheadMs;
    this.monotonicMs += this.jumpedMs;
  }

  override clone(): ServerClock {
    return new JumpingClock(this.keepsProcess, this.onError, this.aheadMs);
  }

  override now(): number {
    return super.now() + this.aheadMs;
  }

  override unixMicros(): number {
    return super.unixMicros() + this.aheadMs * 1000;
  }

  override monotonicNow(): number {
    return super.monotonicNow() + this.jumpedMs;
  }

  override setTimer(callback: () => void, ms: number, kind?: 'tick'): TimerHandle {
    const timer = {
      atMs: this.monotonicNow() + Math.max(0, ms),
      callback: guarded(callback, this.onError),
      isTick: kind === 'tick',
    };
    this.arm(timer, ms);
    return timer;
  }

  override clearTimer(timer: TimerHandle | undefined): void {
    super.clearTimer(this.timers.get(timer as PendingTimer));
    this.timers.delete(timer as PendingTimer);
  }

  /** @param ms a whole number */
  advance(ms: number): void {
    this.run(ms, true);
  }

  /** @param ms a whole number */
  skip(ms: number): void {
    this.run(ms, false);
  }

  /** Takes all jumps of the date back. */
  rewind(): void {
    this.ms -= this.aheadMs;
    this.aheadMs = 0;
  }

  private run(ms: number, withTicks: boolean): void {
    const endMs = this.monotonicNow() + ms;
    let leftMs = ms;
    for (;;) {
      const next = firstDue(this.timers.keys(), endMs, withTicks);
      if (next === undefined) break;
      const stepMs = Math.min(Math.max(0, Math.ceil(next.atMs - this.monotonicNow())), leftMs);
      this.jump(stepMs);
      leftMs -= stepMs;
      this.fire(next);
    }
    this.jump(leftMs);
    for (const timer of this.timers.keys()) this.arm(timer, timer.atMs - this.monotonicNow());
  }

  private jump(ms: number): void {
    this.aheadMs += ms;
    this.jumpedMs += ms;
    this.ms += ms;
    this.monotonicMs += ms;
  }

  private arm(timer: PendingTimer, ms: number): void {
    super.clearTimer(this.timers.get(timer));
    this.timers.set(
      timer,
      super.setTimer(() => this.fire(timer), ms),
    );
  }

  private fire(timer: PendingTimer): void {
    this.clearTimer(timer);
    timer.callback();
  }
}
