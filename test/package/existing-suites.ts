/**
 * The runner setups in projects that have their own `.env`, setup files and settings. A second respd stands for the
 * developer's own Redis.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { type SpawnedServer, spawnServer } from '../../src/index.js';
import { freePort } from '../support/ports.js';
import { folder, ROOT, run, TARBALL, write } from './project.js';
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
    ['env-undefined', `${globalSetup}, env: { REDIS_URL: undefined }`],
    ['env-of-other-run', `${globalSetup}, env: { RESPD_TEST_SERVER: '{}' }`],
  ])("vitest's %s", async (name, settings) => {
    writeEnv(`vitest-${name}`);
    expect(warningsOf(runTests('vitest', name, settings, OWN_SERVER + FLUSHING))).toEqual([]);
    expect(await developers.keys()).toEqual(['precious']);
  });

  test('the address that a later global setup loads, whose password remains as in 0.9.0', async () => {
    writeEnv('vitest-other-global-setup');
    write(
      'runners/vitest-other-global-setup/load.mjs',
      "import { config } from 'dotenv';\nexport default () => void config({ override: true, quiet: true });",
    );
    const settings = "globalSetup: ['respd/vitest', './load.mjs']";
    const code = OWN_SERVER.replace('undefined', "'dev-secret'") + FLUSHING;
    expect(warningsOf(runTests('vitest', 'other-global-setup', settings, code))).toEqual([]);
    expect(await developers.keys()).toEqual(['precious']);
  });

  test('the env of vitest 2, which passes its context as JSON', () => {
    writeEnv('vitest-2');
    write('runners/vitest-2/package.json', '{}');
    run('npm', 'install', '--prefix', 'runners/vitest-2', 'vitest@2.1.9', TARBALL);
    const settings = `globals: true, ${globalSetup}, ${env}`;
    write('runners/vitest-2/vitest.config.mjs', `export default { test: { ${settings} } };`);
    writeTest('vitest-2/a.test.mjs', OWN_SERVER);
    expect(runIn('vitest-2', 'node_modules/.bin/vitest run')).toContain('1 passed');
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

test.each([
  ['pw', "REDIS_PORT: '6379'", "{ user: 'ann on >pw ~* +@all' }"],
  ['', "REDIS_PORT: '6379'", '{}'],
  ['required', "REDIS_HOST: 'localhost'", '{}'],
])('vitest keeps the password %j beside %s, with the options %s', (password, other, options) => {
  const settings = `globalSetup: 'respd/vitest', env: { REDIS_PASSWORD: '${password}', ${other} }, provide: { respd: ${options} }`;
  const code = `test('password', () => deepStrictEqual(process.env.REDIS_PASSWORD, '${password}'));`;
  runTests('vitest', 'acl', settings, code);
});

describe("an address in vitest's `env` that leads to respd keeps its database and password", () => {
  const env = (url: string) => `env: { REDIS_URL: '${url}', REDIS_PASSWORD: 'required' }`;
  const globalSetup = "globalSetup: 'respd/vitest'";
  const redirected = `setupFiles: ['respd/redirect'], ${env('redis://localhost:6379/1')}`;
  // A child process has no redirect, so the URL itself must name respd's port.
  const code = `
test('uses database 1', async () => {
  const { REDIS_PASSWORD, REDIS_URL } = process.env;
  deepStrictEqual([REDIS_URL, REDIS_PASSWORD], ['redis://127.0.0.1:' + server.port + '/1', 'required']);
  const redis = new Redis(REDIS_URL);
  await redis.set('a', '1');
  await redis.quit();
  deepStrictEqual(await server.keys('*', 1), ['a']);
}, 60_000);`;

  test.each([
    ['listed', redirected],
    ['imported', redirected.replace('respd/redirect', './setup.mjs')],
    [
      'in-one-project',
      `projects: [{ test: { name: 'a', globals: true, ${redirected} } }, { test: { name: 'b', include: [] } }]`,
    ],
  ])('with a redirect that is %s', (name, settings) => {
    write(`runners/vitest-${name}/setup.mjs`, "import 'respd/redirect';");
    expect(warningsOf(runTests('vitest', name, `${globalSetup}, ${settings}`, code))).toEqual([]);
  });

  test('with a fixed port', async () => {
    const port = await freePort();
    const settings = `provide: { respd: { port: ${port} } }, ${env(`redis://127.0.0.1:${port}/1`)}`;
    runTests('vitest', 'fixed-port', `${globalSetup}, ${settings}`, code);
  });

  test('with a Unix socket', () => {
    const url = `${join(folder, 'env.sock')}?db=2`;
    const settings = `provide: { respd: { unixsocket: '${join(folder, 'env.sock')}' } }, ${env(url)}`;
    const code = `test('url', () => deepStrictEqual(process.env.REDIS_URL, '${url}'));`;
    runTests('vitest', 'socket', `${globalSetup}, ${settings}`, code);
  });

  test('but not an address that the redirect does not cover', () => {
    const settings = `${globalSetup}, setupFiles: ['respd/redirect'], ${env(developers.url)}`;
    runTests('vitest', 'not-kept', settings, OWN_SERVER);
  });
});

test.each([
  ['redis://localhost:6379/1', '{}', 'redis://127.0.0.1:PORT/1'],
  ['redis://localhost:6379?db=2', '{}', 'redis://127.0.0.1:PORT?db=2'],
  ['redis://localhost/?keyPrefix=app:', '{}', 'redis://127.0.0.1:PORT/?keyPrefix=app:'],
  ['rediss://ann:old@cache.test:6380/3', '{}', 'redis://127.0.0.1:PORT/3'],
  ['redis://:old@localhost/1', "{ requirepass: 'new' }", 'redis://default:new@127.0.0.1:PORT/1'],
  ['redis://ann:pw@localhost/2', "{ user: 'ann on >pw' }", 'redis://ann:pw@127.0.0.1:PORT/2'],
  ['redis://:pw@localhost', "{ user: 'default on >pw +@all' }", 'redis://:pw@127.0.0.1:PORT'],
  ['localhost:6379', '{}', 'redis://127.0.0.1:PORT'],
  ['', '{}', ''],
])("REDIS_URL %j in vitest's `env`, with the options %s, becomes %j", (url, options, expected) => {
  const settings = `globalSetup: 'respd/vitest', env: { REDIS_URL: '${url}' }, provide: { respd: ${options} }`;
  const code = `
test('url', () => deepStrictEqual(process.env.REDIS_URL, '${expected}'.replace('PORT', server.port)));`;
  runTests('vitest', 'url', settings, code);
});

test("one warning names an empty REDIS_URL in vitest's `env`, if a client then uses the default address", () => {
  const code = `
test('connects', () => new Promise((done) => {
  const socket = new Socket().on('error', done).connect(6379, () => done(socket.destroy()));
}));`;
  const settings = "globalSetup: 'respd/vitest', env: { REDIS_URL: '' }";
  expect(warningsOf(runTests('vitest', 'empty', settings, code))).toEqual([
    expect.stringContaining('REDIS_URL is empty'),
  ]);
});

/** Starts a runner in watch mode for the rest of the test. Returns a function that gives its output so far. */
function startWatching(runner: string, root: string): () => string {
  const child = spawn(
    join(folder, 'node_modules/.bin', runner),
    [runner === 'jest' ? '--watchAll' : '--watch'],
    { cwd: join(folder, root), env: { PATH: process.env.PATH, NO_COLOR: '1' } },
  );
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill();
    await exited;
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data));
  return () => output;
}

