// @slow
/** With `test-reset-keeps-loaded-data`, every form of server resets to the files that it has loaded. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { parseRunOptions } from '../../src/cli/run/options.js';
import {
  createCluster,
  createSentinels,
  createServer,
  joinServer,
  sharedServer,
  spawnServer,
} from '../../src/index.js';
import { variablesOf } from '../../src/library/environment.js';
import { startControlled } from '../../src/testing/controls/controlled-server.js';
import { createSibling } from '../../src/testing/remote/connection.js';
import { startForTests } from '../../src/testing/remote/setup-test-server.js';
import { closableHandle } from '../../src/testing/remote/spawn.js';
import { Opened } from '../support/opened.js';

const OPTION = 'test-reset-keeps-loaded-data';
const KEEPS = { [OPTION]: true };
const LIBRARY = "#!lua name=lib\nredis.register_function('seven', function() return 7 end)";
const opened = new Opened();
// Each SAVE beside a fixture causes a warning.
beforeEach(() => {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  return () => spy.mockRestore();
});

async function fixture(options: object): Promise<string> {
  const dir = opened.folder();
  const server = await createServer({ dir, ...options });
  server.call('RPUSH', 'list', 'loaded');
  server.call('FUNCTION', 'LOAD', LIBRARY);
  server.call('FT.CREATE', 'index', 'SCHEMA', 'text', 'TEXT');
  await server.close();
  return dir;
}

const rdbFixture = () => fixture({ save: '3600 1' });

function seedFile(): string {
  const path = join(opened.folder(), 'seed.redis');
  writeFileSync(path, 'RPUSH list seeded');
  return path;
}

async function run(...args: string[]) {
  const host = await startControlled(parseRunOptions([`--${OPTION}`, 'yes', ...args]).plan);
  return closableHandle({ descriptor: host.descriptor, close: () => host.close() });
}

const runWith =
  (...args: string[]) =>
  ({ appendonly, dataFile, dir }) =>
    run(
      ...['--dir', dir, ...args],
      ...(appendonly ? ['--appendonly', 'yes'] : []),
      ...(dataFile ? ['--data-file', dataFile] : []),
    );

const FORMS = {
  createServer,
  sharedServer: (options) => sharedServer({ ...options, name: 'fixture' }),
  spawnServer,
  joinServer(options) {
    for (const name of Object.keys(variablesOf('redis://127.0.0.1:1'))) vi.stubEnv(name, undefined);
    onTestFinished(() => void vi.unstubAllEnvs());
    return joinServer({ appendonly: false, ...options });
  },
  "a runner's setup": async (options) => closableHandle(await startForTests(options)),
  'respd run --private': runWith('--private'),
  'respd --test-controls --private': runWith('--test-controls', '--private'),
};

/** Changes all kinds of data, in the files too, and resets before and after outages. */
async function expectResets(server, list: string[]): Promise<void> {
  for (const outage of [undefined, 'kill', 'restart']) {
    await server.call('RPUSH', 'list', 'changed');
    await server.call('SET', 'added', 1);
    await server.call('FUNCTION', 'FLUSH');
    await server.call('FT.DROPINDEX', 'index');
    await server.call('SAVE');
    if (outage) await server[outage]();
    await server.reset();
    expect(await server.keys()).toEqual(['list']);
    expect(await server.call('LRANGE', 'list', 0, -1)).toEqual(list);
    expect(await server.call('FCALL', 'seven', 0)).toBe(7);
    expect(await server.call('FT._LIST')).toEqual(['index']);
  }
}

describe.each(Object.keys(FORMS))('%s returns to', (form) => {
  const start = async (options) => opened.keep(await FORMS[form]({ ...KEEPS, ...options }));

  test('an RDB file', async () => {
    await expectResets(await start({ dir: await rdbFixture() }), ['loaded']);
  });

  test('an RDB file with dataFile on top', async () => {
    const server = await start({ dir: await rdbFixture(), dataFile: seedFile() });
    await expectResets(server, ['loaded', 'seeded']);
  });

  test('an AOF', async () => {
    const options = { appendonly: true };
    await expectResets(await start({ ...options, dir: await fixture(options) }), ['loaded']);
  });
});

test("the server of each test file returns to the runner's fixture", async () => {
  const options = { ...KEEPS, dir: await rdbFixture(), data: {} };
  const root = opened.keep(await startForTests(options));
  await expectResets(opened.keep(closableHandle(await createSibling(root.descriptor))), ['loaded']);
});

test.each([
  ['always', ['--private'], ['loaded', 'seeded']],
  ['once', ['--private'], ['loaded']],
  ['always', [], ['loaded', 'seeded']],
  ['once', [], ['loaded']],
])('with --data-file-runs %s %j, RESET returns to the start', async (when, args, list) => {
  const seed = ['--data-file', seedFile(), '--data-file-runs', when];
  const server = opened.keep(await run('--dir', await rdbFixture(), ...seed, ...args));
  await expectResets(server, list);
});

test('a server that saves may start in an empty folder', async () => {
  const options = { ...KEEPS, dir: opened.folder(), appendonly: true, data: { a: 1 } };
  const server = await opened.server(options);
  server.call('RENAME', 'a', 'b');
  await server.reset();
  expect(server.keys()).toEqual(['a']);
});

test('a key gets the TTL that it was loaded with', async () => {
  const options = { dir: opened.folder(), clock: 'manual', startMs: 1000 } as const;
  const first = await opened.server(options);
  first.call('SET', 'a', 1, 'PX', 500);
  first.call('SAVE');
  const server = await opened.server({ ...options, ...KEEPS });
  server.advance(1000);
  await server.reset();
  expect(server.call('PTTL', 'a')).toBe(500);
});

test('dir needs no other option, and CONFIG SET is refused', async () => {
  const warn = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => warn.mockRestore());
  const server = opened.keep(await createServer({ ...KEEPS, dir: await rdbFixture() }));
  expect(warn).not.toHaveBeenCalled();
  expect(() => server.call('CONFIG', 'SET', OPTION, 'no')).toThrow('immutable');
});

test.each([
  ['loads no files; set dir', () => createServer(KEEPS)],
  ['loads no files; set dir', () => run()],
  ['dump.rdb, and an AOF needs appendonly', () => createServer({ ...KEEPS, dir: opened.folder() })],
  ['only to a single server', () => createCluster(KEEPS)],
  ['only to a single server', () => createSentinels(KEEPS)],
  ['only to a single server', () => run('--cluster')],
])('the start fails: %s (%#)', async (text, start) => {
  const error = await start().catch((error) => error);
  expect(error).toMatchObject({ name: 'ConfigError', directive: OPTION });
  expect(error.message).toContain(text);
});
