'use strict';
/**
 * V8 bytecode for the chunks. Compiling is a third of a server's startup, and a quarter of its first
 * requests. The build copies this file to dist, for chunk-loader.cjs.
 *
 *     CHUNK.cache    key (8 bytes) | recordings (1) | SHA-1 of source and bytecode (20) | bytecode
 *
 * The key stands for this format, the Node.js version and V8's flags. The checksum is needed because
 * V8 checks little more than the source's length, and may crash on damaged bytecode.
 *
 * The build records the functions that common requests run (cache-code.mjs). A process with another key
 * records what it has run itself, when its first server stops. Those files stay inside the package,
 * because write access to them allows running code in the server. For the same reason, a cache is
 * ignored if someone may write it who may not write its source.
 */
const FORMAT = 3;
const HEAD = '(function (module, require, __filename, __dirname) {';
const KEY_END = 8;
const HEADER_END = 29;
/** Where V8's own header has the hash of its flags. */
const FLAGS_START = 12;
const FLAGS_END = 16;
/** The first process may have run very little, so this many add to a cache. */
const RECORDINGS = 3;
/** The number of builds and keys whose recordings are kept. */
const MAX_FOLDERS = 4;
const FOLDER_NAME = /\.cjs-[\da-f]{16}$/;
const WRITABLE_BY_OTHERS = 0o022;

/**
 * @typedef {object} NodeModules
 * @property {typeof import('node:crypto')} crypto
 * @property {typeof import('node:fs')} fs
 * @property {typeof import('node:module')} module
 * @property {typeof import('node:path')} path
 * @property {typeof import('node:vm')} vm
 */

class CodeCache {
  /**
   * @param {NodeModules} node @param {string} folder
   * @param {string} mainChunk a chunk that the build always records. It contains the build's ID.
   */
  constructor(node, folder, mainChunk) {
    this.node = node;
    this.folder = folder;
    this.mainFile = node.path.join(folder, mainChunk);
    const { arch, platform, versions } = process;
    const runtime = `${FORMAT} ${versions.node} ${versions.v8} ${platform} ${arch}`;
    this.key = this.digest(runtime, this.flagsHash()).subarray(0, KEY_END);
    const own = `../node_modules/.cache/respd/${mainChunk}-${this.key.toString('hex')}`;
    this.cacheFolder = this.fitsBuild() ? folder : node.path.join(folder, own);
    /**
     * The chunks that `save` will record, by name.
     * @type {Map<string, { script: import('node:vm').Script, code: string, recordings: number }>}
     */
    this.unsaved = new Map();
    /** Set once a coverage tool has been seen. Its counters stay in the bytecode after it stops. */
    this.hasCounters = false;
    /** @type {import('node:fs').Stats | undefined} */
    this.sourceStats = undefined;
  }

  /** @param {string} name @returns {unknown} the chunk's function */
  load(name) {
    const { fs, module, path, vm } = this.node;
    const file = path.join(this.folder, name);
    const source = fs.readFileSync(file);
    const { bytecode, recordings = 0 } = this.read(name, source) ?? {};
    // V8 refuses bytecode once any flag has changed, as the program does after it has started. But it keeps
    // running what it compiled before that, and the key shows that this is such bytecode.
    if (process.env.RESPD_INTERNALS !== '0') bytecode?.set(this.flagsHash(), FLAGS_START);
    // Concatenated as bytes. As strings, the source would be in memory twice.
    const code = Buffer.concat([Buffer.from(HEAD), source, Buffer.from('\n})')]).toString('latin1');
    // The cache stores the script's name, so a path would put the build's directory into stack traces.
    const script = new vm.Script(code, { filename: name, cachedData: bytecode });
    if (this.cacheFolder !== this.folder && recordings < RECORDINGS) {
      this.unsaved.set(name, { script, code, recordings });
      this.hasCounters ||= this.countsBlocks();
    }
    const chunk = { exports: undefined };
    script.runInThisContext()(chunk, module.createRequire(file), file, this.folder);
    return chunk.exports;
  }

