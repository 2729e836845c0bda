/**
 * Quantiles, CDF and trimmed mean from compressed centroids; NaN if there are none. Half of a
 * node's weight lies on each side of its mean, and values between two means are interpolated
 * linearly. A node of weight 1 is an exact observation.
 */
import type { Centroids } from './centroids.js';

/** The weight on each side of a node that is not interpolated. */
const pointShare = (weight: number) => (weight === 1 ? 0.5 : 0);

/** The value below which the fraction `q` of the observations lies. */
export function quantile(
  { max, means, min, weight: total, weights }: Centroids,
  q: number,
): number {
  const last = means.length - 1;
  if (last <= 0) return means[0] ?? Number.NaN;
  const rank = q * total;
  if (rank < 1) return min;
  if (rank > total - 1) return max;
  let passed = weights[0]! / 2;
  if (rank < passed) return min + ((rank - 1) / (passed - 1)) * (means[0]! - min);
  const tail = weights[last]! / 2;
  if (tail > 1 && total - rank <= tail)
    return max - ((total - rank - 1) / (tail - 1)) * (max - means[last]!);
  for (let i = 0; i < last; i++) {
    const next = passed + (weights[i]! + weights[i + 1]!) / 2;
    if (next > rank) {
      const low = means[i]!;
      const high = means[i + 1]!;
      const fromLow = rank - passed - pointShare(weights[i]!);
      const toHigh = next - rank - pointShare(weights[i + 1]!);
      if (fromLow < 0) return low;
      if (toHigh <= 0) return high;
      return Math.max(low, Math.min(high, (low * toHigh + high * fromLow) / (fromLow + toHigh)));
    }
    passed = next;
  }
  return max;
}

/** The CDF: the fraction of observations below a value, plus half of those equal to it. */
export function shareBelow(
  { max, means, min, weight: total, weights }: Centroids,
  value: number,
): number {
  const last = means.length - 1;
  if (last < 0) return Number.NaN;
  if (value < min) return 0;
  if (value > max) return 1;
  if (last === 0) return 0.5;
  const tail = (end: number, i: number) =>
    (value === end ? 0.5 : 1 + ((value - end) / (means[i]! - end)) * (weights[i]! / 2 - 1)) / total;
  if (value < means[0]!) return tail(min, 0);
  if (value > means[last]!) return 1 - tail(max, last);
  let before = 0;
  for (let i = 0; i < last; before += weights[i++]!) {
    if (means[i] === value) {
      let equal = 0;
      for (let j = i; j <= last && means[j] === value; j++) equal += weights[j]!;
      return (before + equal / 2) / total;
    }
    if (value >= means[i + 1]!) continue;
    const left = weights[i]!;
    const right = weights[i + 1]!;
    const spread = (left + right) / 2 - pointShare(left) - pointShare(right);
    const part = (spread * (value - means[i]!)) / (means[i + 1]! - means[i]!);
    return (
      (before + left / 2 + pointShare(left) + (Number.isFinite(part) ? part : spread / 2)) / total
    );
  }
  return 1 - 0.5 / total;
}

/** The mean of the observations between two quantiles. */
export function trimmedMean(
  { means, weight: total, weights }: Centroids,
  low: number,
  high: number,
): number {
  const from = Math.floor(low * total);
  const to = Math.ceil(high * total);
  let sum = 0;
  let counted = 0;
  for (let i = 0, before = 0; i < means.length && before < to; before += weights[i++]!) {
    const part = Math.max(0, Math.min(weights[i]!, before + weights[i]! - from, to - before));
    sum += means[i]! * part;
    counted += part;
  }
  return sum / counted;
}
