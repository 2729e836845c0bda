/**
 * Runs the kernels of ./assembly/rdb.ts: CRC-64 and LZF. Their input is copied to their memory, and their output
 * from it. Only the pages that the longest string has touched take RAM.
 *
 * The reader of a large file avoids those copies: it has an instance of its own, and uses `input` as its buffer.
 *
 *     memory   [ CRC table | checksum | hash table | input | spare | output | spare ]
 */
import { embeddedFile } from '../../platform/embedded.js';
import { copyBytes } from '../memory/move-bytes.js';
import { type Viewed, withView } from '../memory/views.js';
import { type Instance, Program } from './program.js';

interface Kernels {
  extendCrcTable(): void;
  crc64(sum: number, at: number, n: number): void;
  decompress(at: number, n: number, output: number, size: number): number;
  compress(
    at: number,
    n: number,
    output: number,
    max: number,
    table: number,
    position: number,
  ): number;
}

const CRC_STEP_BYTES = 16;
const CRC_PIECE_BYTES = 8192;
const MAX_LZF_BYTES = 1 << 20;
/** Keeps the input and the output in different sets of the CPU's cache. */
const SPARE_BYTES = 2048;
const SUM_AT = 16 * 256 * 8;
const TABLE_AT = SUM_AT + 64;
const INPUT_AT = TABLE_AT + (4 << 15);
const OUTPUT_AT = INPUT_AT + MAX_LZF_BYTES + SPARE_BYTES;
/** The size of a buffer from `newOutput`. */
const OWN_OUTPUT_BYTES = 128 * 1024;
/** The hash table is cleared and positions restart before they exceed this. */
const MAX_POSITION = 2 ** 30 - 1;

export class RdbKernels {
  readonly input: Viewed;
  private readonly kernels: Kernels;
  private readonly bytes: Uint8Array;
  private readonly words: Int32Array;
  private hasCrcTable = false;
  private position = 1;
  private freeOutputAt = OUTPUT_AT;

  constructor({ kernels, buffer }: Instance<Kernels>) {
    this.kernels = kernels;
    this.bytes = new Uint8Array(buffer);
    this.words = new Int32Array(buffer);
    this.input = withView(new Uint8Array(buffer, INPUT_AT, MAX_LZF_BYTES));
  }

  /**
   * Adds bytes to a checksum, except for up to 15 at the end.
   * @param table starts with the low and high word for each byte. It is the same in all calls.
   * @returns how many were added
   */
  updateCrc(
    crc: { low: number; high: number },
    table: Int32Array,
    buf: Uint8Array,
    off: number,
    len: number,
  ): number {
    const { kernels, words } = this;
    if (!this.hasCrcTable) {
      words.set(table.subarray(0, 2 * 256));
      kernels.extendCrcTable();
      this.hasCrcTable = true;
    }
    const whole = len - (len % CRC_STEP_BYTES);
    words[SUM_AT / 4] = crc.low;
    words[SUM_AT / 4 + 1] = crc.high;
    if (buf === this.input) kernels.crc64(SUM_AT, INPUT_AT + off, whole);
    else {
      for (let at = 0; at < whole; at += CRC_PIECE_BYTES) {
        const size = Math.min(CRC_PIECE_BYTES, whole - at);
        copyBytes(buf, off + at, size, this.bytes, INPUT_AT);
        kernels.crc64(SUM_AT, INPUT_AT, size);
      }
    }
    crc.low = words[SUM_AT / 4]!;
    crc.high = words[SUM_AT / 4 + 1]!;
    return whole;
  }

  /** Whether `compress` and `decompress` accept an input and an output of these sizes. */
  fits(inputBytes: number, outputBytes: number): boolean {
    return inputBytes <= MAX_LZF_BYTES && outputBytes <= MAX_LZF_BYTES;
  }

  /** @returns the output size, or 0 if it would exceed `max` */
  compress(
    src: Uint8Array,
    off: number,
    len: number,
    dst: Uint8Array,
    at: number,
    max: number,
  ): number {
    const { bytes } = this;
    if (this.position > MAX_POSITION - len) {
      bytes.fill(0, TABLE_AT, INPUT_AT);
      this.position = 1;
    }
    copyBytes(src, off, len, bytes, INPUT_AT);
    const size = this.kernels.compress(INPUT_AT, len, OUTPUT_AT, max, TABLE_AT, this.position);
    this.position += len;
    copyBytes(bytes, OUTPUT_AT, size, dst, at);
    return size;
  }

  /** @returns whether the input is valid and yields exactly `size` bytes */
  decompress(
    src: Uint8Array,
    off: number,
    len: number,
    dst: Uint8Array,
    at: number,
    size: number,
  ): boolean {
    copyBytes(src, off, len, this.bytes, INPUT_AT);
    if (this.kernels.decompress(INPUT_AT, len, OUTPUT_AT, size) === 0) return false;
    copyBytes(this.bytes, OUTPUT_AT, size, dst, at);
    return true;
  }

  /** A buffer for `decompressInPlace`, or undefined if all are taken. */
  newOutput(): Viewed | undefined {
    const at = this.freeOutputAt;
    if (at + OWN_OUTPUT_BYTES > OUTPUT_AT + MAX_LZF_BYTES) return undefined;
    this.freeOutputAt += OWN_OUTPUT_BYTES + SPARE_BYTES;
    return withView(new Uint8Array(this.bytes.buffer, at, OWN_OUTPUT_BYTES));
  }

  /** Like `decompress`, from `input` to the start of a buffer from `newOutput` that has room. */
  decompressInPlace(off: number, len: number, output: Viewed, size: number): boolean {
    return this.kernels.decompress(INPUT_AT + off, len, output.byteOffset, size) !== 0;
  }
}

let program: Program<Kernels> | undefined;

export function startRdbKernels(): RdbKernels | undefined {
  program ??= new Program(() => embeddedFile('build/kernels/rdb.txt'));
  const instance = program.start(OUTPUT_AT + MAX_LZF_BYTES + SPARE_BYTES);
  return instance && new RdbKernels(instance);
}
