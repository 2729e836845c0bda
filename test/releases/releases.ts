/** The earlier releases that the tests cover, and a folder with the files of each. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { extractCommit, namedReleases } from '../../bench/lib/releases.mjs';
import { isAtLeast } from '../../src/platform/version.js';

/** From this release on, the manual's examples and the tests of the package have today's form. */
const OLDEST = '0.5.0';

export const RELEASES = namedReleases().filter(({ version }) => isAtLeast(version, OLDEST));

/** Gives the current suite a folder with the files of a commit, and its packages. */
export function checkout(commit: string): (...path: string[]) => string {
  let folder: string;
  beforeAll(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'respd-release-')));
    extractCommit(commit, folder);
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return (...path) => join(folder, ...path);
}
