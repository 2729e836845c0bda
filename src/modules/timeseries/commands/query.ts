/**
 * Computes the result rows of one series for a range query, with or without AGGREGATION.
 *
 * Buckets are aggregated in reading order. `twa` and EMPTY need the samples on both sides of a
 * bucket. For them, the first pass also stores the first and last sample of each bucket, and a
 * second pass computes the result.
 */

import { DOUBLE_FIELD } from '../../../datastructs/double-field.js';
import type { Work } from '../../../datastructs/work.js';
import type { Aggregator } from '../../../server/config/types/timeseries.js';
import { Aggregate, bucketStart, interpolate, Need, needsOf, type Sample } from '../aggregate.js';
import type { Samples } from '../chunk.js';
import {
  boundIn,
  earlier,
  later,
  MAX_TIMESTAMP,
  minus,
  plus,
  quotient,
  type Time,
  timeOf,
} from '../time.js';
import { failure } from './arguments.js';
import type { Aggregation, RangeQuery } from './range-options.js';
import { type Budget, Rows } from './rows.js';
import type { Scan } from './scan.js';
import { STEP } from './steps.js';

/** Reading this many samples takes about as long as producing one row. */
const SAMPLES_AS_ONE_ROW = 32;
const TIMESTAMP_OVERFLOW = failure(`BUCKETTIMESTAMP gives a timestamp above ${MAX_TIMESTAMP}`);

/** @param key the index of the series, which selects its list of aggregators */
export function* queryRows(scan: Scan, query: RangeQuery, budget: Budget, key = 0): Work<Rows> {
  const { aggregation, count } = query;
  if (aggregation !== undefined)
    return yield* new Buckets(
      scan,
      query,
      aggregation,
      aggregation.aggregators[key]!,
      budget,
    ).run();
  const rows = new Rows(2, budget);
  for (const chunk of scan.chunks) {
    rows.enter(chunk.epoch);
    pushSamples(rows, scan.read(chunk), count - rows.length);
    if (rows.length >= count) break;
    yield;
  }
  return rows;
}

function pushSamples(rows: Rows, samples: Samples, most: number): void {
  const end = Math.min(samples.length, 2 * most);
  for (let i = 0; i < end; i++) rows.push(samples[i]!);
}

/** The end of the run of samples from `at` on whose offsets are at least `least` and below `limit`. */
function endOfRun(samples: Samples, at: number, least: number, limit: number): number {
  const last = samples[samples.length - 2]!;
  if (last >= least && last < limit) return samples.length;
  let end = at + 2;
  for (let high = samples.length; end < high;) {
    const middle = ((end + high) >>> 2) << 1;
    if (samples[middle]! >= least && samples[middle]! < limit) end = middle + 2;
    else high = middle;
  }
  return end;
}

/** Adds a row to `firsts` or `lasts` of `Buckets`. */
function pushPoint(rows: Rows, time: Time, value: number, extra: number): void {
  rows.pushTime(time);
  rows.push(value);
  rows.push(extra);
}

class Buckets {
  private readonly hasSecondPass: boolean;
  private readonly rows: Rows;
  private readonly open: Aggregate;
  /** For the second pass, with each row: the first sample's time and value, and the count. */
  private readonly firsts: Rows;
  /** Likewise the last sample's time and value, and the area. */
  private readonly lasts: Rows;
  /** The open bucket, which excludes its end. */
  private start: Time = DOUBLE_FIELD;
  private end: Time = DOUBLE_FIELD;
  private hasEnough = false;

  constructor(
    private readonly scan: Scan,
    private readonly query: RangeQuery,
    private readonly grid: Aggregation,
    private readonly aggregators: readonly Aggregator[],
    budget: Budget,
  ) {
    this.hasSecondPass = grid.showsEmpty || aggregators.includes('twa');
    this.rows = new Rows(1 + aggregators.length, budget);
    this.firsts = new Rows(3, budget);
    this.lasts = new Rows(3, budget);
    this.start = this.end = 0;
    this.open = new Aggregate(aggregators.reduce((needs, one) => needs | needsOf(one), 0));
  }

  *run(): Work<Rows> {
    const { open, rows, scan } = this;
    let read = 0;
    let yieldAt = STEP;
    for (const chunk of scan.chunks) {
      if (this.hasEnough) break;
      const isInOpen = chunk.firstTime >= this.start && chunk.lastTime < this.end;
      if (!(isInOpen && scan.takesAll(chunk) && open.addSummary(chunk.summary))) {
        const { epoch } = chunk;
        const samples = scan.read(chunk);
        const at = this.gather(epoch, samples, 0);
        if (at < samples.length) yield* this.gatherRest(epoch, samples.slice(at));
      }
      read += chunk.count;
      const work = rows.length + read / SAMPLES_AS_ONE_ROW;
      if (work < yieldAt) continue;
      yieldAt = work + STEP;
      yield;
    }
    this.close();
    return this.hasSecondPass ? yield* this.complete() : this.rows;
  }

