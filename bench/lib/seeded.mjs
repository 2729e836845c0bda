/** Random numbers that are the same in every run. */

/**
 * A seeded generator of numbers in [0, 1) (mulberry32).
 * @param {number} seed
 */
export function seeded(seed) {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let z = Math.imul(state ^ (state >>> 15), 1 | state);
    z = (z + Math.imul(z ^ (z >>> 7), 61 | z)) ^ z;
    return ((z ^ (z >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Like `seeded(1)`, but with 53 random bits in each number. */
export function seededNumbers() {
  const random = seeded(1);
  const bits = (/** @type {number} */ count) => Math.floor(random() * 2 ** count);
  return () => (bits(27) * 2 ** 26 + bits(26)) / 2 ** 53;
}

/** Incompressible bytes. @param {number} length */
export function seededBytes(length) {
  const random = seeded(1);
  return Buffer.from(new Uint8Array(length).map(() => random() * 256).buffer);
}

/**
 * A log-normal size with a sigma of 1, from 1 to `max`.
 * @param {() => number} random @param {number} median @param {number} max
 */
export function logNormalSize(random, median, max) {
  const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  return Math.min(max, Math.ceil(median * Math.exp(normal)));
}

/**
 * Returns a generator of Zipf-distributed ranks, from 0 to `count - 1`.
 * @param {() => number} random
 * @param {number} count
 * @param {number} exponent
 */
export function zipfRanks(random, count, exponent) {
  const sums = new Float64Array(count);
  let sum = 0;
  for (let i = 0; i < count; i++) {
    sum += 1 / (i + 1) ** exponent;
    sums[i] = sum;
  }
  return () => {
    const wanted = random() * sum;
    let low = 0;
    let high = count - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (sums[middle] < wanted) low = middle + 1;
      else high = middle;
    }
    return low;
  };
}
