/**
 * The compressed chunk encoding of "Gorilla" (Pelkonen et al., VLDB 2015), bit for bit as in
 * Redis's RDB files. The first sample is stored separately. Each further sample is, from the lowest
 * bit on:
 *
 *     time    delta of delta: n ones, a zero (omitted after six), then STEP_BITS[n] bits
 *     value   XOR with the previous value:   0                                        unchanged
 *                                            1 0  bits                                fits the last window
 *                                            1 1  lead (5)  length - 1 (6)  bits      a new window
 *
 * The window is the range of bits in which the XOR is not zero. A series with a fixed interval and
 * a constant value costs two bits per sample.
 *
 * Hot: `append` and `decode` allocate nothing per sample; guarded by `npm run bench -- series`.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { borrowTemporary, returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { writeUint32 } from '../../datastructs/memory/uint32.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import { LazyKernels } from '../../datastructs/simd/lazy-kernels.js';
import { startSampleCodec } from '../../datastructs/simd/samples.js';
import type { ModuleWriter } from '../../keyspace/module/module-value.js';
import { Chunk, FIRST_CAPACITY_BYTES, MAX_CHUNK_SAMPLES, type Samples } from './chunk.js';

const STEP_BITS = Uint8Array.of(0, 5, 8, 11, 15, 32, 64);
const WIDEST = 6;
const WINDOW_HEAD_BITS = 11;
const WORD = 2 ** 32;
/** Padding after the last bit, because reads and writes also touch the next word. */
export const SPARE_WORDS = 2;
const ENLARGE_BYTES = 32;
/** Fewer samples are converted faster than they are copied to the WebAssembly kernel. */
const MIN_KERNEL_SAMPLES = 64;
const NO_WORDS = new Int32Array(0);

const kernels = new LazyKernels(() => startSampleCodec(MAX_CHUNK_SAMPLES));

// Scratch space.
const DOUBLES = new Float64Array(2);
const HALVES = new Int32Array(DOUBLES.buffer);
const DECODED = new Float64Array(2 * MAX_CHUNK_SAMPLES);

export class CompressedChunk extends Chunk {
  capacityBytes = 0;
  /** Its bits begin at the word `start`. A view of only its block would make unpacking slow. */
  private words: Int32Array = NO_WORDS;
  private start = 0;
  private bits = 0;
  private firstValue = DOUBLE_FIELD;
  private step = DOUBLE_FIELD;
  /** The leading and trailing zeros of the current window. */
  private lead = 32;
  private trail = 32;
  // The state before the last value was written, for `replaceLast`: a counter overwrites that value
  // again and again.
  private formerBits = 0;
  private formerLead = 32;
  private formerTrail = 32;
  private formerValue = DOUBLE_FIELD;

  append(offset: number, value: number): boolean {
    if (this.count === 0) {
      this.firstValue = value;
      this.step = 0;
    } else {
      const step = offset - this.lastOffset;
      const change = step - this.step;
      const ones = change === 0 ? 0 : widthClass(change);
      const at = this.bits;
      const numberAt = at + Math.min(ones + 1, WIDEST);
      if (!this.putValue(numberAt + STEP_BITS[ones]!, value)) return false;
      if (ones > 0) {
        this.put(at, -1, ones);
        this.put(numberAt, change | 0, Math.min(STEP_BITS[ones]!, 32));
        if (ones === WIDEST) this.put(numberAt + 32, Math.floor(change / WORD), 32);
      }
      this.step = step;
    }
    this.appended(offset, value);
    return true;
  }

  /** The chunk must be empty. Its last sample goes through `append`, for `replaceLast`. */
  override fill(samples: Samples): void {
    const codec =
      samples.length < 2 * MIN_KERNEL_SAMPLES ? undefined : kernels.for(samples.byteLength);
    const end = codec === undefined ? 0 : samples.length - 2;
    if (codec !== undefined) {
      const { words, bits, lead, trail } = codec.encode(samples.subarray(0, end));
      this.append(samples[0]!, samples[1]!);
      while (!this.take(0, bits)) this.enlarge();
      this.words.set(words, this.start);
      this.lead = lead;
      this.trail = trail;
      this.count = end / 2;
      for (let i = 3; i < end; i += 2) if (Number.isNaN(samples[i])) this.nans++;
      this.lastOffset = samples[end - 2]!;
      this.lastValue = samples[end - 1]!;
      this.step = this.lastOffset - samples[end - 4]!;
    }
    super.fill(samples.subarray(end));
  }

