// @slow
/** The routes for export and import. test/transfer tests the format and the types. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createCluster, type RespdServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { type Json, Visitor } from './visitor.js';

const opened = new Opened();
const OPTIONS = { 'http-port': 'any', 'http-write': true, 'enable-debug-command': 'yes' } as const;
const CLUSTER = { ...OPTIONS, replicas: 0, 'cluster-node-timeout': 15_000 };
const start = opened.serverStarter(OPTIONS);
const data = Object.fromEntries(Array.from({ length: 300 }, (_, i) => [`k:${i}`, `v${i}`]));

/** @param rules those of a user to log in as */
async function visit(server: RespdServer, ...rules: string[]) {
  const visitor = new Visitor(server.httpPort);
  server.call('ACL', 'SETUSER', 'u', 'reset', 'on', '>p', ...rules);
  await (rules.length > 0 ? visitor.login('u', 'p') : visitor.ask('session'));
  const begin = (filter = {}) =>
    fetch(`http://127.0.0.1:${server.httpPort}/api/export`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', cookie: visitor.cookie },
      body: JSON.stringify(filter),
    });
  const upload = (path: string, body: string, headers = {}) =>
    visitor.ask(path, {
      method: 'POST',
      headers: { 'content-type': 'application/octet-stream', ...headers },
      body,
    });
  return { visitor, begin, upload, exported: async (filter = {}) => finish(await begin(filter)) };
}

async function finish(response: Response) {
  const lines = (await response.text()).split('\n').filter((line) => line.startsWith('data: '));
  const events: Json[] = lines.map((line) => JSON.parse(line.slice('data: '.length)));
  return { file: events.map(({ text }) => text).join(''), last: events.at(-1) };
}

function load(text: string) {
  const dataFile = join(opened.folder(), 'export.redis');
  writeFileSync(dataFile, text);
  return start({ dataFile });
}

const fileOfData = async () => (await (await visit(await start({ data }))).exported()).file;

it('exports a data file without http-write, and leaves no trace in the statistics', async () => {
  const server = await start({ data, 'http-write': false, 'maxmemory-policy': 'allkeys-lfu' });
  server.call('SET', Buffer.from([0xff, 10, 34]), Buffer.from([0, 0xfe]));
  server.call('HSET', 'k:hash', 'f', 'v');
  server.call('EXPIRE', 'k:hash', 1000);
  server.call('HEXPIRE', 'k:hash', 500, 'FIELDS', 1, 'f');
  const frequency = server.call('OBJECT', 'FREQ', 'k:1') as number;
  const { exported } = await visit(server);
  const { file, last } = await exported();
  expect(last).toEqual({ exported: 302, isComplete: true });
  expect(server.call('OBJECT', 'FREQ', 'k:1')).toBeLessThanOrEqual(frequency);
  expect(server.call('INFO', 'commandstats')).not.toContain('dump');
  const copy = await load(file);
  expect(copy.call('DEBUG', 'DIGEST')).toBe(server.call('DEBUG', 'DIGEST'));
  expect(copy.call('TTL', 'k:hash')).toBeGreaterThan(900);
  expect(Number(copy.call('HTTL', 'k:hash', 'FIELDS', 1, 'f'))).toBeGreaterThan(400);
  const prefix = Buffer.from('k:1').toString('base64url');
  for (const [filter, count] of [
    [{ match: 'k:?' }, 10],
    [{ type: 'hash' }, 1],
    [{ prefix, match: '*9' }, 11],
    [{ db: 1 }, 0],
  ] as const)
    expect((await exported(filter)).last).toEqual({ exported: count, isComplete: true });
});

it('exports only what the user may read', async () => {
  const server = await start({ data });
  const { begin, exported, visitor } = await visit(server, '%R~k:?', '%W~*', '+@all');
  expect((await exported()).last).toEqual({ exported: 10, isComplete: true });
  expect(server.call('ACL', 'LOG')).toEqual([]);
  server.call('ACL', 'SETUSER', 'u', '-dump');
  expect((await exported()).last).toEqual({
    exported: 0,
    error: expect.stringContaining('NOPERM'),
  });
  await visitor.post('logout', {});
  expect((await begin()).status).toBe(401);
});

