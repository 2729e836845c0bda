/**
 * Quantiles, CDF and trimmed mean from compressed centroids; NaN if there are none. Half of a
 * node's weight lies on each side of its mean, and values between two means are interpolated
 * linearly. A node of weight 1 is an exact observation.
 */
import type { Centroids } from './centroids.js';

/** The weight on each side of a node that is not interpolated. */
const pointShare = (weight: number) => (weight === 1 ? 0.5 : 0);

/** The value below which the fraction `q` of the observations lies. */
export function quantile(nodes: Centroids, q: number): number {
  const { max, min, weight: total } = nodes;
  const last = nodes.count - 1;
  if (last <= 0) return last < 0 ? Number.NaN : nodes.meanAt(0);
  const rank = q * total;
  if (rank < 1) return min;
  if (rank > total - 1) return max;
  let passed = nodes.weightAt(0) / 2;
  if (rank < passed) return min + ((rank - 1) / (passed - 1)) * (nodes.meanAt(0) - min);
  const tail = nodes.weightAt(last) / 2;
  if (tail > 1 && total - rank <= tail)
    return max - ((total - rank - 1) / (tail - 1)) * (max - nodes.meanAt(last));
  for (let i = 0; i < last; i++) {
    const next = passed + (nodes.weightAt(i) + nodes.weightAt(i + 1)) / 2;
    if (next > rank) {
      const low = nodes.meanAt(i);
      const high = nodes.meanAt(i + 1);
      const fromLow = rank - passed - pointShare(nodes.weightAt(i));
      const toHigh = next - rank - pointShare(nodes.weightAt(i + 1));
      if (fromLow < 0) return low;
      if (toHigh <= 0) return high;
      return Math.max(low, Math.min(high, (low * toHigh + high * fromLow) / (fromLow + toHigh)));
    }
    passed = next;
  }
  return max;
}

/** The CDF: the fraction of observations below a value, plus half of those equal to it. */
export function shareBelow(nodes: Centroids, value: number): number {
  const { max, min, weight: total } = nodes;
  const last = nodes.count - 1;
  if (last < 0) return Number.NaN;
  if (value < min) return 0;
  if (value > max) return 1;
  if (last === 0) return 0.5;
  const tail = (end: number, i: number) =>
    (value === end
      ? 0.5
      : 1 + ((value - end) / (nodes.meanAt(i) - end)) * (nodes.weightAt(i) / 2 - 1)) / total;
  if (value < nodes.meanAt(0)) return tail(min, 0);
  if (value > nodes.meanAt(last)) return 1 - tail(max, last);
  let before = 0;
  for (let i = 0; i < last; before += nodes.weightAt(i++)) {
    if (nodes.meanAt(i) === value) {
      let equal = 0;
      for (let j = i; j <= last && nodes.meanAt(j) === value; j++) equal += nodes.weightAt(j);
      return (before + equal / 2) / total;
    }
    if (value >= nodes.meanAt(i + 1)) continue;
    const left = nodes.weightAt(i);
    const right = nodes.weightAt(i + 1);
    const spread = (left + right) / 2 - pointShare(left) - pointShare(right);
    const part = (spread * (value - nodes.meanAt(i))) / (nodes.meanAt(i + 1) - nodes.meanAt(i));
    return (
      (before + left / 2 + pointShare(left) + (Number.isFinite(part) ? part : spread / 2)) / total
    );
  }
  return 1 - 0.5 / total;
}

/** The mean of the observations between two quantiles. */
export function trimmedMean(nodes: Centroids, low: number, high: number): number {
  const { weight: total } = nodes;
  const from = Math.floor(low * total);
  const to = Math.ceil(high * total);
  let sum = 0;
  let counted = 0;
  for (let i = 0, before = 0; i < nodes.count && before < to; before += nodes.weightAt(i++)) {
    const part = Math.max(
      0,
      Math.min(nodes.weightAt(i), before + nodes.weightAt(i) - from, to - before),
    );
    sum += nodes.meanAt(i) * part;
    counted += part;
  }
  return sum / counted;
}
