// @slow
/** The two rules for a server's data, in the library and in `respd run`. */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { parseRunOptions } from '../../src/cli/run/options.js';
import { createServer, spawnServer } from '../../src/index.js';
import { FORM_DEFAULTS } from '../../src/library/form-defaults.js';
import { startControlled } from '../../src/testing/controls/controlled-server.js';
import { closableHandle } from '../../src/testing/remote/spawn.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
let warnings: string[];
beforeEach(() => {
  warnings = [];
  const spy = vi.spyOn(process, 'emitWarning');
  spy.mockImplementation((text, { code }) => void warnings.push(`${code} ${text}`));
  return () => spy.mockRestore();
});

async function run(args: string[]) {
  const { plan } = parseRunOptions(args);
  // As `joinDirectory` does, which would start another process.
  if (plan.isShared) plan.options.appendonly ??= FORM_DEFAULTS.shared.appendonly;
  const host = await startControlled(plan);
  return opened.keep(closableHandle({ descriptor: host.descriptor, close: () => host.close() }));
}

const NAMES = { dataFile: 'data-file' };
const argumentsOf = (options: object) =>
  Object.entries(options).flatMap(([name, value]) => [
    `--${NAMES[name] ?? name}`,
    { true: 'yes', false: 'no' }[value] ?? value,
  ]);
const FORMS = {
  createServer: async (options) => opened.keep(await createServer(options)),
  spawnServer: async (options) => opened.keep(await spawnServer(options)),
  'respd run': (options) => run(argumentsOf({ appendonly: false, ...options })),
  'respd run --private': (options) => run([...argumentsOf(options), '--private']),
};

function seedFile(text = 'RPUSH list a b\nCONFIG SET hz 7'): string {
  const path = join(opened.folder(), 'seed.redis');
  writeFileSync(path, text);
  return path;
}

async function fixture(options: object = { save: '3600 1' }): Promise<string> {
  const dir = opened.folder();
  const server = await createServer({ dir, ...options });
  server.call('RPUSH', 'list', 'stored');
  await server.close();
  return dir;
}

const listOf = async (server) => (await server.call('LRANGE', 'list', 0, -1)).join();
const filesOf = (dir: string) =>
  readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), 'hex')]);

describe.each(Object.entries(FORMS))('%s', (form, start) => {
  test.each([{ appendonly: true }, { save: '3600 1' }])(
    'with %j is seeded once',
    async (saving) => {
      const options = { dir: opened.folder(), dataFile: seedFile(), ...saving };
      const first = await start(options);
      await first.call('RPUSH', 'list', 'c');
      await first.close();
      const second = await start(options);
      expect(await listOf(second)).toBe('a,b,c');
      expect(await second.call('CONFIG', 'GET', 'hz')).toEqual(['hz', '7']);
      await second.reset();
      const afterReset = form.endsWith('--private') ? 'a,b,c' : 'a,b';
      expect([await listOf(second), warnings]).toEqual([afterReset, []]);
    },
  );

  test('is not seeded by a seed with a mistake', async () => {
    const options = { dir: opened.folder(), appendonly: true };
    const dataFile = seedFile('RPUSH list a\nINCR list');
    await expect(start({ ...options, dataFile })).rejects.toThrow('WRONGTYPE');
    expect(await listOf(await start({ ...options, dataFile: seedFile() }))).toBe('a,b');
  });

  test('without saving, is seeded at each start and leaves its fixture alone', async () => {
    const options = { dir: await fixture(), dataFile: seedFile() };
    const before = filesOf(options.dir);
    for (let i = 0; i < 2; i++) {
      const server = await start(options);
      expect(await listOf(server)).toBe('stored,a,b');
      await server.call('RPUSH', 'list', 'saved');
      await server.call('SAVE');
      await server.call('RPUSH', 'list', 'lost');
      await server.restart();
      expect(await listOf(server)).toBe('stored,a,b,saved');
      await server.reset();
      expect(await listOf(server)).toBe('stored,a,b');
      await server.close();
      expect(filesOf(options.dir)).toEqual(before);
    }
    expect(warnings).toEqual(Array(2).fill(expect.stringMatching(/NOT_SAVED.*the option save/)));
  });

  test('without a seed, resets to its fixture, and then restarts from it', async () => {
    const server = await start({ dir: await fixture() });
    await server.call('FLUSHALL');
    await server.call('SAVE');
    await server.reset();
    expect(await listOf(server)).toBe('stored');
    await server.restart();
    expect(await listOf(server)).toBe('stored');
  });
});

test.each(['BGSAVE', 'BGREWRITEAOF', 'CONFIG SET appendonly yes', 'CONFIG SET save 1,1'])(
  '%s does not change what the next server loads from a fixture',
  async (line) => {
    const dir = await fixture();
    const before = filesOf(dir);
    const server = await FORMS.createServer({ dir });
    server.flush();
    await opened.redis(server).call(...line.split(' ').map((word) => word.replace(',', ' ')));
    await expect.poll(() => warnings).toHaveLength(1);
    await expect.poll(() => server.call('INFO')).not.toMatch(/(in_progress|scheduled):1/);
    await server.close();
    expect(filesOf(dir)).toEqual(before);
  },
);