  private *gatherRest(epoch: number, samples: Samples): Work {
    for (let at = 0; at < samples.length && !this.hasEnough; at = this.gather(epoch, samples, at))
      yield;
  }

  /** Aggregates up to `STEP` buckets. @returns the index at which it stopped */
  private gather(epoch: number, samples: Samples, from: number): number {
    const { grid } = this;
    let at = from;
    for (let n = 0; n < STEP && at < samples.length; n++) {
      const time = timeOf(epoch, samples[at]!);
      if (time < this.start || time >= this.end) {
        this.close();
        this.start = bucketStart(grid, time);
        this.end = plus(this.start, grid.bucketMs);
      }
      const end = endOfRun(samples, at, boundIn(epoch, this.start), boundIn(epoch, this.end));
      this.open.addRun(epoch, samples, at, end);
      at = end;
    }
    return at;
  }

  private close(): void {
    const { aggregators, hasSecondPass, open, rows, start } = this;
    const isShown = this.grid.showsEmpty
      ? open.has('countall')
      : aggregators.some((one) => open.has(one));
    if (isShown && !this.hasEnough) {
      rows.pushTime(hasSecondPass ? start : this.shownTime(start));
      for (const aggregator of aggregators) rows.push(open.result(aggregator));
      if (hasSecondPass) {
        pushPoint(this.firsts, open.firstTime, open.firstValue, open.count);
        pushPoint(this.lasts, open.lastTime, open.lastValue, open.area);
      }
      const beyond = rows.length - this.query.count;
      this.hasEnough = hasSecondPass ? beyond > 0 && open.count > 0 : beyond >= 0;
    }
    open.clear();
  }

  private shownTime(start: Time): Time {
    const time = plus(later(start, 0), this.grid.offsetMs);
    if (typeof time === 'bigint' && time > MAX_TIMESTAMP) throw TIMESTAMP_OVERFLOW;
    return time;
  }

  /** The second pass. "Behind" and "ahead" refer to the reading order. */
  private *complete(): Work<Rows> {
    const { aggregators, grid, query, rows, scan } = this;
    const isForward = query.direction > 0;
    const result = new Rows(1 + aggregators.length, rows.budget);
    let behind = yield* scan.outside(isForward ? -1 : 1).firstNumber();
    const beyond = yield* scan.outside(query.direction).firstNumber();
    if (scan.from > query.to || (rows.length === 0 && !(behind && beyond))) return result;
    const first = behind ? bucketStart(grid, isForward ? scan.from : query.to) : rows.time(0);
    const last = beyond
      ? bucketStart(grid, isForward ? query.to : scan.from)
      : rows.time(rows.length - 1);
    const stride = isForward ? grid.bucketMs : -grid.bucketMs;
    const all = grid.showsEmpty
      ? Math.abs(Number(quotient(minus(last, first), stride))) + 1
      : rows.length;
    const count = Math.min(all, query.count);
    rows.budget.check(count * result.width);
    for (let n = 0, row = 0, next = 0, start = first; n < count; n++, start = plus(start, stride)) {
      if (!grid.showsEmpty) start = rows.time(row);
      const own = row < rows.length && rows.time(row) === start ? row++ : undefined;
      for (next = Math.max(next, row); next < rows.length && this.firsts.get(next, 2) === 0; next++)
        if (next % STEP === 0) yield;
      const ahead = next < rows.length ? this.lineOf(next)[isForward ? 'first' : 'last'] : beyond;
      const [before, after] = isForward ? [behind, ahead] : [ahead, behind];
      const line = this.lineOf(own);
      if (line.count > 0) behind = isForward ? line.last : line.first;
      result.pushTime(this.shownTime(start));
      for (const [i, aggregator] of aggregators.entries()) {
        if (aggregator === 'twa') result.push(this.weighted(line, start, before, after));
        else if (aggregator === 'last' && line.count === 0)
          result.push(before?.value ?? Number.NaN);
        else result.push(own === undefined ? line.result(aggregator) : rows.get(own, 1 + i));
      }
      if (result.length % STEP === 0) yield;
    }
    return result;
  }

  private lineOf(row: number | undefined): Aggregate {
    const line = new Aggregate(Need.Area);
    if (row === undefined) return line;
    const { firsts, lasts } = this;
    line.firstTime = firsts.time(row);
    line.firstValue = firsts.get(row, 1);
    line.count = firsts.get(row, 2);
    line.lastTime = lasts.time(row);
    line.lastValue = lasts.get(row, 1);
    line.area = lasts.get(row, 2);
    return line;
  }

  private weighted(line: Aggregate, start: Time, before?: Sample, after?: Sample): number {
    const from = later(start, this.scan.from);
    const to = earlier(plus(start, this.grid.bucketMs), this.query.to);
    if (line.count === 0 && before && after)
      return (interpolate(before, after, from) + interpolate(before, after, to)) / 2;
    line.extend(before, from);
    line.extend(after, to);
    return line.result('twa');
  }
}
