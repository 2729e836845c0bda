/**
 * Runs the build unless dist is newer than all of its inputs.
 *
 * npm runs this script before `npm start`, the tests and the benchmarks, and after `npm install`,
 * including when another project installs respd from git.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const FILES = [
  'package-lock.json',
  'rolldown.config.js',
  'scripts/bundle-plugins.mjs',
  'scripts/cache-code.mjs',
  'scripts/chunk-loader.cjs',
  'scripts/compile-kernels.mjs',
  'scripts/declarations.mjs',
  'scripts/source-maps.mjs',
  'tsconfig.json',
  'tsconfig.build.json',
];
/** Written after a successful build. Its mtime is the time at which that build started. */
const STAMP = 'build/.built';
const COMPILER = 'node_modules/typescript';

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
if (!isBuilt()) {
  if (existsSync(COMPILER)) {
    build();
  } else if (!existsSync('dist/main.js')) {
    console.error('respd is not built: that takes the development packages, too (`npm install`).');
    // `npm install --omit=dev` must not fail here: dist may be copied in afterwards.
    if (process.env['npm_lifecycle_event'] !== 'prepare') process.exitCode = 1;
  }
}

function isBuilt() {
  if (!existsSync(STAMP) || !existsSync('dist/main.js')) return false;
  const builtMs = statSync(STAMP).mtimeMs;
  // Directories are included because their mtime changes when a file is added or removed.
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
