/**
 * Runs the kernels of ./assembly/lcs.ts. The second string is copied to their memory in pieces, and the columns
 * for each piece are copied from it.
 *
 *     memory   [ 256 bit sets | a string | a column | the columns that follow it ]
 */
import { embeddedFile } from '../../platform/embedded.js';
import type { FastColumns } from '../../text/lcs.js';
import { copyBytes } from '../memory/move-bytes.js';
import { type Instance, Program } from './program.js';

interface Kernels {
  findPositions(a: number, n: number, stride: number): void;
  nextColumns(b: number, n: number, stride: number, column: number, step: number): void;
}

/** The longest first string, and the size of a piece of the second string or of the columns. */
const PIECE_BYTES = 32_768;
const STRING_AT = (256 * PIECE_BYTES) / 8;
const COLUMN_AT = STRING_AT + PIECE_BYTES;

export class LcsKernels implements FastColumns {
  readonly maxLength = PIECE_BYTES;
  private readonly kernels: Kernels;
  private readonly bytes: Uint8Array;
  private readonly columns: Uint32Array;

  constructor({ kernels, buffer }: Instance<Kernels>) {
    this.kernels = kernels;
    this.bytes = new Uint8Array(buffer);
    this.columns = new Uint32Array(buffer, COLUMN_AT);
  }

  last(a: Uint8Array, b: Uint8Array): Uint32Array {
    const words = this.begin(a);
    for (let j = 0; j < b.length; j += PIECE_BYTES)
      this.advance(b, j, Math.min(PIECE_BYTES, b.length - j), words, 0);
    return this.columns.subarray(0, words);
  }

  all(a: Uint8Array, b: Uint8Array): Uint32Array {
    const { columns } = this;
    const words = this.begin(a);
    const table = new Uint32Array(words * (b.length + 1));
    const perPiece = Math.floor(PIECE_BYTES / 4 / words);
    for (let j = 0; j <= b.length; j += perPiece) {
      const n = Math.min(perPiece, b.length - j);
      this.advance(b, j, n, words, 4 * words);
      table.set(columns.subarray(0, (n + 1) * words), j * words);
      columns.copyWithin(0, n * words, (n + 1) * words);
    }
    return table;
  }

  /** Sets up the bit sets and the first column. @returns the 32-bit words of a column */
  private begin(a: Uint8Array): number {
    const words = 2 * Math.ceil(a.length / 64);
    this.bytes.set(a, STRING_AT);
    this.kernels.findPositions(STRING_AT, a.length, 4 * words);
    this.columns.fill(0xffffffff, 0, words);
    return words;
  }

  private advance(b: Uint8Array, from: number, n: number, words: number, step: number): void {
    copyBytes(b, from, n, this.bytes, STRING_AT);
    this.kernels.nextColumns(STRING_AT, n, 4 * words, COLUMN_AT, step);
  }
}

export function startLcsKernels(): LcsKernels | undefined {
  const program = new Program<Kernels>(() => embeddedFile('build/kernels/lcs.txt'));
  const instance = program.start(COLUMN_AT + 2 * PIECE_BYTES);
  return instance && new LcsKernels(instance);
}
