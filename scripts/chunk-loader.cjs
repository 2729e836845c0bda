'use strict';
/**
 * Loads the chunks of the bundle. The build copies this file to dist (see `ownRegistry` in
 * bundle-plugins.mjs).
 *
 * A chunk's file only exports a function that contains its code. This module calls that function once and
 * keeps the result, so a server still gets the chunks of its own copy of respd after the host has cleared
 * its module registry, as `jest.resetModules()` does. A copy that is loaded afterwards has a new instance
 * of this module, and so its own chunks.
 *
 * The package may be deleted or upgraded while a server runs. A chunk's name contains the ID of its build
 * (upgrade-plugins.mjs), so its file is then missing or incomplete, but never that of another build. Such a
 * chunk comes from a compressed archive, which is read at startup. An open descriptor would not do, because
 * `cp` overwrites a file in place.
 *
 * @typedef {{ exports?: unknown }} Module
 * @typedef {(module: Module, exports: unknown, load: typeof loadChunk) => void} Chunk
 */

/** @type {Map<string, Module>} */
const modules = new Map();
const hasRequire = canRequire();
const archive = readArchive();
/**
 * A WeakRef to the decompressed archive, which takes megabytes.
 * @type {WeakRef<Buffer> | undefined}
 */
let unpacked;

/**
 * @param {string} name
 * @param {() => unknown} read returns the chunk's function, with a `require` that bundlers can follow
 * @returns {unknown} its exports
 */
function loadChunk(name, read) {
  const loaded = modules.get(name) ?? { exports: {} };
  if (!modules.has(name)) {
    // Registered first, because chunks may import each other.
    modules.set(name, loaded);
    try {
      withRequire(() => functionOf(name, read)(loaded, loaded.exports, loadChunk));
    } catch (error) {
      modules.delete(name);
      throw error;
    }
  }
  return loaded.exports;
}

/**
 * A copy of a module of Node.js, as it was when respd first needed it. A test that later stubs
 * `fs.writeSync`, say, then does not break its server. `getBuiltinModule` also evades `jest.mock`.
 * @type {typeof process.getBuiltinModule}
 */
loadChunk.builtin = (/** @type {string} */ name) => {
  if (!modules.has(name)) {
    const original = process.getBuiltinModule(name);
    // Descriptors, because some getters load further modules or print a warning.
    const exports = Object.defineProperties({}, Object.getOwnPropertyDescriptors(original));
    modules.set(name, { exports });
  }
  return /** @type {never} */ (modules.get(name)?.exports);
};

loadChunk.codeCache = archive && openCache();

function openCache() {
  try {
    const node = {
      crypto: loadChunk.builtin('node:crypto'),
      fs: loadChunk.builtin('node:fs'),
      module: loadChunk.builtin('node:module'),
      path: loadChunk.builtin('node:path'),
      vm: loadChunk.builtin('node:vm'),
    };
    /** @type {typeof import('./code-cache.cjs')} */
    // @ts-expect-error The build gives the file this name.
    const { openCodeCache } = require('./code-cache-BUILD_ID.cjs');
    return openCodeCache(node, __dirname, 'server-BUILD_ID.cjs');
  } catch {
    // A restricted host may lack one of these.
    return undefined;
  }
}

/** @param {string} name @param {() => unknown} read @returns {Chunk} */
function functionOf(name, read) {
  let cause;
  try {
    // An embedded file is one string, which needs no compiling.
    const cache = name.startsWith('embedded-') ? undefined : loadChunk.codeCache;
    const chunk = cache ? cache.load(name) : read();
    if (typeof chunk === 'function') return /** @type {Chunk} */ (chunk);
  } catch (error) {
    cause = error;
  }
  try {
    return fromArchive(name);
  } catch {
    const advice = 'If its package was changed or removed, reinstall it and restart the server.';
    throw new Error(`respd can't load its file ${name}. ${advice}`, { cause });
  }
}

function readArchive() {
  try {
    const fs = process.getBuiltinModule('node:fs');
    return fs.readFileSync(`${__dirname}/chunks-BUILD_ID.br`);
  } catch {
    // Another bundler has moved this code, and has put the chunks into its own output.
    return undefined;
  }
}

/** @param {string} name */
function fromArchive(name) {
  const zlib = loadChunk.builtin('node:zlib');
  const path = loadChunk.builtin('node:path');
  const loader = loadChunk.builtin('node:module');
  const bytes = unpacked?.deref() ?? zlib.brotliDecompressSync(/** @type {Buffer} */ (archive));
  unpacked = new WeakRef(bytes);
  const first = bytes.indexOf('\n') + 1;
  const [start, end] = JSON.parse(bytes.toString('latin1', 0, first))[name];
  const source = bytes.toString('latin1', first + start, first + end);
  const file = path.join(path.dirname(__filename), name);
  // The chunks that this one imports come from the archive too.
  /** @param {string} id */
  const builtinOnly = (id) => (loader.isBuiltin(id) ? loader.createRequire(file)(id) : undefined);
  const chunk = /** @type {{ exports: Chunk }} */ ({});
  evaluate(`(function (module, require, __filename) {${source}\n})`, file)(
    chunk,
    builtinOnly,
    file,
  );
  return chunk.exports;
}

/**
 * Runs code with the globals of this module. Only `eval` reaches those of a sandbox such as Jest's.
 * @param {string} code @param {string} filename
 */
function evaluate(code, filename) {
  const vm = loadChunk.builtin('node:vm');
  if (vm.runInThisContext('Object') === Object) return vm.runInThisContext(code, { filename });
  // biome-ignore lint/security/noGlobalEval: the code is respd's own
  return globalThis.eval(`${code}\n//# sourceURL=${filename}`);
}

function canRequire() {
  try {
    return require('node:path') !== undefined;
  } catch {
    return false;
  }
}

/**
 * In an ES module that esbuild has bundled, `require('node:fs')` throws unless there is a global `require`.
 * The chunks and the packages that they import get one while they load, which is synchronous.
 * @param {() => void} run
 */
function withRequire(run) {
  if (hasRequire || 'require' in globalThis) return run();
  globalThis.require = /** @type {NodeJS.Require} */ (requireBuiltin);
  try {
    return run();
  } finally {
    Reflect.deleteProperty(globalThis, 'require');
  }
}

/** @param {string} name */
function requireBuiltin(name) {
  const builtin = process.getBuiltinModule(name);
  if (builtin === undefined) throw new Error(`respd needs '${name}', which is not in the bundle.`);
  return builtin;
}

module.exports = loadChunk;
