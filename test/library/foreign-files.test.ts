/** A server without a folder leaves the data files of the working directory alone. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const FILES = ['appendonlydir/appendonly.aof.manifest', 'dump.rdb'];

function workingDirectory() {
  const dir = opened.folder();
  const spy = vi.spyOn(process, 'cwd').mockReturnValue(dir);
  onTestFinished(() => spy.mockRestore());
  return dir;
}

test.each([
  ['SAVE', /rdb_changes_since_last_save:0/],
  ['BGSAVE', /rdb_changes_since_last_save:0/],
  ['DEBUG RELOAD', /db0:keys=1/],
  ['CONFIG SET save 900,1', /rdb_changes_since_last_save:1/],
  ['BGREWRITEAOF', /aof_last_rewrite_time_sec:\d.*aof_last_bgrewrite_status:ok/s],
  ['CONFIG SET appendonly yes', /aof_last_rewrite_time_sec:\d.*aof_last_bgrewrite_status:ok/s],
  ['REPLICAOF 127.0.0.1 MASTER', /master_link_status:up/],
])('%s succeeds, and replaces nothing', async (command, done) => {
  const dir = workingDirectory();
  const master = await opened.server();
  const options = { 'enable-debug-command': 'yes', 'repl-diskless-load': 'disabled' };
  const server = await opened.server({ ...options, data: { a: 1 } });
  mkdirSync(join(dir, 'appendonlydir'));
  for (const name of FILES) writeFileSync(join(dir, name), name);
  const redis = opened.redis(server);
  const words = command.replace('MASTER', `${master.port}`).split(' ');
  await redis.call(...words.map((word) => word.replace(',', ' ')));
  await expect.poll(() => redis.info()).toMatch(done);
  await server.close();
  expect(readdirSync(dir, { recursive: true }).sort()).toEqual(['appendonlydir', ...FILES]);
  expect(FILES.map((name) => readFileSync(join(dir, name), 'utf8'))).toEqual(FILES);
});

test('it replaces the file that it has written itself', async () => {
  workingDirectory();
  const server = await opened.server();
  for (const value of ['1', '2']) {
    server.call('SET', 'a', value);
    server.call('SAVE');
  }
  await server.close();
  expect((await opened.server({ files: true })).call('GET', 'a')).toBe('2');
});
