/** `npm start` and `npm test` rebuild exactly when an input has changed or an output is missing. */
import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { isBuilt, stamped } from '../../scripts/build-stamp.mjs';
import { Opened } from '../support/opened.js';

const opened = new Opened();
let root: string;

function write(path: string, text = ''): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

function build(): void {
  for (const path of ['build/main.js', 'dist/main.js', 'dist/web/page.js']) write(path);
}

beforeEach(() => {
  root = opened.folder();
  for (const path of ['src/main.ts', 'scripts/build.mjs', 'package.json']) write(path);
  expect(isBuilt(root)).toBe(false);
  stamped(build, root);
  expect(isBuilt(root)).toBe(true);
});

test.each([
  ['a file of dist is deleted', () => rmSync(join(root, 'dist/web/page.js'))],
  ['a file of build is deleted', () => rmSync(join(root, 'build/main.js'))],
  ['a source is deleted', () => rmSync(join(root, 'src/main.ts'))],
  ['a source is added', () => write('src/new.ts')],
  ['a source is replaced by an older one', () => utimesSync(join(root, 'src/main.ts'), 1, 1)],
  ['package.json changes', () => write('package.json', '{}')],
  ['a source changes during the build', () => stamped(() => write('src/main.ts', 'a'), root)],
  ['the build fails', () => expect(() => stamped(() => JSON.parse(''), root)).toThrow()],
])('a build is out of date after %s', (_, change) => {
  change();
  expect(isBuilt(root)).toBe(false);
});

test.each(['.DS_Store', '._main.ts', '.#main.ts', 'main.ts~', 'Thumbs.db', '.idea/main.ts'])(
  '%s is neither an input nor an output',
  (name) => {
    write(`build/${name}`);
    stamped(build, root);
    rmSync(join(root, 'build', name));
    write(`src/${name}`);
    expect(isBuilt(root)).toBe(true);
  },
);
