/**
 * IDMPAUTO's idempotent ID: a hash of a message's fields and values, independent of their order. It is
 * Redis's, so that a retry is still recognized after a switch between the two servers.
 */
import { xxh128 } from '../../datastructs/hashing/xxh3.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import type { Args } from '../../resp/args.js';

const name = Buffer.alloc(16);

/** @param first the argument with the first field */
export function contentName(args: Args, first: number): string {
  let [lowSum, highSum, lowXor, highXor] = [0n, 0n, 0n, 0n];
  for (let i = first; i < args.count; i += 2) {
    const [low, high] = xxh128(pairAt(args, i));
    lowSum += low;
    highSum += high;
    lowXor ^= low;
    highXor ^= high;
  }
  name.writeBigUInt64LE(combined(lowSum, highXor), 0);
  name.writeBigUInt64LE(combined(highSum, lowXor), 8);
  return name.toString('latin1');
}

/** A field, its length in 8 bytes, and its value. */
function pairAt(args: Args, i: number): Buffer {
  const length = args.len(i);
  const pair = Buffer.allocUnsafe(length + 8 + args.len(i + 1));
  copyBytes(args.buf, args.off(i), length, pair, 0);
  pair.writeUInt32LE(length, length);
  pair.writeUInt32LE(0, length + 4);
  copyBytes(args.buf, args.off(i + 1), args.len(i + 1), pair, length + 8);
  return pair;
}

function combined(sum: bigint, xor: bigint): bigint {
  return BigInt.asUintN(64, sum ^ ((xor << 1n) | (xor >> 63n)));
}
