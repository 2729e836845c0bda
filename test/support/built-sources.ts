/**
 * A Vite plugin that gives tests the modules of `build` in place of those of `src`. They are the same
 * files without their types, and Node.js loads them itself. Vitest would transform each one, and turn
 * every use of an import into a call of a getter, which makes an in-process server a sixth slower.
 *
 * Tests get the sources if the build is out of date, in watch mode, and for coverage. A test that mocks
 * a module or spies on an export needs them too, so it belongs to a project without this plugin.
 */
import { dirname, join, relative, resolve, sep } from 'node:path';
import type { Plugin } from 'vitest/config';
import { isBuilt } from '../../scripts/build-stamp.mjs';

const SRC = resolve('src') + sep;
const BUILD = resolve('build') + sep;
/** The web UI is built for the browser, into another folder. */
const PAGE = join(SRC, 'web', 'page') + sep;

export function builtSources(): Plugin {
  let isEnabled = false;
  return {
    name: 'built-sources',
    enforce: 'pre',
    config: () => ({ test: { server: { deps: { external: [startsWith(BUILD)] } } } }),
    configureVitest({ defineCacheKeyGenerator, vitest: { config } }) {
      isEnabled = !config.watch && !config.coverage.enabled && isBuilt();
      // A cached test file has its imports resolved, to one folder or the other.
      defineCacheKeyGenerator(() => `built sources: ${isEnabled}`);
    },
    resolveId(id, importer) {
      if (!isEnabled || importer === undefined || !id.startsWith('.')) return undefined;
      const path = resolve(dirname(importer), id);
      if (!path.startsWith(SRC) || path.startsWith(PAGE)) return undefined;
      return join(BUILD, relative(SRC, path));
    },
  };
}

function startsWith(prefix: string): RegExp {
  return new RegExp(`^${prefix.replace(/[^\w/]/g, '\\$&')}`);
}
