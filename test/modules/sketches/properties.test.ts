/** The guarantees of the sketches, for any input. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { murmur32 } from '../../../src/datastructs/hashing/murmur32.js';
import { HASH_64, murmur64 } from '../../../src/datastructs/hashing/murmur64.js';
import { BloomFilter, BloomOption } from '../../../src/modules/sketches/bloom-filter.js';
import { CountMin } from '../../../src/modules/sketches/count-min.js';
import { CuckooFilter } from '../../../src/modules/sketches/cuckoo-filter.js';
import { quantile } from '../../../src/modules/sketches/estimates.js';
import { TDigest } from '../../../src/modules/sketches/t-digest.js';
import { CELL_BYTES, TopK } from '../../../src/modules/sketches/top-k.js';
import { seeded } from '../../support/seeded.js';

const RUNS = { seed: 1, numRuns: 30 };
const streams = fc.array(fc.nat(60), { minLength: 1, maxLength: 150, size: 'max' });
const item = (name: string | number) => [Buffer.from(`-${name}`), 1, `${name}`.length] as const;
const lastHash = () => (BigInt(HASH_64[0] >>> 0) << 32n) | BigInt(HASH_64[1] >>> 0);

function bloom(
  capacity: number,
  options = BloomOption.ExactSize | BloomOption.WideHash,
): BloomFilter {
  const filter = new BloomFilter(options, 2);
  filter.grow(capacity, 0.005, Infinity);
  return filter;
}

test.each([
  ['', 0n, 1250256608],
  ['a', 0x071717d2d36b6b11n, 4064081175],
  ['foo', 0xcdde38358fd25b01n, 1080345600],
  ['12345678', 0x758f67d162b2d202n, 2763676066],
  ['hello world', 0xd3ba2368a832afcen, 4221574969],
])('the hashes of "%s" are those of Redis', (name, wide, narrow) => {
  murmur64(...item(name), 0, 0);
  expect([lastHash(), murmur32(...item(name), 1919) >>> 0]).toEqual([wide, narrow]);
});

test.each([100, 1_234_567, 400_000_000])(
  'a Bloom filter for %i items sets the bits that exact arithmetic predicts',
  (capacity) => {
    const filter = bloom(capacity);
    filter.add(...item('foo'), Infinity);
    for (let i = 0n; i < 8n; i++) {
      const bit =
        BigInt.asUintN(64, 0x822b4f99b121f10dn + i * 0x9d63d52a557f61c2n) %
        BigInt(filter.shapes[0].bits);
      expect(filter.view(0)[Number(bit / 8n)]).toBe(1 << Number(bit % 8n));
    }
  },
);

test('a Bloom filter has the false positives of Redis', () => {
  const filter = bloom(100);
  for (let i = 0; i < 100; i++) filter.add(...item(`item${i}`), Infinity);
  const wrong = [...Array(10_000).keys()].filter((i) => filter.has(...item(`other${i}`)));
  expect([wrong.length, wrong[0], wrong[1]]).toEqual([41, 5, 64]);
});

test('a Bloom filter has no false negatives with any option flags', async () => {
  await fc.assert(
    fc.property(streams, fc.constantFrom(0, 1, 4, 5), (stream, options) => {
      const filter = bloom(3, options);
      for (const n of stream) filter.add(...item(n), Infinity);
      return filter.isSound && stream.every((n) => filter.has(...item(n)));
    }),
    RUNS,
  );
});

test('a cuckoo filter can delete every added item, and is then empty', async () => {
  await fc.assert(
    fc.property(streams, fc.integer({ min: 1, max: 4 }), (stream, bucketSize) => {
      const filter = new CuckooFilter({ buckets: 8, bucketSize, maxIterations: 5, expansion: 1 });
      filter.grow(Infinity);
      for (const n of stream) filter.add(...item(n), Infinity);
      return (
        stream.every((n) => filter.delete(...item(n))) &&
        filter.arrayCount === 1 &&
        !filter.view(0).some(Boolean)
      );
    }),
    RUNS,
  );
});

test('a count-min sketch never underestimates', async () => {
  await fc.assert(
    fc.property(streams, (stream) => {
      const sketch = new CountMin(20, 3, new Uint8Array(240));
      for (const n of stream) sketch.raise(...item(n), 1);
      return stream.every(
        (n) => sketch.raise(...item(n), 0) >= stream.filter((m) => m === n).length,
      );
    }),
    RUNS,
  );
});

test('a top-k list finds the frequent items among many rare ones', () => {
  const below = seeded(1);
  const topK = new TopK(
    { k: 5, width: 30, depth: 4, decay: 0.9 },
    new Uint8Array(120 * CELL_BYTES),
  );
  for (let i = 0; i < 6000; i++)
    topK.add(...item(i > 1000 && i % 3 === 0 ? below(5) : below(1e6)), 1);
  expect(
    topK
      .list()
      .map(({ item: { buf, off, len } }) => Buffer.from(buf.subarray(off, off + len)))
      .sort()
      .join(''),
  ).toBe('01234');
});

test('a top-k count decays with probability decay^count', () => {
  const cell = new Uint32Array(2);
  const topK = new TopK({ k: 1, width: 1, depth: 1, decay: 0.5 }, new Uint8Array(cell.buffer));
  let tries = 0;
  for (let i = 0; i < 2000; i++) {
    cell.set([0, 3]);
    topK.add(...item('a'), 1000);
    tries += 1001 - cell[1];
  }
  expect(tries / 2000).toBeCloseTo(8 + 4 + 2, 0);
});

test.each([
  ['scattered', (i: number) => (i * 7919) % 5003],
  ['equal', () => 7],
  ['rising, then falling', (i: number) => Math.min(i, 5000 - i)],
])('the quantiles of a t-digest are near the true ones: %s', (_, valueAt) => {
  const values = Float64Array.from({ length: 5000 }, (_, i) => valueAt(i));
  const digest = TDigest.empty(1000);
  for (const value of values) digest.add(value, 1);
  const nodes = digest.read();
  values.sort();
  for (const q of [0, 0.01, 0.5, 0.99])
    expect(Math.abs(quantile(nodes, q) - values[q * 5000])).toBeLessThan(5);
});
