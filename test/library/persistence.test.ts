/** Persistence for embedded servers. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type CreateServerOptions, createServer, LoadError } from '../../src/index.js';
import { RespClient, showReply } from '../support/resp-client.js';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'respd-library-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const POINTS = [{ seconds: 3600, changes: 1 }];

/** Starts a server, sends it one request and closes it. */
async function once(options: CreateServerOptions, ...words: string[]): Promise<string> {
  const server = await createServer(options);
  const client = await RespClient.connect(server.port);
  const reply = showReply(await client.send(...words));
  client.close();
  await server.close();
  return reply;
}

test('Keys are saved when a server with save points is closed, and loaded by the next', async () => {
  await once({ dir, save: POINTS }, 'SET', 'k', 'v');
  expect(readdirSync(dir)).toEqual(['dump.rdb']);
  expect(await once({ dir }, 'GET', 'k')).toBe('"v"');
});

test('With appendonly, writes are in the AOF after close() and are loaded by the next server', async () => {
  await once({ dir, appendonly: true }, 'SET', 'k', 'v');
  expect(await once({ dir, appendonly: true }, 'GET', 'k')).toBe('"v"');
});

test('A missing dir is created with its parents, and one that cannot be is an error', async () => {
  const nested = join(dir, 'a', 'b');
  await once({ dir: nested, save: POINTS }, 'SET', 'k', 'v');
  expect(readdirSync(nested)).toEqual(['dump.rdb']);
  for (const path of [join(nested, 'dump.rdb'), join(nested, 'dump.rdb', 'c')]) {
    const error = { name: 'ConfigError', directive: 'dir', reason: 'Not a directory' };
    await expect(createServer({ dir: path, save: POINTS })).rejects.toMatchObject(error);
  }
});

test('Without any of dir, dbfilename, save and appendonly nothing is loaded or saved', async () => {
  await once({ dir, save: POINTS }, 'SET', 'k', 'v');
  const before = process.cwd();
  process.chdir(dir);
  try {
    expect(await once({}, 'GET', 'k')).toBe('null-bulk');
    expect(await once({ dbfilename: 'dump.rdb' }, 'GET', 'k')).toBe('"v"');
  } finally {
    process.chdir(before);
  }
});

test('A corrupt RDB file rejects createServer with a LoadError that gives the offset', async () => {
  writeFileSync(join(dir, 'dump.rdb'), 'REDIS0011c');
  const start = createServer({ dir });
  await expect(start).rejects.toThrow(LoadError);
  await expect(start).rejects.toThrow(/dump\.rdb is damaged: offset \d+/);
});

test('close() rejects if the final save fails, and still stops the server', async () => {
  const server = await createServer({ dir, save: POINTS });
  mkdirSync(join(dir, 'dump.rdb'));
  await expect(server.close()).rejects.toThrow(/has stopped, but its data could not be saved/);
  await expect(RespClient.connect(server.port)).rejects.toThrow();
});
