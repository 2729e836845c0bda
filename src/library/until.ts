/** Waiting in real time, whatever a test has done to its timers. */
import { performance } from 'node:perf_hooks';
import { setImmediate, setTimeout } from '../platform/timers.js';

/** Most that is waited for takes a few turns of the event loop: a timer would make each of them last 1 ms. */
const EAGER_TURNS = 50;
const LOOK_MS = 2;

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/**
 * @param lack says what is still missing; undefined: nothing
 * @param pass lets time pass between two looks
 * @throws Error, which says what was missing last
 */
export async function until(
  lack: () => string | undefined,
  timeoutMs: number,
  pass: () => Promise<void> = nap,
): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  for (let looks = 0, missing = lack(); missing !== undefined; looks++, missing = lack()) {
    if (performance.now() > endMs) throw new Error(`Gave up after ${timeoutMs} ms: ${missing}`);
    await (looks < EAGER_TURNS ? nextTurn() : pass());
  }
}

function nap(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, LOOK_MS));
}
