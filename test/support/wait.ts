/**
 * Waiting where `expect.poll` does not fit: outside a test (hooks, programs), for a state that may
 * last only one turn of the event loop, or while a manual clock must advance between checks.
 */
import { setImmediate, setTimeout } from 'node:timers/promises';

const TIMEOUT_MS = 60_000;

interface UntilOptions {
  /** The real time between two checks. The default is one turn of the event loop. */
  readonly intervalMs?: number;
  /** Runs between two checks, instead of that wait. */
  readonly step?: (stepsDone: number) => unknown;
  /** Limits the wait by steps instead of by real time. */
  readonly maxSteps?: number;
  /** Describes the unmet condition in the error. The default is the condition's source. */
  readonly describe?: () => string;
}

/** Yields for this many turns of the event loop, so that in-memory I/O completes. */
export async function turns(count: number): Promise<void> {
  for (let i = 0; i < count; i++) await setImmediate();
}

/** Resolves once the condition holds. @throws at the timeout, or after `maxSteps` */
export async function until(
  isMet: () => boolean | Promise<boolean>,
  { intervalMs, step, maxSteps, describe }: UntilOptions = {},
): Promise<void> {
  const wait = () => (intervalMs === undefined ? setImmediate() : setTimeout(intervalMs));
  const deadline = performance.now() + TIMEOUT_MS;
  for (let steps = 0; !(await isMet()); steps++) {
    const isOver = maxSteps === undefined ? performance.now() > deadline : steps >= maxSteps;
    if (isOver) throw new Error(`Gave up waiting for ${describe?.() ?? isMet}`);
    await (step ?? wait)(steps);
  }
}
