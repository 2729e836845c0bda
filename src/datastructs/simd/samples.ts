/**
 * Runs the kernels of ./assembly/samples.ts. A compressed chunk is copied to its memory, and the samples are read
 * where it has written them.
 *
 *     memory   [ samples | chunk ]
 */
import { embeddedFile } from '../../platform/embedded.js';
import { type Instance, Program } from './program.js';

interface Kernels {
  decode(chunk: number, count: number): void;
  encode(chunk: number, count: number): number;
}

const SAMPLE_BYTES = 16;
/** A compressed sample takes at most 147 bits. The rest is spare, for reads past the last one. */
const MAX_COMPRESSED_BYTES = 20;

export class SampleCodec {
  /** Pairs of a time and a value. */
  readonly samples: Float64Array;
  private readonly chunk: Int32Array;
  private readonly kernels: Kernels;

  constructor({ kernels, buffer }: Instance<Kernels>, maxSamples: number) {
    this.kernels = kernels;
    this.samples = new Float64Array(buffer, 0, 2 * maxSamples);
    this.chunk = new Int32Array(buffer, SAMPLE_BYTES * maxSamples);
  }

  /** Decodes the first `bits` of a chunk into `samples`, which must hold the first of the `count` samples. */
  decode(words: Int32Array, bits: number, count: number): void {
    this.chunk.set(words.subarray(0, (bits + 31) >>> 5));
    this.kernels.decode(this.chunk.byteOffset, count);
  }

  /** @returns the chunk, which is valid until the next call, and its last window */
  encode(samples: Float64Array): { words: Int32Array; bits: number; lead: number; trail: number } {
    this.samples.set(samples);
    const state = this.kernels.encode(this.chunk.byteOffset, samples.length / 2);
    const bits = Math.floor(state / 4096);
    return {
      words: this.chunk.subarray(0, (bits + 31) >>> 5),
      bits,
      lead: (state >> 6) & 63,
      trail: state & 63,
    };
  }
}

export function startSampleCodec(maxSamples: number): SampleCodec | undefined {
  const program = new Program<Kernels>(() => embeddedFile('build/kernels/samples.txt'));
  const instance = program.start((SAMPLE_BYTES + MAX_COMPRESSED_BYTES) * maxSamples);
  return instance && new SampleCodec(instance, maxSamples);
}
