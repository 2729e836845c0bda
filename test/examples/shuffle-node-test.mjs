/**
 * Shuffles the top-level tests of each file on a Node.js without `--test-random-seed`. Preload it with
 * `?seed=N` in its URL. It holds the calls of `test` back until the file has made them all.
 */
import { createRequire } from 'node:module';
import { shuffled } from './shuffled.mjs';

const seed = new URL(import.meta.url).searchParams.get('seed');
// The first `import` of the module fixes its exports, so it must come after this file's change.
const runner = createRequire(import.meta.url)('node:test');
const { test } = runner;
const held = new Map();

function release() {
  for (const title of shuffled([...held.keys()], seed)) test(title, ...held.get(title));
  held.clear();
}

runner.test = (title, ...rest) => {
  if (held.size === 0) queueMicrotask(release);
  held.set(title, rest);
};
