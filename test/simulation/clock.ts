/**
 * The clock of one process in a simulated world.
 *
 * To read the time that work takes costs a microsecond. So whoever works until a time comes to an end, and
 * always at the same place.
 */
import type { TimerHandle } from '../../src/server/api/clock.js';
import type { ServerClock } from '../../src/server/clock.js';
import type { Draws } from './random.js';
import type { Host, SimulatedEvent } from './world.js';

/** What all dates begin with: Unix ms. */
export const EPOCH_MS = 1_700_000_000_000;
/** A busy process reads several sockets before its turn ends: at times, and for so long, in µs. */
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

  /** For the process that the machine has now. */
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

  /** A process that has ended may have left promises, which do nothing any more. */
  private after(us: number, what: string, callback: () => void): SimulatedEvent {
    const { host, life } = this;
    const event = host.world.after(us, host, what, callback);
    if (life !== host.life) event.isCancelled = true;
    return event;
  }
}
