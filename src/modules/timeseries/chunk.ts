/**
 * A chunk: a run of samples in time order, all in one epoch (see time.ts). This file has the base
 * class and the uncompressed encoding.
 *
 * Only the end of a chunk is changed in place. For any other change a new chunk replaces it, so a
 * long read can keep using the old one.
 */

import { firstReached } from '../../datastructs/binary-search.js';
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { SEGMENT_MASK, SEGMENT_SHIFT } from '../../datastructs/memory/arena.js';
import { borrowTemporary, returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { ModuleWriter } from '../../keyspace/module/module-value.js';
import { NO_STORE, type Piece, type PieceStore } from '../../keyspace/module/pieces.js';
import { Aggregate, Need } from './aggregate.js';
import { type Time, timeOf } from './time.js';

/** Offsets within an epoch and values, alternating. */
export type Samples = Float64Array;

/** A limit for any CHUNK_SIZE, because a chunk is read or rewritten in one step. */
export const MAX_CHUNK_SAMPLES = 32_768;
export const SAMPLE_BYTES = 16;
export const FIRST_CAPACITY_BYTES = 64;
const NO_SAMPLES = new Float64Array(0);
/** The heap overhead of a chunk's objects. */
const CHUNK_OVERHEAD_BYTES = 400;

/** 2^53 / 2^32: the weight of an epoch in the high word of a 64-bit timestamp. */
const HIGH_WORDS_PER_EPOCH = 2 ** 21;

export abstract class Chunk implements Piece {
  address = 0;
  count = 0;
  /** The number of samples whose value is NaN. */
  nans = 0;
  protected firstOffset = DOUBLE_FIELD;
  protected lastOffset = DOUBLE_FIELD;
  lastValue = DOUBLE_FIELD;
  protected known: Aggregate | undefined = undefined;

  /** @param sizeBytes the capacity of its data */
  constructor(
    public sizeBytes: number,
    readonly epoch: number,
    protected readonly store: PieceStore = NO_STORE,
  ) {}

  get firstTime(): Time {
    return timeOf(this.epoch, this.firstOffset);
  }

  get lastTime(): Time {
    return timeOf(this.epoch, this.lastOffset);
  }

  get memoryBytes(): number {
    return CHUNK_OVERHEAD_BYTES + this.capacityBytes;
  }

  abstract get capacityBytes(): number;
  abstract moveInto(
    capacityBytes: number,
    segment?: Uint8Array,
    at?: number,
    words?: Int32Array,
  ): void;
  /** @returns false if the chunk is full */
  abstract append(offset: number, value: number): boolean;
  abstract replaceLast(value: number): void;
  /** The result must not be changed, and is valid only until any chunk is read again. */
  abstract read(): Samples;
  abstract save(out: ModuleWriter): void;
  protected abstract enlarge(): void;
  /** Uses a block that has its data already. @param at an index into `words` */
  protected abstract attach(capacityBytes: number, words: Int32Array, at: number): void;

  /** Writes all fields but the constructor's. */
  pack(out: RecordWriter): void {
    out.address(this.address);
    out.int(this.capacityBytes);
    out.int(this.count);
    out.int(this.nans);
    out.double(this.firstOffset);
    out.double(this.lastOffset);
    out.double(this.lastValue);
  }

  unpack(input: RecordReader): void {
    const address = input.address();
    const bytes = input.int();
    this.count = input.int();
    this.nans = input.int();
    this.firstOffset = input.double();
    this.lastOffset = input.double();
    this.lastValue = input.double();
    if (address === 0) return;
    const { store } = this;
    store.place(this, address, bytes);
    this.attach(
      bytes,
      store.arena!.words[address >>> SEGMENT_SHIFT]!,
      (address & SEGMENT_MASK) << 1,
    );
  }

  copy(store = NO_STORE): Chunk {
    const blank = new (this.constructor as new (sizeBytes: number, epoch: number) => Chunk)(0, 0);
    const copy: Chunk = Object.assign(blank, this, { address: 0, store } as object);
    store.reallocate(copy);
    return copy;
  }

  /** Appends samples, and enlarges the chunk as needed. */
  fill(samples: Samples): void {
    for (let i = 0; i < samples.length; i += 2)
      while (!this.append(samples[i]!, samples[i + 1]!)) this.enlarge();
  }

  /** The statistics of all samples, cached until the chunk changes. */
  get summary(): Aggregate {
    if (this.known === undefined) {
      this.known = new Aggregate(Need.Sum | Need.Extremes | Need.Wholeness);
      this.known.addRun(this.epoch, this.read(), 0, 2 * this.count);
    }
    return this.known;
  }

  protected appended(offset: number, value: number): void {
    if (this.count++ === 0) this.firstOffset = offset;
    if (Number.isNaN(value)) this.nans++;
    this.lastOffset = offset;
    this.lastValue = value;
    this.known = undefined;
  }
}

export class PlainChunk extends Chunk {
  private samples: Samples = NO_SAMPLES;

  get capacityBytes(): number {
    return 8 * this.samples.length;
  }

  append(offset: number, value: number): boolean {
    if ((this.count + 1) * SAMPLE_BYTES > this.sizeBytes) return false;
    const at = 2 * this.count;
    if (at === this.samples.length)
      this.store.reallocate(this, 2 * this.capacityBytes || FIRST_CAPACITY_BYTES);
    this.samples[at] = offset;
    this.samples[at + 1] = value;
    this.appended(offset, value);
    return true;
  }

  replaceLast(value: number): void {
    this.count--;
    if (Number.isNaN(this.lastValue)) this.nans--;
    this.append(this.lastOffset, value);
  }

  read(): Samples {
    const { count, samples } = this;
    return samples.length === 2 * count ? samples : samples.subarray(0, 2 * count);
  }

  moveInto(capacityBytes: number, segment?: Uint8Array, at?: number): void {
    const { samples } = this;
    const length = capacityBytes / 8;
    this.samples = segment
      ? new Float64Array(segment.buffer, at, length)
      : new Float64Array(length);
    this.samples.set(samples);
  }

  save(out: ModuleWriter): void {
    const { count, samples, sizeBytes } = this;
    const bytes = borrowTemporary(sizeBytes).fill(0);
    for (let i = 0; i < 2 * count; i += 2) {
      bytes.writeUInt32LE(samples[i]! >>> 0, 8 * i);
      bytes.writeUInt32LE(
        this.epoch * HIGH_WORDS_PER_EPOCH + Math.floor(samples[i]! / 2 ** 32),
        8 * i + 4,
      );
      bytes.writeDoubleLE(samples[i + 1]!, 8 * i + 8);
    }
    for (const n of [count === 0 ? 0 : this.firstTime, count, sizeBytes]) out.unsigned(n);
    out.string(bytes);
    returnBuffer(bytes);
  }

  protected attach(capacityBytes: number, words: Int32Array, at: number): void {
    this.samples = new Float64Array(words.buffer, 4 * at, capacityBytes / 8);
  }

  protected enlarge(): void {
    this.sizeBytes += SAMPLE_BYTES;
  }
}

/** The index in `samples` of the first sample at or after `offset`. */
export function placeOf(samples: Samples, offset: number): number {
  return 2 * firstReached(samples.length >>> 1, (i) => samples[2 * i]! >= offset);
}
