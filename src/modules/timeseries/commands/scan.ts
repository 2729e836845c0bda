/**
 * Reads the samples of a time range, chunk by chunk, with the value and timestamp filters. It keeps
 * the chunks that it began with, even if the series changes meanwhile.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Sample } from '../aggregate.js';
import {
  type Chunk,
  MAX_CHUNK_SAMPLES,
  MAX_TIMESTAMP,
  PlainChunk,
  SAMPLE_BYTES,
  type Samples,
} from '../chunk.js';
import { readBetween, type Timeline } from '../timeline.js';

export type Direction = 1 | -1;

export interface Selection {
  readonly from: number;
  readonly to: number;
  readonly direction: Direction;
  readonly times?: ReadonlySet<number> | undefined;
  readonly values?: readonly [min: number, max: number] | undefined;
}

/** Scratch space, valid only within one step. */
const CHOSEN = new Float64Array(2 * MAX_CHUNK_SAMPLES);

export class Scan {
  /** In reading order. */
  readonly chunks: Chunk[];
  readonly from: number;
  private readonly to: number;

  /** @param latest one more sample after the stored ones, for LATEST */
  constructor(
    private readonly timeline: Timeline,
    private readonly selection: Selection,
    private readonly latest?: Sample,
  ) {
    this.from = Math.max(selection.from, timeline.retainedFrom);
    this.to = Math.min(selection.to, Math.max(timeline.lastTime, latest?.time ?? -1));
    this.chunks = timeline.between(this.from, this.to);
    if (latest !== undefined && latest.time > timeline.lastTime) {
      const chunk = new PlainChunk(SAMPLE_BYTES);
      chunk.append(latest.time, latest.value);
      const last = this.chunks.pop();
      // Copy the last chunk, because this very sample may be appended to it while the scan runs.
      if (last !== undefined) this.chunks.push(last.copy());
      this.chunks.push(chunk);
    }
    if (selection.direction < 0) this.chunks.reverse();
  }

  takesAll(chunk: Chunk): boolean {
    const { times, values } = this.selection;
    return !times && !values && chunk.firstTime >= this.from && chunk.lastTime <= this.to;
  }

  /** The selected samples in reading order. They are valid until any chunk is read again. */
  read(chunk: Chunk): Samples {
    const { direction, times, values } = this.selection;
    const samples = readBetween(chunk, this.from, this.to);
    if (direction > 0 && !times && !values) return samples;
    let length = 0;
    for (
      let i = direction > 0 ? 0 : samples.length - 2;
      i >= 0 && i < samples.length;
      i += 2 * direction
    ) {
      const value = samples[i + 1]!;
      if (values && !(value >= values[0] && value <= values[1])) continue;
      if (times && !times.has(samples[i]!)) continue;
      CHOSEN[length++] = samples[i]!;
      CHOSEN[length++] = value;
    }
    return CHOSEN.subarray(0, length);
  }

  /** A scan of the samples before or after the range, from the range outward. */
  outside(direction: Direction): Scan {
    const { selection } = this;
    const range =
      direction < 0
        ? { from: 0, to: selection.from - 1 }
        : { from: selection.to + 1, to: MAX_TIMESTAMP };
    return new Scan(this.timeline, { ...selection, ...range, direction }, this.latest);
  }

  /** The first sample that is not NaN. */
  *firstNumber(): Work<Sample | undefined> {
    for (const chunk of this.chunks) {
      const samples = this.read(chunk);
      for (let i = 0; i < samples.length; i += 2)
        if (!Number.isNaN(samples[i + 1])) return { time: samples[i]!, value: samples[i + 1]! };
      yield;
    }
    return undefined;
  }
}
