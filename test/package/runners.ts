/** The setups for vitest, Jest and node:test, with `respd/test` and `respd/redirect`, under the real runners. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ROOT, write } from './project.js';
import { runIn, runTests, writeTest } from './runner-projects.js';

const OPTIONS = `{ clock: 'manual', requirepass: 'p@ss', data: { tags: new Set(['a']) } }`;

const HANDLE = `
test('variables, options and the handle', async () => {
  const { REDIS_HOST: host, REDIS_PORT: port, REDIS_PASSWORD: password, REDIS_URL: url } = process.env;
  deepStrictEqual([server.url, password], [url, 'p@ss']);
  const redis = new Redis({ host, port, password }).on('error', () => {});
  const ping = execFileSync('redis-cli', ['-p', port, '--no-auth-warning', '-a', password, 'PING']);
  deepStrictEqual(String(ping).trim(), 'PONG');
  await server.reset();
  await redis.set('session', 'x', 'EX', 60);
  await server.advance(61_000);
  deepStrictEqual(await server.keys(), ['tags']);
  await server.fail({ command: 'scard' });
  await rejects(redis.scard('tags'), /on purpose/);
  await server.kill();
  await server.restart();
  deepStrictEqual(await redis.scard('tags'), 1);
  redis.disconnect();
}, 60_000);`;

const HARD_CODED = `
test('clients without an address', async () => {
  ok(Socket.hasPortGuard);
  const ioredis = new Redis();
  const nodeRedis = await createClient().connect();
  await ioredis.set('a', 1);
  deepStrictEqual([await nodeRedis.get('a'), await server.call('GET', 'a')], ['1', '1']);
  const queue = new Queue('mail', { connection: {} });
  const worker = new Worker('mail', async (job) => job.data.n + 1, { connection: {} });
  const result = new Promise((resolve) => worker.on('completed', (_job, value) => resolve(value)));
  await queue.add('send', { n: 1 });
  deepStrictEqual(await result, 2);
  await Promise.all([worker.close(), queue.close(), ioredis.quit(), nodeRedis.close()]);
}, 60_000);`;

/** Leaves data, a fault, and an open client that is blocked. */
const UNTIDY = `
const redis = new Redis(process.env.REDIS_URL);
const count = redis.incr('n');
afterAll(async () => deepStrictEqual(await redis.ping(), 'PONG'));
test('starts clean', async () => {
  deepStrictEqual([await count, await redis.rpush('jobs', 'a'), await redis.lpop('jobs')], [1, 1, 'a']);
  redis.duplicate().blpop('jobs', 0);
  await server.waitFor({ blocked: 1, timeoutMs: 50_000 });
  await server.fail({ command: 'incr' });
}, 60_000);`;

/** Its child process must reach the same server. */
const SEEDED = `
test('a seed script', async () => {
  execFileSync('sh', ['-c', 'redis-cli -u "$REDIS_URL" INCR seeded']);
  deepStrictEqual(await server.call('GETDEL', 'seeded'), '1');
}, 60_000);`;

/** The client is still waiting for the end of its connection when the file ends. */
const DISCONNECTING = `
test('disconnects', async () => {
  const redis = new Redis(server.url, { disconnectTimeout: 600_000 });
  await redis.ping();
  await server.pause();
  redis.disconnect();
}, 60_000);`;

/** A suite as the manual teaches it: its clients live through all resets, and its tests move the clock. */
const SUITE = `
const connection = { url: server.url };
const redis = new Redis(server.url);
const queue = new Queue('mail', { connection });
const events = new QueueEvents('mail', { connection, lastEventId: '0' });
const worker = new Worker('mail', async ({ data }) => data.n, { connection });
for (const [n, control] of ['flush', 'reset', 'flush', 'reset'].entries()) {
  test('job ' + n, async () => {
    await server[control]();
    const job = await queue.add('send', { n });
    deepStrictEqual(await job.waitUntilFinished(events), n);
    await redis.set('session', 'x', 'EX', 900);
    await server.advance(16 * 60_000);
    deepStrictEqual(await redis.get('session'), null);
  }, 60_000);
}
test('an absolute expiry time', async () => {
  await server.reset();
  await redis.set('token', 'x', 'PXAT', Date.now() + 900_000);
  const token = await redis.get('token');
  await Promise.all([worker.close(), events.close(), queue.close(), redis.quit()]);
  deepStrictEqual(token, 'x');
}, 60_000);`;

