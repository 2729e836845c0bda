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
import { LazyKernels } from '../../datastructs/simd/lazy-kernels.js';
import { startSampleCodec } from '../../datastructs/simd/samples.js';
import type { ModuleWriter } from '../../keyspace/module/module-value.js';
import { Chunk, MAX_CHUNK_SAMPLES, type Samples } from './chunk.js';

const STEP_BITS = Uint8Array.of(0, 5, 8, 11, 15, 32, 64);
const WIDEST = 6;
const WINDOW_HEAD_BITS = 11;
const WORD = 2 ** 32;
/** Padding after the last bit, because reads and writes also touch the next word. */
export const SPARE_WORDS = 2;
const ENLARGE_BYTES = 32;
/** Fewer samples are converted faster than they are copied to the WebAssembly kernel. */
const MIN_KERNEL_SAMPLES = 64;

const kernels = new LazyKernels(() => startSampleCodec(MAX_CHUNK_SAMPLES));

// Scratch space.
const DOUBLES = new Float64Array(2);
const HALVES = new Int32Array(DOUBLES.buffer);
const DECODED = new Float64Array(2 * MAX_CHUNK_SAMPLES);

export class CompressedChunk extends Chunk {
  private words: Int32Array = new Int32Array(16);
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

  get capacityBytes(): number {
    return 4 * this.words.length;
  }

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
        put(this.words, at, -1, ones);
        put(this.words, numberAt, change | 0, Math.min(STEP_BITS[ones]!, 32));
        if (ones === WIDEST) put(this.words, numberAt + 32, Math.floor(change / WORD), 32);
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
      this.words.set(words);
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
      const at = this.formerBits;
      this.words[at >>> 5]! &= ~(-1 << at);
      this.words.fill(0, (at >>> 5) + 1, (this.bits >>> 5) + 1);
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
    const { words } = this;
    put(words, at, staysInWindow ? 1 : 3 | (lead << 2) | ((length - 1) << 7), head);
    if (trail >= 32) put(words, at + head, high >> trail, length);
    else {
      put(words, at + head, low >> trail, 32 - trail);
      put(words, at + head + 32 - trail, high, 32 - lead);
    }
    this.lead = lead;
    this.trail = trail;
    return true;
  }

  /** Reserves the bits for a value. @returns false if the chunk is full */
  private take(at: number, length: number): boolean {
    const end = at + length;
    if (end > 8 * this.sizeBytes) return false;
    const needed = (end >>> 5) + SPARE_WORDS;
    if (needed > this.words.length)
      this.store.reallocate(this, 4 * Math.min(2 * needed, (this.sizeBytes >>> 2) + SPARE_WORDS));
    this.bits = end;
    this.formerBits = at;
    this.formerLead = this.lead;
    this.formerTrail = this.trail;
    this.formerValue = this.lastValue;
    return true;
  }

  read(): Samples {
    const { count, words } = this;
    const decoder = count < MIN_KERNEL_SAMPLES ? undefined : kernels.for(words.byteLength);
    const samples = (decoder?.samples ?? DECODED).subarray(0, 2 * count);
    samples[0] = this.firstOffset;
    samples[1] = this.firstValue;
    if (decoder === undefined) decode(words, samples);
    else decoder.decode(words, this.bits, count);
    return samples;
  }

  moveInto(capacityBytes: number, segment?: Uint8Array, at?: number): void {
    const { words } = this;
    const length = capacityBytes / 4;
    this.words = segment ? new Int32Array(segment.buffer, at, length) : new Int32Array(length);
    this.words.fill(0, words.length).set(words);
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
    // Reading `words.buffer` would move a tiny array off the heap, where it takes more memory.
    for (let i = 0; 32 * i < bits; i++) writeUint32(bytes, 4 * i, this.words[i]!);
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
 * @returns the number of bits read
 */
export function decode(words: Int32Array, samples: Samples, changes?: Int32Array): number {
  const halves = new Int32Array(samples.buffer);
  const end = samples.length;
  let time = samples[0]!;
  let low = halves[2]!;
  let high = halves[3]!;
  let step = 0;
  let at = 0;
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

/** Writes the lowest 1 to 32 bits of `n`. The target bits must be zero. */
function put(words: Int32Array, at: number, n: number, length: number): void {
  const bits = n & (-1 >>> (32 - length));
  words[at >>> 5]! |= bits << at;
  words[(at >>> 5) + 1]! |= (bits >>> 1) >>> ~at;
}
