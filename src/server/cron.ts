/**
 * The server's periodic work, like Redis's serverCron: it runs `hz` times per second, and each task
 * has its own period.
 *
 * Tasks must be short; long work is done in time-limited slices. The time comes from the server's
 * clock, so a test that advances a manual clock also runs the cron.
 *
 * After QUIET_MS without a command, it runs only once a second for as long as `isIdle` agrees.
 */
import { nextTick } from '../platform/timers.js';
import type { Clock, TimerHandle } from './api/clock.js';
import type { Stats } from './stats.js';

/** Longer than the delays after which tasks trim buffers and collect garbage. */
const QUIET_MS = 5000;
/** Just over a second, so that tasks with that period are due even if the timer fires early. */
export const IDLE_PERIOD_MS = 1010;

interface Task {
  readonly periodMs: number;
  readonly run: () => void;
  /** Monotonic time, so that setting the system clock does not delay the task. */
  dueMs: number;
}

export class Cron {
  /** Set by DEBUG PAUSE-CRON. */
  paused = false;
  /** The number of runs so far. */
  runs = 0;
  /** Whether all background work can wait for IDLE_PERIOD_MS. Asked at most once a second. */
  isIdle: () => boolean = () => false;
  /** Called before the first command after an idle period, to refresh cached state. */
  onWake: () => void = () => {};
  private isSlow = false;
  /** The time left until `isIdle` is asked, in whole ms. */
  private quietInMs = QUIET_MS;
  private readonly tasks: Task[] = [];
  private timer: TimerHandle | undefined = undefined;

  /**
   * @param stats records the time that the cron takes
   * @param onFailed receives a task's exception; the other tasks still run
   */
  constructor(
    private readonly clock: Clock,
    private readonly hz: () => number,
    private readonly stats: Stats,
    private readonly onFailed = clock.onError ?? throwLater,
  ) {}

  /** Registers a task that runs about every `periodMs`, or on every cron run if that is 0. */
  every(periodMs: number, run: () => void): void {
    this.tasks.push({ periodMs, run, dueMs: 0 });
  }

  start(): void {
    const periodMs = this.isSlow ? IDLE_PERIOD_MS : 1000 / this.hz();
    this.quietInMs -= Math.ceil(periodMs);
    this.timer = this.clock.setTimer(() => this.run(), periodMs, 'tick');
  }

  stop(): void {
    this.clock.clearTimer(this.timer);
    this.timer = undefined;
    this.isSlow = false;
  }

  /** Restores the full rate. Called before the first command of each turn. */
  wake(): void {
    this.quietInMs = QUIET_MS;
    if (!this.isSlow) return;
    this.stop();
    this.start();
    this.onWake();
  }

  private run(): void {
    if (this.quietInMs <= 0) {
      this.quietInMs = IDLE_PERIOD_MS;
      this.isSlow = !this.paused && this.isIdle();
    }
    this.start();
    if (this.paused) return;
    this.runs++;
    const { clock, stats } = this;
    const begin = clock.micros();
    const now = clock.monotonicNow();
    for (const task of this.tasks) {
      if (now < task.dueMs) continue;
      task.dueMs = now + task.periodMs;
      try {
        task.run();
      } catch (error) {
        this.onFailed(error);
      }
    }
    const micros = clock.micros() - begin;
    stats.countTurn(micros);
    stats.cronMicros += micros;
  }
}

/** Rethrows an error as an uncaught exception, for the process to handle. */
function throwLater(error: unknown): void {
  nextTick(() => {
    throw error;
  });
}
