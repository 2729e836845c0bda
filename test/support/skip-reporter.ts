/** Lists the reasons for skipped tests at the end of a run. Vitest's default reporter only counts them. */
import type { Reporter, TestModule } from 'vitest/node';

export const skipReporter: Reporter = {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const filesByReason = new Map<string, Set<TestModule>>();
    for (const file of modules) {
      for (const test of file.children.allTests()) {
        const result = test.result();
        if (result.state !== 'skipped' || !result.note) continue;
        const files = filesByReason.get(result.note) ?? new Set();
        filesByReason.set(result.note, files.add(file));
      }
    }
    for (const [reason, { size }] of filesByReason) {
      console.log(`Skipped tests in ${size} ${size === 1 ? 'file' : 'files'}: ${reason}`);
    }
  },
};
