import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { crc32, findFlippedBit } from '../../src/formats/crc32.js';

const inputs = fc.uint8Array({ minLength: 1, maxLength: 600, size: 'max' });

test('CRC-32 equals that of gzip, however the input is split', async () => {
  await fc.assert(
    fc.property(inputs, fc.nat(), (bytes, n) => {
      const at = n % bytes.length;
      const expected = gzipSync(bytes).subarray(-8).readInt32LE();
      expect(crc32(bytes, at, bytes.length, crc32(bytes, 0, at))).toBe(expected);
    }),
  );
});

test('a flipped bit is located from the two checksums', async () => {
  await fc.assert(
    fc.property(inputs, fc.nat(), fc.nat(7), (bytes, n, bit) => {
      const { length } = bytes;
      const before = crc32(bytes, 0, length);
      expect(findFlippedBit(before, before, length)).toBe(-1);
      const flipped = bytes.with(n % length, bytes[n % length]! ^ (1 << bit));
      expect(findFlippedBit(before, crc32(flipped, 0, length), length)).toBe(n % length);
    }),
  );
});
