/** Checks a checkout of another project, so that a figure always comes from the same tests or workloads. */
import { spawnSync } from 'node:child_process';

/**
 * Throws unless the checkout is at the commit, with no changes in the folder that will be read.
 * @param {string} path
 * @param {string} commit the full hash
 * @param {string} folder relative to `path`
 */
export function verifyCheckout(path, commit, folder) {
  /** @param {string[]} args */
  const git = (...args) => {
    const run = spawnSync('git', ['-C', path, ...args], { encoding: 'utf8' });
    if (run.status !== 0) throw new Error(`git cannot read ${path}: ${run.error ?? run.stderr}`);
    return run.stdout.trim();
  };
  const head = git('rev-parse', 'HEAD');
  if (head !== commit) throw new Error(`${path} is at ${head}. Check out ${commit}.`);
  const changes = git('status', '--porcelain', '--', folder);
  if (changes !== '') throw new Error(`${path} has local changes:\n${changes}`);
}
