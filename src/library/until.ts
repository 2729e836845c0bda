/** Polls for a condition in real time, even if a test has installed fake timers. */
import { performance } from 'node:perf_hooks';
import { setImmediate, setTimeout } from '../platform/timers.js';

/**
 * Most conditions hold after a few turns of the event loop. Those turns use no timer, which would add 1 ms to
 * each.
 */
const EAGER_TURNS = 50;
const LOOK_MS = 2;

export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/**
 * Resolves when `unmetCondition` returns undefined.
 * @param unmetCondition describes the unmet condition
 * @param pass waits between two checks
 * @throws Error on timeout, with the last description
 */
export async function until(
  unmetCondition: () => string | undefined,
  timeoutMs: number,
  pass: () => Promise<void> = nap,
): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  for (
    let checks = 0, missing = unmetCondition();
    missing !== undefined;
    checks++, missing = unmetCondition()
  ) {
    if (performance.now() > endMs) throw new Error(`Gave up after ${timeoutMs} ms: ${missing}`);
    await (checks < EAGER_TURNS ? nextTurn() : pass());
  }
}

function nap(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, LOOK_MS));
}
