/** The ends of a t-digest whose outer centroids hold several observations, as a digest from Redis can. */
import { expect, test } from 'vitest';
import { quantile, shareBelow } from '../../../src/modules/sketches/estimates.js';
import { TDigest } from '../../../src/modules/sketches/t-digest.js';

function nodesOf(means: number[], weight: number) {
  const built = TDigest.empty(100);
  for (const mean of means) built.add(mean, weight);
  return built.nodes;
}

const digest = Object.assign(nodesOf([10, 50, 90], 10), { min: 0, max: 100 });

test.each([
  [3, 5],
  [27, 95],
])('rank %i lies halfway between an extreme and its centroid', (rank, value) => {
  expect(quantile(digest, rank / 30)).toBeCloseTo(value);
  expect(shareBelow(digest, value)).toBeCloseTo(rank / 30);
});

test('an extreme counts as half an observation', () => {
  expect(shareBelow(digest, 0)).toBeCloseTo(0.5 / 30);
  expect(shareBelow(digest, 100)).toBeCloseTo(29.5 / 30);
});

test('a digest without centroids has no CDF, and that of one value is a half', () => {
  expect(shareBelow(nodesOf([], 1), 1)).toBeNaN();
  expect(shareBelow(nodesOf([1], 1), 1)).toBe(0.5);
});
