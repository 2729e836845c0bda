/**
 * The three formats in which a vector set stores vectors: NOQUANT, Q8 and BIN. Each vector is
 * normalized to length 1 first. Intermediate results are rounded to 32 bits wherever Redis computes
 * with floats, so that both store the same bytes and print the same digits.
 */
import { roundedDot } from '../../datastructs/vectors/kernels.js';
import type { Cells, PageType } from '../../datastructs/vectors/rows.js';
import type { KernelName } from '../../datastructs/vectors/vector-table.js';

const { fround } = Math;

export interface StoredVector<Page extends Cells = Cells> {
  readonly cells: Page;
  /** The length of the original vector. */
  readonly norm: number;
  /** For Q8, the value that 127 stands for; otherwise 0. */
  readonly range: number;
}

export interface Quantization<Page extends Cells = Cells> {
  /** Its name in replies. */
  readonly name: string;
  /** Its option of VADD. */
  readonly option: string;
  readonly Page: PageType<Page>;
  kernel(dimensions: number): KernelName;
  cellCount(dimensions: number): number;
  encode(unit: Float32Array): Omit<StoredVector<Page>, 'norm'>;
  coordinate(vector: StoredVector<Page>, i: number): number;
  /** The cosine distance, from 0 to 2. @param compared the result of the kernel */
  distance(compared: number, rangeA: number, rangeB: number, dimensions: number): number;
}

/**
 * From this length on, the order of Redis's additions depends on its CPU, so there are no exact
 * digits to match.
 */
const LONG_VECTOR = 8;
const BYTE_MAX = 127;

const FLOATS: Quantization<Float32Array> = {
  name: 'f32',
  option: 'NOQUANT',
  Page: Float32Array,
  cellCount: (dimensions) => dimensions,
  encode: (cells) => ({ cells, range: 0 }),
  coordinate: ({ cells, norm }, i) => fround(cells[i] * norm),
  kernel: (dimensions) => (dimensions < LONG_VECTOR ? 'roundedDot' : 'dotOfFloats'),
  distance: (dot) => fround(1 - fround(dot)),
};

export const Q8: Quantization<Int8Array> = {
  name: 'int8',
  option: 'Q8',
  Page: Int8Array,
  cellCount: (dimensions) => dimensions,
  encode(unit) {
    let range = 0;
    for (let i = 0; i < unit.length; i++) if (Math.abs(unit[i]) > range) range = Math.abs(unit[i]);
    const scale = fround(BYTE_MAX / range);
    const cells = new Int8Array(unit.length);
    for (let i = 0; i < unit.length; i++) {
      // Rounds half away from zero, without a branch on the sign: storing truncates.
      const scaled = fround(unit[i] * scale);
      cells[i] = scaled + (+(scaled > 0) - 0.5);
    }
    return { cells, range };
  },
  coordinate: ({ cells, norm, range }, i) =>
    fround(fround(fround(cells[i] * range) / BYTE_MAX) * norm),
  kernel: () => 'dotOfBytes',
  distance(dot, rangeA, rangeB) {
    const scale = fround(fround(rangeA / BYTE_MAX) * fround(rangeB / BYTE_MAX));
    return Math.min(2, Math.max(0, fround(1 - fround(fround(dot) * scale))));
  },
};

const BITS: Quantization<Int32Array> = {
  name: 'bin',
  option: 'BIN',
  Page: Int32Array,
  cellCount: (dimensions) => 2 * Math.ceil(dimensions / 64),
  encode(unit) {
    const cells = new Int32Array(this.cellCount(unit.length));
    for (let i = 0; i < unit.length; i++) if (unit[i] > 0) cells[i >> 5] |= 1 << i;
    return { cells, range: 0 };
  },
  coordinate: ({ cells }, i) => (cells[i >> 5] & (1 << i) ? 1 : -1),
  kernel: () => 'differingBits',
  distance: (bits, _rangeA, _rangeB, dimensions) => fround((2 * bits) / dimensions),
};

/** Indexed by their numbers in RDB files. */
export const QUANTIZATIONS: readonly Quantization[] = [FLOATS, Q8, BITS];

export function quantize(quantization: Quantization, vector: Float32Array): StoredVector {
  let squares = 0;
  for (let i = 0; i < vector.length;) {
    // Redis adds four at a time.
    const n = i + 4 <= vector.length ? 4 : 1;
    squares = fround(squares + roundedDot(vector, i, vector, i, n));
    i += n;
  }
  const norm = squares === 0 ? 1 : fround(Math.sqrt(squares));
  const unit = new Float32Array(vector.length);
  for (let i = 0; i < unit.length; i++) unit[i] = vector[i] / norm;
  return { ...quantization.encode(unit), norm };
}

export function bytesOf({ buffer, byteOffset, byteLength }: Cells): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
