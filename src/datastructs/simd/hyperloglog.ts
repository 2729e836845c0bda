/**
 * Runs the kernels of ./assembly/hyperloglog.ts. The unpacked registers of a union stay in their memory, and each
 * dense string is copied in or out.
 *
 *     memory   [ registers | packed registers | spare | histogram ]
 */
import { embeddedFile } from '../../platform/embedded.js';
import { copyBytes } from '../memory/move-bytes.js';
import { type Instance, Program } from './program.js';

type Kernels = Record<'merge' | 'pack' | 'histogram', (registers: number, other: number) => void>;

const PACKED_AT = 16_384;
const PACKED_BYTES = 12_288;
const HISTOGRAM_AT = PACKED_AT + PACKED_BYTES + 64;

export class DenseKernels {
  /** One byte each. */
  readonly registers: Uint8Array;
  private readonly packed: Uint8Array;
  private readonly counts: Int32Array;
  private readonly kernels: Kernels;

  constructor({ kernels, buffer }: Instance<Kernels>) {
    this.kernels = kernels;
    this.registers = new Uint8Array(buffer, 0, PACKED_AT);
    this.packed = new Uint8Array(buffer, PACKED_AT, PACKED_BYTES);
    this.counts = new Int32Array(buffer, HISTOGRAM_AT, 64);
  }

  /** Raises `registers` to the packed registers at `at`. */
  merge(buf: Uint8Array, at: number): void {
    copyBytes(buf, at, PACKED_BYTES, this.packed, 0);
    this.kernels.merge(0, PACKED_AT);
  }

  /** Writes `registers` to `at`, packed. */
  pack(buf: Uint8Array, at: number): void {
    this.kernels.pack(0, PACKED_AT);
    buf.set(this.packed, at);
  }

  /** @returns how many of `registers` hold each value, valid until the next call */
  histogram(): Int32Array {
    this.kernels.histogram(0, HISTOGRAM_AT);
    return this.counts;
  }
}

export function startDenseKernels(): DenseKernels | undefined {
  const program = new Program<Kernels>(() => embeddedFile('build/kernels/hyperloglog.txt'));
  const instance = program.start(HISTOGRAM_AT + 1024);
  return instance && new DenseKernels(instance);
}