it('ends an export at logout, with a text that does not load', async () => {
  const server = await start({ rdbcompression: false });
  for (let i = 0; i < 100; i++) server.call('SETRANGE', i, 200_000, 'x');
  const { begin, visitor } = await visit(server);
  const response = await begin();
  await visitor.post('logout', {});
  const { file, last } = await finish(response);
  expect(last).toEqual({ exported: expect.any(Number), error: 'Log in first.' });
  await expect(load(file)).rejects.toThrow(/quote|truncated/i);
});

it('imports into and exports from a whole cluster, and names a master that is down', async () => {
  const cluster = opened.keep(await createCluster(CLUSTER));
  const [own, other] = cluster.masters;
  const { exported, upload } = await visit(own.server);
  const file = await fileOfData();
  expect((await upload('import', file)).json).toMatchObject({ imported: 300, failed: 0 });
  expect((await exported()).file.split('\n').sort()).toEqual(file.split('\n').sort());
  for (const { server } of cluster.masters)
    server.call('ACL', 'SETUSER', 'u', 'on', '>p', '~k:?', '+@all');
  const { last } = await (await visit(own.server, '~k:?', '+@all')).exported();
  expect(last).toMatchObject({ exported: 10, warning: expect.stringContaining('ACL patterns') });
  await cluster.kill(other);
  const error = expect.stringContaining(`:${other.port} cannot be reached`);
  expect((await exported()).last).toEqual({ exported: 0, error });
  expect((await upload('import', file)).json).toMatchObject({ imported: 0, error });
});

it('replaces keys only on request, and counts those skipped and refused', async () => {
  const file = await fileOfData();
  const server = await start({ data: { 'k:1': 'mine' } });
  const { upload } = await visit(server, '~k:?', '+@all');
  expect((await upload('check-import', file)).json).toEqual({ keys: 300 });
  expect((await upload('import', file)).json).toEqual({
    imported: 9,
    skipped: 1,
    failed: 290,
    skippedKeys: ['"k:1"'],
    failures: Array(10).fill(expect.stringContaining('NOPERM')),
  });
  expect((await upload('import?db=2', file)).json.imported).toBe(10);
  expect(server.call('GET', 'k:1')).toBe('mine');
  expect((await upload('import?existing=replace', file)).json.imported).toBe(10);
  expect(server.call('GET', 'k:1')).toBe('v1');
});

it('reports a truncated file, and how much of it was imported', async () => {
  const file = (await fileOfData()).slice(0, -100);
  const server = await start();
  const { upload } = await visit(server);
  const error = expect.stringContaining('truncated');
  expect(await upload('check-import', file)).toMatchObject({ status: 400, json: { error } });
  const { json } = await upload('import', file);
  expect(json).toMatchObject({ imported: server.call('DBSIZE'), error });
});

it.each(['import', 'check-import'])(
  '%s needs an export, a session and http-write',
  async (path) => {
    const file = await fileOfData();
    const server = await start();
    const { upload, visitor } = await visit(server);
    const status = async (body: string, headers = {}) => (await upload(path, body, headers)).status;
    expect(await status('SET a 1\n'.repeat(100_000))).toBe(400);
    expect(await status(file, { 'content-type': 'text/plain' })).toBe(415);
    expect(await status(file, { 'transfer-encoding': 'chunked' })).toBe(411);
    expect(await status('', { 'content-length': 2 ** 30, connection: 'close' })).toBe(413);
    server.call('CONFIG', 'SET', 'http-write', 'no');
    expect(await status(file)).toBe(403);
    server.call('CONFIG', 'SET', 'http-write', 'yes');
    await visitor.post('logout', {});
    expect(await status(file)).toBe(401);
    expect(server.call('DBSIZE')).toBe(0);
  },
);
