/** The samples of a time series: chunks in the order of time, none of them empty. */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { DuplicatePolicy, Encoding } from '../../server/config/types/timeseries.js';
import type { Sample } from './aggregate.js';
import {
  type Chunk,
  firstReached,
  MAX_CHUNK_SAMPLES,
  PlainChunk,
  placeOf,
  type Samples,
} from './chunk.js';
import { CompressedChunk } from './compressed-chunk.js';

export interface Settings {
  readonly encoding: Encoding;
  /** 0: for ever. */
  retentionMs: number;
  chunkBytes: number;
  /** Old dumps have none: the server's holds. */
  duplicatePolicy: DuplicatePolicy | undefined;
  ignoreMs: number;
  ignoreDifference: number;
}

/** A chunk that insertions have made so much bigger is cut in two. */
const SPLIT_FACTOR = 1.2;

export class Timeline {
  readonly chunks: Chunk[] = [];
  memoryBytes = 0;
  /** -1 without samples. */
  lastTime = DOUBLE_FIELD;

  constructor(readonly settings: Settings) {
    this.lastTime = -1;
  }

  get lastValue(): number {
    return this.chunks.at(-1)?.lastValue ?? 0;
  }

  /** What is older is hidden, and goes with its chunk. */
  get retainedFrom(): number {
    const { retentionMs } = this.settings;
    return retentionMs === 0 ? 0 : Math.max(0, this.lastTime - retentionMs);
  }

  /** Stores a sample, in place of one that has its time. */
  set(time: number, value: number): void {
    const { chunks } = this;
    if (time < this.lastTime) this.insert(time, value);
    else if (chunks.length === 0 || !this.setAtEnd(chunks[chunks.length - 1]!, time, value)) {
      this.splice(0, this.chunkAt(this.retainedFrom), []);
      this.push(Float64Array.of(time, value));
    }
  }

  private setAtEnd(chunk: Chunk, time: number, value: number): boolean {
    const before = chunk.memoryBytes;
    if (time === this.lastTime) chunk.replaceLast(value);
    else if (chunk.count === MAX_CHUNK_SAMPLES || !chunk.append(time, value)) return false;
    this.memoryBytes += chunk.memoryBytes - before;
    this.lastTime = time;
    return true;
  }

  private insert(time: number, value: number): void {
    const { chunks } = this;
    const i = Math.max(0, firstReached(chunks.length, (k) => chunks[k]!.firstTime > time) - 1);
    const chunk = chunks[i]!;
    const samples = replaced(chunk.read(), time, time, [time, value]);
    if (
      chunk.sizeBytes > SPLIT_FACTOR * this.settings.chunkBytes ||
      chunk.count === MAX_CHUNK_SAMPLES
    ) {
      const half = 2 * Math.ceil(samples.length / 4);
      this.splice(i, 1, [
        ...this.pack(samples.subarray(0, half)),
        ...this.pack(samples.subarray(half)),
      ]);
    } else this.splice(i, 1, this.pack(samples, chunk.sizeBytes));
  }

  /** Adds later samples, in a chunk of their own. */
  push(samples: Samples, sizeBytes?: number): void {
    this.splice(this.chunks.length, 0, this.pack(samples, sizeBytes));
  }

  /** @returns how many samples there were */
  delete(from: number, to: number): number {
    const count = this.count(from, to);
    if (count === 0) return 0;
    const touched = this.between(from, to);
    const rests = touched
      .filter((chunk) => chunk.firstTime < from || chunk.lastTime > to)
      .flatMap((chunk) => this.pack(replaced(chunk.read(), from, to, []), chunk.sizeBytes));
    this.splice(this.chunkAt(from), touched.length, rests);
    return count;
  }

  count(from: number, to: number): number {
    let count = 0;
    for (const chunk of this.between(from, to)) {
      const isWithin = chunk.firstTime >= from && chunk.lastTime <= to;
      count += isWithin ? chunk.count : readBetween(chunk, from, to).length / 2;
    }
    return count;
  }

  /** The first sample that is not before `time`. */
  sampleFrom(time: number): Sample | undefined {
    const chunk = this.chunks[this.chunkAt(time)];
    if (chunk === undefined) return undefined;
    if (chunk.lastTime === time) return { time, value: chunk.lastValue };
    const samples = readBetween(chunk, time, chunk.lastTime);
    return { time: samples[0]!, value: samples[1]! };
  }

  /** The chunks that reach into a range. Both ends belong to a range, here and everywhere. */
  between(from: number, to: number): Chunk[] {
    const { chunks } = this;
    if (from > to) return [];
    return chunks.slice(
      this.chunkAt(from),
      firstReached(chunks.length, (i) => chunks[i]!.firstTime > to),
    );
  }

  /** As Redis shows and saves them: a series without samples has one chunk. */
  get shownChunks(): readonly Chunk[] {
    return this.chunks.length > 0 ? this.chunks : [this.makeChunk(this.settings.chunkBytes)];
  }

  copy(): Timeline {
    const copy = new Timeline({ ...this.settings });
    for (const chunk of this.chunks) copy.splice(copy.chunks.length, 0, [chunk.copy()]);
    return copy;
  }

  private chunkAt(time: number): number {
    return firstReached(this.chunks.length, (i) => this.chunks[i]!.lastTime >= time);
  }

  private makeChunk(sizeBytes: number): Chunk {
    return new (this.settings.encoding === 'compressed' ? CompressedChunk : PlainChunk)(sizeBytes);
  }

  private pack(samples: Samples, sizeBytes = this.settings.chunkBytes): Chunk[] {
    const chunks: Chunk[] = [];
    for (let i = 0; i < samples.length; i += 2) {
      if (i % (2 * MAX_CHUNK_SAMPLES) === 0) chunks.push(this.makeChunk(sizeBytes));
      chunks[chunks.length - 1]!.force(samples[i]!, samples[i + 1]!);
    }
    return chunks;
  }

  private splice(at: number, count: number, added: readonly Chunk[]): void {
    for (const gone of this.chunks.splice(at, count, ...added))
      this.memoryBytes -= gone.memoryBytes;
    for (const chunk of added) this.memoryBytes += chunk.memoryBytes;
    this.lastTime = this.chunks.at(-1)?.lastTime ?? -1;
  }
}

/** As `chunk.read`. */
export function readBetween(chunk: Chunk, from: number, to: number): Samples {
  const samples = chunk.read();
  if (chunk.firstTime >= from && chunk.lastTime <= to) return samples;
  return samples.subarray(placeOf(samples, from), placeOf(samples, to + 1));
}

/** A copy with `others` in place of a range. */
function replaced(samples: Samples, from: number, to: number, others: readonly number[]): Samples {
  const begin = placeOf(samples, from);
  const tail = samples.subarray(placeOf(samples, to + 1));
  const result = new Float64Array(begin + others.length + tail.length);
  result.set(samples.subarray(0, begin));
  result.set(others, begin);
  result.set(tail, begin + others.length);
  return result;
}