test("vitest's watch mode keeps the keys and connections of a project's own global setup", async () => {
  const root = 'runners/vitest-watch-own';
  write(`${root}/seed.redis`, 'SET plan old');
  write(
    `${root}/global.mjs`,
    `import { createClient } from 'redis';
    export default async () => {
      const client = await createClient({ url: process.env.REDIS_URL }).connect();
      await client.set('own', 'yes');
      return () => client.close();
    };`,
  );
  const settings = `globalSetup: ['respd/vitest', './global.mjs'], provide: { respd: { dataFile: 'seed.redis' } }`;
  const code = (n: number) =>
    `\ntest('a', async () => console.log('run ${n} has', String(await server.call('MGET', 'plan', 'own'))));`;
  runTests('vitest', 'watch-own', settings, code(1));
  const output = startWatching('vitest', root);
  await expect.poll(output).toMatch(/run 1 has old,yes.*Waiting for/s);
  write(`${root}/seed.redis`, 'SET plan new');
  for (const n of [2, 3]) {
    writeTest('vitest-watch-own/a.test.mjs', code(n));
    await expect.poll(output).toMatch(new RegExp(`run ${n} has old,yes.*Waiting for`, 's'));
  }
  expect(warningsOf(output())).toEqual([expect.stringMatching(/RELOAD_FAILED.*restart vitest/)]);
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

  test('a test file that only reads the variable does not count as a stub', () => {
    writeEnv(`${runner}-reads`);
    write(`runners/${runner}-reads/load.cjs`, OVERRIDE);
    const reads = `
      // Needs a Redis at REDIS_URL: any will do.
      const REDIS_URL = process.env.REDIS_URL;
      const { REDIS_PORT, REDIS_URL: url } = process.env;
      ok(new Map().get('REDIS_URL', 'none') !== url && process.env.REDIS_URL === REDIS_URL);`;
    expect(warningsIn('reads', "setupFiles: ['./load.cjs']", reads + FLUSHING)).toEqual([
      expect.stringContaining('REDIS_URL was overwritten'),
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

  test.each([
    ['setup', 1],
    ['teardown', 1],
    ['teardown', 2],
  ])('one warning names the default address in a global %s, with %i workers', (hook, workers) => {
    const name = `global-${hook}-${workers}`;
    const connect = `() => new Promise((done) => require('node:net').connect(6379).on('error', () => done()).on('connect', function () { this.destroy(); done(); }))`;
    const own = { setup: 'async () => {}', teardown: 'async () => {}', [hook]: connect };
    const settings = `maxWorkers: ${workers}, setupFiles: ['${isolate}', 'respd/redirect'], ${runner === 'jest' ? 'cache: false, ' : ''}${
      runner === 'jest'
        ? "globalSetup: './setup.cjs', globalTeardown: './teardown.cjs'"
        : "globalSetup: ['respd/vitest', './global.mjs']"
    }`;
    const warningsAfter = (first: string) => {
      const root = `runners/${runner}-${name}`;
      const start = runner === 'jest' ? "await require('respd/jest')(...args);" : '';
      write(
        `${root}/setup.cjs`,
        `module.exports = async (...args) => { ${start} ${first} await (${own.setup})(); };`,
      );
      write(`${root}/teardown.cjs`, `module.exports = ${own.teardown};`);
      write(
        `${root}/global.mjs`,
        "export { default as setup } from './setup.cjs'; export { default as teardown } from './teardown.cjs';",
      );
      return warningsIn(name, settings, FLUSHING);
    };
    // With one worker, Jest runs the setup files in its main process, so their redirect is still in effect.
    const isRedirected = runner === 'jest' && hook === 'teardown' && workers === 1;
    const warnings = warningsAfter('');
    expect(warnings).toEqual(isRedirected ? [] : [expect.stringContaining('localhost:6379')]);
    expect(warningsAfter("require('respd/redirect');")).toEqual([]);
  });

  test('one warning names a client that a global setup imports, and its cure works', async () => {
    const root = `${runner}-global-client`;
    writeEnv(root);
    write(
      `runners/${root}/app.cjs`,
      "require('dotenv').config({ quiet: true }); module.exports = new (require('ioredis'))(process.env.REDIS_URL);",
    );
    const warningsWith = (top: string) => {
      const start = runner === 'jest' ? "await require('respd/jest')(...args);" : '';
      const body = `${start} await require('./app.cjs').flushdb(); await require('./app.cjs').quit();`;
      write(`runners/${root}/setup.cjs`, `${top} module.exports = async (...args) => { ${body} };`);
      write(`runners/${root}/global.mjs`, "export { default } from './setup.cjs';");
      const files = runner === 'jest' ? "'./setup.cjs'" : "['respd/vitest', './global.mjs']";
      return warningsIn('global-client', `globalSetup: ${files}`, "test('a', () => {});");
    };
    expect(warningsWith('')).toEqual([]);
    expect(await developers.keys()).toEqual(['precious']);
    expect(warningsWith("require('./app.cjs');")).toEqual([
      expect.stringMatching(`:${developers.port}, .* inside the function`),
    ]);
  });

  test('one warning names a client that a global setup imports and connects later', () => {
    const root = `${runner}-late-client`;
    writeEnv(root);
    const start = runner === 'jest' ? "await require('respd/jest')(...args);" : '';
    write(
      `runners/${root}/setup.cjs`,
      `require('dotenv').config({ quiet: true });
      const client = require('redis').createClient({ url: process.env.REDIS_URL });
      module.exports = async (...args) => { ${start} await client.connect(); await client.close(); };`,
    );
    write(`runners/${root}/global.mjs`, "export { default } from './setup.cjs';");
    const files = runner === 'jest' ? "'./setup.cjs'" : "['respd/vitest', './global.mjs']";
    expect(warningsIn('late-client', `globalSetup: ${files}`, "test('a', () => {});")).toEqual([
      expect.stringMatching(`:${developers.port}, .* inside the function`),
    ]);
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

  test('watch mode loads a data file again after an edit, and survives a mistake in it', async () => {
    const root = `runners/${runner}-watch`;
    // One runner has a plain port, and the other only a TLS port.
    const options = `{ respd: { dataFile: 'seed.redis', tls: ${runner === 'jest'} } }`;
    const settings = `${globalSetup}, ${runner === 'jest' ? 'testEnvironmentOptions' : 'provide'}: ${options}`;
    const code = (n: number) =>
      `\ntest('a', async () => console.log('run ${n} has', await server.call('GET', 'plan').catch(() => 'none'), 'at', process.env.REDIS_URL));`;
    write(`${root}/seed.redis`, 'SET plan old');
    runTests(runner, 'watch', settings, code(1));
    const output = startWatching(runner, root);
    await expect.poll(output).toMatch(/run 1 has old.*(Ran all|Waiting for)/s);
    write(`${root}/seed.redis`, 'SETT plan new');
    writeTest(`${runner}-watch/a.test.${extension}`, code(2));
    await expect.poll(output).toMatch(/run 2 has none.*(Ran all|Waiting for)/s);
    expect(output()).toMatch(/RESPD_RELOAD_FAILED.*seed.redis:1: SETT/);
    write(`${root}/seed.redis`, 'SET plan new');
    writeTest(`${runner}-watch/a.test.${extension}`, code(3));
    await expect.poll(output).toMatch(/run 3 has \w+ at \S+\s/);
    expect(output()).toContain(`run 3 has new at ${/run 1 has old at (\S+)/.exec(output())![1]}`);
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
      "module.exports = async () => { const redis = new (require('ioredis'))(process.env.REDIS_URL); await redis.ping(); await redis.quit(); };",
    );
    const settings = `globalSetup: 'respd/jest', setupFiles: ['respd/jest/isolate'], globalTeardown: './end.cjs'`;
    expect(warningsOf(runTests('jest', 'teardown', settings, FLUSHING))).toEqual([]);
  });
});

test('respd/vitest works under jsdom if respd is linked from outside the project', () => {
  cpSync(join(folder, 'node_modules/respd'), join(folder, 'linked-respd'), { recursive: true });
  const settings = `globalSetup: '../../linked-respd/dist/vitest.js', environment: 'jsdom'`;
  expect(runTests('vitest', 'linked', settings, "test('a', () => {});")).toContain('1 passed');
});

test.each([
  ['automock', 'true'],
  ['detectLeaks', 'true'],
  ['moduleNameMapper', "{ '^node:(net|fs)$': '<rootDir>/package.json' }"],
])("respd/jest suits Jest's %s", (option, value) => {
  const settings = `globalSetup: 'respd/jest', ${option}: ${value}`;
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

test("under Mocha, the guide's command warns of an overwritten variable", () => {
  const page = readFileSync(join(ROOT, 'docs/existing-suites.md'), 'utf8');
  const command = /^\| Mocha \| `(.*)` \|$/m.exec(page)![1];
  writeEnv('mocha');
  write('runners/mocha/load.cjs', OVERRIDE);
  writeTest('mocha/test/a.cjs', `\nrequire('../load.cjs');${FLUSHING.replace('test(', 'it(')}`);
  expect(warningsOf(runIn('mocha', `${command} --timeout 60000 2>&1`))).toEqual([
    expect.stringContaining('REDIS_URL was overwritten'),
  ]);
});
