/**
 * Builds dist if anything that it is made of has changed since; else it is done at once.
 *
 * npm calls it before `npm start` and `npm test`, and at the end of `npm install`, also when another
 * project installs this one from git.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const FILES = [
  'package-lock.json',
  'rolldown.config.js',
  'scripts/bundle-plugins.mjs',
  'scripts/cache-code.mjs',
  'scripts/declarations.mjs',
  'tsconfig.json',
  'tsconfig.build.json',
];
/** It is there after a whole build, and as old as the beginning of that. */
const STAMP = 'build/.built';
const COMPILER = 'node_modules/typescript';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
if (!isBuilt()) {
  if (existsSync(COMPILER)) {
    build();
  } else if (!existsSync('dist/main.js')) {
    console.error('respd is not built: that takes the development packages, too (`npm install`).');
    // An installation for production alone goes on: dist may come to it by another way.
    if (process.env['npm_lifecycle_event'] !== 'prepare') process.exitCode = 1;
  }
}

function isBuilt() {
  if (!existsSync(STAMP) || !existsSync('dist/main.js')) return false;
  const builtMs = statSync(STAMP).mtimeMs;
  // A folder is as new as the last file that came or went.
  const sources = readdirSync('src', { recursive: true }).map((name) => `src/${name}`);
  return ['src', ...sources, ...FILES].every((path) => statSync(path).mtimeMs < builtMs);
}

function build() {
  const began = new Date();
  rmSync(STAMP, { force: true });
  console.error('Building respd …');
  const result = spawnSync('npm run --silent build', { shell: true, encoding: 'utf8' });
  if (result.status !== 0) {
    console.error(result.stdout + result.stderr);
    process.exitCode = 1;
    return;
  }
  writeFileSync(STAMP, '');
  utimesSync(STAMP, began, began);
}
