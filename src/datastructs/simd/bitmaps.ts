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

const PIECE_BYTES = 65_536;
/** glibc's malloc puts a large string 16 bytes into a page, and copies are faster between like alignments. */
const LEFT_AT = 16;
const RIGHT_AT = LEFT_AT + PIECE_BYTES;
const SEEN_AT = RIGHT_AT + PIECE_BYTES;
const STEP_BYTES = 64;

export class BitmapKernels implements Combiner {
  readonly left: Uint8Array;
  readonly right: Uint8Array;
  readonly seen: Uint8Array;
  private readonly kernels: Kernels;

  constructor({ kernels, buffer }: Instance<Kernels>) {
    this.kernels = kernels;
    this.left = new Uint8Array(buffer, LEFT_AT, PIECE_BYTES);
    this.right = new Uint8Array(buffer, RIGHT_AT, PIECE_BYTES);
    this.seen = new Uint8Array(buffer, SEEN_AT, PIECE_BYTES);
  }

  merge(operator: Operator, size: number): void {
    this.kernels[operator](LEFT_AT, RIGHT_AT, size, SEEN_AT);
  }

  /** The number of set bits in buf[start .. end). */
  countOnes(buf: Uint8Array, start: number, end: number): number {
    const { buffer, byteOffset } = buf;
    let count = 0;
    for (let at = start; at < end; at += PIECE_BYTES) {
      const size = Math.min(PIECE_BYTES, end - at);
      const padded = (size + STEP_BYTES - 1) & -STEP_BYTES;
      this.left.set(new Uint8Array(buffer, byteOffset + at, size));
      if (size < padded) this.left.fill(0, size, padded);
      count += this.kernels.countOnes(LEFT_AT, padded);
    }
    return count;
  }
}

export function startBitmapKernels(): BitmapKernels | undefined {
  const program = new Program<Kernels>(() => embeddedFile('build/kernels/bitmaps.txt'));
  const instance = program.start(SEEN_AT + PIECE_BYTES);
  return instance && new BitmapKernels(instance);
}
