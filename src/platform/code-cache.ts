/**
 * A V8 bytecode cache for a CommonJS file, stored next to it. Compiling the server takes a third of
 * the startup time.
 *
 *     FILE.cache    SHA-1 of (this Node.js version, the source, the bytecode) | bytecode
 *
 * The checksum is needed because V8 checks little more than the source's length, and may crash on
 * damaged bytecode.
 */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import Module, { createRequire } from 'node:module';
import { basename, dirname } from 'node:path';
import { Script } from 'node:vm';
import { builtFile } from './built-file.js';
import { IS_NODE, isDebuggerRequested } from './runtime.js';

const HEAD = '(function (exports, require, module, __filename, __dirname) {';
const DIGEST_BYTES = 20;
/** The build fills in its ID (scripts/upgrade-plugins.mjs). */
const SERVER_CHUNK = 'server-BUILD_ID.cjs';

/**
 * Loads the server's bundle, in a thread that belongs to respd. The build's cache fits only the Node.js version
 * that built it. Other versions, from 22.8 on, keep a compile cache of their own. That cache is placed inside the
 * package, because write access to it allows running code in the server.
 */
export function preloadServer(): void {
  // Node.js and debuggers find a source map only for a file that Node.js has loaded itself.
  if (!IS_NODE || process.sourceMapsEnabled || isDebuggerRequested()) return;
  if (loadCached(builtFile(SERVER_CHUNK))) return;
  const newer = Module as { enableCompileCache?(folder: string): void };
  newer.enableCompileCache?.(builtFile('../node_modules/.cache/respd'));
}

/**
 * Loads a file through its cache, and puts it into `require.cache`.
 * @returns false, with nothing loaded, if there is no cache for this source and this Node.js
 */
export function loadCached(file: string): boolean {
  let cache: Buffer;
  try {
    cache = readFileSync(`${file}.cache`);
  } catch {
    return false;
  }
  const source = readFileSync(file);
  const bytecode = cache.subarray(DIGEST_BYTES);
  const fits = digestOf(source, bytecode).equals(cache.subarray(0, DIGEST_BYTES));
  if (fits) load(file, source, bytecode);
  return fits;
}

/** Loads a file and writes its cache, which includes all functions that `exercise` has called. */
export async function writeCache(file: string, exercise: () => unknown): Promise<void> {
  const source = readFileSync(file);
  if (/\bimport\(["'`]/.test(source.toString()))
    throw new Error(`Cached code can't import(): ${file}`);
  const script = load(file, source, undefined);
  await exercise();
  const bytecode = script.createCachedData();
  writeFileSync(`${file}.cache`, Buffer.concat([digestOf(source, bytecode), bytecode]));
}

/** @param source in ASCII, as the build makes it */
function load(filename: string, source: Buffer, cachedData: Buffer | undefined): Script {
  // Concatenated as bytes. As strings, the source would be in memory twice.
  const code = Buffer.concat([Buffer.from(HEAD), source, Buffer.from('\n})')]);
  // The cache stores the script's name. A full path would put the build's directory into stack traces.
  // The name is copied, because V8 would store a substring together with the whole path.
  const name = Buffer.from(basename(filename)).toString();
  const script = new Script(code.toString('latin1'), { filename: name, cachedData });
  const require = createRequire(filename);
  const module = new Module(filename);
  require.cache[filename] = module;
  script.runInThisContext()(module.exports, require, module, filename, dirname(filename));
  module.loaded = true;
  return script;
}

function digestOf(source: Buffer, bytecode: Buffer): Buffer {
  const { arch, platform, versions } = process;
  const hash = createHash('sha1').update(`${versions.node} ${versions.v8} ${platform} ${arch}`);
  return hash.update(source).update(bytecode).digest();
}
