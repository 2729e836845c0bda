import { expect, test, vi } from 'vitest';
import { scalarXxh3, xxh3, xxh128 } from '../../../src/datastructs/hashing/xxh3.js';
import { LazyKernels } from '../../../src/datastructs/simd/lazy-kernels.js';

test('XXH3 gives what libxxhash 0.8.1 gives, at every length up to the third block', () => {
  const bytes = Uint8Array.from({ length: 2200 }, (_, i) => (i * i + i * 131 + 7) % 251);
  let all = 0n;
  for (let length = 0; length < bytes.length; length++) all ^= xxh3(bytes.subarray(0, length));
  expect(all).toBe(0x4b4287397ce699fan);
  expect(xxh3(Buffer.alloc(5001, 0xff).subarray(1))).toBe(0xeecab76e201cf173n);
});

test('XXH128 gives what libxxhash 0.8.3 gives, with and without the kernels', () => {
  const bytes = Uint8Array.from({ length: 20_000 }, (_, i) => (i * i + i * 131 + 7) % 251);
  for (const hasKernels of [false, true]) {
    if (!hasKernels) vi.spyOn(LazyKernels.prototype, 'for').mockReturnValue(undefined);
    let all = [0n, 0n];
    for (let length = 4; length < 2200; length++)
      all = xxh128(bytes.subarray(0, length)).map((half, i) => half ^ all[i]);
    expect(all).toEqual([0x7ac5425122e0b626n, 0xab8882c82c892d3an]);
    expect(xxh128(bytes)).toEqual([0xa20dc521fe8918d4n, 0x72fe57a87371f437n]);
    vi.restoreAllMocks();
  }
});

test('the kernels equal their twins, also where the input is cut into pieces', () => {
  const bytes = Uint8Array.from({ length: 50_000 }, (_, i) => (i * i + i * 131 + 7) % 65_521);
  // The first length starts the kernels.
  for (const first of [49_100, 32_700, 16_300, 900, 0])
    for (let len = first; len < first + 260; len++)
      expect(xxh3(bytes, 3, len)).toBe(scalarXxh3(bytes.subarray(3, 3 + len)));
});
