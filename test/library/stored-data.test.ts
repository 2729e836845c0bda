// @slow
/** A shared folder continues its data with any options, and writes only the files that they name. */
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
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
  namedFile: { appendonly: true, appendfilename: 'app' },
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
  'namedRdb! stock bare stock',
  'namedAof! bare stock rdb',
  'namedBoth! bare stock',
  'bare namedRdb bare namedRdb',
])('each server continues the data: %s', async (steps) => {
  const { counts } = await count(opened.folder(), steps);
  expect(counts).toEqual(steps.split(' ').map((_, i) => i + 1));
});

test.each([
  ['namedRdb!', '--appendonly no --dbfilename app.db'],
  ['namedAof!', '--appendonly yes --appenddirname log --appendfilename app'],
])('after %s, each bare run says how to open the original', async (first, options) => {
  const dir = opened.folder();
  await count(dir, first);
  for (let i = 0; i < 3; i++) expect((await count(dir, 'bare')).warnings).toContain(options);
});

test('alternating with a plain server leaves at most three copies of the RDB file', async () => {
  const dir = opened.folder();
  const { counts, warnings } = await count(dir, Array(5).fill('rdb! stock').join(' '));
  expect(counts.at(-1)).toBe(10);
  expect(readdirSync(dir).filter((name) => name.endsWith('.orig'))).toHaveLength(3);
  expect(warnings).toContain('it is not copied');
});

/** The content of each file, by path. */
function filesOf(dir: string) {
  const paths = readdirSync(dir, { recursive: true }).map((name) => join(dir, name));
  const files = paths.filter((path) => statSync(path).isFile());
  return Object.fromEntries(files.map((path) => [path, readFileSync(path, 'latin1')]));
}

function seedFile(text: string) {
  const dataFile = join(opened.folder(), 'seed');
  writeFileSync(dataFile, text);
  return { dataFile };
}

test.each(
  ['namedRdb', 'namedAof', 'namedFile'].flatMap((owner) =>
    ['bare', 'stock', 'rdb', 'both'].map((other) => [owner, other]),
  ),
)('the data of %s is only copied by %s', async (owner, other) => {
  const dir = opened.folder();
  await count(dir, owner);
  const before = filesOf(dir);
  expect(await count(dir, `${other} ${other}`)).toEqual({
    counts: [2, 3],
    warnings: expect.stringMatching(/Loaded a copy of .*app/),
  });
  expect(filesOf(dir)).toMatchObject(before);
  expect((await count(dir, `${owner} ${other} ${owner}`)).counts).toEqual([2, 4, 3]);
});

test('a start that fails leaves no copy', async () => {
  const dir = opened.folder();
  writeFileSync(join(dir, 'cut.rdb'), 'REDIS0011');
  await expect(count(dir, 'rdb')).rejects.toThrow(/damaged.*copy of .*cut.rdb/);
  expect(readdirSync(dir)).toEqual(['cut.rdb']);
});

test('a copy does not replace the files of an AOF that has lost its manifest', async () => {
  const dir = opened.folder();
  await count(dir, 'namedAof');
  mkdirSync(join(dir, 'appendonlydir'));
  writeFileSync(join(dir, 'appendonlydir/appendonly.aof.1.incr.aof'), '*1\r\n');
  const before = filesOf(dir);
  await expect(count(dir, 'bare')).rejects.toThrow('Move that file away');
  expect(filesOf(dir)).toEqual(before);
});

test('a stock redis.conf keeps each RDB file from elsewhere, once', async () => {
  const [dir, other] = [opened.folder(), opened.folder()];
  const fixtures = [];
  for (const n of [1, 2]) {
    await count(other, 'rdb');
    fixtures.push(readFileSync(join(other, 'dump.rdb'), 'latin1'));
    for (let i = 0; i < 2; i++) {
      cpSync(other, dir, { recursive: true });
      expect((await count(dir, 'stock')).warnings).toContain('--private');
      expect(await count(dir, 'stock')).toEqual({ counts: [n + 2], warnings: '' });
    }
  }
  const kept = Object.entries(filesOf(dir)).filter(([path]) => path.endsWith('.orig'));
  expect(kept.map(([, bytes]) => bytes).sort()).toEqual(fixtures.sort());
});

