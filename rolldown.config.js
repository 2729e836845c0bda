/**
 * Bundles the transpiled sources (build) into dist. Startup then reads a few files instead of hundreds, which
 * cuts the time to the first PONG by a third.
 *
 * To add an entry point of the library, list it in INPUTS, which gives dist/NAME.cjs, or add an `entry` for
 * an ES module. Then add it to `exports` and `typesVersions` in package.json.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { defineConfig } from 'rolldown';
import { minifySync } from 'rolldown/utils';
import {
  chunkFrom,
  constantImports,
  embedded,
  fromCommonJs,
  inlined,
  onDemand,
  ownRegistry,
} from './scripts/bundle-plugins.mjs';
import {
  chunksOf,
  replaceInChunk,
  SOURCE_MAP_OPTIONS,
  sourceMaps,
} from './scripts/source-maps.mjs';
import { ID, sealed } from './scripts/upgrade-plugins.mjs';

const isPackage = (id) => !/^[.\0]/.test(id) && !isAbsolute(id);
/** The folder and the name of the package that a bundled or embedded file belongs to. */
const PACKAGE_FILE = /^(?:\0embedded:)?(.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+))/;
const packageOf = (id) => (isAbsolute(id) ? PACKAGE_FILE.exec(relative('.', id))?.[2] : undefined);

function licensedPackage(folder) {
  const read = (file) => readFileSync(join(folder, file), 'utf8');
  const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  return { ...JSON.parse(read('package.json')), text: file && read(file) };
}

/** Collects the licenses of the packages that are copied into dist. */
const licenses = {
  name: 'licenses',
  generateBundle() {
    const paths = [...this.getModuleIds()].map((id) => (isAbsolute(id) ? relative('.', id) : id));
    const folders = new Set(paths.flatMap((path) => PACKAGE_FILE.exec(path)?.[1] ?? []));
    const packages = [...folders].sort().map(licensedPackage);
    const sections = packages.map(({ author, license, name, text, version }) => {
      if (text) return `# ${name} ${version}\n\n${text.trim()}\n`;
      // This package only names its license. Another one has the standard permission notice: for ISC, only yaml.
      const other = [...packages, licensedPackage('node_modules/yaml')].find(
        (each) => each.license === license && each.text,
      );
      const notice = /^Permission .*/ms.exec(other?.text)?.[0].trim();
      if (!notice) this.error(`No text of the ${license} license was found for ${name}.`);
      const copyright = `Copyright (c) ${author.name ?? author}`;
      return `# ${name} ${version}\n\n${license} License\n\n${copyright}\n\n${notice}\n`;
    });
    this.emitFile({ type: 'asset', fileName: 'LICENSES.txt', source: sections.join('\n') });
  },
};

/** A code-splitting group: each package has its own chunk. */
const packageChunks = {
  debugName: 'packages',
  name: (id) => packageOf(id)?.replace(/^@?/, 'npm-').replace(/\W/g, '-'),
  priority: 1,
};

/** Leaves out pino's transports, which respd does not use. Turbopack fails on the way that they start a thread. */
const noPinoTransports = {
  name: 'no-pino-transports',
  load: {
    filter: { id: /pino[\\/]lib[\\/]transport\.js$/ },
    handler: () => 'module.exports = {};',
  },
};

/** Minifies the chunks of the bundled packages, which need no map. */
const minifiedPackages = {
  name: 'minified-packages',
  generateBundle(_options, bundle) {
    for (const chunk of chunksOf(bundle).filter(({ moduleIds }) => moduleIds.some(packageOf))) {
      const keepNames = { class: true, function: true };
      const options = { compress: { keepNames }, mangle: { keepNames } };
      chunk.code = minifySync(chunk.fileName, chunk.code, options).code;
      delete bundle[`${chunk.fileName}.map`];
    }
  },
};

/**
 * Escapes non-ASCII characters. Comments are stripped, so they occur only in literals. V8 parses a
 * one-byte source faster and stores it in half the memory.
 */
const asciiOnly = {
  name: 'ascii-only',
  generateBundle(_options, bundle) {
    for (const chunk of chunksOf(bundle)) {
      replaceInChunk(bundle, chunk, /[^\0-\x7f]/g, (c) => {
        return `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`;
      });
    }
  },
};

