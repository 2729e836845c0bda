/** The ends of a t-digest whose outer centroids hold several observations, as a digest from Redis can. */
import { expect, test } from 'vitest';
import { quantile, shareBelow } from '../../../src/modules/sketches/estimates.js';

const digest = { min: 0, max: 100, weight: 30, means: [10, 50, 90], weights: [10, 10, 10] };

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
  expect(shareBelow({ ...digest, means: [], weights: [] }, 1)).toBeNaN();
  expect(shareBelow({ min: 1, max: 1, weight: 1, means: [1], weights: [1] }, 1)).toBe(0.5);
});
