/** The SIMD distance kernels against their scalar twins, bit for bit. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { TWINS } from '../../../src/datastructs/vectors/kernels.js';
import { VectorTable } from '../../../src/datastructs/vectors/vector-table.js';
import { seeded } from '../../support/seeded.js';

test.each([
  ['dotOfFloats', Float32Array],
  ['squaredDistance', Float32Array],
  ['dotOfBytes', Int8Array],
  ['differingBits', Int32Array],
] as const)('%s equals its twin, in small tables and across slabs', (kernel, type) => {
  const size = fc.oneof(
    fc.tuple(fc.integer({ min: 1, max: 200 }), fc.constant(5)),
    fc.constantFrom([386, 700], [65_536, 20]),
  );
  const property = fc.property(
    size,
    fc.nat(),
    fc.constantFrom(1e-20, 1, 1e18),
    ([cells, rows], seed, scale) => {
      const random = seeded(seed);
      const width = kernel === 'differingBits' ? cells + (cells % 2) : cells;
      const cell = () =>
        type === Float32Array ? (random(2 ** 24) / 2 ** 23 - 1) * scale : random(2 ** 32);
      const vector = () => new type(width).map(cell);
      const table = new VectorTable(type, width, kernel);
      const model = Array.from({ length: rows }, vector);
      for (const [row, each] of model.entries()) table.write(row, each);
      const query = vector();
      for (let i = 0; i < 10; i++) {
        const [a, b] = [random(rows), random(rows)];
        expect(table.compare(query, b)).toBe(TWINS[kernel](query, 0, model[b], 0, width));
        const batch = new Int32Array(i + 1).map(() => random(rows));
        const results = new Float64Array(batch.length);
        table.compareAll(a, batch, batch.length, results);
        expect([...results]).toEqual(
          [...batch].map((row) => TWINS[kernel](model[a], 0, model[row], 0, width)),
        );
        table.compare(a, b);
        table.write(a, (model[a] = vector()));
        expect(table.compare(a, b)).toBe(TWINS[kernel](model[a], 0, model[b], 0, width));
      }
    },
  );
  fc.assert(property, { seed: 1, numRuns: 12 });
});
