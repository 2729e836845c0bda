/**
 * The vectors of the vector benchmarks, and the wait for an index of them.
 *
 * The vectors are synthetic. Like text embeddings, they have far fewer degrees of freedom than
 * dimensions: each is the center of one of 100 topics, plus a mix of that topic's 24 directions,
 * plus noise in all dimensions. These account for 40%, 50% and 10% of the variance. Topics differ
 * in size, and queries come from the same distribution. On unstructured vectors, no graph index
 * comes close to these results.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuTimeNs } from './process-stats.mjs';

const TOPICS = 100;
const DIRECTIONS = 24;
const VARIANCE = { centre: 0.4, mix: 0.5, noise: 0.1 };
/** Below this CPU time per second, the server has finished building the graph. */
const IDLE_NS = 15e6;

/** @param {() => number} random @param {number} dimensions @returns {() => Buffer} */
export function embeddings(random, dimensions) {
  const draw = (/** @type {number} */ variance) => (random() - 0.5) * Math.sqrt(12 * variance);
  const any = (/** @type {number} */ variance) =>
    new Float32Array(dimensions).map(() => draw(variance));
  const topics = Array.from({ length: TOPICS }, () => ({
    centre: any(VARIANCE.centre),
    directions: Array.from({ length: DIRECTIONS }, () => any(VARIANCE.mix / DIRECTIONS)),
  }));
  return () => {
    const { centre, directions } = topics[Math.floor(random() ** 2 * TOPICS)];
    const vector = centre.slice();
    for (let i = 0; i < dimensions; i++) vector[i] += draw(VARIANCE.noise);
    for (const direction of directions) {
      const weight = draw(1);
      for (let i = 0; i < dimensions; i++) vector[i] += weight * direction[i];
    }
    return Buffer.from(vector.buffer);
  };
}

/** Vectors without any structure. @type {typeof embeddings} */
export const uniformVectors = (random, dimensions) => () =>
  Buffer.from(new Float32Array(dimensions).map(() => random() - 0.5).buffer);

/** @param {number} pid */
export async function cpuNsWhenIdle(pid) {
  for (;;) {
    const before = cpuTimeNs(pid);
    await sleep(1000);
    if (cpuTimeNs(pid) - before < IDLE_NS) return before;
  }
}
