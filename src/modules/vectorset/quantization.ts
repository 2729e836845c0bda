/**
 * The three formats in which a vector set stores vectors: NOQUANT, Q8 and BIN. Each vector is
 * normalized to length 1 first. Intermediate results are rounded to 32 bits wherever Redis computes
 * with floats, so that both store the same bytes and print the same digits.
 */
import {
  differingBits,
  dotOfBytes,
  dotOfFloats,
  type Kernel,
} from '../../datastructs/vectors/kernels.js';
import type { Cells } from '../../datastructs/vectors/rows.js';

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
  readonly Page: {
    new (length: number): Page;
    new (buffer: ArrayBuffer): Page;
    BYTES_PER_ELEMENT: number;
  };
  cellCount(dimensions: number): number;
  encode(unit: Float32Array): Omit<StoredVector<Page>, 'norm'>;
  coordinate(vector: StoredVector<Page>, i: number): number;
  compare(...cells: Parameters<Kernel<Page>>): number;
  /** The cosine distance, from 0 to 2. @param compared the result of `compare` */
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
  compare: (a, i, b, j, n) => (n < LONG_VECTOR ? roundedDot : dotOfFloats)(a, i, b, j, n),
  distance: (dot) => fround(1 - fround(dot)),
};

export const Q8: Quantization<Int8Array> = {
  name: 'int8',
  option: 'Q8',
  Page: Int8Array,
  cellCount: (dimensions) => dimensions,
  encode(unit) {
    const range = unit.reduce((most, x) => (Math.abs(x) > most ? Math.abs(x) : most), 0);
    const scale = fround(BYTE_MAX / range);
    const rounded = unit.map((x) => Math.sign(x) * Math.round(fround(Math.abs(x) * scale)));
    return { cells: new Int8Array(rounded), range };
  },
  coordinate: ({ cells, norm, range }, i) =>
    fround(fround(fround(cells[i] * range) / BYTE_MAX) * norm),
  compare: dotOfBytes,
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
  compare: differingBits,
  distance: (bits, _rangeA, _rangeB, dimensions) => fround((2 * bits) / dimensions),
};

/** Indexed by their numbers in RDB files. */
export const QUANTIZATIONS: readonly Quantization[] = [FLOATS, Q8, BITS];

export function quantize(quantization: Quantization, vector: Float32Array): StoredVector {
  let squares = 0;
  for (let i = 0; i < vector.length; ) {
    // Redis adds four at a time.
    const n = i + 4 <= vector.length ? 4 : 1;
    squares = fround(squares + roundedDot(vector, i, vector, i, n));
    i += n;
  }
  const norm = squares === 0 ? 1 : fround(Math.sqrt(squares));
  return { ...quantization.encode(vector.map((x) => x / norm)), norm };
}

function roundedDot(a: Float32Array, i: number, b: Float32Array, j: number, n: number): number {
  let sum = 0;
  for (const end = i + n; i < end; ) sum = fround(sum + fround(a[i++] * b[j++]));
  return sum;
}

export function bytesOf({ buffer, byteOffset, byteLength }: Cells): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
