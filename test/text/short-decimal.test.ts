import fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatDouble, writeDouble } from '../../src/text/double.js';

test('writeDouble writes the same characters as formatDouble', () => {
  const decimal = fc.tuple(fc.integer(), fc.nat(6)).map(([n, places]) => n / 10 ** places);
  const buf = Buffer.alloc(40);
  const property = fc.property(
    fc.oneof(decimal, fc.double(), fc.constantFrom(0, -0, -0.05)),
    (n) => {
      expect(buf.toString('latin1', 3, writeDouble(buf, 3, n))).toBe(formatDouble(n));
    },
  );
  fc.assert(property, { seed: 28, numRuns: 2000 });
});
