/**
 * Serializes parsed arguments back into a RESP request, for the AOF and the replication stream.
 *
 *     SET k v   ->   *3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n
 *
 * This runs for every write command. It allocates nothing; guarded by `npm run bench`.
 */
import { copyBytes } from '../datastructs/memory/move-bytes.js';
import { writeInteger } from '../text/int64.js';
import type { Args } from './args.js';

/** An upper bound on an argument's framing: `$`, the length and two CRLFs. */
const ARG_OVERHEAD = 24;
/** An upper bound on the array header. */
const HEAD_BYTES = 24;

const CR = 13;
const LF = 10;
const STAR = 42;
const DOLLAR = 36;
const ZERO = 48;

/** An upper bound on the number of bytes that `writeArgs` writes. */
export function encodedBytesMax({ lens, base, count }: Args): number {
  let size = HEAD_BYTES + count * ARG_OVERHEAD;
  for (let i = base; i < base + count; i++) size += lens[i]!;
  return size;
}

/** Writes a request. @returns the offset after it */
export function writeArgs(dst: Buffer, start: number, args: Args): number {
  const { buf, offs, lens, base, count } = args;
  let at = writeHead(dst, start, STAR, count);
  for (let i = base; i < base + count; i++) {
    const len = lens[i]!;
    at = writeHead(dst, at, DOLLAR, len);
    copyBytes(buf, offs[i]!, len, dst, at);
    at += len;
    dst[at] = CR;
    dst[at + 1] = LF;
    at += 2;
  }
  return at;
}

/**
 * Writes a header such as `$12\r\n`, with fast paths for one and two digits.
 * @returns the offset after it
 */
function writeHead(dst: Uint8Array, at: number, mark: number, n: number): number {
  let pos = at;
  dst[pos++] = mark;
  if (n < 10) {
    dst[pos++] = ZERO + n;
  } else if (n < 100) {
    const tens = (n / 10) | 0;
    dst[pos++] = ZERO + tens;
    dst[pos++] = ZERO + n - tens * 10;
  } else {
    pos = writeInteger(dst, pos, n);
  }
  dst[pos] = CR;
  dst[pos + 1] = LF;
  return pos + 2;
}
