/**
 * Reads the samples of a time range, chunk by chunk, with the value and timestamp filters. It keeps
 * the chunks that it began with, even if the series changes meanwhile.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Sample } from '../aggregate.js';
import { type Chunk, MAX_CHUNK_SAMPLES, PlainChunk, SAMPLE_BYTES, type Samples } from '../chunk.js';
import {
  earlier,
  epochOf,
  later,
  MAX_TIMESTAMP,
  minus,
  offsetOf,
  plus,
  type Time,
  timeOf,
} from '../time.js';
import { readBetween, type Timeline } from '../timeline.js';

export type Direction = 1 | -1;

export interface Selection {
  readonly from: Time;
  readonly to: Time;
  readonly direction: Direction;
  readonly times?: ReadonlySet<Time> | undefined;
  readonly values?: readonly [min: number, max: number] | undefined;
  /** Whether `Scan.outside` will be called after a yield. */
  readonly readsOutside?: boolean | undefined;
}

/** Scratch space, valid only within one step. */
const CHOSEN = new Float64Array(2 * MAX_CHUNK_SAMPLES);

function offsetsIn(epoch: number, times: ReadonlySet<Time>): ReadonlySet<Time> {
  if (epoch === 0) return times;
  return new Set([...times].filter((time) => epochOf(time) === epoch).map(offsetOf));
}

export class Scan {
  /** In reading order. */
  readonly chunks: Chunk[];
  readonly from: Time;
  private readonly to: Time;
  /** The results of `outside`, taken at the start with `readsOutside`. */
  private readonly sides: readonly [before: Scan, after: Scan] | undefined = undefined;

  /** @param latest one more sample after the stored ones, for LATEST */
  constructor(
    private readonly timeline: Timeline,
    private readonly selection: Selection,
    private readonly latest?: Sample,
  ) {
    this.from = later(selection.from, timeline.retainedFrom);
    this.to = earlier(selection.to, later(timeline.lastTime, latest?.time ?? -1));
    this.chunks = timeline.share(this.from, this.to);
    if (latest !== undefined && latest.time > timeline.lastTime) {
      const chunk = new PlainChunk(SAMPLE_BYTES, epochOf(latest.time));
      chunk.append(offsetOf(latest.time), latest.value);
      const last = this.chunks.pop();
      // Copy the last chunk, because this very sample may be appended to it while the scan runs.
      if (last !== undefined) this.chunks.push(last.copy());
      this.chunks.push(chunk);
    }
    if (selection.direction < 0) this.chunks.reverse();
    if (selection.readsOutside) this.sides = [this.outside(-1), this.outside(1)];
  }

  takesAll(chunk: Chunk): boolean {
    const { times, values } = this.selection;
    return !times && !values && chunk.firstTime >= this.from && chunk.lastTime <= this.to;
  }

  /** The selected samples in reading order. They are valid until any chunk is read again. */
  read(chunk: Chunk): Samples {
    const { direction, values } = this.selection;
    const offsets = this.selection.times && offsetsIn(chunk.epoch, this.selection.times);
    const samples = readBetween(chunk, this.from, this.to);
    if (direction > 0 && !offsets && !values) return samples;
    let length = 0;
    for (
      let i = direction > 0 ? 0 : samples.length - 2;
      i >= 0 && i < samples.length;
      i += 2 * direction
    ) {
      const value = samples[i + 1]!;
      if (values && !(value >= values[0] && value <= values[1])) continue;
      if (offsets && !offsets.has(samples[i]!)) continue;
      CHOSEN[length++] = samples[i]!;
      CHOSEN[length++] = value;
    }
    return CHOSEN.subarray(0, length);
  }

  /** A scan of the samples before or after the range, from the range outward. */
  outside(direction: Direction): Scan {
    const { selection, sides } = this;
    if (sides !== undefined) return sides[direction < 0 ? 0 : 1];
    const { times, values } = selection;
    const from = direction < 0 ? 0 : plus(selection.to, 1);
    const to = direction < 0 ? minus(selection.from, 1) : MAX_TIMESTAMP;
    return new Scan(this.timeline, { from, to, direction, times, values }, this.latest);
  }

  /** The first sample that is not NaN. */
  *firstNumber(): Work<Sample | undefined> {
    for (const chunk of this.chunks) {
      const samples = this.read(chunk);
      for (let i = 0; i < samples.length; i += 2)
        if (!Number.isNaN(samples[i + 1]))
          return { time: timeOf(chunk.epoch, samples[i]!), value: samples[i + 1]! };
      yield;
    }
    return undefined;
  }
}
