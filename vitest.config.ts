/**
 * The default suite (`npm test`). Most test files share a worker process, so the server's modules are
 * loaded once, which halves the run time. Files that mock modules, measure their process's heap or
 * timing, or depend on a process-wide cache are listed in ALONE and run isolated.
 */
import { defineConfig } from 'vitest/config';
import { skipReporter } from './test/support/skip-reporter.js';

const ALONE = [
  'test/protocol/freed-memory.test.ts',
  'test/unit/datastructs/memory/release.test.ts',
  'test/unit/scripting/lua/lib/cmsgpack.test.ts',
  'test/unit/scripting/lua/running.test.ts',
  'test/unit/scripting/lua/table.test.ts',
  'test/unit/server/persistence/saved-files.test.ts',
  'test/unit/server/observability/slow-commands.test.ts',
];

/** These files start many servers or take over ten seconds, so they run in the long suite. */
export const LONG = [
  'test/interchange/**/*.test.ts',
  'test/crash/{damage,disk-full,kill,snapshot-worker,take-away}.test.ts',
  'test/differential/scripting.test.ts',
  'test/docs/operations.test.ts',
  'test/protocol/{many-arguments,request-reader}.test.ts',
  'test/simulation/simulation.test.ts',
  'test/unit/keyspace/defragmenter.test.ts',
  'test/unit/persistence/rdb-damage.test.ts',
  'test/unit/server/memory-recount.test.ts',
];

export const SETUP = ['test/support/background-errors.ts', 'test/support/seed.ts'];

export default defineConfig({
  test: {
    reporters: ['default', skipReporter],
    setupFiles: SETUP,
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
          exclude: ['**/node_modules/**', ...ALONE, ...LONG],
          isolate: false,
        },
      },
      { extends: true, test: { name: 'alone', include: ALONE } },
    ],
  },
});
