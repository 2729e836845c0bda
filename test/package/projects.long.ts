/**
 * The package in other people's projects: packed as for the registry, installed into an empty folder, and
 * used from ES and CommonJS modules, TypeScript, Jest and vitest. The files that are imported here share that folder.
 */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { folder, run, write } from './project.js';
import './bundlers.js';
import './client.js';
import './contents.js';
import './dev-servers.js';
import './existing-suites.js';
import './faults.js';
import './installs.js';
import './host.js';
import './jsdom.js';
import './manual.js';
import './moved-date.js';
import './npx.js';
import './outages.js';
import './respd-run.js';
import './runners.js';
import './runtimes.js';
import './size.js';
import './source-maps.js';
import './little-cpu.js';
import './upstash.js';

/** A typical application test with fake timers. ioredis needs the real nextTick. */
const FAKED = `
test('a session expires', async () => {
  tool.useFakeTimers(options);
  const server = await createServer({ clock: 'date' });
  const redis = new Redis(server.url);
  await redis.set('session', 'x', 'EX', 60);
  expect(await redis.get('session')).toBe('x');
  tool.advanceTimersByTime(61_000);
  expect(await redis.get('session')).toBe(null);
  redis.disconnect();
  await server.close();
});
`;
const HELPERS = `
const fs = require('node:fs');
const { Redis } = require('ioredis');
test('helpers', async () => {
  const shared = new Redis(process.env.REDIS_URL);
  expect(await shared.quit()).toBe('OK');
  fs.appendFileSync(__dirname + '/urls', process.env.REDIS_URL + '\\n');
  const server = await require('respd').createServer({ tls: true, data: { tags: new Set(['a']) } });
  const redis = new Redis(server.url, { tls: { ca: fs.readFileSync(server.caFile) } });
  const before = server.snapshot();
  server.flush();
  server.restore(before);
  server.fail();
  await expect(redis.scard('tags')).rejects.toThrow('on purpose');
  expect(await redis.scard('tags')).toBe(1);
  await redis.quit();
  await server.close();
}, 60_000);
`;
/** Uses each exported name with its type. */
const TYPED = `
import { ConfigError, type CreateServerOptions, createCluster, createServer, type DirectiveOptions, ListenError } from 'respd';
const directives: DirectiveOptions = { maxmemory: '10mb', appendonly: false };
const options: CreateServerOptions = { ...directives, port: 'any', clock: 'manual', user: ['ann on nopass +@all'] };
await using server = await createServer(options);
server.advance(1000);
await using cluster = await createCluster({ masters: 2, data: { tags: new Set(['a']) } });
using _fault = cluster.masterOf('a').server.fail({ times: 2 });
const url: string = server.url;
export { ConfigError, ListenError, url };
// @ts-expect-error: there is no such directive
createServer({ maxmemry: 1 });

import type * as respd from 'respd';
import { server as handle } from 'respd/test';
// Each optional property of the options accepts undefined.
declare function unset<Options>(): Record<keyof NonNullable<Options>, undefined>;
type Of<Name extends 'fail' | 'hang' | 'delay' | 'waitFor' | 'restart' | 'callWith'> = Parameters<respd.RespdServer[Name]>[0];
export const all: [respd.SharedServerOptions, respd.CreateClusterOptions, respd.CreateSentinelsOptions] = [
  unset<respd.SharedServerOptions>(),
  unset<respd.CreateClusterOptions>(),
  unset<respd.CreateSentinelsOptions>(),
];
createServer({ log: { notice: undefined, warning() {} } });
for (const target of [server, handle]) {
  target.fail(unset<Of<'fail'>>());
  target.hang(unset<Of<'hang'>>());
  target.delay({ ...unset<Of<'delay'>>(), ms: 1 });
  target.waitFor(unset<Of<'waitFor'>>());
  target.restart(unset<Of<'restart'>>());
  target.callWith(unset<Of<'callWith'>>(), 'PING');
}
`;

describe('respd from a project of', () => {
  const ping =
    'createServer().then(async (server) => { console.log(server.url); await server.close(); });';

  test('ES modules', () => {
    write('main.mjs', `import { createServer } from 'respd';\n${ping}`);
    expect(run('node', 'main.mjs')).toMatch(/^redis:/);
  });

  test('CommonJS modules', () => {
    write('main.cjs', `const { createServer } = require('respd');\n${ping}`);
    expect(run('node', 'main.cjs')).toMatch(/^redis:/);
  });

  test.each([
    ['node16', 'node16'],
    ['bundler', 'esnext'],
  ])('TypeScript with %s, strict and without types of Node.js', (moduleResolution, module) => {
    const compilerOptions = {
      module,
      moduleResolution,
      target: 'es2022',
      strict: true,
      exactOptionalPropertyTypes: true,
      noUncheckedIndexedAccess: true,
      skipLibCheck: false,
      types: [],
      noEmit: true,
    };
    write(`${module}/main.mts`, TYPED);
    write(`${module}/tsconfig.json`, JSON.stringify({ compilerOptions, files: ['main.mts'] }));
    expect(run('npx', 'tsc', '-p', module)).toBe('');
  });

  test('Jest with its defaults, with fake timers', () => {
    const head =
      "const { createServer } = require('respd');\nconst { Redis } = require('ioredis');";
    write(
      'jest/session.test.js',
      `${head}\nconst tool = jest;\nconst options = { doNotFake: ['nextTick'] };${FAKED}`,
    );
    run('npx', 'jest', 'jest/session');
  });

  test('vitest, with fake timers', () => {
    const head = `import { expect, test, vi as tool } from 'vitest';
import { createServer } from 'respd';
import { Redis } from 'ioredis';
const options = {};`;
    write('vitest/session.test.ts', `${head}${FAKED}`);
    run('npx', 'vitest', 'run', '--dir', 'vitest');
  });
});

describe.each([
  ['vitest', { globalSetup: 'respd/vitest' }, 1],
  ['vitest', { setupFiles: 'respd/vitest/worker' }, 2],
  ['jest', { globalSetup: 'respd/jest' }, 1],
  ['jest', { globalSetup: 'respd/jest', setupFiles: ['respd/jest/worker'] }, 2],
])('%s with %j', (runner, settings, servers) => {
  test(`has REDIS_URL, of ${servers} for two workers, and the helpers`, () => {
    const root = `setup-${runner}-${servers}`;
    const all =
      runner === 'jest'
        ? { ...settings, cache: false }
        : { test: { ...settings, root, globals: true } };
    write(`${root}/config.mjs`, `export default ${JSON.stringify(all)}`);
    for (const name of ['a', 'b']) write(`${root}/${name}.test.js`, HELPERS);
    run(
      'npx',
      runner,
      ...(runner === 'jest' ? [] : ['run']),
      '--maxWorkers=2',
      '--config',
      join(folder, root, 'config.mjs'),
    );
    expect(run('sort', '-u', `${root}/urls`).match(/redis:/g)).toHaveLength(servers);
  });
});
