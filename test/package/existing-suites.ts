/**
 * The runner setups in projects that have their own `.env`, setup files and settings. A second respd stands for the
 * developer's own Redis.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { type SpawnedServer, spawnServer } from '../../src/index.js';
import { folder, ROOT, write } from './project.js';
import { runIn, runTests, writeTest } from './runner-projects.js';

const FLUSHING = `
test('flushes', async () => {
  const redis = new Redis(process.env.REDIS_URL);
  await redis.flushdb();
  await redis.quit();
}, 60_000);`;
const OWN_SERVER = `
test('has the variables of the server', () => {
  const { REDIS_PASSWORD, REDIS_PORT, REDIS_URL } = process.env;
  deepStrictEqual([REDIS_URL, REDIS_PORT, REDIS_PASSWORD], [server.url, String(server.port), undefined]);
});`;
const OVERRIDE = "require('dotenv').config({ override: true, quiet: true });";
const RUNNERS = [
  ['vitest', 'mjs'],
  ['jest', 'cjs'],
] as const;

let developers: SpawnedServer;
beforeAll(async () => {
  developers = await spawnServer({ data: { precious: 1 }, requirepass: 'dev-secret' });
});
beforeEach(() => developers.reset());
afterAll(() => developers.close());

function writeEnv(root: string, name = 'REDIS'): void {
  const { port, url } = developers;
  write(
    `runners/${root}/.env`,
    `${name}_URL=${url}\n${name}_PORT=${port}\n${name}_PASSWORD=dev-secret\n`,
  );
}

function warningsOf(output: string): string[] {
  expect(output).not.toContain('dev-secret');
  return output.match(/\[RESPD_\w+\] Warning: .*/g) ?? [];
}

describe("respd's address wins over", () => {
  const env = "env: (await import('vite')).loadEnv('test', import.meta.dirname, '')";
  const globalSetup = "globalSetup: 'respd/vitest'";
  const project = (settings: string) => `projects: [{ test: { globals: true, ${settings} } }]`;

  test.each([
    ['env', `${globalSetup}, ${env}`],
    ['env-threads', `${globalSetup}, ${env}, pool: 'threads'`],
    ['env-vm', `${globalSetup}, ${env}, pool: 'vmThreads'`],
    ['env-jsdom', `${globalSetup}, ${env}, environment: 'jsdom'`],
    ['env-of-project', `${globalSetup}, ${project(env)}`],
    ['env-of-root', `${env}, ${project(globalSetup)}`],
    ['other-global-setup', `globalSetup: ['respd/vitest', './load.mjs']`],
  ])("vitest's %s", async (name, settings) => {
    writeEnv(`vitest-${name}`);
    write(
      `runners/vitest-${name}/load.mjs`,
      "import { config } from 'dotenv';\nexport default () => void config({ override: true, quiet: true });",
    );
    expect(warningsOf(runTests('vitest', name, settings, OWN_SERVER + FLUSHING))).toEqual([]);
    expect(await developers.keys()).toEqual(['precious']);
  });

  test("another vitest project's password", () => {
    const other = `{ test: { name: 'b', globals: true, include: ['b.mjs'], ${globalSetup}, provide: { respd: { requirepass: 'b' } } } }`;
    write('runners/vitest-passwords/b.mjs', "test('b', () => {});");
    const settings = `projects: [{ test: { name: 'a', globals: true, ${globalSetup} } }, ${other}]`;
    expect(runTests('vitest', 'passwords', settings, OWN_SERVER)).toContain('2 passed');
  });

  test("Next.js's loading of .env", async () => {
    writeEnv('jest-next');
    write('runners/jest-next/load.cjs', "require('@next/env').loadEnvConfig(__dirname);");
    const settings = "globalSetup: 'respd/jest', setupFiles: ['./load.cjs']";
    expect(warningsOf(runTests('jest', 'next', settings, FLUSHING))).toEqual([]);
    expect(await developers.keys()).toEqual(['precious']);
  });
});

test("vitest keeps the project's password for an ACL user", () => {
  const settings = `globalSetup: 'respd/vitest', env: { REDIS_PASSWORD: 'pw' }, provide: { respd: { user: 'ann on >pw ~* +@all' } }`;
  const code = "test('password', () => deepStrictEqual(process.env.REDIS_PASSWORD, 'pw'));";
  runTests('vitest', 'acl', settings, code);
});

