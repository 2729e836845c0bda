/**
 * The running statistics of the samples in one time bucket, and the result of each aggregator from
 * them.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Aggregator } from '../../server/config/types/timeseries.js';
import { elapsed, epochOf, minus, modulo, offsetOf, type Time, timeOf } from './time.js';

/** Flags for the statistics to compute, besides the counts and the first and last sample. */
export const Need = { Sum: 1, Squares: 2, Extremes: 4, Area: 8, Wholeness: 16 } as const;

export function needsOf(aggregator: Aggregator): number {
  if (aggregator === 'sum' || aggregator === 'avg') return Need.Sum;
  if (aggregator === 'min' || aggregator === 'max' || aggregator === 'range') return Need.Extremes;
  if (aggregator === 'twa') return Need.Area;
  return aggregator.includes('.') ? Need.Sum | Need.Squares : 0;
}

/** A sum of values that are multiplied by this cannot overflow. */
export const SCALE = 2 ** -64;
/** Scratch space. */
const ONE_SAMPLE = new Float64Array(2);

export interface Sample {
  readonly time: Time;
  readonly value: number;
}

export interface Grid {
  readonly bucketMs: Time;
  readonly alignMs: Time;
}

/** The start of the bucket that contains `time`. It can be negative. */
export function bucketStart({ bucketMs, alignMs }: Grid, time: Time): Time {
  return minus(time, modulo(minus(time, alignMs), bucketMs));
}

/** The value at `time` of the straight line through two samples. */
export function interpolate(a: Sample, b: Sample, time: Time): number {
  return a.value + (elapsed(a.time, time) * (b.value - a.value)) / elapsed(a.time, b.time);
}

const trapezoid = (a: number, b: number, width: number): number => ((a + b) * Math.abs(width)) / 2;

export class Aggregate {
  /**
   * The number of values that are not NaN. All other statistics, except `nans`, cover only these.
   */
  count = 0;
  nans = 0;
  sum = DOUBLE_FIELD;
  scaledSum = DOUBLE_FIELD;
  squares = DOUBLE_FIELD;
  min = DOUBLE_FIELD;
  max = DOUBLE_FIELD;
  /** The area under the line from the first sample to the last, for `twa`. */
  area = DOUBLE_FIELD;
  firstTime: Time = DOUBLE_FIELD;
  firstValue = DOUBLE_FIELD;
  lastTime: Time = DOUBLE_FIELD;
  lastValue = DOUBLE_FIELD;
  private areWhole = true;

  constructor(private readonly needs: number) {
    this.clear();
  }

  clear(): void {
    this.count = this.nans = 0;
    this.sum = this.scaledSum = this.squares = this.area = 0;
    this.firstTime = this.firstValue = this.lastTime = this.lastValue = 0;
    this.min = Number.MAX_VALUE;
    this.max = -Number.MAX_VALUE;
  }

  /** For the open bucket of a rule, which never has Need.Wholeness. */
  pack(out: RecordWriter): void {
    out.numeric(this.count);
    out.numeric(this.nans);
    out.numeric(this.firstTime);
    out.numeric(this.lastTime);
    out.double(this.firstValue);
    out.double(this.lastValue);
    out.double(this.sum);
    out.double(this.scaledSum);
    if (this.needs & Need.Squares) out.double(this.squares);
    if (this.needs & Need.Area) out.double(this.area);
    if (this.needs & Need.Extremes) {
      out.double(this.min);
      out.double(this.max);
    }
  }

  unpack(input: RecordReader): void {
    this.count = input.numeric() as number;
    this.nans = input.numeric() as number;
    this.firstTime = input.numeric();
    this.lastTime = input.numeric();
    this.firstValue = input.double();
    this.lastValue = input.double();
    this.sum = input.double();
    this.scaledSum = input.double();
    if (this.needs & Need.Squares) this.squares = input.double();
    if (this.needs & Need.Area) this.area = input.double();
    if (this.needs & Need.Extremes) {
      this.min = input.double();
      this.max = input.double();
    }
  }

  get first(): Sample {
    return { time: this.firstTime, value: this.firstValue };
  }

  get last(): Sample {
    return { time: this.lastTime, value: this.lastValue };
  }

  add(time: Time, value: number): void {
    ONE_SAMPLE[0] = offsetOf(time);
    ONE_SAMPLE[1] = value;
    this.addRun(epochOf(time), ONE_SAMPLE, 0, 2);
  }

  /**
   * Adds a run of samples of one epoch. All samples of a bucket must arrive in ascending order, or
   * all in descending order.
   */
  addRun(epoch: number, samples: Float64Array, from: number, to: number): void {
    let { sum } = this;
    for (let i = from + 1; i < to; i += 2) sum += samples[i]!;
    if (Number.isFinite(sum) && to > from) {
      this.sum = sum;
      this.scaledSum = sum * SCALE;
      this.addNumbers(epoch, samples, from, to);
    } else this.addOddRun(epoch, samples, from, to);
  }

