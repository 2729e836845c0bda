/**
 * The long suite (`npm run test:long`): tests that take minutes, and some randomized tests of the default
 * suite with more iterations. CI runs both suites.
 */
import { defineConfig } from 'vitest/config';
import { skipReporter } from './test/support/skip-reporter.js';
import { LONG, SETUP } from './vitest.config.js';

export default defineConfig({
  test: {
    include: [
      'test/**/*.long.ts',
      ...LONG,
      'test/differential/differential.test.ts',
      'test/differential/lua/language.test.ts',
      'test/differential/propagation.test.ts',
      'test/cli/check-aof.test.ts',
    ],
    env: {
      DIFF_COUNT: '500000',
      LUA_PROGRAMS: '20000',
      PROP_COUNT: '10000',
      CHECK_AOF_RUNS: '150',
    },
    reporters: ['default', skipReporter],
    setupFiles: SETUP,
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 50_000 } },
    maxWorkers: 2,
  },
});
