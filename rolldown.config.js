/**
 * Joins what tsc has compiled into few files: a start reads three files instead of two hundred, which
 * takes a third off the time to the first PONG. Packages stay outside. The page's files (src/web) are
 * put beside the bundle as they are.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { defineConfig } from 'rolldown';
import { chunkFrom, constantImports, fromCommonJs, onDemand } from './scripts/bundle-plugins.mjs';

const isPackage = (id) => !id.startsWith('.') && !isAbsolute(id);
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

/** In a process of its own: V8 takes cached code only with the flags that it was made with. */
const cachedCode = {
  name: 'cached-code',
  writeBundle() {
    const env = { ...process.env, NODE_OPTIONS: '' };
    execFileSync(process.execPath, ['scripts/cache-code.mjs'], { env, stdio: 'inherit' });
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

/**
 * The server is CommonJS, for only that can be read on demand without a promise, on every Node.js 20. What
 * each server needs is one file, server.cjs.
 */
const server = {
  input: {
    index: 'build/index.js',
    cli: 'build/cli/run.js',
    jest: 'build/runners/jest.js',
    'jest-worker': 'build/runners/jest-worker.js',
  },
  external: isPackage,
  platform: 'node',
  checks: { pluginTimings: false },
  plugins: [onDemand, constantImports, pageFiles, asciiOnly, cachedCode],
  output: {
    dir: 'dist',
    format: 'cjs',
    strict: true,
    cleanDir: false,
    comments: false,
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name].cjs',
    codeSplitting: { groups: [chunkFrom(resolve('build/app/server.js'), 'server')] },
  },
};

/** An ES module of a few lines in front of it. */
const entry = (name, source, fileOf = () => 'index.cjs') => ({
  input: { [name]: `build/${source}` },
  external: isPackage,
  platform: 'node',
  plugins: [fromCommonJs(fileOf), executable],
  output: { dir: 'dist', format: 'esm', cleanDir: false, comments: false },
});

/** A tool is a file of its own, so that its start reads no more. */
const tool = (name, source = `tools/${name}.js`) => ({
  input: { [name]: `build/${source}` },
  external: isPackage,
  platform: 'node',
  plugins: [executable],
  output: { dir: 'dist', format: 'esm', cleanDir: false, chunkFileNames: `${name}-[name].js` },
});

/** The process that writes snapshots. */
const worker = tool('snapshot-worker', 'persistence/snapshot/worker-main.js');

export default defineConfig([
  server,
  entry('main', 'main.js', (path) => (path === './cli/run.js' ? 'cli.cjs' : undefined)),
  entry('index', 'index.js'),
  entry('vitest', 'runners/vitest.js'),
  entry('vitest-worker', 'runners/vitest-worker.js'),
  tool('check-aof'),
  tool('check-rdb'),
  tool('respd-sentinel', 'tools/sentinel.js'),
  worker,
  tool('io-worker', 'server/io-threads/worker-main.js'),
]);
