/**
 * The projects of `examples`, as a user runs a copy: on Node.js 26 with the versions that they name, and
 * on the newest Node.js with the newest dependencies. Those also run the first examples of docs/testing.md.
 */
import { cpSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { ROOT } from '../package/packed.js';
import { debianPython, programInPath } from '../support/programs.js';
import { lacks } from '../support/requirements.js';
import { execFileSync } from '../support/run-sync.js';
import * as dev from './dev-scripts.js';
import { installNode, installPython, Project, type Versions } from './project.js';
import * as shuffles from './shuffles.js';

interface Example {
  readonly name: string;
  readonly shuffle: shuffles.Shuffle;
  readonly checkDev?: dev.DevCheck;
  readonly isPython?: boolean;
  /** The packages that stay at the example's versions. */
  readonly keeps?: string[];
}

const EXAMPLES: Example[] = [
  { name: 'bullmq-worker', shuffle: shuffles.jest, checkDev: dev.deliversWebhook },
  { name: 'express-sessions', shuffle: shuffles.vitest, checkDev: dev.keepsCart },
  { name: 'flask-links', shuffle: shuffles.pytest, checkDev: dev.shortensLink, isPython: true },
  { name: 'json-search', shuffle: shuffles.nodeTest, checkDev: dev.searchesSeed },
  // ts-jest does not support TypeScript 7.
  { name: 'nestjs-cache', shuffle: shuffles.jest, checkDev: dev.servesRate, keeps: ['typescript'] },
  { name: 'failover', shuffle: shuffles.nodeTest },
];
const FIRST_SEED = Number(process.env.TEST_SEED ?? 1);
const SEEDS = [FIRST_SEED, FIRST_SEED + 1];
/** What running an example in the clone leaves behind. */
const LEFTOVERS = ['node_modules', 'package-lock.json', '.respd', '.venv', 'dist'];
const LINUX = { isMet: process.platform === 'linux', needs: 'Linux, for its builds of Node.js' };
const PYTHON_NEEDS = {
  pinned: ['flask', 'pytest', 'redis'].map(debianPython),
  newest: [programInPath('micromamba')],
};

function copyExample(name: string, { folder }: Project): void {
  const filter = (path: string) => !LEFTOVERS.includes(basename(path));
  cpSync(join(ROOT, 'examples', name), folder, { recursive: true, filter });
}

function testExample(
  versions: Versions,
  { name, shuffle, checkDev, isPython, keeps }: Example,
): void {
  let project: Project;

  beforeAll(() => {
    if (isPython) installPython(versions);
    project = new Project(versions, name);
    copyExample(name, project);
    project.install(keeps);
  });

  test('passes its tests', () => void project.run('npm', 'test'));

  test(`passes them in the orders of the seeds ${SEEDS.join(' and ')}`, () => {
    const [first, second] = SEEDS.map((seed) => shuffle(project, seed));
    expect(first.length).toBeGreaterThanOrEqual(5);
    expect(second.toSorted()).toEqual(first.toSorted());
    expect(second, 'the order did not change; try another TEST_SEED').not.toEqual(first);
  });

  if (checkDev) test('works under `npm run dev`', () => checkDev(project));
}

function testManual(): void {
  const page = readFileSync(join(ROOT, 'docs/testing.md'), 'utf8');
  const files = [...page.matchAll(/<!-- file: (\S+) -->\n```js\n(.*?)```/gs)];
  let project: Project;

  beforeAll(() => {
    project = new Project('newest', 'manual');
    const dependencies = { ioredis: '*', redis: '*', vitest: '*' };
    project.write('package.json', JSON.stringify({ type: 'module', dependencies }));
    project.install();
  });

  test('the setups for vitest and node:test pass', () => {
    for (const [, name, text] of files) project.write(name, text);
    const { length } = files.filter(([, name]) => name.includes('.test.'));
    expect(length).toBeGreaterThan(1);
    expect(project.run('npx', 'vitest', 'run')).toContain(`Test Files  ${length} passed`);
    const [command] = /^respd run .*/m.exec(page)!;
    expect(project.run('npx', '-c', command)).toMatch(/ pass [1-9]/);
  });
}

test('each example is tested here, and is in the index', () => {
  const names = EXAMPLES.map(({ name }) => name);
  const entries = readdirSync(join(ROOT, 'examples'), { withFileTypes: true });
  expect(entries.filter((entry) => entry.isDirectory()).map(({ name }) => name)).toEqual(
    names.toSorted(),
  );
  const index = readFileSync(join(ROOT, 'examples/README.md'), 'utf8');
  expect(names.filter((name) => !index.includes(`](${name})`))).toEqual([]);
});

test('in a clone, an example installs a copy of its respd', () => {
  const project = new Project('pinned', 'in-clone');
  copyExample('json-search', project);
  project.write('package.json', project.read('package.json').replace('file:../..', `file:${ROOT}`));
  // On the suite's own Node.js, because npm would build the clone again for another.
  execFileSync('sh', ['-c', 'npm install && npm test'], { cwd: project.folder, stdio: 'pipe' });
  expect(lstatSync(join(project.folder, 'node_modules/respd')).isDirectory()).toBe(true);
});

describe.skipIf(lacks(LINUX)).each<Versions>(['pinned', 'newest'])(
  'with the %s versions',
  (versions) => {
    beforeAll(() => installNode(versions));

    for (const example of EXAMPLES) {
      const needs = example.isPython ? PYTHON_NEEDS[versions] : [];
      describe.skipIf(lacks(...needs))(example.name, () => testExample(versions, example));
    }
    if (versions === 'newest') describe('docs/testing.md', testManual);
  },
);
