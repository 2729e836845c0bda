/**
 * The memory of one instance of the distance kernels (../simd/assembly/vectors.ts), and the calls into it.
 *
 *     [ results | row addresses | the resident vector | rows … ]
 *
 * A search compares one vector with thousands of others, so that vector stays resident between calls.
 */
import { embeddedFile } from '../../platform/embedded.js';
import { type Instance, Program } from '../simd/program.js';
import { MAX_BATCH } from './nearest.js';
import type { Cells } from './rows.js';

/** In the order of `Slab.kernels`. */
export const SIMD_KERNELS = [
  'dotOfFloats',
  'squaredDistance',
  'dotOfDoubles',
  'squaresOfDoubles',
  'dotOfBytes',
  'differingBits',
];

type Compare = (query: number, n: number, list: number, count: number, out: number) => void;
type Kernels = Record<string, Compare>;

const LIST_ADDRESS = 8 * MAX_BATCH;
export const RESIDENT_ADDRESS = LIST_ADDRESS + 4 * MAX_BATCH;

const program = new Program<Kernels>(() => embeddedFile('build/kernels/vectors.txt'));

export class Slab {
  readonly buffer: ArrayBuffer;
  readonly results: Float64Array;
  /** A query, or the number of a row. */
  resident: Cells | number | undefined = undefined;
  /** The version of the table when `resident` was copied. */
  version = 0;
  /** The number of rows that wait for `run`. */
  queued = 0;
  /** The end of the highest page that it has ever held. The memory beyond that takes no RAM. */
  touchedBytes = 0;
  private readonly kernels: Compare[];
  private readonly list: Int32Array;
  private readonly floats: Float32Array;
  private readonly doubles: Float64Array;
  private readonly words: Int32Array;
  private readonly bytes: Int8Array;

  private constructor({ buffer, kernels }: Instance<Kernels>) {
    this.buffer = buffer;
    this.kernels = SIMD_KERNELS.map((name) => kernels[name]);
    this.results = new Float64Array(buffer, 0, MAX_BATCH);
    this.list = new Int32Array(buffer, LIST_ADDRESS, MAX_BATCH);
    this.floats = new Float32Array(buffer);
    this.doubles = new Float64Array(buffer);
    this.words = new Int32Array(buffer);
    this.bytes = new Int8Array(buffer);
  }

  /** @returns undefined if no WebAssembly instance is available */
  static create(bytes: number): Slab | undefined {
    const instance = program.start(bytes);
    return instance && new Slab(instance);
  }

  write(address: number, cells: Cells): void {
    if (cells instanceof Int8Array) this.bytes.set(cells, address);
    else if (cells instanceof Float32Array) this.floats.set(cells, address >> 2);
    else if (cells instanceof Float64Array) this.doubles.set(cells, address >> 3);
    else this.words.set(cells, address >> 2);
  }

  /** @returns the index that the row will have in `results` */
  enqueue(address: number): number {
    this.list[this.queued] = address;
    return this.queued++;
  }

  /**
   * Compares the `n` elements at the address `query` with the queued rows.
   * @param kernel an index of SIMD_KERNELS
   */
  run(kernel: number, query: number, n: number): void {
    this.kernels[kernel](query, n, LIST_ADDRESS, this.queued, 0);
    this.queued = 0;
  }
}
