/**
 * Runs the kernels of ./assembly/bitmaps.ts. Strings live outside their memory, and are copied to it in pieces
 * that stay in the CPU's cache.
 *
 *     memory   [ left | right | seen ]
 */
import { embeddedFile } from '../../platform/embedded.js';
import { type Instance, Program } from './program.js';

type Operator = 'AND' | 'OR' | 'XOR' | 'NOT' | 'DIFF' | 'DIFF1' | 'ONE';
type Merge = (left: number, right: number, n: number, seen: number) => void;
type Kernels = Record<Operator, Merge> & { countOnes(at: number, n: number): number };

/** Three buffers of the same length, and the operators of BITOP on them. */
export interface Combiner {
  readonly left: Uint8Array;
  readonly right: Uint8Array;
  /** For ONE: the bits that are set in any source so far. */
  readonly seen: Uint8Array;
  /** Combines at least `size` bytes of `right` into `left`. NOT inverts `left`. */
  merge(operator: Operator, size: number): void;
}

const PIECE_BYTES = 16_384;
/** BITCOUNT needs only one buffer, and uses `left` and `right` as one. */
const COUNTED_BYTES = 2 * PIECE_BYTES;
const STEP_BYTES = 64;

export class BitmapKernels implements Combiner {
  readonly left: Uint8Array;
  readonly right: Uint8Array;
  readonly seen: Uint8Array;
  private readonly counted: Uint8Array;
  private readonly kernels: Kernels;

  constructor({ kernels, buffer }: Instance<Kernels>) {
    this.kernels = kernels;
    this.counted = new Uint8Array(buffer, 0, COUNTED_BYTES);
    this.left = new Uint8Array(buffer, 0, PIECE_BYTES);
    this.right = new Uint8Array(buffer, PIECE_BYTES, PIECE_BYTES);
    this.seen = new Uint8Array(buffer, 2 * PIECE_BYTES, PIECE_BYTES);
  }

  merge(operator: Operator, size: number): void {
    this.kernels[operator](0, PIECE_BYTES, size, 2 * PIECE_BYTES);
  }

  /** The number of set bits in buf[start .. end). */
  countOnes(buf: Uint8Array, start: number, end: number): number {
    const { buffer, byteOffset } = buf;
    let count = 0;
    for (let at = start; at < end; at += COUNTED_BYTES) {
      const size = Math.min(COUNTED_BYTES, end - at);
      const padded = (size + STEP_BYTES - 1) & -STEP_BYTES;
      this.counted.set(new Uint8Array(buffer, byteOffset + at, size));
      if (size < padded) this.counted.fill(0, size, padded);
      count += this.kernels.countOnes(0, padded);
    }
    return count;
  }
}

export function startBitmapKernels(): BitmapKernels | undefined {
  const program = new Program<Kernels>(() => embeddedFile('build/kernels/bitmaps.txt'));
  const instance = program.start(3 * PIECE_BYTES);
  return instance && new BitmapKernels(instance);
}
