/** The AOF's lock between processes, and its lease. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { createServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { TcpProcess } from '../support/tcp-process.js';

const opened = new Opened();
const start = opened.serverStarter({ appendonly: true, 'enable-protected-configs': 'yes' });

afterEach(() => void vi.unstubAllEnvs());

test.each(['with', 'without'])('%s flock, a process has the AOF until kill -9', async (kind) => {
  const holder = await TcpProcess.start(opened, 'respd', ['appendonly yes']);
  if (kind === 'without') vi.stubEnv('PATH', opened.folder());
  const { child } = holder.process;
  await holder.text('SET k v');
  await expect(start({ dir: holder.dir })).rejects.toThrow(`(process ${child.pid}, at 127.0.0.1:`);
  const other = await start({ dir: opened.folder() });
  expect(() => other.call('CONFIG', 'SET', 'dir', holder.dir)).toThrow('in use');
  child.kill('SIGKILL');
  await once(child, 'exit');
  expect((await start({ dir: holder.dir })).call('GET', 'k')).toBe('v');
});

test("a server stops when its lease is taken over, and a dead container's lease expires", async () => {
  const dir = opened.folder();
  const lines: string[] = [];
  const log = { warning: (line: string) => void lines.push(line) };
  opened.keep(await createServer({ dir, appendonly: true, log })).call('SET', 'k', 'v');
  const line = '1 127.0.0.1 0 elsewhere lease token 1\n';
  writeFileSync(join(dir, 'appendonlydir', 'appendonly.aof.lock'), line);
  await expect.poll(() => lines.join()).toContain('has taken over');
  expect((await start({ dir })).call('GET', 'k')).toBe('v');
});

test('without flock, a frozen server whose AOF was taken over acknowledges no write', async () => {
  vi.stubEnv('PATH', opened.folder());
  const frozen = await TcpProcess.start(opened, 'respd', ['appendonly yes']);
  await frozen.text('SET before 1');
  frozen.process.child.kill('SIGSTOP');
  const late = frozen.text('SET late 1');
  const other = await start({ dir: frozen.dir });
  const client = opened.redis(other);
  await client.bgrewriteaof();
  await expect.poll(() => client.info('persistence')).toContain('aof_rewrite_in_progress:0');
  await other.close();
  frozen.process.child.kill('SIGCONT');
  await expect(late).rejects.toThrow();
  expect(await frozen.process.ended).toEqual({ code: 1, signal: null });
  expect((await start({ dir: frozen.dir })).keys()).toEqual(['before']);
});

test('after CONFIG SET dir, the old AOF is locked until a rewrite has replaced it', async () => {
  const dir = opened.folder();
  const client = opened.redis(await start({ dir }));
  await client.config('SET', 'dir', opened.folder());
  await expect(start({ dir })).rejects.toThrow('in use');
  await client.bgrewriteaof();
  await expect.poll(() => client.info('persistence')).toContain('aof_rewrite_in_progress:0');
  await start({ dir });
});
