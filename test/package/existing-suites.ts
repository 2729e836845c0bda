/**
 * The runner setups in projects that have their own `.env`, setup files and settings. A second respd stands for the
 * developer's own Redis.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
} from 'vitest';
import { type SpawnedServer, spawnServer } from '../../src/index.js';
import { folder, ROOT, write } from './project.js';
import { runIn, runTests, writeTest } from './runner-projects.js';

const FLUSHING = `
test('flushes', async () => {
  const redis = new Redis(process.env.REDIS_URL);
  await redis.flushdb();
  await redis.quit();
}, 60_000);`;
/** The same, for a client that must be refused. */
const REFUSED = `
test('is refused', async () => {
  const redis = new Redis(process.env.REDIS_URL, { retryStrategy: null });
  const failure = new Promise((done) => redis.on('error', done));
  await rejects(redis.flushdb());
  deepStrictEqual((await failure).code, 'ECONNREFUSED');
}, 60_000);`;
/** Its client has no address. */
const DEFAULT_CLIENT = `async () => {
  const redis = new (require('ioredis'))({ retryStrategy: null });
  await redis.set('own', 'yes');
  await redis.quit();
}`;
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
afterEach(async () => expect(await developers.keys()).toEqual(['precious']));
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
    ['env-empty', `${globalSetup}, env: { REDIS_URL: '', REDIS_PASSWORD: 'required' }`],
    ['env-database', `${globalSetup}, env: { REDIS_URL: 'redis://ann:pw@localhost:6379/1' }`],
    ['env-of-other-run', `${globalSetup}, env: { RESPD_TEST_SERVER: '{}' }`],
  ])("vitest's %s", async (name, settings) => {
    writeEnv(`vitest-${name}`);
    expect(warningsOf(runTests('vitest', name, settings, OWN_SERVER + FLUSHING))).toEqual([]);
  });

  test('the address that a later global setup loads', async () => {
    writeEnv('vitest-other-global-setup');
    write(
      'runners/vitest-other-global-setup/load.mjs',
      "import { config } from 'dotenv';\nexport default () => void config({ override: true, quiet: true });",
    );
    const settings = "globalSetup: ['respd/vitest', './load.mjs']";
    const code = OWN_SERVER + FLUSHING;
    expect(warningsOf(runTests('vitest', 'other-global-setup', settings, code))).toEqual([]);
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
  });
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
  ])('refuses the address in a variable that a %s has overwritten', (name, settings, head) => {
    writeEnv(`${runner}-override-${name}`);
    write(`runners/${runner}-override-${name}/load.cjs`, OVERRIDE);
    expect(warningsIn(`override-${name}`, settings, head + REFUSED)).toEqual([
      expect.stringMatching(`127.0.0.1:${developers.port}, .* REDIS_URL was overwritten`),
    ]);
  });

  test('refuses the address in a variable that respd does not set, unless it is listed', () => {
    writeEnv(`${runner}-cache`, 'CACHE');
    write(`runners/${runner}-cache/load.cjs`, OVERRIDE);
    const code = REFUSED.replace('REDIS_URL', 'CACHE_URL');
    expect(warningsIn('cache', "setupFiles: ['./load.cjs']", code)).toEqual([
      expect.stringContaining('That address is in CACHE_URL'),
    ]);
    const listed =
      "setupFiles: ['./load.cjs'], ...void (process.env.RESPD_OTHER_SERVERS = 'CACHE_URL')";
    const reading = FLUSHING.replace('REDIS_URL', 'CACHE_URL').replace('flushdb', 'ping');
    expect(warningsIn('cache', listed, reading)).toEqual([]);
  });

  test.each(['', `setupFiles: ['${isolate}']`])(
    'redirects the default address, with %j',
    (files) => {
      const code = `test('connects', async () => {
      const redis = new Redis();
      await redis.set('a', 1);
      deepStrictEqual(await server.keys(), ['a']);
      await redis.quit();
    }, 60_000);`;
      expect(warningsIn('default', files, code)).toEqual([]);
    },
  );

  /** Runs a project with a global setup and teardown of its own. @param top the start of the setup's module */
  function warningsWithOwn(
    name: string,
    top: string,
    setup: string,
    teardown: string,
    code: string,
  ) {
    const root = `runners/${runner}-${name}`;
    const [load, start] =
      runner === 'jest'
        ? ["const respd = require('respd/jest');", 'await respd(...args);']
        : ['', ''];
    write(
      `${root}/setup.cjs`,
      `${load} ${top} module.exports = async (...args) => { ${start} ${setup} };`,
    );
    write(`${root}/teardown.cjs`, `module.exports = async () => { ${teardown} };`);
    write(
      `${root}/global.mjs`,
      "export { default as setup } from './setup.cjs'; export { default as teardown } from './teardown.cjs';",
    );
    const files =
      runner === 'jest'
        ? "cache: false, globalSetup: './setup.cjs', globalTeardown: './teardown.cjs'"
        : "globalSetup: ['respd/vitest', './global.mjs']";
    return (more = '') => warningsIn(name, `${files}, ${more}`, code);
  }

  test.each([1, 2])('redirects a global setup and teardown, with %i workers', (workers) => {
    const connect = `await (${DEFAULT_CLIENT})();`;
    const warnings = warningsWithOwn(`global-${workers}`, '', connect, connect, FLUSHING);
    expect(warnings(`maxWorkers: ${workers}, setupFiles: ['${isolate}']`)).toEqual([]);
  });

  test('refuses a client that a global setup imports, and the cure works', () => {
    const root = `${runner}-global-client`;
    writeEnv(root);
    write(
      `runners/${root}/app.cjs`,
      `require('dotenv').config({ quiet: true });
      module.exports = new (require('ioredis'))(process.env.REDIS_URL, { retryStrategy: null }).on('error', () => {});`,
    );
    const flush =
      "await require('./app.cjs').flushdb().catch(() => {}); require('./app.cjs').disconnect();";
    const warningsWith = (top: string) =>
      warningsWithOwn('global-client', top, flush, '', "test('a', () => {});")();
    expect(warningsWith('')).toEqual([]);
    expect(warningsWith("require('./app.cjs');")).toEqual([
      expect.stringMatching(`:${developers.port}, .* inside the function`),
    ]);
  });

  test('refuses a client that a global setup imports and connects later', () => {
    writeEnv(`${runner}-late-client`);
    const top = `require('dotenv').config({ quiet: true });
      const client = require('redis').createClient({ url: process.env.REDIS_URL, socket: { reconnectStrategy: false } });`;
    const flush =
      "await client.on('error', () => {}).connect().then(() => client.flushDb(), () => {});";
    expect(warningsWithOwn('late-client', top, flush, '', "test('a', () => {});")()).toEqual([
      expect.stringMatching(`:${developers.port}, .* inside the function`),
    ]);
  });

  test.each(['spawnServer', 'createServer'])('allows the %s of a global setup', (start) => {
    const setup = `process.env.CACHE_URL = (await require('respd').${start}({ keepsProcess: false })).url;`;
    const code = FLUSHING.replace('REDIS_URL', 'CACHE_URL');
    expect(warningsWithOwn(start, '', setup, '', code)('maxWorkers: 2')).toEqual([]);
  });

  test("allows a test's own listener", () => {
    const code = `
      test('uses a proxy', async () => {
        const net = await import('node:net');
        const proxy = net.createServer((socket) => socket.pipe(net.connect(server.port)).pipe(socket));
        await new Promise((done) => proxy.listen(0, done));
        process.env.REDIS_URL = 'redis://localhost:' + proxy.address().port;
        await new Redis(process.env.REDIS_URL).quit();
        proxy.close();
      }, 60_000);`;
    const loaded = runner === 'jest' ? code.replace('await import', 'require') : code;
    expect(warningsIn('proxy', '', loaded)).toEqual([]);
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
  ])('refuses the address of a test that has %s the variable', (name, stub) => {
    expect(warningsIn(name, '', `\n${stub(developers.url)}${REFUSED}`)).toHaveLength(1);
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

test('under node:test and respd run, an overwritten variable is refused', () => {
  writeEnv('node-override');
  write('runners/node-override/load.cjs', OVERRIDE);
  for (const name of ['a', 'b'])
    writeTest(
      `node-override/${name}.mjs`,
      `\nimport { test } from 'node:test'; import './load.cjs';${REFUSED}`,
    );
  const output = runIn(
    'node-override',
    'respd run -- node --import respd/isolate --test a.mjs b.mjs 2>&1',
  );
  expect(warningsOf(output)).toEqual([expect.stringContaining('REDIS_URL was overwritten')]);
});

test("the guide's command for node:test redirects a global setup", () => {
  const page = readFileSync(join(ROOT, 'docs/existing-suites.md'), 'utf8');
  const command = /^\| `node:test` \| `(.*)` \|$/m.exec(page)![1];
  write('runners/node-global/global.cjs', `exports.globalSetup = ${DEFAULT_CLIENT};`);
  writeTest('node-global/a.mjs', '\ndeepStrictEqual(await server.keys(), []);');
  const output = runIn('node-global', `${command} --test-global-setup=./global.cjs a.mjs 2>&1`);
  expect([output, warningsOf(output)]).toEqual([expect.stringContaining('pass 1'), []]);
});

test("under Mocha, the guide's command refuses an overwritten variable", () => {
  const page = readFileSync(join(ROOT, 'docs/existing-suites.md'), 'utf8');
  const command = /^\| Mocha \| `(.*)` \|$/m.exec(page)![1];
  writeEnv('mocha');
  write('runners/mocha/load.cjs', OVERRIDE);
  writeTest('mocha/test/a.cjs', `\nrequire('../load.cjs');${REFUSED.replace('test(', 'it(')}`);
  expect(warningsOf(runIn('mocha', `${command} --timeout 60000 2>&1`))).toEqual([
    expect.stringContaining('REDIS_URL was overwritten'),
  ]);
});