test.each(['reading', 'reading!'])('a saved seed does not run again: %s', async (step) => {
  const [dir, fixture] = [opened.folder(), opened.folder()];
  const seed = seedFile('INCRBY n 10\nSAVE');
  expect(await count(dir, `${step} ${step}`, seed)).toEqual({
    counts: [11, 11],
    warnings: expect.stringContaining('seed is skipped'),
  });
  writeFileSync(seed.dataFile, 'INCRBY n 20');
  expect((await count(dir, step, seed)).counts).toEqual([11]);
  expect((await count(dir, step, seedFile('INCRBY n 100'))).counts).toEqual([111]);
  await count(fixture, 'rdb');
  cpSync(fixture, dir, { recursive: true });
  expect((await count(dir, step, seed)).counts).toEqual([22]);
});

test('a saved seed runs again if it cannot double, or the saved file is empty', async () => {
  const [dir, seed] = [opened.folder(), seedFile('SET n 10\nSAVE')];
  await count(dir, 'reading!', seed);
  writeFileSync(seed.dataFile, 'SET n 20');
  expect(await count(dir, 'reading! reading', seed)).toEqual({ counts: [21, 21], warnings: '' });
  const late = seedFile('SAVE\nINCRBY n 10');
  expect((await count(opened.folder(), 'reading! reading!', late)).counts).toEqual([11, 11]);
});

test.runIf(process.platform === 'linux')('the end of a run leaves a new folder alone', async () => {
  const dir = opened.folder();
  const plan = { kind: 'server', options: { ...RDB, dir }, isShared: true };
  const server = await startControlled(plan, {});
  rmSync(dir, { recursive: true });
  mkdirSync(dir);
  await server.close();
  expect(filesOf(dir)).toEqual({});
});

test.each([
  ['its stream gets new IDs', 'SET n 10\nDEL e\nXADD e * a 1', 'SET n 5'],
  ['none of its keys was saved', 'INCRBY n 10', 'RENAME n other'],
  ['it flushes', "FLUSHALL\nSET n 10\nEVAL \"redis.call('SET', 'r', math.random())\" 0", 'SET n 5'],
])('a saved seed runs again if %s', async (_, text, change) => {
  const [dir, seed] = [opened.folder(), seedFile(`${text}\n${change}\nSAVE`)];
  await count(dir, 'reading!', seed);
  writeFileSync(seed.dataFile, text);
  expect((await count(dir, 'reading!', seed)).counts).toEqual([11]);
});

test('a saved seed whose keys are gone is skipped if its index remains', async () => {
  const text = 'XGROUP CREATE s g 0 MKSTREAM\nFT.CREATE i SCHEMA t TEXT';
  const [dir, seed] = [opened.folder(), seedFile(`${text}\nDEL s\nSET n 5\nSAVE`)];
  await count(dir, 'reading!', seed);
  writeFileSync(seed.dataFile, text);
  expect((await count(dir, 'reading!', seed)).warnings).toContain('fails on top of');
});

test('a seed that conflicts with a fixture is an error', async () => {
  const dir = opened.folder();
  await count(dir, 'rdb');
  await expect(count(dir, 'reading', seedFile('RPUSH n a'))).rejects.toThrow('WRONGTYPE');
});

test('the seed does not run again after a server that saves by itself', async () => {
  const { counts } = await count(opened.folder(), 'bare both reading', seedFile('INCRBY n 10'));
  expect(counts).toEqual([11, 12, 13]);
});

test('a seed that fails only on top of the RDB file is skipped', async () => {
  const dir = opened.folder();
  const seed = seedFile('INCRBY n 10\nFT.CREATE i SCHEMA t TEXT');
  await (await opened.server({ dir, ...RDB, ...seed })).close();
  expect(await count(dir, 'reading', seed)).toEqual({
    counts: [11],
    warnings: expect.stringMatching(/fails on top of.*already exists/s),
  });
  await expect(count(dir, 'reading', seedFile('INCRBY n x'))).rejects.toThrow('not an integer');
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
  cpSync(join(dir, 'appendonlydir'), join(dir, 'rescue-appendonlydir-1'), { recursive: true });
  renameSync(join(dir, 'appendonlydir'), join(dir, 'appendonlydir.1'));
  renameSync(join(dir, 'dump.rdb'), join(dir, 'backup.rdb'));
  expect((await count(dir, 'bare')).counts).toEqual([1]);
});

test('a folder that is only read is seeded at each start, and any other never over its data', async () => {
  const dir = opened.folder();
  const seed = { data: { n: 10 } };
  await count(dir, 'rdb');
  const before = filesOf(dir);
  expect((await count(dir, 'reading reading', seed)).counts).toEqual([11, 11]);
  expect(filesOf(dir)).toEqual(before);
  expect(await count(dir, 'bare', seed)).toEqual({
    counts: [2],
    warnings: expect.stringContaining('The initial data is skipped'),
  });
  expect((await count(opened.folder(), 'namedAof bare', seed)).counts).toEqual([11, 12]);
});
