/**
 * The speed tests (`npm run test:speed`): `*.speed.ts`. They compare times, so they need an otherwise
 * idle machine, run one file at a time, and are part of neither `.ci/run` nor `.ci/full`.
 */
import { defineConfig } from 'vitest/config';
import { builtSources } from './test/support/built-sources.js';
import { skipReporter } from './test/support/skip-reporter.js';
import { NOT_TESTS, SETUP } from './vitest.config.js';

export default defineConfig({
  plugins: [builtSources()],
  test: {
    include: ['test/**/*.speed.ts'],
    exclude: NOT_TESTS,
    reporters: ['default', skipReporter],
    setupFiles: SETUP,
    testTimeout: 600_000,
    expect: { poll: { timeout: 50_000 } },
    fileParallelism: false,
  },
});
