/** The earlier releases that CHANGELOG.md names, and copies of their files from git history. */
import { mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { isAtLeast } from '../../src/platform/version.js';
import { execFileSync } from '../support/run-sync.js';

/** From this release on, the manual's examples and the tests of the package have today's form. */
const OLDEST = '0.5.0';
const HEADING = /^## (\S+)\n\nCommit `(\w+)`/gm;

export const RELEASES = [...readFileSync('CHANGELOG.md', 'utf8').matchAll(HEADING)]
  .map(([, version, commit]) => ({ version, commit }))
  .filter(({ version }) => isAtLeast(version, OLDEST));

/** Gives the current suite a folder with the files of a commit, and today's node_modules. */
export function checkout(commit: string): (...path: string[]) => string {
  let folder: string;
  beforeAll(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'respd-release-')));
    const archive = join(folder, 'files.tar');
    execFileSync('git', ['archive', '--output', archive, commit]);
    execFileSync('tar', ['-xf', archive, '-C', folder]);
    symlinkSync(resolve('node_modules'), join(folder, 'node_modules'));
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return (...path) => join(folder, ...path);
}
