/**
 * The samples of a time series: a list of non-empty chunks in time order.
 *
 *     [ 1000 … 1990 ] [ 2000 … 2990 ] [ 3000 … 3420 →     appends go to the last chunk
 *            ▲ retainedFrom                 ▲ lastTime
 *
 * - An append encodes one sample at the end of the last chunk, or starts a new chunk when that is
 *   full or belongs to an earlier epoch (see time.ts).
 * - An out-of-order sample or a deletion decodes the chunk, and replaces it with a new one. A chunk
 *   that has outgrown CHUNK_SIZE by 20 % is split in two.
 * - A read finds its chunks by binary search, and decodes only those.
 * - A long read keeps its chunks. They may gain samples after the end of the series as the read saw
 *   it. Any other change is made to a copy.
 * - Retention is lazy. Samples before `retainedFrom` are hidden from reads, and whole chunks of
 *   them are dropped when a new chunk is started.
 *
 * chunk.ts and compressed-chunk.ts have the two encodings. Chunk sizes follow RedisTimeSeries,
 * since TS.INFO and RDB files show them.
 */

import { firstReached } from '../../datastructs/binary-search.js';
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import { PieceStore } from '../../keyspace/module/pieces.js';
import type { Sample } from './aggregate.js';
import { type Chunk, MAX_CHUNK_SAMPLES, PlainChunk, placeOf, type Samples } from './chunk.js';
import { CompressedChunk } from './compressed-chunk.js';
import { packSettings, type Settings, unpackSettings } from './settings.js';
import { boundIn, epochOf, later, minus, offsetOf, type Time, timeOf } from './time.js';

/** Each command on a packed series builds the objects of all its chunks. */
const PACKED_MAX_CHUNKS = 4;
/** A chunk that insertions have grown by this factor is split in two. */
const SPLIT_FACTOR = 1.2;
/** Scratch space. */
const REPLACED = new Float64Array(2 * (MAX_CHUNK_SAMPLES + 1));

export class Timeline {
  memoryBytes = 0;
  /** -1 if there are no samples. */
  lastTime: Time = DOUBLE_FIELD;
  /** Whether a read may still hold the last chunk. */
  private isEndShared = false;

  constructor(
    readonly settings: Settings,
    readonly store = new PieceStore(),
    readonly chunks: Chunk[] = [],
  ) {
    this.lastTime = -1;
  }

  get lastValue(): number {
    return this.chunks.at(-1)?.lastValue ?? 0;
  }

  /** The oldest timestamp within the retention period. */
  get retainedFrom(): Time {
    const { retentionMs } = this.settings;
    return retentionMs === 0 ? 0 : later(0, minus(this.lastTime, retentionMs));
  }

  /** Stores a sample, and replaces one that has the same timestamp. */
  set(time: Time, value: number): void {
    const { chunks } = this;
    if (this.isEndShared && time === this.lastTime) this.copyEnd();
    if (time < this.lastTime) this.insert(time, value);
    else if (chunks.length === 0 || !this.setAtEnd(chunks[chunks.length - 1]!, time, value)) {
      this.splice(0, this.chunkAt(this.retainedFrom), []);
      this.push(epochOf(time), Float64Array.of(offsetOf(time), value));
    }
  }

  /** Like `set`. @param merge gives the value if the timestamp has one already, and may throw */
  upsert(time: Time, value: number, merge: (old: number) => number): void {
    if (time < this.lastTime) this.insert(time, value, merge);
    else this.set(time, time === this.lastTime ? merge(this.lastValue) : value);
  }

  private copyEnd(): void {
    const { chunks } = this;
    if (chunks.length > 0) this.splice(chunks.length - 1, 1, [chunks.at(-1)!.copy(this.store)]);
    this.isEndShared = false;
  }

