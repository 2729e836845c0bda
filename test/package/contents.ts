/** What the tarball holds: a valid manifest, types for every resolution mode, and pages whose links work. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { folder, ROOT, run, TARBALL, write } from './project.js';

/** These await at their top level, or are loaded by vitest, so nothing can `require` them. */
const ES_MODULES = ['vitest', 'vitest/worker', 'node-test', 'isolate'];

test('publint and attw find no problem', () => {
  write('lint/package.json', '{"private": true}');
  run('npm', 'install', '--prefix', 'lint', 'publint@0.3.25', '@arethetypeswrong/cli@0.18.5');
  const bin = 'lint/node_modules/.bin';
  expect(run(`${bin}/publint`, 'run', TARBALL, '--strict', '--level', 'warning')).toContain(
    'All good',
  );
  for (const options of [
    ['--exclude-entrypoints', ...ES_MODULES],
    ['--entrypoints', ...ES_MODULES, '--ignore-rules', 'cjs-resolves-to-esm'],
  ])
    expect(run(`${bin}/attw`, TARBALL, ...options)).toContain('No problems found');
});

test('each bundled package has its permission notice', () => {
  const text = readFileSync(join(folder, 'node_modules/respd/dist/LICENSES.txt'), 'utf8');
  const sections = text.split(/^# (?=\S+ \d)/m).slice(1);
  expect(sections.length).toBeGreaterThan(20);
  expect(sections.filter((section) => !/Permission|Apache License/.test(section))).toEqual([]);
});

test('the package has no install script, and the clone keeps `prepare`', () => {
  const installScripts = (root: string) =>
    Object.keys(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).scripts).filter(
      (name) => /^(pre|post)?(install|prepare)$/.test(name),
    );
  expect(installScripts(join(folder, 'node_modules/respd'))).toEqual([]);
  expect(installScripts(ROOT)).toEqual(['prepare']);
});

test('the entry points have types under `moduleResolution: node`, which ts-jest uses', () => {
  write(
    'node10/main.ts',
    `import { createServer } from 'respd';
    import { server } from 'respd/test';
    import { respd } from 'respd/vite';
    export const used = [createServer, server.reset, respd().name];`,
  );
  const compilerOptions = {
    module: 'commonjs',
    moduleResolution: 'node',
    target: 'es2022',
    strict: true,
    types: [],
    noEmit: true,
  };
  write('node10/tsconfig.json', JSON.stringify({ compilerOptions }));
  expect(run('npx', 'tsc', '-p', 'node10')).toBe('');
});

test('the packaged pages link only to packaged files', () => {
  const root = join(folder, 'node_modules/respd');
  const links = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((page) => page.endsWith('.md') && !page.startsWith('node_modules'))
    .flatMap((page) => {
      const found = readFileSync(join(root, page), 'utf8').matchAll(/\]\(([\w./-]+)[#)]/g);
      return [...found].map(([, target]) => ({ page, target: join(dirname(page), target) }));
    });
  expect(links.length).toBeGreaterThan(100);
  expect(links.filter(({ target }) => !existsSync(join(root, target)))).toEqual([]);
});
