/**
 * Runs the tests of the last release, in a folder that their-tests.long.ts has prepared. Their imports
 * of the library get today's package. The few other modules that they import come from today's build.
 */
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { SETUP } from '../../vitest.config.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** The folders of the last release's `src` that have another name today. The first match applies. */
const MOVED = Object.entries({
  'server/persistence/': 'persistence/',
  'persistence/': 'formats/',
  'scripting/lua/': 'lua/',
  'library/controls/': 'testing/controls/',
  'library/remote/': 'testing/remote/',
  'library/testing/': 'library/helpers/',
  'runners/': 'testing/runners/',
  'tools/': 'cli/tools/',
});

function todaysName(name: string): string {
  const [old = '', today = ''] = MOVED.find(([folder]) => name.startsWith(folder)) ?? [];
  return today + name.slice(old.length);
}

export default defineConfig({
  root: process.cwd(),
  plugins: [
    {
      name: 'todays-package',
      enforce: 'pre',
      resolveId(id, importer = '') {
        const path = id.startsWith('/src/') ? id.slice(1) : resolve(dirname(importer), id);
        const name = todaysName(relative('src', path));
        if (name.startsWith('..')) return undefined;
        // The web UI is built for the browser, into another folder.
        if (name.startsWith('web/page/')) return join(ROOT, 'src', name.replace(/js$/, 'ts'));
        return name === 'index.js' ? resolve('dist', name) : join(ROOT, 'build', name);
      },
    },
  ],
  test: {
    include: [
      'test/{library,web}/*.test.ts',
      'test/cli/**/*.test.ts',
      'test/docs/recipes.test.ts',
      'test/package/projects.long.ts',
      'test/{cli,library,web}/*.long.ts',
      'test/docs/operations.long.ts',
    ],
    server: { deps: { external: [/\/(build|dist)\//] } },
    setupFiles: SETUP,
    testTimeout: 300_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 50_000 } },
    maxWorkers: 2,
  },
});
