/** The recall of a vector set's graph on clustered vectors, where links between clusters compete with near ones. */
import { expect, test } from 'vitest';
import { embeddings } from '../../../bench/lib/embeddings.mjs';
import { seeded } from '../../../bench/lib/seeded.mjs';
import { atOnce } from '../../../src/datastructs/work.js';
import { DEFAULT_LINK_EF, Elements, M } from '../../../src/modules/vectorset/elements.js';
import { Q8 } from '../../../src/modules/vectorset/quantization.js';

const SIZE = 10_000;
const DIMENSIONS = 384;
const QUERIES = 200;
const COUNT = 10;

test('a search with EF 20 finds 99% of the nearest elements', () => {
  const nextBlob = embeddings(seeded(1), DIMENSIONS);
  const next = () => new Float32Array(nextBlob().buffer);
  const shape = { dimensions: DIMENSIONS, quantization: Q8, m: M.usual, projection: undefined };
  const elements = new Elements(shape);
  for (let i = 0; i < SIZE; i++) elements.put(`${i}`, next(), DEFAULT_LINK_EF);
  let hits = 0;
  for (let i = 0; i < QUERIES; i++) {
    const { distanceTo, distancesTo } = elements.query(next());
    const limit = new Float64Array(SIZE).map((_, id) => distanceTo(id)).sort()[COUNT - 1];
    const found = atOnce(elements.graph.search({ distancesTo, ef: 20 })).slice(0, COUNT);
    hits += found.filter(({ distance }) => distance <= limit).length;
  }
  expect(hits / (QUERIES * COUNT)).toBeGreaterThanOrEqual(0.99);
});
