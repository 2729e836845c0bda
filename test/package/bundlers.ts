/**
 * respd after the host has reset its modules, inside the output of bundlers, under Yarn PnP, and in processes
 * that restrict it. Most tests run every-feature.cjs.
 */
import { copyFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { folder, ROOT, run, TARBALL, write } from './project.js';
import { CHANGES, featuresAfter, installInto } from './upgraded.js';

const opened = new Opened();
const HOME = join(folder, 'bundlers');
const IMPORTS = `import * as respd from 'respd';\nimport everyFeature from './every-feature.cjs';\n`;
const REQUIRES = `const respd = require('respd');\nconst everyFeature = require('./every-feature.cjs');\n`;
const PRINT = 'everyFeature(respd).then(({ warnings }) => console.log(JSON.stringify(warnings)));';
const NO_WARNINGS = '[]\n';

/** Runs a bundle in a folder that has no node_modules. */
function runAlone(output: string, file: string): string {
  const alone = opened.folder();
  cpSync(join(HOME, output), alone, { recursive: true });
  return run('node', join(alone, file));
}

/** Runs CommonJS code that has `respd` and `everyFeature`. */
function runScript(code: string, ...nodeOptions: string[]): string {
  write('bundlers/script.cjs', REQUIRES + code);
  return run('node', ...nodeOptions, 'bundlers/script.cjs');
}

describe('bundlers and hosts:', () => {
  beforeAll(() => {
    write('bundlers/package.json', '{"private": true}');
    run('npm', 'install', '--prefix', 'bundlers', 'esbuild@0.28.2', '@yarnpkg/cli-dist@4.19.0');
    copyFileSync(join(ROOT, 'test/package/every-feature.cjs'), join(HOME, 'every-feature.cjs'));
    write('bundlers/import.mjs', IMPORTS + PRINT);
    write('bundlers/require.cjs', REQUIRES + PRINT);
  });

  test('a server survives jest.resetModules(), beside a second copy of respd', () => {
    write(
      'bundlers/reset.test.js',
      `${REQUIRES}test('reset', async () => {
        await everyFeature(respd, () => jest.resetModules());
        let second;
        jest.isolateModules(() => { second = require('respd'); });
        expect(second.createServer).not.toBe(respd.createServer);
        await Promise.all([respd, second].map((copy) => everyFeature(copy, () => jest.resetModules())));
      }, 120_000);`,
    );
    run('npx', 'jest', 'bundlers/reset');
  });

  test.each(CHANGES)('every feature works under Jest with the package %s', (change) => {
    const warnings = featuresAfter(change, installInto(opened.folder()));
    write(
      'bundlers/upgrade.test.js',
      `test('upgrade', async () => expect(await ${warnings}).toEqual([]), 120_000);`,
    );
    run('npx', 'jest', 'bundlers/upgrade');
  });

  test('a server survives vi.resetModules() and an emptied require.cache', () => {
    write(
      'bundlers/vitest/reset.test.mjs',
      `import { test, vi } from 'vitest';
      import { createRequire } from 'node:module';
      import * as respd from 'respd';
      const require = createRequire(import.meta.url);
      test('reset', () => require('../every-feature.cjs')(respd, () => {
        vi.resetModules();
        for (const file in require.cache) delete require.cache[file];
      }), 120_000);`,
    );
    run('npx', 'vitest', 'run', '--dir', 'bundlers/vitest');
  });

  test.each([
    ['import.mjs', 'esm', []],
    ['import.mjs', 'cjs', ['--minify']],
    ['require.cjs', 'esm', ['--minify']],
    ['require.cjs', 'cjs', []],
  ])('esbuild bundles %s as %s %j', (input, format, options) => {
    const file = format === 'esm' ? 'main.mjs' : 'main.cjs';
    const flags = ['--bundle', '--platform=node', `--format=${format}`, ...options];
    const esbuild = 'bundlers/node_modules/.bin/esbuild';
    run(esbuild, `bundlers/${input}`, ...flags, `--outfile=bundlers/esbuild/${file}`);
    expect(runAlone('esbuild', file)).toBe(NO_WARNINGS);
  });

  test('Vite bundles it for SSR, and runs it in the dev server', () => {
    write('bundlers/ssr.mjs', "export * from 'respd';");
    write(
      'bundlers/vite.mjs',
      `import { build, createServer } from 'vite';
      import everyFeature from './every-feature.cjs';
      const common = { root: 'bundlers', configFile: false, logLevel: 'error' };
      await build({ ...common, ssr: { noExternal: true }, build: { ssr: 'import.mjs', outDir: 'vite' } });
      const server = { middlewareMode: true, ws: false, watch: null };
      const vite = await createServer({ ...common, server, ssr: { noExternal: ['respd'] } });
      const respd = await vite.ssrLoadModule('/ssr.mjs');
      await vite.close();
      ${PRINT}`,
    );
    expect(run('node', 'bundlers/vite.mjs')).toBe(NO_WARNINGS);
    expect(runAlone('vite', 'import.mjs')).toBe(NO_WARNINGS);
  });

  test.each(['--turbopack', '--webpack'])('Next.js %s bundles it into a route handler', (flag) => {
    write('bundlers/next/package.json', '{"private": true}');
    const config = JSON.stringify({ turbopack: { root: folder } });
    write('bundlers/next/next.config.mjs', `export default ${config};`);
    // The build runs the handler of a static route, and stores the response.
    write(
      'bundlers/next/app/features/route.js',
      `${IMPORTS.replace('./', '../../../')}export const dynamic = 'force-static';
      export const GET = async () => Response.json((await everyFeature(respd)).warnings);`,
    );
    run(
      'env',
      'NEXT_TELEMETRY_DISABLED=1',
      'node_modules/.bin/next',
      'build',
      flag,
      'bundlers/next',
    );
    expect(readFileSync(join(HOME, 'next/.next/server/app/features.body'), 'utf8')).toBe('[]');
  });

  test('Yarn PnP runs it from a zip archive', () => {
    const project = opened.folder();
    for (const name of ['every-feature.cjs', 'import.mjs']) {
      copyFileSync(join(HOME, name), join(project, name));
    }
    writeFileSync(join(project, 'package.json'), '{"private": true}');
    // Otherwise Yarn takes a lock file in a parent directory for the project's.
    writeFileSync(join(project, 'yarn.lock'), '');
    const registry = run('npm', 'config', 'get', 'registry').trim();
    const settings = [
      `YARN_NPM_REGISTRY_SERVER=${registry}`,
      `YARN_UNSAFE_HTTP_WHITELIST=${new URL(registry).hostname}`,
      `YARN_GLOBAL_FOLDER=${join(project, 'global')}`,
      'YARN_ENABLE_TELEMETRY=0',
    ];
    const yarn = (...args: string[]) =>
      run('env', ...settings, join(HOME, 'node_modules/.bin/yarn'), '--cwd', project, ...args);
    yarn('add', `respd@file:${TARBALL}`);
    expect(readFileSync(join(project, '.pnp.cjs'), 'utf8')).toMatch(/respd-file.*\.zip/);
    expect(yarn('node', 'import.mjs')).toBe(NO_WARNINGS);
  });

  test('snapshots are written in the process if no worker can be started', () => {
    const warnings = runScript(`process.execPath += '-missing'; ${PRINT}`);
    expect(warnings).toContain("Can't start a snapshot worker: No such file or directory");
  });

  test('every feature works under --frozen-intrinsics', () => {
    expect(runScript(PRINT, '--frozen-intrinsics')).toBe(NO_WARNINGS);
  });

  test('scripts, functions and files with functions name --disallow-code-generation-from-strings', () => {
    const flag = '--disallow-code-generation-from-strings';
    const options = JSON.stringify({ dir: opened.folder(), save: '3600 1' });
    const connect = `respd.createServer(${options}).then(async (server) => {
      const redis = new (require('ioredis'))(server.url);
      const library = "#!lua name=lib\\nredis.register_function('f', function() end)";
      for (const command of [['EVAL', 'return 1', 0], ['FUNCTION', 'LOAD', library], ['SAVE']]) {
        console.log(await redis.call(...command).catch((error) => error.message));
      }
      process.exit();
    }, (error) => console.log(error instanceof respd.LoadError, error.message));`;
    const named = expect.stringContaining(flag);
    expect(runScript(connect, flag).split('\n')).toEqual([named, named, 'OK', '']);
    expect(runScript(connect)).toBe('1\nlib\nOK\n');
    expect(runScript(connect, flag)).toMatch(
      new RegExp(`^true (?!.*damaged).*Can't load the functions in .*${flag}`),
    );
  });
});