test.each(['BGSAVE', 'CONFIG SET appendonly yes'])(
  'after %s and a reset, each restart loads the fixture',
  async (line) => {
    const dir = await fixture();
    const server = await FORMS.createServer({ dir });
    await server.reset();
    for (let i = 0; i < 2; i++) {
      server.call('RPUSH', 'list', 'changed');
      await opened.redis(server).call(...line.split(' '));
      await server.reset();
      await expect.poll(() => server.call('INFO')).not.toMatch(/(in_progress|scheduled):1/);
      server.call('RPUSH', 'list', 'unsaved');
      await server.restart();
      expect(await listOf(server)).toBe('stored');
    }
    await server.close();
    expect(readdirSync(dir)).toEqual(['dump.rdb']);
  },
);

test('the first reset gives each key of a fixture the TTL that it had at the start', async () => {
  const options = { dir: opened.folder(), appendonly: false };
  const first = await FORMS.createServer(options);
  first.call('SET', 'a', 1, 'EX', 500);
  first.call('SAVE');
  const server = await FORMS.createServer(options);
  server.advance(600_000);
  await server.reset();
  expect(server.call('TTL', 'a')).toBeGreaterThan(400);
});

test('the first reset fails if the fixture has been deleted', async () => {
  const dir = await fixture();
  const server = await FORMS.createServer({ dir });
  rmSync(join(dir, 'dump.rdb'));
  await expect(server.reset()).rejects.toThrow('dump.rdb, which is gone');
});

test('a library server that saves warns once of a late seed, and of an edit until a reset', async () => {
  const options = { dir: await fixture(), save: '3600 1', dataFile: seedFile() };
  const warningsOfStart = async (resets = false) => {
    const server = await FORMS.createServer(options);
    if (resets) await server.reset();
    await server.close();
    return warnings.splice(0).join();
  };
  expect(await warningsOfStart()).toMatch(/NOT_SEEDED The keys of .* are not loaded/);
  expect(await warningsOfStart()).toBe('');
  writeFileSync(options.dataFile, 'SET a 1');
  expect(await warningsOfStart(true)).toContain('has changed since');
  expect(await warningsOfStart()).toBe('');
});

describe('in the library, an empty `dir`', () => {
  test('alone is an error, which creates nothing', async () => {
    const parent = opened.folder();
    await expect(createServer({ dir: join(parent, 'new') })).rejects.toMatchObject({
      code: 'CONFLICT',
      hint: expect.stringContaining('appendonly: true'),
    });
    expect(readdirSync(parent)).toEqual([]);
  });

  test.each([{ appendonly: false }, { save: '' }, { files: true }])(
    'with %j is none, and SAVE makes a fixture',
    async (options) => {
      const dir = opened.folder();
      const server = await FORMS.createServer({ dir, ...options });
      for (const item of ['a', 'b']) {
        server.call('RPUSH', 'list', item);
        server.call('SAVE');
      }
      expect([await listOf(await FORMS.createServer({ dir })), warnings]).toEqual(['a,b', []]);
    },
  );
});

test.each([
  ['--private --data-file-runs once', 'stored', 'stored'],
  ['--private --data-file-runs always', 'stored,a,b', 'stored,a,b'],
  ['--private --save 60 1', 'stored', 'stored'],
  ['--data-file-runs once', 'stored', 'a,b'],
  ['--data-file-runs always', 'stored,a,b', 'a,b'],
])('%s starts with %s, and resets to %s', async (line, atStart, afterReset) => {
  const server = await run([
    '--dir',
    await fixture(),
    '--data-file',
    seedFile(),
    ...line.split(' '),
  ]);
  expect(await listOf(server)).toBe(atStart);
  await server.reset();
  expect(await listOf(server)).toBe(afterReset);
});

describe('data that the options do not name', () => {
  const RDB = { save: '3600 1' };
  test.each([
    [{ ...RDB, dbfilename: 'march.rdb' }, '', '--dbfilename march.rdb'],
    [{ ...RDB, dbfilename: 'march-copy.rdb' }, '--private', '--dbfilename march-copy.rdb'],
    [RDB, '--dbfilename new.rdb', '--dbfilename dump.rdb'],
    [{ appendonly: true }, '--appendonly no --save 60 1', '--appendonly yes'],
    [{ appendonly: true }, '--private', '--appendonly yes'],
    [
      { appendonly: true, appenddirname: 'log', appendfilename: 'app' },
      '',
      '--appendonly yes --appenddirname log --appendfilename app',
    ],
  ])('of %j refuses `respd run %s`, and %s opens it', async (writer, line, cure) => {
    const args = ['--dir', await fixture(writer), ...(line.match(/\S+/g) ?? [])];
    await expect(run(args)).rejects.toThrow(`, add ${cure}. To start`);
    expect(await listOf(await run([...args, ...cure.split(' ')]))).toBe('stored');
  });

  test('is named in the syntax of the library', async () => {
    const dir = await fixture({ ...RDB, dbfilename: 'march.rdb' });
    await expect(createServer({ dir })).rejects.toThrow('add dbfilename: "march.rdb"');
  });

  test("is no obstacle if it is a backup beside the data, or one of respd's own copies", async () => {
    const dir = await fixture();
    cpSync(join(dir, 'dump.rdb'), join(dir, 'backup.rdb'));
    expect(await listOf(await run(['--dir', dir, '--private']))).toBe('stored');
    expect(await listOf(await run(['--dir', dir, '--private', '--dbfilename', 'new.rdb']))).toBe(
      '',
    );
    rmSync(join(dir, 'backup.rdb'));
    renameSync(join(dir, 'dump.rdb'), join(dir, 'dump.rdb.unloaded'));
    expect(await listOf(await run(['--dir', dir]))).toBe('');
  });
});
