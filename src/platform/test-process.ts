/** Recognizes test runners. */
import { privateField } from './internals.js';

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