  /** Records the chunks that have been loaded, with every function that has run. It never throws. */
  save(folder = this.cacheFolder) {
    const { crypto, fs, path } = this.node;
    // A package that has been deleted or upgraded must not come back.
    if (this.unsaved.size === 0 || !attempt(() => fs.existsSync(this.mainFile))) return;
    const temporary = path.join(folder, `${crypto.randomUUID()}.tmp`);
    try {
      this.hasCounters ||= this.countsBlocks();
      if (this.hasCounters) return;
      if (fs.mkdirSync(folder, { recursive: true, mode: 0o755 })) this.prune();
      for (const [name, { script, code, recordings }] of this.unsaved) {
        const bytecode = script.createCachedData();
        const digest = this.digest(code.slice(HEAD.length, -3), bytecode);
        fs.writeFileSync(
          temporary,
          Buffer.concat([this.key, Buffer.of(recordings + 1), digest, bytecode]),
          { mode: 0o644 },
        );
        fs.renameSync(temporary, path.join(folder, `${name}.cache`));
      }
    } catch {
      // The package is read-only or the disk is full. The next process compiles again.
      attempt(() => fs.unlinkSync(temporary));
    }
    this.unsaved.clear();
  }

  prune() {
    const { fs, path } = this.node;
    const parent = path.dirname(this.cacheFolder);
    const names = fs.readdirSync(parent).filter((name) => FOLDER_NAME.test(name));
    const folders = names.map((name) => path.join(parent, name));
    folders.sort((a, b) => fs.statSync(b).mtimeMs - fs.statSync(a).mtimeMs);
    for (const old of folders.slice(MAX_FOLDERS)) fs.rmSync(old, { recursive: true, force: true });
  }

  /** @param {string} name @param {Buffer} source */
  read(name, source) {
    const { fs, path } = this.node;
    const file = path.join(this.cacheFolder, `${name}.cache`);
    const cache = fs.existsSync(file) ? attempt(() => this.readTrusted(file)) : undefined;
    if (!cache?.subarray(0, KEY_END).equals(this.key)) return undefined;
    const bytecode = cache.subarray(HEADER_END);
    const isIntact = this.digest(source, bytecode).equals(cache.subarray(KEY_END + 1, HEADER_END));
    return isIntact ? { bytecode, recordings: cache[KEY_END] } : undefined;
  }

  /** @param {string} file */
  readTrusted(file) {
    const { fs } = this.node;
    this.sourceStats ??= fs.statSync(this.mainFile);
    const descriptor = fs.openSync(file, 'r');
    try {
      const { mode, uid } = fs.fstatSync(descriptor);
      const isOwn = [0, this.sourceStats.uid, process.geteuid?.()].includes(uid);
      const isExposed = (mode & ~this.sourceStats.mode & WRITABLE_BY_OTHERS) !== 0;
      return isOwn && !isExposed ? fs.readFileSync(descriptor) : undefined;
    } finally {
      fs.closeSync(descriptor);
    }
  }

  /**
   * Whether V8 now compiles a counter into each block, for coverage. Such code runs half as fast,
   * and no flag shows it. Without counters, empty blocks add nothing to the bytecode.
   */
  countsBlocks() {
    // A new name each time, or V8 would reuse what it has compiled before.
    const filename = this.node.crypto.randomUUID();
    /** @param {string} code */
    const size = (code) => new this.node.vm.Script(code, { filename }).createCachedData().length;
    return size('{;}'.repeat(32)) > size('{;}');
  }

  /** Whether the build's cache fits this process. */
  fitsBuild() {
    const { fs } = this.node;
    const key = Buffer.alloc(KEY_END);
    attempt(() => {
      const descriptor = fs.openSync(`${this.mainFile}.cache`, 'r');
      attempt(() => fs.readSync(descriptor, key));
      fs.closeSync(descriptor);
    });
    return key.equals(this.key);
  }

  flagsHash() {
    return new this.node.vm.Script('').createCachedData().subarray(FLAGS_START, FLAGS_END);
  }

  /** @param {string | Buffer} first @param {Buffer} second */
  digest(first, second) {
    return this.node.crypto.createHash('sha1').update(first).update(second).digest();
  }
}

/** @template T @param {() => T} action */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/**
 * @param {NodeModules} node @param {string} folder @param {string} mainChunk
 * @returns undefined where the host must load the chunks itself
 */
function openCodeCache(node, folder, mainChunk) {
  const { env, execArgv, sourceMapsEnabled, versions } = process;
  // Node.js and debuggers find a source map only for a file that Node.js has loaded itself.
  const needsMaps = sourceMapsEnabled || `${execArgv} ${env.NODE_OPTIONS}`.includes('--inspect');
  if (needsMaps || 'bun' in versions || 'deno' in versions) return undefined;
  const isSandbox = node.vm.runInThisContext('Object') !== Object;
  return isSandbox ? undefined : new CodeCache(node, folder, mainChunk);
}

module.exports = { openCodeCache };
