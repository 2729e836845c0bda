import crypto from 'node:crypto';
import fs from 'node:fs';
import module from 'node:module';
import path from 'node:path';
import vm from 'node:vm';
import { expect, onTestFinished, test, vi } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { execFileSync } from '../support/run-sync.js';

const require = module.createRequire(import.meta.url);
const script = require.resolve('../../scripts/code-cache.cjs');
const { openCodeCache } = require(script);
const opened = new Opened();

/** A package with one chunk. */
function makePackage() {
  const root = opened.folder();
  const dist = path.join(root, 'dist');
  fs.mkdirSync(dist);
  const write = (answer, name = 'a.cjs') =>
    fs.writeFileSync(path.join(dist, name), `module.exports = () => ${answer};`, { mode: 0o644 });
  write(42);
  /** Loads and runs the chunk, as a new process would. */
  const run = (name = 'a.cjs') => {
    let isCached = false;
    class Script extends vm.Script {
      constructor(code, options) {
        super(code, options);
        isCached = this.cachedDataRejected === false;
      }
    }
    const cache = openCodeCache({ crypto, fs, module, path, vm: { ...vm, Script } }, dist, name);
    // This process may itself run under coverage.
    cache.countsBlocks = () => false;
    return { answer: cache.load(name)(), cache, isCached };
  };
  return { dist, recorded: path.join(root, 'node_modules/.cache/respd'), root, run, write };
}

test("the build's cache is used only if it is intact and matches the source", () => {
  const { dist, recorded, run, write } = makePackage();
  run().cache.save(dist);
  expect(run()).toMatchObject({ answer: 42, isCached: true });
  write(43);
  expect(run()).toMatchObject({ answer: 43, isCached: false });
  write(42);
  fs.appendFileSync(path.join(dist, 'a.cjs.cache'), 'x');
  expect(run()).toMatchObject({ answer: 42, isCached: false });
  run().cache.save();
  expect(fs.existsSync(recorded)).toBe(false);
});

test('without a fitting cache, three processes record their own', () => {
  const { run } = makePackage();
  const runs = Array.from({ length: 4 }, () => {
    const { cache, isCached } = run();
    const records = cache.unsaved.size > 0;
    cache.save();
    return `${isCached} ${records}`;
  });
  expect(runs).toEqual(['false true', 'true true', 'true true', 'true false']);
});

test('recordings of old builds are deleted, and nothing else', () => {
  const { recorded, run, write } = makePackage();
  fs.mkdirSync(path.join(recorded, 'other'), { recursive: true });
  for (let build = 0; build < 6; build++) {
    write(build, `${build}.cjs`);
    run(`${build}.cjs`).cache.save();
  }
  expect(fs.readdirSync(recorded)).toHaveLength(5);
});

test.each([
  ['load(); save()', true],
  ['start(); load(); save()', false],
  ['load(); start(); save()', false],
  ['start(); load(); stop(); save()', false],
])('code with the counters of a coverage tool is not recorded: %s', (steps, isRecorded) => {
  const { dist, recorded } = makePackage();
  const program = `
    const node = { crypto: require('crypto'), fs, module: require('module'), path, vm };
    const cache = require(process.argv[1]).openCodeCache(node, process.argv[2], 'a.cjs');
    const session = new inspector.Session();
    session.connect();
    session.post('Profiler.enable');
    const start = () => session.post('Profiler.startPreciseCoverage', { detailed: true });
    const stop = () => session.post('Profiler.stopPreciseCoverage');
    const load = () => cache.load('a.cjs')();
    const save = () => cache.save();
    ${steps}`;
  execFileSync(process.execPath, ['-e', program, script, dist], { env: {} });
  expect(fs.existsSync(recorded)).toBe(isRecorded);
});

test('only its owner may write a recording, and one that others may write is replaced', () => {
  const { recorded, run } = makePackage();
  const umask = process.umask(0);
  onTestFinished(() => void process.umask(umask));
  const { cache } = run();
  cache.save();
  const file = path.join(cache.cacheFolder, 'a.cjs.cache');
  const modes = [recorded, cache.cacheFolder, file].map((one) => fs.statSync(one).mode & 0o777);
  expect(modes).toEqual([0o755, 0o755, 0o644]);
  for (const mode of [0o664, 0o646]) {
    fs.chmodSync(file, mode);
    const next = run();
    expect(next.isCached).toBe(false);
    next.cache.save();
    expect(run().isCached).toBe(true);
  }
});

test("another user's recording is ignored", () => {
  const { run } = makePackage();
  run().cache.save();
  const { fstatSync } = fs;
  const stub = vi.spyOn(fs, 'fstatSync');
  onTestFinished(() => stub.mockRestore());
  stub.mockImplementation((fd) => Object.assign(fstatSync(fd), { uid: 54_321 }));
  expect(run()).toMatchObject({ answer: 42, isCached: false });
});

test('nothing is recorded into a package that is deleted or cannot be written', () => {
  const { root, run } = makePackage();
  fs.writeFileSync(path.join(root, 'node_modules'), '');
  run().cache.save();
  const { cache, isCached } = run();
  expect(isCached).toBe(false);
  fs.rmSync(root, { recursive: true });
  cache.save();
  expect(fs.existsSync(root)).toBe(false);
});

test("the library's chunks come from the cache, also after a V8 flag has changed", () => {
  const program = `
    const vm = require('node:vm');
    vm.Script = class extends vm.Script {
      constructor(code, options) {
        super(code, options);
        if (this.cachedDataRejected === false) console.log(options.filename);
      }
    };
    require(${JSON.stringify(distFile('index.cjs'))}).createServer().then((server) => {
      require('node:v8').setFlagsFromString('--no-parallel-scavenge');
      server.call('EVAL', 'return 1', 0);
      return server.close();
    });`;
  const run = () => execFileSync(process.execPath, ['-e', program], { encoding: 'utf8', env: {} });
  // Under a Node.js other than the build's, the first run records the cache.
  run();
  expect(run()).toMatch(/^server-.*lua-engine/ms);
});

test.each([
  ['1', 'false'],
  ['0', 'true'],
])(
  'with RESPD_INTERNALS=%s, V8 rejects the bytecode after a change of flags: %s',
  (value, wanted) => {
    const { dist } = makePackage();
    const program = `
    const scripts = [];
    const Script = function (...args) { scripts.unshift(new vm.Script(...args)); return scripts[0]; };
    const node = { crypto: require('crypto'), fs, module: require('module'), path, vm: { ...vm, Script } };
    const cache = require(process.argv[1]).openCodeCache(node, process.argv[2], 'a.cjs');
    if (cache.fitsBuild()) v8.setFlagsFromString('--no-flush-bytecode');
    console.log(cache.load('a.cjs')(), scripts[0].cachedDataRejected);
    cache.save(process.argv[2]);`;
    const run = () =>
      String(
        execFileSync(process.execPath, ['-e', program, script, dist], {
          env: { RESPD_INTERNALS: value },
        }),
      );
    run();
    expect(run()).toBe(`42 ${wanted}\n`);
  },
);
