/**
 * The default suite. `npm test` runs its quick half, and `npm run test:slow` the files whose first line
 * is `// @slow`. A file that is named on the command line runs in either case.
 *
 * Most test files share a worker process, so the server's modules are
 * loaded once, which halves the run time. Files that patch Node.js, measure their process's heap or
 * timing, or depend on a process-wide cache are listed in ALONE and run isolated.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { defineConfig } from 'vitest/config';
import { parseCLI } from 'vitest/node';
import { builtSources } from './test/support/built-sources.js';
import { skipReporter } from './test/support/skip-reporter.js';

const ALONE = [
  'test/modules/sketches/small-filters.test.ts',
  'test/lua/lib/cmsgpack.test.ts',
  'test/lua/running.test.ts',
  'test/lua/table.test.ts',
  'test/server/network/host-lookups.test.ts',
  'test/persistence/saved-files.test.ts',
  'test/server/observability/slow-commands.test.ts',
];

/** With a worker on each core, fewer and single-threaded collections take a tenth less CPU. */
export const THROUGHPUT_FLAGS = [
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--single-threaded-gc',
];

/** Hidden files include the `._a.test.ts` of macOS and the `.#a.test.ts` of Emacs. */
export const NOT_TESTS = ['**/node_modules/**', '**/.*'];

export const SETUP = ['test/support/background-errors.ts', 'test/support/seed.ts'];

/** Many tests start servers of their own, so a worker gets two cores and 4 GB. There are ports for four. */
const WORKERS = Math.max(
  2,
  Math.floor(Math.min(availableParallelism() / 2, totalmem() / 2 ** 32, 4)),
);

/** The files of the half that `--mode quick` or `--mode slow` leaves out. */
function otherHalf(): string[] {
  if (!process.argv.includes('--mode')) return [];
  const { filter, options } = parseCLI(['vitest', ...process.argv.slice(2)]);
  if (filter.length > 0) return [];
  const isSlow = (file: string) => readFileSync(file, 'latin1').startsWith('// @slow');
  return testFiles('test').filter((file) => options.mode === (isSlow(file) ? 'quick' : 'slow'));
}

function testFiles(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (/^(\.|node_modules$)/.test(entry.name)) return [];
    if (entry.isDirectory()) return testFiles(path);
    return path.endsWith('.test.ts') ? [path] : [];
  });
}

const LEFT_OUT = otherHalf();

export default defineConfig({
  test: {
    reporters: ['dot', skipReporter],
    silent: 'passed-only',
    setupFiles: SETUP,
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 50_000 } },
    maxWorkers: WORKERS,
    coverage: {
      include: ['src/**/*.ts'],
      // These run in the browser and in WebAssembly.
      exclude: ['src/web/page', 'src/datastructs/simd/assembly'],
      reporter: ['text-summary', 'json', 'html'],
      reportsDirectory: 'build/coverage',
      reportOnFailure: true,
    },
    projects: [
      {
        extends: true,
        plugins: [builtSources()],
        test: {
          name: 'shared',
          include: ['test/**/*.test.ts'],
          exclude: [...NOT_TESTS, ...ALONE, ...LEFT_OUT],
          isolate: false,
          execArgv: THROUGHPUT_FLAGS,
        },
      },
      {
        extends: true,
        plugins: [builtSources()],
        test: { name: 'alone', include: ALONE, exclude: LEFT_OUT },
      },
    ],
  },
});
