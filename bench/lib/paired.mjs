/**
 * Compares two measurements in many short paired rounds. Whatever else the machine does affects both halves of
 * a round alike, so their ratio varies far less than either figure. The rounds stop when the confidence
 * interval of the median ratio is narrow, or the time is up.
 */
import { marked, median } from './report.mjs';

/** With fewer rounds, not even their whole range is a 95% interval. */
const MIN_ROUNDS = 6;
const MAX_ROUNDS = 200;
const TAIL = 0.025;

/**
 * @typedef {object} Paired
 * @property {number} ours the median of the rounds
 * @property {number} theirs
 * @property {number} ratio the median of the rounds' ratios
 * @property {number} low the 95% confidence interval of `ratio`
 * @property {number} high
 * @property {number} rounds
 */

/**
 * The median with its 95% confidence interval, from order statistics. It assumes no distribution.
 * @param {number[]} ratios
 */
export function medianInterval(ratios) {
  const sorted = ratios.toSorted((a, b) => a - b);
  const n = sorted.length;
  // The interval from index k misses if at most k values lie below the true median.
  let k = 0;
  let term = n * 0.5 ** n;
  for (let below = 0.5 ** n; (below += term) <= TAIL; k++) term *= (n - k - 1) / (k + 2);
  return { ratio: median(sorted), low: sorted[k], high: sorted[n - 1 - k] };
}

/**
 * @param {() => Promise<number>} ours runs one round, of 50 to 200 ms if possible, and returns its figure
 * @param {() => Promise<number>} theirs
 * @param {{ seconds?: number, precision?: number, warmRounds?: number }} [options] `precision` is the wanted
 *   half-width of the interval, relative to the ratio
 * @returns {Promise<Paired>}
 */
export async function paired(
  ours,
  theirs,
  { seconds = 10, precision = 0.03, warmRounds = 2 } = {},
) {
  for (let i = 0; i < warmRounds; i++) for (const run of [ours, theirs]) await run();
  const endMs = performance.now() + seconds * 1000;
  /** @type {[number[], number[]]} */
  const [a, b] = [[], []];
  for (;;) {
    // The order alternates, in case the first of a pair has an advantage.
    if (a.length % 2 === 0) a.push(await ours());
    b.push(await theirs());
    if (a.length < b.length) a.push(await ours());
    if (a.length < MIN_ROUNDS) continue;
    const interval = medianInterval(a.map((figure, i) => figure / b[i]));
    const isNarrow = interval.high - interval.low <= 2 * precision * interval.ratio;
    if (isNarrow || a.length === MAX_ROUNDS || performance.now() > endMs)
      return { ours: median(a), theirs: median(b), ...interval, rounds: a.length };
  }
}

/** The cells "ratio" and "95% interval" of a table. @param {Paired} result @param {number} goal */
export function ratioCells({ ratio, low, high }, goal) {
  return [marked(ratio, goal), `${low.toFixed(2)} to ${high.toFixed(2)}`];
}
