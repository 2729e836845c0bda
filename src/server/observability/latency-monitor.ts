/**
 * The latency monitor: records events that take at least `latency-monitor-threshold` milliseconds.
 *
 *     command:       [12:00:07 31 ms][12:00:09 12 ms] …     the maximum of each second with events,
 *     expire-cycle:  [11:58:00 14 ms]                       for the last 160 such seconds
 *
 * Nothing is measured or recorded while the threshold is 0. That includes garbage collection
 * pauses, since observing them has a cost in the engine.
 *
 * Source of the idea and the numbers: latency.c of Redis.
 */
import { PerformanceObserver } from 'node:perf_hooks';
import type { Clock } from '../api/clock.js';
import type { LatencyApi, LatencyEvent, LatencySample, LatencySeries } from '../api/latency.js';

/** The number of one-second samples kept per event type. */
const MAX_SAMPLES = 160;

class Series implements LatencySeries {
  maxMs = 0;
  /** A ring buffer. Once it is full, the oldest sample is at `next`. */
  private readonly ring: LatencySample[] = [];
  private next = 0;

  constructor(readonly event: LatencyEvent) {}

  add({ timeSec, upSec, ms }: LatencySample): void {
    if (ms > this.maxMs) this.maxMs = ms;
    const last = (this.next + MAX_SAMPLES - 1) % MAX_SAMPLES;
    const before = this.ring[last];
    if (before?.upSec === upSec) {
      if (ms > before.ms) this.ring[last] = { timeSec, upSec, ms };
      return;
    }
    this.ring[this.next] = { timeSec, upSec, ms };
    this.next = (this.next + 1) % MAX_SAMPLES;
  }

  samples(): readonly LatencySample[] {
    const { ring, next } = this;
    if (ring.length < MAX_SAMPLES) return [...ring];
    return [...ring.slice(next), ...ring.slice(0, next)];
  }
}

export class LatencyMonitor implements LatencyApi {
  private thresholdMs = 0;
  private readonly events = new Map<string, Series>();
  private collector: PerformanceObserver | undefined = undefined;

  constructor(private readonly clock: Pick<Clock, 'now' | 'monotonicNow'>) {}

  /** 0 while monitoring is off. */
  get threshold(): number {
    return this.thresholdMs;
  }

  /** Applies `latency-monitor-threshold`, in ms. Existing samples are kept. */
  setThreshold(ms: number): void {
    this.thresholdMs = ms;
    if (ms > 0) this.watchCollector();
    else this.stop();
  }

  /** Stops observing the garbage collector. */
  stop(): void {
    this.collector?.disconnect();
    this.collector = undefined;
  }

  add(event: LatencyEvent, ms: number): void {
    const whole = Math.floor(ms);
    if (this.thresholdMs === 0 || whole < this.thresholdMs) return;
    const series = this.events.getOrInsertComputed(event, () => new Series(event));
    const { clock } = this;
    series.add({
      timeSec: Math.floor(clock.now() / 1000),
      upSec: Math.floor(clock.monotonicNow() / 1000),
      ms: whole,
    });
  }

  all(): Iterable<LatencySeries> {
    return this.events.values();
  }

  series(event: string): LatencySeries | undefined {
    return this.events.get(event);
  }

  reset(events: readonly string[]): number {
    const before = this.events.size;
    if (events.length === 0) this.events.clear();
    for (const event of events) this.events.delete(event.toLowerCase());
    return before - this.events.size;
  }

  private watchCollector(): void {
    if (this.collector !== undefined) return;
    this.collector = new PerformanceObserver((list) => {
      for (const { duration } of list.getEntries()) this.add('gc', duration);
    });
    this.collector.observe({ entryTypes: ['gc'] });
  }
}
