import crypto from 'node:crypto';
import fs from 'node:fs';
import module from 'node:module';
import path from 'node:path';
import vm from 'node:vm';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { execFileSync } from '../support/run-sync.js';

const { openCodeCache } = module.createRequire(import.meta.url)('../../scripts/code-cache.cjs');
const opened = new Opened();

/** A package with one chunk. */
function makePackage() {
  const root = opened.folder();
  const dist = path.join(root, 'dist');
  fs.mkdirSync(dist);
  const write = (answer, name = 'a.cjs') =>
    fs.writeFileSync(path.join(dist, name), `module.exports = () => ${answer};`);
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

test('recordings of old builds are deleted', () => {
  const { recorded, run, write } = makePackage();
  for (let build = 0; build < 6; build++) {
    write(build, `${build}.cjs`);
    run(`${build}.cjs`).cache.save();
  }
  expect(fs.readdirSync(recorded)).toHaveLength(4);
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
