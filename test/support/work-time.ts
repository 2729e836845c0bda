/** Measures of time that do not depend on the machine's load: CPU time, and a stopwatch that the test advances. */
import { onTestFinished, vi } from 'vitest';

/** The CPU time that this process has used so far. */
export function cpuMs(): number {
  const { system, user } = process.cpuUsage();
  return (system + user) / 1000;
}

/**
 * Freezes `performance.now()`, by which a server times commands, until the test ends.
 * @returns a function that advances it
 */
export function manualStopwatch(): (ms: number) => void {
  let nowMs = Math.ceil(performance.now());
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => spy.mockRestore());
  return (ms) => {
    nowMs += ms;
  };
}