  /** The slow path, for a run that has a NaN or whose sum overflows. */
  private addOddRun(epoch: number, samples: Float64Array, from: number, to: number): void {
    let { sum, scaledSum } = this;
    for (let begin = from; begin < to;) {
      let end = begin;
      for (; end < to; end += 2) {
        const value = samples[end + 1]!;
        if (Number.isNaN(value)) break;
        sum += value;
        scaledSum += value * SCALE;
      }
      if (end > begin) this.addNumbers(epoch, samples, begin, end);
      if (end < to) this.nans++;
      begin = end + 2;
    }
    this.sum = sum;
    this.scaledSum = scaledSum;
  }

  private addNumbers(epoch: number, samples: Float64Array, from: number, to: number): void {
    const { needs } = this;
    if (needs & Need.Squares)
      for (let i = from + 1; i < to; i += 2) this.squares += samples[i]! * samples[i]!;
    if (needs & Need.Wholeness)
      for (let i = from + 1; i < to && this.areWhole; i += 2)
        this.areWhole = Number.isInteger(samples[i]);
    if (needs & Need.Extremes)
      for (let i = from + 1; i < to; i += 2) {
        if (samples[i]! < this.min) this.min = samples[i]!;
        if (samples[i]! > this.max) this.max = samples[i]!;
      }
    if (this.count === 0) this.beginAt(timeOf(epoch, samples[from]!), samples[from + 1]!);
    else if (needs & Need.Area) this.lineTo(timeOf(epoch, samples[from]!), samples[from + 1]!);
    if (needs & Need.Area)
      for (let i = from + 2; i < to; i += 2)
        this.area += trapezoid(samples[i - 1]!, samples[i + 1]!, samples[i]! - samples[i - 2]!);
    this.reach(timeOf(epoch, samples[to - 2]!), samples[to - 1]!);
    this.count += (to - from) >>> 1;
  }

  /**
   * Adds a whole chunk from its summary, if that gives exactly the same result as adding each
   * sample. @returns whether it did
   */
  addSummary(other: Aggregate): boolean {
    if (this.needs & (Need.Squares | Need.Area) || other.count === 0) return false;
    if (this.needs & Need.Sum) {
      const most = Math.abs(this.sum) + other.count * Math.max(other.max, -other.min);
      if (!other.areWhole || !Number.isInteger(this.sum) || !Number.isSafeInteger(most))
        return false;
    }
    if (this.count === 0) this.beginAt(other.firstTime, other.firstValue);
    this.reach(other.firstTime, other.firstValue);
    this.reach(other.lastTime, other.lastValue);
    this.count += other.count;
    this.nans += other.nans;
    this.sum += other.sum;
    this.scaledSum += other.scaledSum;
    if (other.min < this.min) this.min = other.min;
    if (other.max > this.max) this.max = other.max;
    return true;
  }

  private beginAt(time: Time, value: number): void {
    this.firstTime = this.lastTime = time;
    this.firstValue = this.lastValue = value;
  }

  /** Extends the line to a point after or before it, and adds the area under the new segment. */
  private lineTo(time: Time, value: number): void {
    if (time > this.lastTime)
      this.area += trapezoid(this.lastValue, value, elapsed(this.lastTime, time));
    else if (time < this.firstTime)
      this.area += trapezoid(this.firstValue, value, elapsed(time, this.firstTime));
    this.reach(time, value);
  }

  /** Makes a point the first or the last one, if it lies outside them. */
  private reach(time: Time, value: number): void {
    if (time > this.lastTime) {
      this.lastTime = time;
      this.lastValue = value;
    } else if (time < this.firstTime) {
      this.firstTime = time;
      this.firstValue = value;
    }
  }

  /** Extends the line toward a sample outside the bucket, up to the bucket's edge. */
  extend(outside: Sample | undefined, edge: Time): void {
    if (outside === undefined || this.count === 0) return;
    const isBefore = outside.time < this.firstTime;
    this.lineTo(
      edge,
      isBefore ? interpolate(outside, this.first, edge) : interpolate(this.last, outside, edge),
    );
  }

  /** Whether the bucket has a sample that this aggregator counts. */
  has(aggregator: Aggregator): boolean {
    if (aggregator === 'countnan') return this.nans > 0;
    return this.count > 0 || (aggregator === 'countall' && this.nans > 0);
  }

  result(aggregator: Aggregator): number {
    const { count, sum } = this;
    if (aggregator === 'sum') return sum;
    if (aggregator === 'count') return count;
    if (aggregator === 'countnan') return this.nans;
    if (aggregator === 'countall') return count + this.nans;
    if (count === 0) return Number.NaN;
    switch (aggregator) {
      case 'avg':
        return Number.isFinite(sum) ? sum / count : this.scaledSum / count / SCALE;
      case 'min':
        return this.min;
      case 'max':
        return this.max;
      case 'range':
        return this.max - this.min;
      case 'first':
        return this.firstValue;
      case 'last':
        return this.lastValue;
      case 'twa':
        return this.lastTime === this.firstTime
          ? this.lastValue
          : this.area / elapsed(this.firstTime, this.lastTime);
      case 'var.p':
        return (this.squares - (2 * sum * sum) / count + (sum / count) ** 2 * count) / count;
      case 'var.s':
        return count === 1 ? 0 : (this.result('var.p') * count) / (count - 1);
      case 'std.p':
        return Math.sqrt(this.result('var.p'));
      case 'std.s':
        return Math.sqrt(this.result('var.s'));
    }
  }
}
