/** A `dataFile` of more than one chunk and batch. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createCluster, createServer } from '../../src/index.js';
import { recordSeed } from '../../src/library/seed-record.js';
import { nextTurn } from '../../src/library/until.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { RespClient, say } from '../support/resp-client.js';
import { spawnSync } from '../support/run-sync.js';

const opened = new Opened();
const VALUE = 'é😀'.repeat(10);
const sets = (count: number) => Array.from({ length: count }, (_, i) => `SET k${i} "${VALUE}"`);

function fileOf(lines: readonly string[], encode = (text: string): Buffer => Buffer.from(text)) {
  const dataFile = join(opened.folder(), 'data.redis');
  writeFileSync(dataFile, encode(lines.join('\r\n')));
  return dataFile;
}

test.each(['createServer', 'spawnServer'])(
  '%s needs no heap for the commands, nor for a reset',
  (name) => {
    const program = `
    const server = await require(process.argv[1]).${name}({ dataFile: process.argv[2] });
    await server.reset();
    console.log(await server.call('DBSIZE'));
    await server.close();`;
    const args = [`(async () => {${program}})()`, distFile('index.cjs'), fileOf(sets(100_000))];
    const { stdout } = spawnSync(process.execPath, ['--max-old-space-size=64', '-e', ...args]);
    expect(String(stdout)).toBe('100000\n');
  },
);

test.each([
  ['UTF-8', (text: string) => Buffer.from(`\ufeff${text}`)],
  ['UTF-16', (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')],
])('in %s, SELECT and MULTI reach across batches', async (_, encode) => {
  const lines = ['\u00a0 SELECT 1', ...sets(2990), 'MULTI', ...sets(3100).slice(2990), 'EXEC'];
  const dataFile = fileOf(lines, encode);
  const client = await opened.start({ dataFile }, ['SELECT 1']);
  expect(await client.ask('DBSIZE')).toBe(':3100');
  const { items } = await client.send('MGET', ...client.server.keys('*', 1));
  expect(new Set(items.map(({ bytes }) => String(bytes)))).toEqual(new Set([VALUE]));
  // As respd 0.8.0 has recorded it.
  const dir = opened.folder();
  recordSeed(dir, { dataFile });
  expect(JSON.parse(readFileSync(join(dir, 'respd-seed.json'), 'utf8')).digest).toBe(
    'fd880693fba36e8a2974a3ba103fe3cbfe92ec428988f1e4998568fc16170bd1',
  );
});

test.each([
  ['INCR k1', ':2501: INCR k1: ERR value is not an integer'],
  ['BLPOP q 0', ':2501: BLPOP q 0: the command blocks'],
])('%s is reported with its line', async (line, error) => {
  const dataFile = fileOf([...sets(2500), line, 'SET a 1']);
  await expect(createServer({ dataFile })).rejects.toThrow(error);
});

test.each([
  [['SET a "'], ':2501: SET a ": unbalanced quotes'],
  [['# respd export, version 1', 'SET a "'], 'The export is truncated'],
  [['NOPE'], ':2501: NOPE: ERR unknown command'],
  [['MULTI'], ':2501: MULTI: this MULTI has no EXEC'],
])('nothing is written if the file ends with %j', async (lines, error) => {
  const options = { appendonly: true, dir: opened.folder() };
  const dataFile = fileOf([...sets(2500), ...lines]);
  await expect(createServer({ ...options, dataFile })).rejects.toThrow(error);
  expect((await opened.server(options)).keys()).toEqual([]);
});

test('a client that connects early sees all of the data', async () => {
  const unixsocket = join(opened.folder(), 'socket');
  const starting = opened.server({ dataFile: fileOf(sets(10_000)), unixsocket });
  let client: RespClient | undefined;
  while (client === undefined) {
    await nextTurn();
    if (existsSync(unixsocket)) client = new RespClient(connect(unixsocket));
  }
  expect(await say(client, 'DBSIZE')).toBe(':10000');
  client.close();
  await starting;
});

test('each master of a cluster gets its keys, and every index', async () => {
  const dataFile = fileOf([...sets(2500), 'FT.CREATE i SCHEMA t TEXT', ...sets(5000)]);
  const { masters } = opened.keep(await createCluster({ dataFile, replicas: 0 }));
  expect(masters.flatMap(({ server }) => server.keys())).toHaveLength(5000);
  expect(masters.flatMap(({ server }) => server.call('FT._LIST'))).toEqual(['i', 'i', 'i']);
});
