import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadCached, writeCache } from '../../src/platform/code-cache.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

test('the V8 code cache is used only if it is intact and matches the source', async () => {
  const file = join(realpathSync(opened.folder()), 'answer.cjs');
  const require = createRequire(file);
  writeFileSync(file, 'exports.answer = () => 42;');
  expect(loadCached(file)).toBe(false);
  await writeCache(file, () => require(file).answer());
  delete require.cache[file];
  expect(loadCached(file)).toBe(true);

  writeFileSync(file, 'exports.answer = () => 43;');
  expect(require(file).answer()).toBe(42);
  expect(loadCached(file)).toBe(false);

  writeFileSync(file, 'exports.answer = () => 42;');
  writeFileSync(`${file}.cache`, readFileSync(`${file}.cache`).subarray(0, -1));
  expect(loadCached(file)).toBe(false);
});
