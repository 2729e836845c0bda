/**
 * Most test files share a process with others, so that the server is read and compiled once: that halves
 * the time. What replaces modules, or measures the heap or the time of its process, is alone.
 */
import { defineConfig } from 'vitest/config';

const ALONE = [
  'test/protocol/freed-memory.test.ts',
  'test/unit/datastructs/release.test.ts',
  'test/unit/scripting/lua/lib/cmsgpack.test.ts',
  'test/unit/scripting/lua/running.test.ts',
  'test/unit/server/persistence/saved-files.test.ts',
  'test/unit/server/observability/slow-commands.test.ts',
];

/** These start many servers, of respd and others, or a browser: the second suite has them. */
export const LONG = [
  'test/interchange/**/*.test.ts',
  'test/crash/{damage,no-room,snapshot-worker,take-away}.test.ts',
  'test/docs/operations.test.ts',
  'test/simulation/simulation.test.ts',
  'test/web/page.test.ts',
];

export default defineConfig({
  test: {
    setupFiles: ['test/support/background-errors.ts'],
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 50_000 } },
    maxWorkers: 2,
    projects: [
      {
        extends: true,
        test: {
          name: 'shared',
          include: ['test/**/*.test.ts'],
          exclude: [...ALONE, ...LONG],
          isolate: false,
        },
      },
      { extends: true, test: { name: 'alone', include: ALONE } },
    ],
  },
});