  private setAtEnd(chunk: Chunk, time: Time, value: number): boolean {
    if (chunk.epoch !== epochOf(time)) return false;
    const before = chunk.memoryBytes;
    if (time === this.lastTime) chunk.replaceLast(value);
    else if (chunk.count === MAX_CHUNK_SAMPLES || !chunk.append(offsetOf(time), value))
      return false;
    this.memoryBytes += chunk.memoryBytes - before;
    this.lastTime = time;
    return true;
  }

  private insert(time: Time, value: number, merge?: (old: number) => number): void {
    const { chunks } = this;
    const epoch = epochOf(time);
    const sample = [offsetOf(time), value];
    const next = firstReached(chunks.length, (k) => chunks[k]!.firstTime > time);
    const i = next > 0 && chunks[next - 1]!.epoch === epoch ? next - 1 : next;
    const chunk = chunks[i]!;
    if (chunk.epoch !== epoch) {
      this.splice(i, 0, this.encode(epoch, Float64Array.from(sample)));
      return;
    }
    const old = chunk.read();
    const at = placeOf(old, sample[0]!);
    if (merge && old[at] === sample[0]) sample[1] = merge(old[at + 1]!);
    const samples = replaced(chunk, time, time, sample, old);
    if (
      chunk.sizeBytes > SPLIT_FACTOR * this.settings.chunkBytes ||
      chunk.count === MAX_CHUNK_SAMPLES
    ) {
      const half = 2 * Math.ceil(samples.length / 4);
      this.splice(i, 1, [
        ...this.encode(epoch, samples.subarray(0, half)),
        ...this.encode(epoch, samples.subarray(half)),
      ]);
    } else this.splice(i, 1, this.encode(epoch, samples, chunk.sizeBytes));
  }

  /** Appends later samples as a new chunk. */
  push(epoch: number, samples: Samples, sizeBytes?: number): void {
    this.splice(this.chunks.length, 0, this.encode(epoch, samples, sizeBytes));
  }

  /** @returns the number of deleted samples */
  delete(from: Time, to: Time): number {
    const count = this.count(from, to);
    if (count === 0) return 0;
    const touched = this.between(from, to);
    const rests = touched
      .filter((chunk) => chunk.firstTime < from || chunk.lastTime > to)
      .flatMap((chunk) => this.encode(chunk.epoch, replaced(chunk, from, to, []), chunk.sizeBytes));
    const exposesChunk = to >= this.lastTime && rests.length === 0;
    this.splice(this.chunkAt(from), touched.length, rests);
    if (exposesChunk) this.copyEnd();
    return count;
  }

  count(from: Time, to: Time): number {
    let count = 0;
    for (const chunk of this.between(from, to)) {
      const isWithin = chunk.firstTime >= from && chunk.lastTime <= to;
      count += isWithin ? chunk.count : readBetween(chunk, from, to).length / 2;
    }
    return count;
  }

  /** The first sample at or after `time`. */
  sampleFrom(time: Time): Sample | undefined {
    const chunk = this.chunks[this.chunkAt(time)];
    if (chunk === undefined) return undefined;
    if (chunk.lastTime === time) return { time, value: chunk.lastValue };
    const samples = readBetween(chunk, time, chunk.lastTime);
    return { time: timeOf(chunk.epoch, samples[0]!), value: samples[1]! };
  }

  /**
   * The chunks that overlap a range. Ranges include both ends, here and in all time series code.
   */
  between(from: Time, to: Time): Chunk[] {
    const { chunks } = this;
    if (from > to) return [];
    return chunks.slice(
      this.chunkAt(from),
      firstReached(chunks.length, (i) => chunks[i]!.firstTime > to),
    );
  }

  /** Like `between`, for a read that yields. Their samples up to the present `lastTime` will not change. */
  share(from: Time, to: Time): Chunk[] {
    const shared = this.between(from, to);
    this.isEndShared ||= shared.at(-1) === this.chunks.at(-1);
    return shared;
  }

