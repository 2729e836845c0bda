/** For each test runner: runs a project's `npm test` in an order chosen by a seed, and lists its tests as they run. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '../package/packed.js';
import type { Project } from './project.js';
import { shuffled } from './shuffled.mjs';

export type Shuffle = (project: Project, seed: number) => string[];

const PRELOAD = pathToFileURL(join(ROOT, 'test/examples/shuffle-node-test.mjs'));

/** @returns the titles of the passed tests, which `passed` matches */
function npmTest(project: Project, args: string[], passed: RegExp): string[] {
  return project.run('npm', 'test', '--', ...args).match(passed) ?? [];
}

export const vitest: Shuffle = (project, seed) =>
  npmTest(
    project,
    ['--reporter=verbose', '--sequence.shuffle', `--sequence.seed=${seed}`],
    /(?<=✓ \S+ > ).*(?= \d+ms$)/gm,
  );

export const jest: Shuffle = (project, seed) =>
  npmTest(
    project,
    ['--verbose', '--randomize', `--seed=${seed}`],
    /(?<=✓ ).*?(?=( \(\d+ ms\))?$)/gm,
  );

export const nodeTest: Shuffle = (project, seed) => {
  const order = project.run('node', '--help').includes('--test-random-seed')
    ? `--test-random-seed=${seed}`
    : `--import=${PRELOAD}?seed=${seed}`;
  return npmTest(project, ['--test-reporter=tap', order], /(?<=^ok \d+ - ).*/gm);
};

/** pytest has no shuffle without a plugin, but keeps the order of its arguments. */
export const pytest: Shuffle = (project, seed) => {
  const ids = project.run('python3', '-m', 'pytest', '--collect-only', '-q').match(/^\S+::\S+/gm);
  return npmTest(project, ['--verbose', ...shuffled(ids, seed)], /^\S+::\S+(?= PASSED)/gm);
};
