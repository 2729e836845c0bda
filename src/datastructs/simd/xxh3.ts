/**
 * Runs the kernels of ./assembly/xxh3.ts. The input is copied to their memory in pieces that stay in the CPU's
 * cache.
 *
 *     memory   [ secret | lanes | piece ]
 */
import { embeddedFile } from '../../platform/embedded.js';
import { copyBytes } from '../memory/move-bytes.js';
import { Program } from './program.js';

interface Kernels {
  hashShort(input: number, n: number): bigint;
  addShortPairs(input: number, n: number): void;
  addBlocks(input: number, n: number): void;
  finish(input: number, n: number, length: number): bigint;
}

const LANES_AT = 192;
const PIECE_AT = 256;
const PIECE_BYTES = 16_384;
/** The last piece must have a whole stripe, so it may be that much longer. */
const LAST_PIECE_BYTES = PIECE_BYTES + 64;
const SHORT_BYTES = 240;

interface Hasher {
  /** Hashes more than 16 bytes. */
  hash(buf: Uint8Array, off: number, len: number): bigint;
  /** The accumulators of the 128-bit hash of more than 16 bytes. They are valid until the next call. */
  lanesOf(bytes: Uint8Array): BigUint64Array;
}

export function startXxh3Kernels(secret: Uint8Array, lanes: BigUint64Array): Hasher | undefined {
  const program = new Program<Kernels>(() => embeddedFile('build/kernels/xxh3.txt'));
  const instance = program.start(PIECE_AT + LAST_PIECE_BYTES);
  if (instance === undefined) return undefined;
  const { buffer, kernels } = instance;
  const memory = new Uint8Array(buffer);
  const firstLanes = Buffer.alloc(lanes.byteLength);
  for (const [i, lane] of lanes.entries()) firstLanes.writeBigUInt64LE(lane, 8 * i);
  memory.set(secret);
  const hash: Hasher['hash'] = (buf, off, len) => {
    let at = off;
    let rest = len;
    memory.set(firstLanes, LANES_AT);
    for (; rest > LAST_PIECE_BYTES; at += PIECE_BYTES, rest -= PIECE_BYTES) {
      copyBytes(buf, at, PIECE_BYTES, memory, PIECE_AT);
      kernels.addBlocks(PIECE_AT, PIECE_BYTES);
    }
    copyBytes(buf, at, rest, memory, PIECE_AT);
    const signed =
      len <= SHORT_BYTES ? kernels.hashShort(PIECE_AT, len) : kernels.finish(PIECE_AT, rest, len);
    return BigInt.asUintN(64, signed);
  };
  const lastLanes = new BigUint64Array(buffer, LANES_AT, lanes.length);
  return {
    hash,
    lanesOf(bytes) {
      if (bytes.length > SHORT_BYTES) hash(bytes, 0, bytes.length);
      else {
        memory.set(bytes, PIECE_AT);
        kernels.addShortPairs(PIECE_AT, bytes.length);
      }
      return lastLanes;
    },
  };
}
