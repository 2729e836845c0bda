/**
 * A compaction rule, stored in its source series: the destination key, and the aggregate of the
 * open bucket. commands/compaction.ts applies it.
 */
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { ModuleReader, ModuleWriter } from '../../keyspace/module/module-value.js';
import { AGGREGATORS, type Aggregator } from '../../server/config/types/timeseries.js';
import { narrow } from '../../text/int64.js';
import { Aggregate, bucketStart, type Grid, Need, needsOf, SCALE } from './aggregate.js';
import { earlier, later, MAX_TIMESTAMP, plus, type Time } from './time.js';

const VERSION_WITH_RESET_FLAGS = 3;
const VERSION_WITH_OVERFLOW = 4;
export const VERSION_WITH_ALIGNMENT = 6;
export const VERSION_WITHOUT_RESET_FLAGS = 7;
export const VERSION_WITH_NAN = 9;

export class Rule implements Grid {
  /** The start of the open bucket; undefined until the first sample. */
  start: Time | undefined = undefined;
  open: Aggregate;

  constructor(
    public destination: string,
    readonly aggregator: Aggregator,
    readonly bucketMs: Time,
    readonly alignMs: Time,
  ) {
    this.open = new Aggregate(needsOf(aggregator));
  }

  /** Older versions lack two aggregators, and assume that an open bucket has a sample. */
  get needsNanVersion(): boolean {
    const { aggregator, open, start } = this;
    if (aggregator === 'countnan' || aggregator === 'countall') return true;
    return start !== undefined && !open.has(aggregator);
  }

  pack(out: RecordWriter): void {
    out.latin1(this.destination);
    out.int(AGGREGATORS.indexOf(this.aggregator));
    out.numeric(this.bucketMs);
    out.numeric(this.alignMs);
    out.numeric(this.start ?? Number.NaN);
    this.open.pack(out);
  }

  static unpack(input: RecordReader): Rule {
    const rule = new Rule(
      input.latin1(),
      AGGREGATORS[input.int()]!,
      input.numeric(),
      input.numeric(),
    );
    const start = input.numeric();
    if (!Number.isNaN(start)) rule.start = start;
    rule.open.unpack(input);
    return rule;
  }

  save(out: ModuleWriter, version: number): void {
    const { aggregator, open, start } = this;
    out.string(Buffer.from(this.destination, 'latin1'));
    out.unsigned(this.bucketMs);
    out.unsigned(this.alignMs);
    out.unsigned(AGGREGATORS.indexOf(aggregator) + 1);
    out.signed(start === undefined ? -1n : later(start, 0));
    if (version >= VERSION_WITH_NAN) out.unsigned(Number(open.has(aggregator)));
    if (needsOf(aggregator) & Need.Extremes) {
      out.double(open.max);
      out.double(open.min);
    } else if (needsOf(aggregator) & Need.Squares) {
      out.double(open.sum);
      out.double(open.squares);
      out.unsigned(open.count);
    } else if (aggregator === 'avg') {
      const hasOverflown = !Number.isFinite(open.sum);
      out.double(hasOverflown ? open.result('avg') : open.sum);
      out.double(open.count);
      out.unsigned(Number(hasOverflown));
    } else if (aggregator === 'twa') this.saveLine(out);
    else {
      out.double(open.has(aggregator) ? open.result(aggregator) : 0);
      if (aggregator === 'first') out.unsigned(Number(open.count === 0));
    }
  }

  private saveLine(out: ModuleWriter): void {
    const { area, count, firstTime, lastTime, lastValue } = this.open;
    const start = later(this.start ?? 0, 0);
    const end = this.start === undefined ? 0 : plus(this.start, this.bucketMs);
    const beginsWithin = Number(count === 0 || firstTime > start);
    out.double(area);
    out.unsigned(lastTime);
    out.double(lastValue);
    for (const n of [start, end, firstTime, lastTime, beginsWithin, count, 0]) out.unsigned(n);
  }

  static load(input: ModuleReader, version: number): Rule {
    const destination = input.string().toString('latin1');
    const bucketMs = loadSpan(input);
    const alignMs = version < VERSION_WITH_ALIGNMENT ? 0 : loadSpan(input);
    const aggregator = AGGREGATORS[input.unsigned() - 1];
    if (aggregator === undefined || bucketMs === 0) throw input.fault('invalid compaction rule');
    const rule = new Rule(destination, aggregator, bucketMs, alignMs);
    const start = narrow(input.signedExact());
    const hasSamples = version < VERSION_WITH_NAN || input.unsigned() !== 0;
    rule.open.firstTime = rule.open.lastTime = start;
    rule.loadOpen(input, version);
    if (start >= 0) rule.start = bucketStart(rule, start);
    if (start < 0 || !hasSamples) rule.open.clear();
    return rule;
  }

  private loadOpen(input: ModuleReader, version: number): void {
    const { aggregator, open } = this;
    const first = input.double();
    open.count = 1;
    open.sum = open.max = open.area = open.firstValue = open.lastValue = first;
    if (needsOf(aggregator) & Need.Extremes) {
      open.min = input.double();
      if (version < VERSION_WITH_ALIGNMENT) input.string(); // whether the bucket is empty
    } else if (needsOf(aggregator) & Need.Squares) {
      open.squares = input.double();
      open.count = loadCount(input);
    } else if (aggregator === 'avg') {
      open.count = input.double();
      const isMean = version >= VERSION_WITH_OVERFLOW && input.unsigned() !== 0;
      open.scaledSum = first * SCALE * (isMean ? open.count : 1);
      if (isMean) open.sum = Number.POSITIVE_INFINITY;
    } else if (aggregator === 'twa') {
      open.lastTime = loadSpan(input);
      open.lastValue = input.double();
      const [, , firstTime] = Array.from({ length: 5 }, () => loadSpan(input));
      open.firstTime = firstTime!;
      open.count = loadCount(input);
      input.unsigned(); // whether the samples came in reverse order
    } else {
      if (aggregator === 'countnan') open.nans = first;
      if (aggregator === 'count' || aggregator === 'countall') open.count = first;
      const hasFlag = aggregator === 'first' || version < VERSION_WITHOUT_RESET_FLAGS;
      if (hasFlag && version >= VERSION_WITH_RESET_FLAGS) input.unsigned();
    }
  }
}

/** Reads a timestamp or a duration. No two timestamps are further apart than the greatest one. */
export function loadSpan(input: ModuleReader): Time {
  return earlier(narrow(input.unsignedExact()), MAX_TIMESTAMP);
}

function loadCount(input: ModuleReader): number {
  return Math.min(input.unsigned(), Number.MAX_SAFE_INTEGER);
}
