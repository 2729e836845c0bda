/**
 * Joins what tsc has compiled into few files: a start reads three files instead of two hundred, which
 * takes a third off the time to the first PONG. Packages stay outside. The page's files (src/web) are
 * put beside the bundle as they are.
 */
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'rolldown';

const PAGE = new URL('./src/web/page/', import.meta.url);

const pageFiles = {
  name: 'page-files',
  generateBundle() {
    for (const name of readdirSync(PAGE)) {
      const source = readFileSync(new URL(name, PAGE));
      this.emitFile({ type: 'asset', fileName: `page/${name}`, source });
    }
  },
};

/**
 * Letters beyond ASCII become escapes: they are in texts only, as comments are left out. V8 reads a file
 * of single bytes faster, and keeps half as many of it.
 */
const asciiOnly = {
  name: 'ascii-only',
  generateBundle(_options, bundle) {
    for (const chunk of Object.values(bundle)) {
      if (chunk.type !== 'chunk') continue;
      chunk.code = chunk.code.replace(/[^\0-\x7f]/g, (c) => {
        return `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`;
      });
    }
  },
};

/** What begins with `#!` can be started by its name, or by a link to it. */
const executable = {
  name: 'executable',
  writeBundle({ dir }, bundle) {
    for (const { code, fileName } of Object.values(bundle)) {
      if (code?.startsWith('#!')) chmodSync(join(dir, fileName), 0o755);
    }
  },
};

/** Server and library share their chunks; a tool is a file of its own, so that a start reads no more. */
const server = {
  input: {
    main: 'build/main.js',
    index: 'build/index.js',
    vitest: 'build/runners/vitest.js',
    'vitest-worker': 'build/runners/vitest-worker.js',
  },
  external: /^[^./]/,
  platform: 'node',
  plugins: [pageFiles, asciiOnly, executable],
  output: {
    dir: 'dist',
    format: 'esm',
    cleanDir: false,
    comments: false,
    chunkFileNames: '[name].js',
    // What two of them need is one file: server.js. The web face alone is loaded when it is asked for.
    codeSplitting: { groups: [{ name: 'server', minShareCount: 2 }] },
  },
};

/** The library for programs that `require` it, Jest's tests among them. */
const commonJs = {
  input: {
    index: 'build/index.js',
    jest: 'build/runners/jest.js',
    'jest-worker': 'build/runners/jest-worker.js',
  },
  external: /^[^./]/,
  platform: 'node',
  plugins: [asciiOnly],
  output: {
    dir: 'dist',
    format: 'cjs',
    cleanDir: false,
    comments: false,
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name].cjs',
  },
};

const tool = (name, source = `tools/${name}.js`) => ({
  input: { [name]: `build/${source}` },
  external: /^[^./]/,
  platform: 'node',
  plugins: [executable],
  output: { dir: 'dist', format: 'esm', cleanDir: false, chunkFileNames: `${name}-[name].js` },
});

/** The process that writes snapshots. */
const worker = tool('snapshot-worker', 'persistence/snapshot/worker-main.js');

export default defineConfig([
  server,
  commonJs,
  tool('check-aof'),
  tool('check-rdb'),
  tool('respd-sentinel', 'tools/sentinel.js'),
  worker,
]);
