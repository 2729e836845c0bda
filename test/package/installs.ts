/** Each way to install respd ends with working programs, or with a message that gives a way that works. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { lacks } from '../support/requirements.js';
import { folder, ROOT, run, TARBALL, write } from './project.js';

const CLONE = { isMet: existsSync(join(ROOT, '.git')), needs: 'a git clone of respd' };
const HELP = /Build a tarball and install that instead/;
const SERVE = `require('respd').createServer().then(async (server) => {
  console.log(await server.call('SET', 'a', 'b'), await server.call('GET', 'a'));
  await server.close();
});`;

/** Runs a shell command in a new project, with the package managers in its PATH. */
function inProject(name: string, command: string): string {
  write(`installs/${name}/package.json`, '{"private": true}');
  write(`installs/${name}/serve.cjs`, SERVE);
  const path = `PATH='${folder}/managers/node_modules/.bin':$PATH`;
  return run('sh', '-ec', `${path}; cd installs/${name}; ${command}`);
}

beforeAll(() => {
  write('managers/package.json', '{"private": true}');
  const managers = ['pnpm@12.30.1', '@yarnpkg/cli-dist@4.19.0', 'bun@1.5.0'];
  run('npm', 'install', '--prefix', 'managers', ...managers);
});

test.each([
  ['pnpm', 'pnpm add', 'node'],
  ['yarn', 'touch yarn.lock; yarn add', 'yarn node'],
  ['bun', 'bun add', 'node'],
])('installing the tarball with %s gives the programs and the library', (manager, add, node) => {
  const command = `${add} '${TARBALL}' >&2; ${manager} respd --version; ${node} serve.cjs`;
  expect(inProject(manager, command)).toMatch(/respd.*\nOK b\n$/);
});

describe.skipIf(lacks(CLONE))('installing from git', () => {
  const url = `'git+file://${folder}/installs/respd.git'`;
  beforeAll(() => void run('git', 'clone', '--quiet', '--bare', ROOT, 'installs/respd.git'));

  test('with npm builds the package', () => {
    const command = `npm install --allow-git=root ${url} >&2; node serve.cjs`;
    expect(inProject('npm-git', command)).toBe('OK b\n');
  });

  test.each([
    ['npm-global', `npx --yes npm@11.19.1 install --global --prefix prefix ${url}`],
    ['bun-trusted', `bun add --trust ${url}`],
    ['bun-untrusted', `bun add ${url}; node_modules/.bin/respd --version`],
  ])('without a build (%s) says what to do', (name, command) => {
    expect(() => inProject(name, command)).toThrow(HELP);
  });
});
