/** For each test runner: runs a project's `npm test` in an order chosen by a seed, and lists its tests as they run. */
import { hash } from 'node:crypto';
import type { Project } from './project.js';

export type Shuffle = (project: Project, seed: number) => string[];

function shuffled(names: string[], seed: number): string[] {
  const rank = (name: string) => hash('sha1', `${seed} ${name}`, 'buffer').readUInt32BE();
  return names.toSorted((a, b) => rank(a) - rank(b));
}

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

export const nodeTest: Shuffle = (project, seed) =>
  npmTest(project, ['--test-reporter=tap', `--test-random-seed=${seed}`], /(?<=^ok \d+ - ).*/gm);

/** pytest has no shuffle without a plugin, but keeps the order of its arguments. */
export const pytest: Shuffle = (project, seed) => {
  const ids = project.run('python3', '-m', 'pytest', '--collect-only', '-q').match(/^\S+::\S+/gm);
  return npmTest(project, ['--verbose', ...shuffled(ids, seed)], /^\S+::\S+(?= PASSED)/gm);
};