  /** The chunks as Redis reports and saves them: an empty series has one empty chunk. */
  get shownChunks(): readonly Chunk[] {
    return this.chunks.length > 0 ? this.chunks : [this.makeChunk(this.settings.chunkBytes, 0)];
  }

  copy(arena: Arena): Timeline {
    const copy = new Timeline({ ...this.settings }, new PieceStore(arena));
    for (const chunk of this.chunks) copy.splice(copy.chunks.length, 0, [chunk.copy(copy.store)]);
    return copy;
  }

  /** @returns false if it must keep its objects */
  pack(out: RecordWriter): boolean {
    const { chunks } = this;
    if (chunks.length > PACKED_MAX_CHUNKS || !this.store.isPackable) return false;
    packSettings(this.settings, out);
    out.int(chunks.length);
    for (const chunk of chunks) {
      if (chunk.address === 0 && chunk.capacityBytes > 0) return false;
      out.int(chunk.sizeBytes);
      out.int(chunk.epoch);
      chunk.pack(out);
    }
    return true;
  }

  static unpack(input: RecordReader, arena: Arena): Timeline {
    const settings = unpackSettings(input);
    const chunks = new Array<Chunk>(input.int());
    const timeline = new Timeline(settings, new PieceStore(arena), chunks);
    for (let i = 0; i < chunks.length; i++) {
      const chunk = timeline.makeChunk(input.int(), input.int());
      chunk.unpack(input);
      chunks[i] = chunk;
      timeline.memoryBytes += chunk.memoryBytes;
      timeline.lastTime = chunk.lastTime;
    }
    return timeline;
  }

  private chunkAt(time: Time): number {
    return firstReached(this.chunks.length, (i) => this.chunks[i]!.lastTime >= time);
  }

  private makeChunk(sizeBytes: number, epoch: number): Chunk {
    return new (this.settings.encoding === 'compressed' ? CompressedChunk : PlainChunk)(
      sizeBytes,
      epoch,
      this.store,
    );
  }

  private encode(epoch: number, samples: Samples, sizeBytes = this.settings.chunkBytes): Chunk[] {
    const chunks: Chunk[] = [];
    for (let i = 0; i < samples.length; i += 2 * MAX_CHUNK_SAMPLES) {
      chunks.push(this.makeChunk(sizeBytes, epoch));
      chunks.at(-1)!.fill(samples.subarray(i, i + 2 * MAX_CHUNK_SAMPLES));
    }
    return chunks;
  }

  private splice(at: number, count: number, added: readonly Chunk[]): void {
    for (const gone of this.chunks.splice(at, count, ...added)) {
      this.memoryBytes -= gone.memoryBytes;
      this.store.drop(gone);
    }
    for (const chunk of added) this.memoryBytes += chunk.memoryBytes;
    this.lastTime = this.chunks.at(-1)?.lastTime ?? -1;
  }
}

/** The samples of a chunk within a range. They are valid as long as those of `chunk.read`. */
export function readBetween(chunk: Chunk, from: Time, to: Time): Samples {
  const samples = chunk.read();
  if (chunk.firstTime >= from && chunk.lastTime <= to) return samples;
  return samples.subarray(
    placeOf(samples, boundIn(chunk.epoch, from)),
    placeOf(samples, boundIn(chunk.epoch, to) + 1),
  );
}

/** The samples of a chunk with a range replaced by at most one other. Valid until the next call. */
function replaced(
  chunk: Chunk,
  from: Time,
  to: Time,
  others: readonly number[],
  samples = chunk.read(),
): Samples {
  const begin = placeOf(samples, boundIn(chunk.epoch, from));
  const tail = samples.subarray(placeOf(samples, boundIn(chunk.epoch, to) + 1));
  const result = REPLACED.subarray(0, begin + others.length + tail.length);
  result.set(samples.subarray(0, begin));
  result.set(others, begin);
  result.set(tail, begin + others.length);
  return result;
}
