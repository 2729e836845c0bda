/**
 * Compresses and decompresses strings, with dictionaries that are made of the beginnings of sampled values.
 *
 *     sampling ──> a candidate, tried beside the current dictionary ──> adopted if clearly better ──> a pause
 *
 * So the dictionary follows the workload. An old one stays for as long as a string needs it.
 */

import { deflateRaw } from 'node:zlib';
import { ownBytes } from '../../datastructs/memory/own-bytes.js';
import {
  DICTIONARY_AT,
  DICTIONARY_SLOTS,
  HEADER_BYTES,
  type Inflaters,
  plainLength,
  writeHeader,
} from './compressed-strings.js';
import { LEVEL, STREAM_BYTES, ZlibStream } from './deflate.js';

/** Deflate reads the dictionary again for each value. Twice the size saves 4% and takes a third longer. */
const DICTIONARY_BYTES = 8192;
const SAMPLE_BYTES = 1024;
const SAMPLE_EVERY = 4;
const TRIAL_VALUES = 64;
/** A candidate must reduce the compressed size to this share. */
const ADOPTED_SHARE = 0.92;
const PAUSE_VALUES = 10_000;
const SCRATCH_BYTES = 96 * 1024;

interface Trial {
  readonly dictionary: Buffer;
  readonly deflater: ZlibStream;
  values: number;
  currentBytes: number;
  ownBytes: number;
}

export class Codec {
  private usesDictionaries = false;
  private current = 0;
  private deflater = new ZlibStream('deflate', undefined);
  inflaters = new Map([[0, new ZlibStream('inflate', undefined)]]);
  private samples: Buffer[] = [];
  private untilSample = 0;
  private trial: Trial | undefined = undefined;
  private readonly deflated = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  private readonly inflated = Buffer.allocUnsafeSlow(SCRATCH_BYTES);

  get memoryBytes(): number {
    const inflaters = this.inflaters.size * (STREAM_BYTES.inflate + DICTIONARY_BYTES);
    return 2 * SCRATCH_BYTES + (this.trial ? 2 : 1) * STREAM_BYTES.deflate + inflaters;
  }

  /** Starts again without a dictionary, and forgets the samples. */
  restart(usesDictionaries: boolean): void {
    this.usesDictionaries = usesDictionaries;
    this.trial?.deflater.close();
    this.trial = undefined;
    this.samples = [];
    this.untilSample = 0;
    if (this.current !== 0) this.select(0, new ZlibStream('deflate', undefined));
  }

  /** Replaces `inflaters` with a map that lacks the old dictionaries that no string uses. */
  prune(isUsed: (dictionary: number) => boolean): void {
    this.inflaters = new Map(
      [...this.inflaters].filter(([id]) => id === 0 || id === this.current || isUsed(id)),
    );
  }

  /** @returns the compressed form, valid until the next call; undefined unless it is shorter than `limit` */
  compress(buf: Uint8Array, off: number, len: number, limit: number): Buffer | undefined {
    const out = limit <= SCRATCH_BYTES ? this.deflated : Buffer.allocUnsafe(limit);
    const capacity = limit - HEADER_BYTES;
    const { trial } = this;
    if (trial !== undefined) trial.ownBytes += trial.deflater.run(buf, off, len, out, 0, capacity);
    const size = this.deflater.run(buf, off, len, out, HEADER_BYTES, capacity);
    writeHeader(out, len, this.current);
    if (trial !== undefined) this.judge(trial, size);
    else if (this.usesDictionaries && --this.untilSample < 0)
      this.sample(buf.subarray(off, off + len));
    return size < capacity ? out.subarray(0, HEADER_BYTES + size) : undefined;
  }

  /** Like `compress`, in Node's thread pool. A dictionary makes no difference for a value that is worth that. */
  compressLater(value: Buffer, limit: number, done: (form: Buffer | undefined) => void): void {
    deflateRaw(value, { level: LEVEL, chunkSize: limit }, (error, bytes) => {
      if (error || HEADER_BYTES + bytes.length >= limit) return done(undefined);
      const form = Buffer.concat([Buffer.alloc(HEADER_BYTES), bytes]);
      writeHeader(form, value.length, 0);
      done(form);
    });
  }

  /**
   * @param usesScratch whether the next call may overwrite the result
   * @returns a buffer that starts with the string
   */
  decompress(
    inflaters: Inflaters,
    buf: Uint8Array,
    off: number,
    len: number,
    usesScratch: boolean,
  ): Buffer {
    const length = plainLength(buf, off);
    const out =
      usesScratch && length < SCRATCH_BYTES ? this.inflated : Buffer.allocUnsafe(length + 1);
    const inflater = inflaters.get(buf[off + DICTIONARY_AT]!)!;
    const size = inflater.run(buf, off + HEADER_BYTES, len - HEADER_BYTES, out, 0, length + 1);
    if (size !== length)
      throw new Error(`A compressed string has ${size} bytes instead of ${length}.`);
    return out;
  }

  private sample(value: Uint8Array): void {
    const { samples } = this;
    samples.push(ownBytes(value.subarray(0, SAMPLE_BYTES)));
    this.untilSample = SAMPLE_EVERY;
    if (samples.reduce((sum, { length }) => sum + length, 0) < DICTIONARY_BYTES) return;
    const dictionary = ownBytes(Buffer.concat(samples.splice(0), DICTIONARY_BYTES));
    const deflater = new ZlibStream('deflate', dictionary);
    this.trial = { dictionary, deflater, values: 0, currentBytes: 0, ownBytes: 0 };
  }

  /** @param size of the last value with the current dictionary */
  private judge(trial: Trial, size: number): void {
    trial.currentBytes += size;
    if (++trial.values < TRIAL_VALUES) return;
    this.trial = undefined;
    this.untilSample = PAUSE_VALUES;
    let id = 1;
    while (this.inflaters.has(id)) id++;
    if (id < DICTIONARY_SLOTS && trial.ownBytes < ADOPTED_SHARE * trial.currentBytes) {
      this.inflaters.set(id, new ZlibStream('inflate', trial.dictionary));
      this.select(id, trial.deflater);
    } else trial.deflater.close();
  }

  private select(id: number, deflater: ZlibStream): void {
    this.deflater.close();
    this.deflater = deflater;
    this.current = id;
  }
}