describe('the runner setups', () => {
  test.each([
    ['vitest', 'global', `globalSetup: 'respd/vitest', provide: { respd: ${OPTIONS} }`],
    ['vitest', 'worker', `setupFiles: 'respd/vitest/worker', provide: { respd: ${OPTIONS} }`],
    [
      'jest',
      'worker',
      `globalSetup: 'respd/jest', setupFiles: ['respd/jest/worker'], testEnvironmentOptions: { respd: ${OPTIONS} }`,
    ],
  ] as const)('%s (%s) takes options, and gives tests the handle', (runner, name, settings) => {
    runTests(runner, name, settings, HANDLE);
  });

  test.each([
    ['vitest', "setupFiles: ['respd/vitest/worker']"],
    ['jest', "globalSetup: 'respd/jest', setupFiles: ['respd/redirect']"],
  ] as const)('%s redirects ioredis, node-redis and BullMQ', (runner, settings) => {
    expect(runTests(runner, 'redirect', settings, HARD_CODED)).not.toMatch(/sourcemap/i);
  });

  test.each([
    ['jest', 'cjs', "setupFiles: ['respd/jest/isolate']"],
    ['vitest', 'mjs', "setupFiles: ['respd/isolate'], isolate: false"],
  ] as const)(
    '%s starts each file clean, and exits despite open clients',
    (runner, extension, setting) => {
      for (const name of ['b', 'c'])
        writeTest(`${runner}-isolate/${name}.test.${extension}`, UNTIDY);
      const settings = `globalSetup: 'respd/${runner}', maxWorkers: 1, ${setting}`;
      expect(runTests(runner, 'isolate', settings, UNTIDY)).toContain('3 passed');
    },
  );

  test.each([
    ['jest', 'isolate', "setupFiles: ['respd/jest/isolate'], maxWorkers: 1"],
    ['jest', 'worker', "setupFiles: ['respd/jest/worker'], maxWorkers: 2, cache: false"],
    ['vitest', 'forks', "setupFiles: ['respd/isolate']"],
  ] as const)("%s (%s) gives a child process its test's server", (runner, name, setting) => {
    writeTest(`${runner}-seed-${name}/b.test.${runner === 'jest' ? 'cjs' : 'mjs'}`, SEEDED);
    const settings = `globalSetup: 'respd/${runner}', ${setting}`;
    expect(runTests(runner, `seed-${name}`, settings, SEEDED)).toContain('2 passed');
  });

  test('respd/jest/isolate needs no globals, lets a client disconnect, and restores the variables', () => {
    write(
      'runners/jest-tidy/end.cjs',
      "module.exports = () => require('node:assert').equal(process.env.RESPD_TEST_SERVER, process.env.RESPD_WORKER_1);",
    );
    const settings = `globalSetup: 'respd/jest', setupFiles: ['respd/jest/isolate'], injectGlobals: false, globalTeardown: './end.cjs'`;
    const code = `const { test } = require('@jest/globals');${DISCONNECTING}`;
    expect(runTests('jest', 'tidy', settings, code)).toContain('1 passed');
  });

  describe.each([
    ['default', '{}', ''],
    [
      'manual',
      "{ clock: 'manual', 'test-reset-rewinds-clock': true }",
      '--clock manual --test-reset-rewinds-clock yes',
    ],
  ])('a suite with lasting clients passes on the %s clock', (clock, options, flags) => {
    const name = `suite-${clock}`;

    test.each([
      ['vitest', `provide: { respd: ${options} }`],
      ['jest', `testEnvironmentOptions: { respd: ${options} }`],
    ] as const)('under %s', (runner, setting) => {
      const settings = `globalSetup: 'respd/${runner}', ${setting}`;
      expect(runTests(runner, name, settings, SUITE)).toContain('5 passed');
    });

    test.each([
      `node --import ${flags ? './setup.mjs' : 'respd/node-test'}`,
      `respd run ${flags} -- node`,
    ])('under %s', (command) => {
      const setup = `import { setupTestServer } from 'respd'; await setupTestServer(${options});`;
      write(`runners/${name}/setup.mjs`, setup);
      writeTest(`${name}/a.mjs`, `import { test } from 'node:test';${SUITE}`);
      expect(runIn(name, `${command} --test a.mjs`)).toContain('pass 5');
    });
  });

  test('node:test under respd run starts each file clean', () => {
    for (const name of ['a', 'b'])
      writeTest(`node-isolate/${name}.mjs`, "deepStrictEqual(await server.call('INCR', 'n'), 1);");
    expect(
      runIn('node-isolate', 'respd run -- node --import respd/isolate --test a.mjs b.mjs'),
    ).toContain('pass 2');
  });

  test('each vitest project has its own server and options', () => {
    const project = (name: string) =>
      `{ test: { name: '${name}', globals: true, globalSetup: 'respd/vitest', env: { NAME: '${name}' }, provide: { respd: { data: { ${name}: 1 } } } } }`;
    const code = `test('keys', async () => deepStrictEqual(await server.keys(), [process.env.NAME]));`;
    const settings = `projects: [${project('a')}, ${project('b')}]`;
    expect(runTests('vitest', 'projects', settings, code)).toContain('2 passed');
  });

  test.each(['vitest', 'jest'] as const)(
    'the documented fake timers of %s suit both clients',
    (runner) => {
      const page = readFileSync(join(ROOT, 'docs/testing.md'), 'utf8');
      const setting = new RegExp(`^\\| ${runner} \\| \`(fakeTimers: .*)\` \\|$`, 'im').exec(
        page,
      )![1];
      const code = `test('commands', async () => {
      ${runner === 'jest' ? 'jest' : 'vi'}.useFakeTimers();
      const clients = [new Redis(server.url), await createClient({ url: server.url }).connect()];
      for (const client of clients) deepStrictEqual([await client.ping(), await client.quit()], ['PONG', 'OK']);
    }, 60_000);`;
      runTests(runner, 'timers', `globalSetup: 'respd/${runner}', ${setting}`, code);
    },
  );

  test('node:test has a server per file, which child processes share', () => {
    const node = process.execPath;
    const head = "import { test } from 'node:test';";
    const own = `${head} test('own server', async () => {
      appendFileSync('urls', process.env.RESPD_TEST_SERVER + '\\n');
      const args = ['--import', 'respd/node-test', '-p', 'process.env.REDIS_URL'];
      deepStrictEqual(String(execFileSync(process.execPath, args)).trim(), server.url);
    });`;
    writeTest('node/a.mjs', own);
    writeTest('node/b.mjs', own + HARD_CODED);
    writeTest('node/c.mjs', head + HANDLE);
    write('runners/node/urls', '');
    write(
      'runners/node/setup.mjs',
      `import { setupTestServer } from 'respd';\nawait setupTestServer(${OPTIONS});`,
    );
    runIn('node', `${node} --import respd/node-test --test a.mjs b.mjs`);
    expect(runIn('node', 'sort -u urls | wc -l').trim()).toBe('2');
    runIn('node', `${node} --import ./setup.mjs --test c.mjs`);
  });

  test.each([
    ['node16', 'node16', ['main.mts', 'main.cts']],
    ['bundler', 'preserve', ['main.mts']],
  ])('their types resolve with %s', (moduleResolution, module, files) => {
    const common = `import { setupTestServer, sharedServer, type TestFault } from 'respd';
      import jestSetup from 'respd/jest';
      import 'respd/jest/worker';
      import 'respd/redirect';
      import 'respd/jest/isolate';
      import { server, spawnCluster } from 'respd/test';
      import { respd } from 'respd/vite';
      export async function use(): Promise<string[]> {
        await jestSetup({ maxWorkers: 1 }, { setupFiles: [] });
        await setupTestServer({ clock: 'manual' });
        await (await (await spawnCluster()).masterOf('a')).kill();
        await sharedServer({ name: 'a', port: 1 });
        await using _fault: TestFault = await server.delay({ ms: 1, key: 'a*' });
        await server.restore(await server.snapshot());
        await server.advance(1, { moveDate: true });
        [1, 2].forEach(server.advance);
        // @ts-expect-error: not a number
        await server.advance('1');
        // @ts-expect-error: there is no such directive
        respd({ maxmemry: 1 });
        return server.keys();
      }`;
    write('runners/types/main.cts', common);
    write(
      'runners/types/main.mts',
      `import 'respd/node-test';\nimport 'respd/vitest/worker';\n${common}`,
    );
    write(
      'runners/types/config.mts',
      `import type {} from 'respd/vitest';
      import { respd } from 'respd/vite';
      import { defineConfig } from 'vitest/config';
      defineConfig({ plugins: [respd()], test: { provide: { respd: { clock: 'manual' } } } });
      // @ts-expect-error: there is no such clock
      defineConfig({ test: { provide: { respd: { clock: 'slow' } } } });`,
    );
    const check = (skipLibCheck: boolean, roots: string[]) => {
      const compilerOptions = {
        module,
        moduleResolution,
        skipLibCheck,
        target: 'es2022',
        strict: true,
        types: [],
      };
      write('runners/types/tsconfig.json', JSON.stringify({ compilerOptions, files: roots }));
      expect(runIn('types', 'tsc --noEmit || true')).toBe('');
    };
    check(false, files);
    // The declarations of vitest and Vite need packages that are not installed.
    check(true, ['config.mts']);
  });
});
