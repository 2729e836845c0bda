/** A shared folder has one data set, whatever options its servers are started with. */
import { readdirSync, readFileSync, renameSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startControlled } from '../../src/library/controls/controlled-server.js';
import { isNewer } from '../../src/server/persistence/loading/left-out.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const RDB = { appendonly: false, save: '60 1' };
const FORMS = {
  bare: { appendonly: true },
  stock: { appendonly: false, dbfilename: 'dump.rdb', appenddirname: 'appendonlydir' },
  rdb: RDB,
  both: { ...RDB, appendonly: true },
  namedRdb: { ...RDB, dbfilename: 'app.db' },
  namedAof: { appendonly: true, appenddirname: 'log', appendfilename: 'app' },
  namedBoth: { ...RDB, appendonly: true, appenddirname: 'log' },
  reading: { appendonly: false },
};

/** Runs INCR on one server after another. With `!`, it takes its options literally, as before 0.7.0. */
async function count(dir: string, steps: string, more = {}) {
  const counts = [];
  const warnings = [];
  for (const step of steps.split(' ')) {
    const options = { ...FORMS[step.replace('!', '')], ...more, dir };
    const server = await startControlled(
      { kind: 'server', options, isShared: !step.endsWith('!'), keepsData: step === 'stock' },
      { onWarning: (message) => warnings.push(message) },
    );
    counts.push(server.controller.servers[0].call('INCR', 'n'));
    await server.close();
  }
  return { counts, warnings: warnings.join('\n') };
}

test.each([
  'stock stock bare stock rdb rdb bare',
  'bare rdb stock bare',
  'rdb! bare! rdb bare rdb',
  'both! bare! stock bare',
  'namedRdb! stock bare namedRdb stock',
  'namedAof! bare stock rdb namedAof',
  'namedBoth! bare namedBoth',
])('each server continues the data: %s', async (steps) => {
  const { counts } = await count(opened.folder(), steps);
  expect(counts).toEqual(steps.split(' ').map((_, i) => i + 1));
});

test('two data sets in a folder both stay whole, with a warning', async () => {
  const dir = opened.folder();
  await count(dir, 'bare! bare! bare! rdb!');
  expect(await count(dir, 'bare stock rdb bare rdb')).toEqual({
    counts: [4, 5, 2, 6, 3],
    warnings: expect.stringMatching(/dump.rdb is not newer.*has data that is not loaded/s),
  });
});

test('an RDB file that is put back replaces the AOF for a server without one', async () => {
  const dir = opened.folder();
  await count(dir, 'rdb bare bare');
  const [rdb, endMs] = [join(dir, 'dump.rdb'), Date.now()];
  const touch = () => {
    utimesSync(rdb, 1, 1);
    return isNewer(statSync(rdb).ctimeMs, endMs + 1);
  };
  await expect.poll(touch).toBe(true);
  expect((await count(dir, 'rdb bare rdb')).counts).toEqual([2, 4, 3]);
});

test('a name that the user has chosen is kept, with a warning', async () => {
  expect(await count(opened.folder(), 'bare namedAof')).toEqual({
    counts: [1, 1],
    warnings: expect.stringContaining('To open it: --appendonly yes --appenddirname appendonlydir'),
  });
});

test('files that were set aside are not loaded', async () => {
  const dir = opened.folder();
  await count(dir, 'both');
  renameSync(join(dir, 'appendonlydir'), join(dir, 'appendonlydir.1'));
  renameSync(join(dir, 'dump.rdb'), join(dir, 'backup.rdb'));
  expect((await count(dir, 'bare')).counts).toEqual([1]);
});

test('a folder that is only read is seeded at each start, and any other never over its data', async () => {
  const dir = opened.folder();
  const seed = { data: { n: 10 } };
  await count(dir, 'rdb');
  const files = () => readdirSync(dir).map((name) => readFileSync(join(dir, name)));
  const before = files();
  expect((await count(dir, 'reading reading', seed)).counts).toEqual([11, 11]);
  expect(files()).toEqual(before);
  expect(await count(dir, 'bare', seed)).toEqual({
    counts: [2],
    warnings: expect.stringContaining('The initial data is skipped'),
  });
  expect((await count(opened.folder(), 'namedAof bare', seed)).counts).toEqual([11, 12]);
});
