/**
 * Runs the tests of an earlier release, in a folder that their-tests.long.ts has prepared. Their imports
 * of the library get today's package. The few other modules that they import come from today's build.
 */
import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { SETUP } from '../../vitest.config.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** Internal modules that tests import, and which have been renamed since. */
const RENAMED: Record<string, string> = {
  'cli/client/command-help.js': `export * from '/src/app/command-help.js';`,
  'library/controls/host.js': `export { startControlled as startHost } from '/src/library/controls/controlled-server.js';`,
};

/** From 0.10.0 on, the slower tests of these interfaces are named `*.long.ts`. */
const SLOWER = existsSync('test/cli/forms.long.ts')
  ? ['test/{cli,library,web}/*.long.ts', 'test/docs/operations.long.ts']
  : [];

export default defineConfig({
  root: process.cwd(),
  plugins: [
    {
      name: 'todays-package',
      enforce: 'pre',
      resolveId(id, importer = '') {
        const path = id.startsWith('/src/') ? id.slice(1) : resolve(dirname(importer), id);
        const name = relative('src', path);
        if (name.startsWith('..')) return undefined;
        if (name in RENAMED) return `\0${name}`;
        // The web UI is built for the browser, into another folder.
        if (name.startsWith('web/page/')) return join(ROOT, 'src', name.replace(/js$/, 'ts'));
        return name === 'index.js' ? resolve('dist', name) : join(ROOT, 'build', name);
      },
      load: (id) => RENAMED[id.slice(1)],
    },
  ],
  test: {
    include: [
      'test/{library,web}/*.test.ts',
      'test/cli/**/*.test.ts',
      'test/docs/{operations,recipes}.test.ts',
      'test/package/projects.long.ts',
      ...SLOWER,
    ],
    server: { deps: { external: [/\/(build|dist)\//] } },
    setupFiles: SETUP,
    testTimeout: 300_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 50_000 } },
    maxWorkers: 2,
  },
});
