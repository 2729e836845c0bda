import { expect, test } from 'vitest';
import { xxh3 } from '../../../src/datastructs/hashing/xxh3.js';

test('XXH3 gives what libxxhash 0.8.1 gives, at every length up to the third block', () => {
  const bytes = Uint8Array.from({ length: 2200 }, (_, i) => (i * i + i * 131 + 7) % 251);
  let all = 0n;
  for (let length = 0; length < bytes.length; length++) all ^= xxh3(bytes.subarray(0, length));
  expect(all).toBe(0x4b4287397ce699fan);
  expect(xxh3(Buffer.alloc(5001, 0xff).subarray(1))).toBe(0xeecab76e201cf173n);
});