/**
 * Removes the indentation, which would take 240 KB. The lines stay, because Node.js prints the line of an
 * uncaught exception. List it after the plugins that recognize a top-level statement by its column.
 */
const unindented = {
  name: 'unindented',
  generateBundle(_options, bundle) {
    const tokensOf = ({ code, fileName }) =>
      minifySync(fileName, code, { compress: false, mangle: false }).code;
    for (const chunk of chunksOf(bundle)) {
      const before = tokensOf(chunk);
      replaceInChunk(bundle, chunk, /^\t+/g, () => '');
      if (tokensOf(chunk) !== before)
        this.error(`A line of a template literal in ${chunk.fileName} starts with a tab. Use \\t.`);
    }
  },
};

/** Leaves out the comment with the path of each module. The source maps have the paths. */
const NO_PATH_COMMENTS = { attachDebugInfo: 'none' };

/** Writes the V8 code cache in a child process: V8 accepts a cache only under the flags that created it. */
const cachedCode = {
  name: 'cached-code',
  writeBundle() {
    const env = { ...process.env, NODE_OPTIONS: '', NODE_V8_COVERAGE: '' };
    execFileSync(process.execPath, ['scripts/cache-code.mjs'], { env, stdio: 'inherit' });
  },
};

/** Makes files that start with `#!` executable, so that they can be run directly or through a symlink. */
const executable = {
  name: 'executable',
  writeBundle({ dir }, bundle) {
    for (const { code, fileName } of Object.values(bundle)) {
      if (code?.startsWith('#!')) chmodSync(join(dir, fileName), 0o755);
    }
  },
};

/** The CommonJS entry points, which share the server's chunks. */
const INPUTS = {
  index: 'build/index.js',
  cli: 'build/cli/program.js',
  'command-help': 'build/app/command-help.js',
  payloads: 'build/transfer/payloads.js',
  'check-aof-program': 'build/cli/tools/check-aof/program.js',
  'check-rdb-program': 'build/cli/tools/check-rdb/program.js',
  'start-host': 'build/testing/controls/controlled-server.js',
  'thread-host': 'build/testing/controls/thread-host.js',
  'directory-host': 'build/testing/controls/directory-host.js',
  vite: 'build/testing/runners/vite.js',
};

/**
 * The server is bundled as CommonJS, which loads synchronously on demand and from a code cache.
 * The code that every server needs goes into one chunk, `server`. Packages are bundled too,
 * because node_modules may have changed by the time that a server first needs one.
 */
const server = {
  input: INPUTS,
  external: (id) => isBuiltin(id),
  platform: 'node',
  transform: {
    // Removes the AMD branch of a package, which webpack would take for an export of the whole chunk.
    define: { 'typeof define': '"undefined"' },
    // Rewrites `using`, which the webpack of Next.js cannot parse.
    target: 'es2025',
  },
  checks: { pluginTimings: false },
  experimental: NO_PATH_COMMENTS,
  plugins: [
    sourceMaps,
    noPinoTransports,
    embedded,
    onDemand,
    constantImports,
    ownRegistry(INPUTS),
    licenses,
    minifiedPackages,
    asciiOnly,
    unindented,
    sealed,
    cachedCode,
  ],
  output: {
    ...SOURCE_MAP_OPTIONS,
    dir: 'dist',
    format: 'cjs',
    strict: true,
    cleanDir: true,
    comments: false,
    entryFileNames: '[name].cjs',
    chunkFileNames: `[name]-${ID}.cjs`,
    codeSplitting: { groups: [packageChunks, chunkFrom(resolve('build/app/server.js'), 'server')] },
  },
};

/** A CommonJS bundle that shares no chunk with the server, so that it loads without the server. */
const apart = (prefix, input, plugins = []) => ({
  input,
  external: isPackage,
  platform: 'node',
  experimental: NO_PATH_COMMENTS,
  plugins: [sourceMaps, ...plugins, unindented, executable],
  output: {
    ...server.output,
    cleanDir: false,
    chunkFileNames: `${prefix}-[name].cjs`,
    codeSplitting: true,
    dynamicImportInCjs: false,
  },
});

