/** The SIMD distance kernels against their scalar twins, bit for bit. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { TWINS } from '../../../src/datastructs/vectors/kernels.js';
import { VectorTable } from '../../../src/datastructs/vectors/vector-table.js';
import { seeded } from '../../support/seeded.js';

test.each([
  ['dotOfFloats', Float32Array],
  ['squaredDistance', Float32Array],
  ['dotOfDoubles', Float64Array],
  ['squaresOfDoubles', Float64Array],
  ['dotOfBytes', Int8Array],
  ['differingBits', Int32Array],
] as const)('%s equals its twin, in small tables and across slabs', async (kernel, type) => {
  const size = fc.oneof(
    fc.tuple(fc.integer({ min: 1, max: 200 }), fc.constant(5)),
    fc.constantFrom([386, 700], [262_144 / Math.max(4, type.BYTES_PER_ELEMENT), 20]),
  );
  const property = fc.property(
    size,
    fc.nat(),
    fc.constantFrom(1e-20, 1, 1e18),
    ([cells, rows], seed, scale) => {
      const random = seeded(seed);
      const width = kernel === 'differingBits' ? cells + (cells % 2) : cells;
      const cell = () =>
        type.name.startsWith('Float') ? (random(2 ** 24) / 8e6 - 1) * scale : random(2 ** 32);
      const vector = () => new type(width).map(cell);
      const table = new VectorTable(type, width, kernel);
      const model = Array.from({ length: rows }, vector);
      for (const [row, each] of model.entries()) table.add(row, each);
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
        table.delete(a);
        table.add(a, (model[a] = vector()));
        expect(table.compare(a, b)).toBe(TWINS[kernel](model[a], 0, model[b], 0, width));
      }
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 12 });
});

test.each([
  [3, 300],
  [4096, 700],
  [65_536, 60],
])('a table of %i dimensions keeps its vectors while it shrinks and grows', (width, most) => {
  const random = seeded(width);
  const table = new VectorTable(Float32Array, width, 'squaredDistance');
  const cells = new Float32Array(width);
  const free = [...Array(most).keys()];
  const live: number[] = [];
  const transfer = (from: number[], to: number[]) =>
    to[to.push(from.splice(random(from.length), 1)[0]) - 1];
  for (const share of [1, 0.3, 0.7, 0.05, 0.5, 0]) {
    const size = Math.round(share * most);
    while (live.length !== size) {
      const isAdded =
        live.length < size === (live.length === 0 || free.length === 0 || random(8) > 0);
      const id = isAdded ? transfer(free, live) : transfer(live, free);
      if (isAdded) table.add(id, cells.fill(id, -1));
      else table.delete(id);
      const [a, b] = [live[0], live.at(-1)];
      if (b !== undefined) expect(table.compare(a, b)).toBe((a - b) ** 2);
    }
    expect(live.map((id) => table.view(id).at(-1))).toEqual(live);
    expect(table.memoryBytes).toBeLessThanOrEqual((3 * size + 1) * (4 * width + 8));
  }
});

test('a table leaves a slab that has become mostly free', () => {
  const table = new VectorTable(Float32Array, 4096, 'squaredDistance');
  const cells = new Float32Array(4096).fill(1);
  for (let id = 0; id < 400; id++) table.add(id, cells);
  for (let id = 399; id >= 80; id--) table.delete(id);
  const held = new Float32Array(table.view(79).buffer).lastIndexOf(1) / cells.length;
  expect(held).toBeLessThan(160);
});
