/**
 * The server's periodic work, like Redis's serverCron: it runs `hz` times per second, and each task
 * has its own period.
 *
 * Tasks must be short; long work is done in time-limited slices. The time comes from the server's
 * clock, so a test that advances a manual clock also runs the cron.
 */
import { nextTick } from '../platform/timers.js';
import type { Clock, TimerHandle } from './api/clock.js';
import type { Stats } from './stats.js';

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
    this.timer = this.clock.setTimer(() => this.run(), 1000 / this.hz(), 'tick');
  }

  stop(): void {
    this.clock.clearTimer(this.timer);
    this.timer = undefined;
  }

  private run(): void {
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
