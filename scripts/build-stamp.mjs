/** Records the inputs and outputs of the last successful build, and tells from them whether it is current. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listFolder } from './project-files.mjs';

const INPUT_FOLDERS = ['src', 'scripts'];
const INPUT_FILES = [
  'package.json',
  'package-lock.json',
  'rolldown.config.js',
  'tsconfig.json',
  'tsconfig.build.json',
];
const OUTPUT_FOLDERS = ['build', 'dist'];
const STAMP = 'build/.built';

/**
 * Whether no input has changed since the last build, and none of its outputs is missing.
 * @param {string} root the project's folder
 */
export function isBuilt(root = '.') {
  let stamp;
  try {
    stamp = JSON.parse(readFileSync(join(root, STAMP), 'utf8'));
  } catch {
    return false;
  }
  return (
    stamp.inputs === digestOfInputs(root) &&
    stamp.outputs.every((path) => existsSync(join(root, path)))
  );
}

/**
 * Runs `build`, and stamps its result if it returns.
 * @param {() => void} build
 * @param {string} root the project's folder
 */
export function stamped(build, root = '.') {
  const inputs = digestOfInputs(root);
  rmSync(join(root, STAMP), { force: true });
  build();
  const outputs = contentsOf(root, OUTPUT_FOLDERS);
  writeFileSync(join(root, STAMP), JSON.stringify({ inputs, outputs }));
}

/**
 * Covers the name, size and mtime of each input, and the Node.js version, because dist holds a V8 code cache.
 * @param {string} root
 */
function digestOfInputs(root) {
  const hash = createHash('sha256').update(process.version);
  for (const path of [...contentsOf(root, INPUT_FOLDERS), ...INPUT_FILES]) {
    const stats = statSync(join(root, path), { throwIfNoEntry: false });
    if (stats?.isFile()) hash.update(`\n${path} ${stats.size} ${stats.mtimeMs}`);
  }
  return hash.digest('hex');
}

/** @param {string} root @param {string[]} folders */
function contentsOf(root, folders) {
  return folders
    .flatMap((folder) =>
      listFolder(join(root, folder), { recursive: true }).map((name) => join(folder, name)),
    )
    .sort();
}