/** Takes a module from one of the server's INPUTS, instead of bundling it again. */
const fromServer = (path, input) => ({
  name: 'from-server',
  resolveId: (id) => (id === path ? { id: `./${input}.cjs`, external: true } : null),
});

/** The client's `help` and completion need the command table, and its export and import the RDB codec. */
const client = apart(
  'client',
  {
    doctor: 'build/cli/doctor/run-doctor.js',
    client: 'build/cli/client/run-client.js',
    'respd-cli': 'build/cli/client/respd-cli.js',
  },
  [
    fromServer('../../app/command-help.js', 'command-help'),
    fromServer('./payloads.js', 'payloads'),
  ],
);

const MAIN_IMPORTS = {
  './cli/preload.js': 'preload.cjs',
  './cli/program.js': 'cli.cjs',
  './cli/client/run-client.js': 'client.cjs',
  './cli/doctor/run-doctor.js': 'doctor.cjs',
};

const HOST_IMPORTS = {
  './thread-host.js': 'thread-host.cjs',
  './directory-host.js': 'directory-host.cjs',
};

/** A small ES module entry point that loads the CommonJS bundle. */
const entry = (name, source, fileOf = () => 'index.cjs') => ({
  input: { [name]: `build/${source}` },
  external: isPackage,
  platform: 'node',
  plugins: [sourceMaps, fromCommonJs(fileOf), executable],
  output: { ...SOURCE_MAP_OPTIONS, dir: 'dist', format: 'esm', cleanDir: false, comments: false },
});

/** The script of a worker process or thread. The server embeds it, so it can import no package. */
const worker = (name, source) => ({
  input: `build/${source}`,
  platform: 'node',
  plugins: [inlined],
  output: { file: `build/workers/${name}.cjs`, format: 'cjs', strict: true, comments: false },
});

/** vitest transforms its setup files, and prints a warning for a source map whose sources are not installed. */
const unmapped = (config) => ({ ...config, output: { ...config.output, sourcemap: false } });

/**
 * The setup file that a project has not listed, and which must not fail its tests. It is one file in a `try`, because
 * Jest's `moduleNameMapper` can break even the import of a built-in module.
 */
const firstSetup = {
  input: 'build/testing/runners/first-setup.js',
  platform: 'node',
  output: {
    file: 'dist/first-setup.cjs',
    format: 'cjs',
    strict: true,
    comments: false,
    intro: 'try {',
    outro: '} catch {}',
  },
};

export default defineConfig([
  worker('snapshot', 'formats/snapshot/worker-main.js'),
  worker('io', 'server/io-threads/worker-main.js'),
  // This step empties dist.
  server,
  client,
  apart('preload', { preload: 'build/cli/preload.js' }),
  entry('main', 'main.js', (path) => MAIN_IMPORTS[path]),
  entry('index', 'index.js'),
  unmapped(entry('vitest', 'testing/runners/vitest.js', () => 'global-server.cjs')),
  unmapped(entry('vitest-worker', 'testing/runners/vitest-worker.js', () => 'runners.cjs')),
  unmapped(entry('isolate', 'testing/runners/isolate.js', () => 'runners.cjs')),
  entry('node-test', 'testing/runners/node-test.js', () => 'runners.cjs'),
  entry('respd-host', 'testing/controls/worker-main.js', (path) => HOST_IMPORTS[path]),
  unmapped(
    apart(
      'test',
      {
        test: 'build/testing/runners/test.js',
        redirect: 'build/testing/runners/redirect.js',
        'jest-worker': 'build/testing/runners/jest-worker.js',
        'jest-isolate': 'build/testing/runners/jest-isolate.js',
        jest: 'build/testing/runners/jest.js',
        runners: 'build/testing/runners/start.js',
        'global-server': 'build/testing/runners/global-server.js',
      },
      [fromServer('../controls/controlled-server.js', 'start-host')],
    ),
  ),
  firstSetup,
  entry('check-aof', 'cli/tools/check-aof.js', () => 'check-aof-program.cjs'),
  entry('check-rdb', 'cli/tools/check-rdb.js', () => 'check-rdb-program.cjs'),
  entry('respd-sentinel', 'cli/tools/sentinel.js', () => undefined),
]);
