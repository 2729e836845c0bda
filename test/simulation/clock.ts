/**
 * The clock of one process in a simulated world.
 * Each call of `micros` costs a microsecond, so a loop that works until a time limit always ends,
 * and at the same point.
 */
import type { TimerHandle } from '../../src/server/api/clock.js';
import type { ServerClock } from '../../src/server/clock/clock.js';
import type { Draws } from './random.js';
import type { Host, SimulatedEvent } from './world.js';

/** The start of simulated time, Unix ms. */
export const EPOCH_MS = 1_700_000_000_000;
/**
 * A busy process reads several sockets in one turn: the probability, and the longest delay in µs.
 */
const LONG_TURN = 0.25;
const LONG_TURN_US = 300;

export class SimulatedClock implements ServerClock {
  ms = 0;
  monotonicMs = 0.5;
  us = 0;
  turnUs = 0.5;
  stale = false;
  onTurn: () => void = () => {};
  private readonly life: number;

  /** Binds the clock to the host's current process. */
  constructor(
    private readonly host: Host,
    private readonly draws: Draws,
  ) {
    this.life = host.life;
    this.tick();
  }

  tick(): void {
    this.us = this.micros();
    this.ms = this.now();
    this.monotonicMs = this.monotonicNow();
    if (!this.stale) return;
    this.stale = false;
    this.turnUs = this.us;
    this.onTurn();
  }

  clone(): ServerClock {
    return new SimulatedClock(this.host, this.draws);
  }

  now(): number {
    return Math.floor(this.monotonicNow()) + this.host.wallOffsetMs;
  }

  unixMicros(): number {
    return this.now() * 1000;
  }

  monotonicNow(): number {
    const { nowUs, spentUs } = this.host.world;
    return EPOCH_MS + (nowUs + spentUs) / 1000;
  }

  micros(): number {
    const { world } = this.host;
    world.spentUs++;
    return world.nowUs + world.spentUs;
  }

  setTimer(callback: () => void, ms: number): SimulatedEvent {
    return this.after(Math.max(0, ms) * 1000, 'timer', callback);
  }

  clearTimer(timer: TimerHandle | undefined): void {
    if (timer !== undefined) (timer as SimulatedEvent).isCancelled = true;
  }

  defer(callback: () => void): void {
    const { draws } = this;
    this.after(draws.chance(LONG_TURN) ? draws.below(LONG_TURN_US) : 0, 'turn', callback);
  }

  /** Events scheduled by leftover promises of a dead process are cancelled. */
  private after(us: number, what: string, callback: () => void): SimulatedEvent {
    const { host, life } = this;
    const event = host.world.after(us, host, what, callback);
    if (life !== host.life) event.isCancelled = true;
    return event;
  }
}
