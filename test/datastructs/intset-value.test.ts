/** 64-bit integers as two words, against BigInt. */
import { deepEqual } from 'node:assert/strict';
import { it } from 'vitest';
import { INT64_TEXT_BYTES, Int64Words } from '../../src/datastructs/intset-value.js';

it('is exact where the nearest double lies beyond a multiple of 2^32 or 10^9', () => {
  const words = new Int64Words();
  const out = Buffer.alloc(INT64_TEXT_BYTES);
  const powers = Array.from({ length: 64 }, (_, bit) => 2n ** BigInt(bit));
  const edges = powers.flatMap((n) => [n, n - (n % 10n ** 9n), n - (n % 500_000_000n)]);
  for (const edge of edges.flatMap((n) => [n, -n])) {
    for (const distance of [-513n, -1n, 0n, 1n, 513n]) {
      const n = BigInt.asIntN(64, edge + distance);
      const text = `${n}`;
      words.parse(Buffer.from(text), 0, text.length);
      deepEqual(
        [words.high, words.low, out.toString('latin1', 0, words.write(out, 0))],
        [Number(n >> 32n), Number(BigInt.asIntN(32, n)), text],
      );
    }
  }
});