  replaceLast(value: number): void {
    this.nans += Number(Number.isNaN(value)) - Number(Number.isNaN(this.lastValue));
    if (this.count === 1) this.firstValue = value;
    else {
      const { formerBits: at, start } = this;
      this.words[start + (at >>> 5)]! &= ~(-1 << at);
      this.words.fill(0, start + (at >>> 5) + 1, start + (this.bits >>> 5) + 1);
      this.lead = this.formerLead;
      this.trail = this.formerTrail;
      this.lastValue = this.formerValue;
      while (!this.putValue(at, value)) this.enlarge();
    }
    this.lastValue = value;
    this.known = undefined;
  }

  /** @returns false, with nothing changed, if the chunk is full */
  private putValue(at: number, value: number): boolean {
    DOUBLES[0] = value;
    DOUBLES[1] = this.lastValue;
    const low = HALVES[0]! ^ HALVES[2]!;
    const high = HALVES[1]! ^ HALVES[3]!;
    if ((low | high) === 0) return this.take(at, 1);
    let lead = Math.min(Math.clz32(high), 31);
    let trail = low === 0 ? 63 - Math.clz32(high & -high) : 31 - Math.clz32(low & -low);
    const wasted = lead - this.lead + trail - this.trail;
    const staysInWindow = lead >= this.lead && trail >= this.trail && wasted < WINDOW_HEAD_BITS;
    if (staysInWindow) ({ lead, trail } = this);
    const length = 64 - lead - trail;
    const head = staysInWindow ? 2 : 2 + WINDOW_HEAD_BITS;
    if (!this.take(at, head + length)) return false;
    this.put(at, staysInWindow ? 1 : 3 | (lead << 2) | ((length - 1) << 7), head);
    if (trail >= 32) this.put(at + head, high >> trail, length);
    else {
      this.put(at + head, low >> trail, 32 - trail);
      this.put(at + head + 32 - trail, high, 32 - lead);
    }
    this.lead = lead;
    this.trail = trail;
    return true;
  }

  /** Writes the lowest 1 to 32 bits of `n`. The target bits must be zero. */
  private put(at: number, n: number, length: number): void {
    const { words } = this;
    const word = this.start + (at >>> 5);
    const bits = n & (-1 >>> (32 - length));
    words[word]! |= bits << at;
    words[word + 1]! |= (bits >>> 1) >>> ~at;
  }

  /** Reserves the bits for a value. @returns false if the chunk is full */
  private take(at: number, length: number): boolean {
    const end = at + length;
    if (end > 8 * this.sizeBytes) return false;
    const needed = (end >>> 5) + SPARE_WORDS;
    if (4 * needed > this.capacityBytes) {
      const most = this.sizeBytes + 4 * SPARE_WORDS;
      this.store.reallocate(this, Math.min(Math.max(8 * needed, FIRST_CAPACITY_BYTES), most));
    }
    this.bits = end;
    this.formerBits = at;
    this.formerLead = this.lead;
    this.formerTrail = this.trail;
    this.formerValue = this.lastValue;
    return true;
  }

  read(): Samples {
    const { count, start, words } = this;
    const decoder = count < MIN_KERNEL_SAMPLES ? undefined : kernels.for(this.capacityBytes);
    const samples = (decoder?.samples ?? DECODED).subarray(0, 2 * count);
    samples[0] = this.firstOffset;
    samples[1] = this.firstValue;
    if (decoder === undefined) decode(words, samples, undefined, 32 * start);
    else decoder.decode(words.subarray(start), this.bits, count);
    return samples;
  }

  moveInto(
    capacityBytes: number,
    _segment?: Uint8Array,
    at = 0,
    target: Int32Array = new Int32Array(capacityBytes / 4),
  ): void {
    const { start, words } = this;
    const length = this.capacityBytes / 4;
    target.fill(0, at / 4 + length, (at + capacityBytes) / 4);
    if (length > 0) target.set(words.subarray(start, start + length), at / 4);
    this.attach(capacityBytes, target, at >> 2);
  }

  protected attach(capacityBytes: number, words: Int32Array, at: number): void {
    this.capacityBytes = capacityBytes;
    this.words = words;
    this.start = at;
  }

  override pack(out: RecordWriter): void {
    super.pack(out);
    out.int(this.lead | (this.trail << 8) | (this.formerLead << 16) | (this.formerTrail << 24));
    out.int(this.bits);
    out.int(this.formerBits);
    out.double(this.firstValue);
    out.double(this.step);
    out.double(this.formerValue);
  }