describe.each(RUNNERS)('under %s', (runner, extension) => {
  const globalSetup = `globalSetup: 'respd/${runner}'`;
  const isolate = runner === 'jest' ? 'respd/jest/isolate' : 'respd/isolate';
  const load = (file: string) =>
    runner === 'jest' ? `const app = require('./${file}');` : `import app from './${file}';`;

  /** Runs three test files. */
  function warningsIn(name: string, settings: string, code: string): string[] {
    for (const file of ['b', 'c']) writeTest(`${runner}-${name}/${file}.test.${extension}`, code);
    const output = runTests(runner, name, `${globalSetup}, ${settings}`, code);
    expect(output).toContain('3 passed');
    return warningsOf(output);
  }

  test.each([
    ['setup', "setupFiles: ['./load.cjs']", ''],
    ['module', '', load('load.cjs')],
  ])('one warning names a variable that a %s has overwritten', (name, settings, head) => {
    writeEnv(`${runner}-override-${name}`);
    write(`runners/${runner}-override-${name}/load.cjs`, OVERRIDE);
    expect(warningsIn(`override-${name}`, settings, head + FLUSHING)).toEqual([
      expect.stringMatching(`127.0.0.1:${developers.port}, .* REDIS_URL was overwritten`),
    ]);
  });

  test('one warning names a variable that respd does not set', () => {
    writeEnv(`${runner}-cache`, 'CACHE');
    write(`runners/${runner}-cache/load.cjs`, OVERRIDE);
    const code = FLUSHING.replace('REDIS_URL', 'CACHE_URL');
    expect(warningsIn('cache', "setupFiles: ['./load.cjs']", code)).toEqual([
      expect.stringContaining('That address is in CACHE_URL'),
    ]);
  });

  test('one warning names the default address, unless it is redirected', () => {
    const code = `test('connects', () => new Promise((done) => {
      const socket = new Socket().on('error', done).connect(6379, () => done(socket.destroy()));
    }));`;
    expect(warningsIn('default', '', code)).toEqual([
      expect.stringMatching(/localhost:6379, .* 'respd\/redirect'/),
    ]);
    expect(warningsIn('default', "setupFiles: ['respd/redirect']", code)).toEqual([]);
  });

  test('a run without Redis gets no warning', () => {
    writeEnv(`${runner}-unused`);
    write(`runners/${runner}-unused/load.cjs`, OVERRIDE);
    expect(warningsIn('unused', "setupFiles: ['./load.cjs']", "test('a', () => {});")).toEqual([]);
  });

  test.each([
    ['assigned', (url) => `process.env.REDIS_URL = '${url}';`],
    ['replaced', (url) => `process.env = { ...process.env, REDIS_URL: '${url}' };`],
    ...(runner === 'vitest' ? [['stubbed', (url) => `vi.stubEnv('REDIS_URL', '${url}');`]] : []),
  ])('a test that has %s the variable gets no warning', (name, stub) => {
    expect(warningsIn(name, '', `\n${stub(developers.url)}${FLUSHING}`)).toEqual([]);
  });

  describe.each([
    [
      'client',
      "const redis = new Redis(process.env.REDIS_URL); redis.on('connect', () => redis.stream.unref()); exports.ping = () => redis.ping();",
    ],
    [
      'address',
      "const { REDIS_URL } = process.env; exports.ping = async () => { const redis = new Redis(REDIS_URL, { retryStrategy: null }).on('error', () => {}); await redis.ping().catch(() => {}); redis.disconnect(); };",
    ],
  ])('with the %s in a module', (kind, app) => {
    const code = `\n${load('app.cjs')} test('uses it', async () => { await server.reset(); await app.ping(); }, 60_000);`;
    function warningsWith(name: string, settings: string): string[] {
      const root = `runners/${runner}-${kind}-${name}`;
      write(`${root}/app.cjs`, `const { Redis } = require('ioredis'); ${app}`);
      write(`${root}/setup.${extension}`, load('app.cjs'));
      return warningsIn(`${kind}-${name}`, settings, code);
    }

    test("one warning names a setup file that precedes respd's, and its cure works", () => {
      expect(warningsWith('order', `setupFiles: ['./setup.${extension}', '${isolate}']`)).toEqual([
        expect.stringContaining("List respd's setup file before all others"),
      ]);
      expect(warningsWith('order', `setupFiles: ['${isolate}', './setup.${extension}']`)).toEqual(
        [],
      );
    });

    test.runIf(runner === 'vitest')(
      'one warning names `isolate: false`, and its cure works',
      () => {
        const settings = (file: string) => `isolate: false, maxWorkers: 1, setupFiles: ['${file}']`;
        expect(warningsWith('shared', settings('respd/isolate'))).toEqual([
          expect.stringMatching(/isolate: false.*'respd\/vitest\/worker'/),
        ]);
        expect(warningsWith('shared', settings('respd/vitest/worker'))).toEqual([]);
      },
    );
  });

  test('watch mode loads a data file again after an edit', async () => {
    const root = `runners/${runner}-watch`;
    const options = "{ respd: { dataFile: 'seed.redis' } }";
    const settings = `${globalSetup}, ${runner === 'jest' ? 'testEnvironmentOptions' : 'provide'}: ${options}`;
    const code = (run: number) =>
      `\ntest('a', async () => console.log('run ${run} has', await server.call('GET', 'plan')));`;
    write(`${root}/seed.redis`, 'SET plan old');
    runTests(runner, 'watch', settings, code(1));
    const child = spawn(
      join(folder, 'node_modules/.bin', runner),
      [runner === 'jest' ? '--watchAll' : '--watch'],
      { cwd: join(folder, root), env: { PATH: process.env.PATH, NO_COLOR: '1' } },
    );
    onTestFinished(async () => {
      child.kill();
      await once(child, 'exit');
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (data) => (output += data));
    await expect.poll(() => output).toMatch(/run 1 has old.*(Ran all|Waiting for)/s);
    write(`${root}/seed.redis`, 'SET plan new');
    writeTest(`${runner}-watch/a.test.${extension}`, code(2));
    await expect.poll(() => output).toMatch(/run 2 has \w+/);
    expect(output).toContain('run 2 has new');
  });
});

describe("a project's own global setup for Jest", () => {
  test('can call respd/jest without arguments', () => {
    write('runners/jest-own/global.cjs', "module.exports = () => require('respd/jest')();");
    runTests('jest', 'own', "globalSetup: './global.cjs'", OWN_SERVER);
  });

  test('passes on the options, as the guide shows', () => {
    const page = readFileSync(join(ROOT, 'docs/existing-suites.md'), 'utf8');
    write(
      'runners/jest-guide/global.cjs',
      /```js\n\/\/ Jest's global setup\n(.*?)```/s.exec(page)![1],
    );
    const settings = `globalSetup: './global.cjs', testEnvironmentOptions: { respd: { data: { a: 1 } } }`;
    const code = "test('options', async () => deepStrictEqual(await server.keys(), ['a']));";
    runTests('jest', 'guide', settings, code);
  });

  test('and its teardown may use the first server', () => {
    write(
      'runners/jest-teardown/end.cjs',
      "module.exports = () => new (require('ioredis'))(process.env.REDIS_URL).quit();",
    );
    const settings = `globalSetup: 'respd/jest', setupFiles: ['respd/jest/isolate'], globalTeardown: './end.cjs'`;
    expect(warningsOf(runTests('jest', 'teardown', settings, FLUSHING))).toEqual([]);
  });
});

test.each(['automock', 'detectLeaks'])("respd/jest suits Jest's %s", (option) => {
  const settings = `globalSetup: 'respd/jest', ${option}: true`;
  expect(runTests('jest', option, settings, "test('a', () => {});")).toContain('1 passed');
});

test('under node:test and respd run, one warning names an overwritten variable', () => {
  writeEnv('node-override');
  write('runners/node-override/load.cjs', OVERRIDE);
  for (const name of ['a', 'b'])
    writeTest(
      `node-override/${name}.mjs`,
      `\nimport { test } from 'node:test'; import './load.cjs';${FLUSHING}`,
    );
  const output = runIn(
    'node-override',
    'respd run -- node --import respd/isolate --test a.mjs b.mjs 2>&1',
  );
  expect(warningsOf(output)).toEqual([expect.stringContaining('REDIS_URL was overwritten')]);
});
