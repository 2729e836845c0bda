/**
 * A histogram of a command's latencies, for INFO latencystats and LATENCY HISTOGRAM.
 *
 * Values range from 1 ns to 1 s and are kept to two significant digits. The bucket boundaries are
 * those of HdrHistogram, so percentiles print as in Redis (1 µs is reported as 1.003). A value's
 * bucket is given by its power of two and the 7 bits after the leading one:
 *
 *     group 0: 0 … 255 in steps of 1    group 1: 256 … 511 in steps of 2    group 2: steps of 4 …
 *
 * A group's counters are allocated on first use. A command that always takes a few microseconds
 * needs three groups, 3 KiB.
 *
 * Source: http://hdrhistogram.org
 */
import type { LatencyHistogramApi } from '../api/command-table.js';

/** Counters per group; group 0 has twice as many. */
const HALF = 128;
const MAX_NANOS = 1_000_000_000;
/** Groups up to 2^30 ns. */
const GROUPS = 23;
/** The range of the cumulative steps, as powers of two of nanoseconds. */
const FIRST_STEP = 10;
const LAST_STEP = 30;

export class LatencyHistogram implements LatencyHistogramApi {
  /** The number of recorded values. */
  count = 0;
  private readonly groups: (Float64Array | undefined)[] = new Array<undefined>(GROUPS).fill(
    undefined,
  );
  /** The sum of each group's counters. */
  private readonly totals = new Float64Array(GROUPS);

  /** Adds `times` calls that took `usec` microseconds each. Allocates at most once per group. */
  record(usec: number, times: number): void {
    const nanos = Math.min(Math.max(Math.round(usec * 1000), 1), MAX_NANOS);
    const group = groupOf(nanos);
    let counters = this.groups[group];
    if (counters === undefined) {
      counters = new Float64Array(group === 0 ? 2 * HALF : HALF);
      this.groups[group] = counters;
    }
    counters[indexIn(group, nanos)]! += times;
    this.totals[group]! += times;
    this.count += times;
  }

  /** @returns the upper bound, in microseconds, of the bucket that contains the percentile */
  percentile(percentile: number): number {
    const share = Math.min(percentile, 100) / 100;
    if (this.count === 0) return 0;
    let left = Math.max(Math.floor(share * this.count + 0.5), 1);
    let group = 0;
    while (left > this.totals[group]!) left -= this.totals[group++]!;
    const counters = this.groups[group]!;
    let i = 0;
    while (left > counters[i]!) left -= counters[i++]!;
    return (percentile === 0 ? lowestOf(group, i) : lowestOf(group, i + 1) - 1) / 1000;
  }

  /**
   * The number of calls that took at most about 1 µs, 2 µs, 4 µs … (a power of two of nanoseconds,
   * rounded up to the end of its bucket). Steps that add no calls are omitted.
   */
  cumulative(): { usec: number; count: number }[] {
    const steps: { usec: number; count: number }[] = [];
    let power = FIRST_STEP;
    let count = 0;
    let lastCount = 0;
    const addStep = () => {
      if (count === lastCount) return;
      const nanos = 2 ** power;
      const highest = Math.min(nanos + nanos / HALF, 2 ** LAST_STEP) - 1;
      steps.push({ usec: Math.floor(highest / 1000), count });
      lastCount = count;
    };
    for (const bucket of this.buckets()) {
      for (; bucket.lowest > 2 ** power; power++) addStep();
      count += bucket.count;
    }
    addStep();
    return steps;
  }

  /** The non-empty buckets, in ascending order. */
  private *buckets(): Generator<{ lowest: number; count: number }> {
    for (let group = 0; group < GROUPS; group++) {
      const counters = this.groups[group];
      if (counters === undefined) continue;
      for (const [i, count] of counters.entries())
        if (count > 0) yield { lowest: lowestOf(group, i), count };
    }
  }
}

/** 0 for values below 256, then one more for each power of two. */
function groupOf(nanos: number): number {
  return 24 - Math.clz32(nanos | (2 * HALF - 1));
}

function indexIn(group: number, nanos: number): number {
  return group === 0 ? nanos : (nanos >>> group) - HALF;
}

/** The lowest value of a bucket, in nanoseconds. */
function lowestOf(group: number, index: number): number {
  return group === 0 ? index : (HALF + index) << group;
}
