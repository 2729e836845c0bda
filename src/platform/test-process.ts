/**
 * Whether this process is a test runner. Environment variables cannot answer that, because the
 * programs that a test starts inherit them.
 */
export function isTestProcess(): boolean {
  const { describe, __vitest_worker__: vitest } = globalThis as Record<string, unknown>;
  return vitest !== undefined || typeof describe === 'function' || hasLoadedNodeTest();
}

function hasLoadedNodeTest(): boolean {
  const { moduleLoadList } = process as { moduleLoadList?: readonly string[] };
  return moduleLoadList?.includes('NativeModule test') ?? false;
}