  override unpack(input: RecordReader): void {
    super.unpack(input);
    const windows = input.int();
    this.lead = windows & 0xff;
    this.trail = (windows >> 8) & 0xff;
    this.formerLead = (windows >> 16) & 0xff;
    this.formerTrail = windows >> 24;
    this.bits = input.int();
    this.formerBits = input.int();
    this.firstValue = input.double();
    this.step = input.double();
    this.formerValue = input.double();
  }

  save(out: ModuleWriter): void {
    const { bits, count } = this;
    // A chunk at its sample limit is saved without the capacity that it can never use.
    const sizeBytes = count === MAX_CHUNK_SAMPLES ? 8 * Math.ceil(bits / 64) : this.sizeBytes;
    const [first, last] = new BigInt64Array(
      Float64Array.of(this.firstValue, this.lastValue).buffer,
    );
    const ends =
      count === 0 ? [0, 0, 0, 0, 0] : [first!, this.firstTime, this.lastTime, this.step, last!];
    for (const n of [sizeBytes, count, bits, ...ends, this.lead, this.trail]) out.unsigned(n);
    const bytes = borrowTemporary(sizeBytes).fill(0);
    for (let i = 0; 32 * i < bits; i++) writeUint32(bytes, 4 * i, this.words[this.start + i]!);
    out.string(bytes);
    returnBuffer(bytes);
  }

  protected enlarge(): void {
    this.sizeBytes += ENLARGE_BYTES;
  }
}

/**
 * Decodes into `samples`, which must start at offset 0 of their buffer and hold the first sample.
 * @param changes receives each sample's delta of delta as a low and a high word. A chunk from Redis
 *   can span epochs, and then only these give its exact timestamps.
 * @param from the first bit to read
 * @returns the bit after the last one read
 */
export function decode(
  words: Int32Array,
  samples: Samples,
  changes?: Int32Array,
  from = 0,
): number {
  const halves = new Int32Array(samples.buffer);
  const end = samples.length;
  let time = samples[0]!;
  let low = halves[2]!;
  let high = halves[3]!;
  let step = 0;
  let at = from;
  // The window: how its bits divide between the low and the high half of the double.
  let lowBits = 0;
  let length = 0;
  let highShift = 0;
  let highMask = 0;
  for (let i = 2; i < end; i += 2) {
    let head = peek(words, at);
    if ((head & 1) === 0) {
      at++;
      head >>= 1;
    } else {
      const zeros = ~head | (1 << WIDEST);
      const ones = 31 - Math.clz32(zeros & -zeros);
      const width = STEP_BITS[ones]!;
      at += Math.min(ones + 1, WIDEST);
      const bits = peek(words, at);
      const change =
        ones === WIDEST
          ? (bits >>> 0) + peek(words, at + 32) * WORD
          : (bits << (32 - width)) >> (32 - width);
      step += change;
      if (changes !== undefined) {
        changes[i] = ones === WIDEST ? bits : change;
        changes[i + 1] = ones === WIDEST ? peek(words, at + 32) : change >> 31;
      }
      at += width;
      head = peek(words, at);
    }
    time += step;
    if ((head & 1) === 0) at++;
    else {
      at += 2;
      if ((head & 2) !== 0) {
        const lead = (head >> 2) & 31;
        length = ((head >> 7) & 63) + 1;
        const beyond = lead + length - 32;
        lowBits = beyond & ~(beyond >> 31);
        highShift = lowBits - beyond;
        highMask = (-1 >>> lead) | 0;
        at += WINDOW_HEAD_BITS;
      }
      if (lowBits > 0) low ^= peek(words, at) << (32 - lowBits);
      high ^= (peek(words, at + lowBits) << highShift) & highMask;
      at += length;
    }
    samples[i] = time;
    halves[2 * i + 2] = low;
    halves[2 * i + 3] = high;
  }
  return at;
}

function widthClass(change: number): number {
  if ((change | 0) !== change) return WIDEST;
  const bits = 33 - Math.clz32(change ^ (change >> 31));
  let ones = 1;
  while (STEP_BITS[ones]! < bits) ones++;
  return ones;
}

/** The 32 bits from bit `at` on. Shifts count modulo 32. */
const peek = (words: Int32Array, at: number): number =>
  (words[at >>> 5]! >>> at) | ((words[(at >>> 5) + 1]! << 1) << ~at);
