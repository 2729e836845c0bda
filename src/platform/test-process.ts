/** Recognizes test runners. */
import { privateField } from './internals.js';

/** What `expect.getState()` reads. */
const JEST_STATE = Symbol.for('$$jest-matchers-object');

/**
 * Whether this process is a test runner. Environment variables cannot answer that, because the
 * programs that a test starts inherit them.
 */
export function isTestProcess(): boolean {
  const { describe, __vitest_worker__: vitest } = globalThis as Record<string, unknown>;
  return vitest !== undefined || typeof describe === 'function' || hasLoadedNodeTest();
}

/** No public API tells this. After a wrong "no", only a server left open delays the exit. */
function hasLoadedNodeTest(): boolean {
  return privateField<string[]>(process, 'moduleLoadList')?.includes('NativeModule test') ?? false;
}

/** The path of the test file that vitest, Jest or node:test is running. Under Jest, a setup file does not know it. */
export function currentTestFile(): string | undefined {
  const runners = globalThis as {
    __vitest_worker__?: { filepath?: string };
    [JEST_STATE]?: { state: { testPath?: string } };
  };
  if (runners.__vitest_worker__ !== undefined) return runners.__vitest_worker__.filepath;
  return runners[JEST_STATE]?.state.testPath ?? process.argv[1];
}
