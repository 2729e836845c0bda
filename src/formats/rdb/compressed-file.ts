/**
 * Decompresses an RDB file that Valkey has written with `rdbcompression lz4` or `zstd`.
 *
 *     "VCS" | version: 1 | codec | 0 | content: 1 for RDB data | one LZ4 or Zstandard frame
 *
 * The libraries decode a frame only as a whole or asynchronously, and the commands of an AOF may
 * follow it. So the frame is split into its blocks here, and the libraries decode one at a time.
 */
import { createZstdDecompress, zstdDecompressSync } from 'node:zlib';
import { decompressBlock } from 'lz4js';
import { hash as xxh32 } from 'lz4js/xxh32.js';
import { zlibHandleOf } from '../../platform/zlib-handle.js';
import { RdbInput } from './input.js';

const ENVELOPE = { bytes: 7, lz4: 'VCS\x01\x01\x00\x01', zstd: 'VCS\x01\x02\x00\x01' } as const;
const CHECKSUM_BYTES = 4;

const LZ4_MAGIC = 0x184d2204;
const Lz4Flag = { ContentChecksum: 4, ContentSize: 8, BlockChecksums: 16 } as const;
/** In the size of a block: it is not compressed. */
const LZ4_STORED = 2 ** 31;
/** How far a block may refer back into earlier blocks. */
const LZ4_WINDOW_BYTES = 64 * 1024;

const ZstdFlag = { Checksum: 4, SingleSegment: 32 } as const;
/** The type of a block that repeats one byte. */
const ZSTD_RUN = 1;
const ZSTD_OUTPUT_BYTES = 128 * 1024;

/** Yields how many bytes it needs, and receives them. They are valid until the next yield. */
type Parser<Result = void> = Generator<number, Result, Buffer>;

export class CompressedFile {
  readonly input = new RdbInput(undefined, false);
  private readonly parser: Parser = this.file();
  private needed = this.parser.next();

  /** @param emit receives the RDB data, in a buffer that is then reused */
  constructor(private readonly emit: (bytes: Uint8Array) => void) {}

  get isDone(): boolean {
    return this.needed.done === true;
  }

  /** @throws RdbFault */
  read(chunk: Uint8Array): void {
    const { input } = this;
    input.feed(chunk);
    while (!this.needed.done && this.needed.value <= input.available) {
      input.take(this.needed.value);
      const { buffer, byteOffset, length } = input.item();
      input.mark();
      this.needed = this.parser.next(Buffer.from(buffer, byteOffset, length));
    }
    input.keep();
  }

  private *file(): Parser {
    const envelope = (yield ENVELOPE.bytes).toString('latin1');
    if (envelope === ENVELOPE.lz4) yield* this.lz4();
    else if (envelope === ENVELOPE.zstd) yield* this.zstd();
    else throw this.input.unsupported('unknown compression format');
  }

  private *lz4(): Parser {
    const { input } = this;
    if ((yield 4).readUInt32LE() !== LZ4_MAGIC) throw input.fault('invalid LZ4 frame');
    const [flags = 0, sizeCode = 0] = yield 2;
    yield flags & Lz4Flag.ContentSize ? 9 : 1; // the rest of the header
    const maxBytes = 256 * 4 ** ((sizeCode >> 4) & 7);
    const sumBytes = flags & Lz4Flag.BlockChecksums ? CHECKSUM_BYTES : 0;
    const out = Buffer.alloc(LZ4_WINDOW_BYTES + maxBytes);
    for (let word = (yield 4).readUInt32LE(); word !== 0; word = (yield 4).readUInt32LE()) {
      const length = word % LZ4_STORED;
      if (length > maxBytes) throw input.fault('invalid LZ4 block');
      const block = yield length + sumBytes;
      if (sumBytes > 0 && block.readUInt32LE(length) !== xxh32(0, block, 0, length))
        throw input.fault('wrong checksum of an LZ4 block');
      const end =
        word >= LZ4_STORED
          ? LZ4_WINDOW_BYTES + block.copy(out, LZ4_WINDOW_BYTES, 0, length)
          : decompressBlock(block, out, 0, length, LZ4_WINDOW_BYTES);
      if (end > out.length) throw input.fault('invalid LZ4 block');
      this.emit(out.subarray(LZ4_WINDOW_BYTES, end));
      out.copyWithin(0, end - LZ4_WINDOW_BYTES, end);
    }
    // Not verified: Valkey writes it only in addition to the checksums of the blocks.
    if (flags & Lz4Flag.ContentChecksum) yield CHECKSUM_BYTES;
  }

  private *zstd(): Parser {
    const stream = createZstdDecompress().on('error', () => {});
    const handle = zlibHandleOf(stream);
    if (handle === undefined) return this.emit(yield* this.zstdAtOnce());
    const { native, unused } = handle;
    const out = Buffer.allocUnsafeSlow(ZSTD_OUTPUT_BYTES);
    try {
      yield* zstdFrame((bytes) => {
        let left = bytes.length;
        do {
          native.writeSync(0, bytes, bytes.length - left, left, out, 0, out.length);
          if (stream.errored) throw this.input.fault(`Zstandard: ${stream.errored.message}`);
          left = unused[1]!;
          this.emit(out.subarray(0, out.length - unused[0]!));
        } while (unused[0] === 0);
      });
    } finally {
      stream.close();
    }
  }

  /** The public API needs the frame and all of its content in memory. */
  private *zstdAtOnce(): Parser<Buffer> {
    const parts: Buffer[] = [];
    yield* zstdFrame((bytes) => parts.push(Buffer.from(bytes)));
    try {
      return zstdDecompressSync(Buffer.concat(parts));
    } catch (error) {
      throw this.input.fault(`Zstandard: ${(error as Error).message}`);
    }
  }
}

/** Reads to the end of a frame, and passes on each of its parts. */
function* zstdFrame(onPart: (bytes: Buffer) => void): Parser {
  const pass = (bytes: Buffer): Buffer => {
    onPart(bytes);
    return bytes;
  };
  const flags = pass(yield 5)[4]!;
  pass(yield zstdHeaderBytes(flags));
  for (let isLast = false; !isLast;) {
    const word = pass(yield 3).readUIntLE(0, 3);
    isLast = (word & 1) === 1;
    pass(yield ((word >> 1) & 3) === ZSTD_RUN ? 1 : word >> 3);
  }
  if (flags & ZstdFlag.Checksum) pass(yield CHECKSUM_BYTES);
}

/** The size of the fields after a frame's flags: window size, dictionary ID and content size. */
function zstdHeaderBytes(flags: number): number {
  const windowBytes = flags & ZstdFlag.SingleSegment ? 0 : 1;
  return windowBytes + [0, 1, 2, 4][flags & 3]! + [1 - windowBytes, 2, 4, 8][flags >> 6]!;
}
