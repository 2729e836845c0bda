/**
 * Computes the result rows of one series for a range query, with or without AGGREGATION.
 *
 * Buckets are aggregated in reading order. `twa` and EMPTY need the samples on both sides of a
 * bucket. For them, the first pass also stores the `LINE` fields with each row, and a second pass
 * computes the result.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Aggregator } from '../../../server/config/types/timeseries.js';
import { Aggregate, bucketStart, interpolate, Need, needsOf, type Sample } from '../aggregate.js';
import { MAX_TIMESTAMP, type Samples } from '../chunk.js';
import type { Aggregation, RangeQuery } from './range-options.js';
import { type Budget, Rows } from './rows.js';
import type { Scan } from './scan.js';
import { STEP } from './steps.js';

/** Reading this many samples takes about as long as producing one row. */
const SAMPLES_AS_ONE_ROW = 32;
const LINE = ['count', 'area', 'firstTime', 'firstValue', 'lastTime', 'lastValue'] as const;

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

class Buckets {
  private readonly hasSecondPass: boolean;
  private readonly rows: Rows;
  private readonly open: Aggregate;
  /** The start of the open bucket. */
  private start = Number.NEGATIVE_INFINITY;
  private hasEnough = false;

  constructor(
    private readonly scan: Scan,
    private readonly query: RangeQuery,
    private readonly grid: Aggregation,
    private readonly aggregators: readonly Aggregator[],
    budget: Budget,
  ) {
    this.hasSecondPass = grid.showsEmpty || aggregators.includes('twa');
    this.rows = new Rows(1 + aggregators.length + (this.hasSecondPass ? LINE.length : 0), budget);
    this.open = new Aggregate(aggregators.reduce((needs, one) => needs | needsOf(one), 0));
  }

  *run(): Work<Rows> {
    const { open, rows, scan } = this;
    let read = 0;
    let yieldAt = STEP;
    for (const chunk of scan.chunks) {
      if (this.hasEnough) break;
      const isInOpen = this.isInOpen(chunk.firstTime) && this.isInOpen(chunk.lastTime);
      if (!(isInOpen && scan.takesAll(chunk) && open.addSummary(chunk.summary))) {
        const samples = scan.read(chunk);
        const at = this.gather(samples, 0);
        if (at < samples.length) yield* this.gatherRest(samples.slice(at));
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

  private *gatherRest(samples: Samples): Work {
    for (let at = 0; at < samples.length && !this.hasEnough; at = this.gather(samples, at)) yield;
  }

  /** Aggregates up to `STEP` buckets. @returns the offset at which it stopped */
  private gather(samples: Samples, from: number): number {
    const { grid } = this;
    let at = from;
    for (let n = 0; n < STEP && at < samples.length; n++) {
      if (!this.isInOpen(samples[at]!)) {
        this.close();
        this.start = bucketStart(grid, samples[at]!);
      }
      let end = this.isInOpen(samples[samples.length - 2]!) ? samples.length : at + 2;
      for (let high = samples.length; end < high; ) {
        const middle = ((end + high) >>> 2) << 1;
        if (this.isInOpen(samples[middle]!)) end = middle + 2;
        else high = middle;
      }
      this.open.addRun(samples, at, end);
      at = end;
    }
    return at;
  }

  private isInOpen(time: number): boolean {
    return time >= this.start && time < this.start + this.grid.bucketMs;
  }

  private close(): void {
    const { aggregators, hasSecondPass, open, rows, start } = this;
    const isShown = this.grid.showsEmpty
      ? open.has('countall')
      : aggregators.some((one) => open.has(one));
    if (isShown && !this.hasEnough) {
      rows.push(hasSecondPass ? start : this.shownTime(start));
      for (const aggregator of aggregators) rows.push(open.result(aggregator));
      if (hasSecondPass) for (const field of LINE) rows.push(open[field]);
      const beyond = rows.length - this.query.count;
      this.hasEnough = hasSecondPass ? beyond > 0 && open.count > 0 : beyond >= 0;
    }
    open.clear();
  }

  private shownTime(start: number): number {
    return Math.min(Math.max(start, 0) + this.grid.offsetMs, MAX_TIMESTAMP);
  }

  /** The second pass. "Behind" and "ahead" refer to the reading order. */
  private *complete(): Work<Rows> {
    const { aggregators, grid, query, rows, scan } = this;
    const isForward = query.direction > 0;
    const result = new Rows(1 + aggregators.length, rows.budget);
    let behind = yield* scan.outside(isForward ? -1 : 1).firstNumber();
    const beyond = yield* scan.outside(query.direction).firstNumber();
    if (scan.from > query.to || (rows.length === 0 && !(behind && beyond))) return result;
    const first = behind ? bucketStart(grid, isForward ? scan.from : query.to) : rows.get(0, 0);
    const last = beyond
      ? bucketStart(grid, isForward ? query.to : scan.from)
      : rows.get(rows.length - 1, 0);
    const all = grid.showsEmpty ? Math.abs(last - first) / grid.bucketMs + 1 : rows.length;
    const count = Math.min(all, query.count);
    rows.budget.check(count * result.width);
    for (let n = 0, row = 0, next = 0; n < count; n++) {
      const start = grid.showsEmpty
        ? first + n * query.direction * grid.bucketMs
        : rows.get(row, 0);
      const own = row < rows.length && rows.get(row, 0) === start ? row++ : undefined;
      for (
        next = Math.max(next, row);
        next < rows.length && rows.get(next, result.width) === 0;
        next++
      )
        if (next % STEP === 0) yield;
      const ahead = next < rows.length ? this.lineOf(next)[isForward ? 'first' : 'last'] : beyond;
      const [before, after] = isForward ? [behind, ahead] : [ahead, behind];
      const line = this.lineOf(own);
      if (line.count > 0) behind = isForward ? line.last : line.first;
      result.push(this.shownTime(start));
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
    let column = 1 + this.aggregators.length;
    if (row !== undefined) for (const field of LINE) line[field] = this.rows.get(row, column++);
    return line;
  }

  private weighted(line: Aggregate, start: number, before?: Sample, after?: Sample): number {
    const from = Math.max(start, this.scan.from);
    const to = Math.min(start + this.grid.bucketMs, this.query.to);
    if (line.count === 0 && before && after)
      return (interpolate(before, after, from) + interpolate(before, after, to)) / 2;
    line.extend(before, from);
    line.extend(after, to);
    return line.result('twa');
  }
}
