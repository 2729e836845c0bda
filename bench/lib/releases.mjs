/** The releases that CHANGELOG.md names, and copies of their files from git history. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const HEADING = /^## (\S+)\n\nCommit `(\w+)`/gm;
const TIMEOUT_MS = 300_000;

/** @returns {{ version: string, commit: string }[]} the newest first */
export function namedReleases() {
  const headings = readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8').matchAll(HEADING);
  return [...headings].map(([, version, commit]) => ({ version, commit }));
}

/**
 * Fills an empty folder with the files of a commit, and the packages of its own lock file.
 * @param {string} commit @param {string} folder an absolute path
 */
export function extractCommit(commit, folder) {
  const archive = join(folder, 'files.tar');
  const options = { cwd: ROOT, timeout: TIMEOUT_MS };
  execFileSync('git', ['archive', '--output', archive, commit], options);
  execFileSync('tar', ['-xf', archive, '-C', folder], options);
  const install = ['ci', '--ignore-scripts', '--prefer-offline', '--prefix', folder];
  execFileSync('npm', install, { ...options, stdio: 'pipe' });
}
