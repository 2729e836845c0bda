// @slow
/** As in Redis 8, `appendonly` can be changed during a load, and applies when that ends. */
import { expect, test, vi } from 'vitest';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { ask, text } from '../support/resp-client.js';

const opened = new Opened();
const KEYS = 5000;
const SLOWLY = {
  'redis-version': '8.8.0',
  'key-load-delay': 20_000,
  'loading-process-events-interval-bytes': 1024,
};

test.each([
  ['startup', true],
  ['startup', false],
  ['a full sync', true],
  ['a full sync', false],
])('during %s, to %s', async (when, isOn) => {
  const [dir, port] = [opened.folder(), await freePort()];
  const isStartup = when === 'startup';
  const files = { dir, appendonly: !isOn, save: '3600 1', rdbcompression: false };
  const source = await opened.server(
    isStartup
      ? files
      : { dir: opened.folder(), rdbcompression: false, 'repl-diskless-sync-delay': 0 },
  );
  for (let i = 0; i < KEYS; i++) source.call('SET', `k${i}`, Buffer.alloc(300));
  if (isStartup) await source.close();
  const replicaof = isStartup ? undefined : `127.0.0.1 ${source.port}`;
  const starting = opened.server({ ...files, ...SLOWLY, port, replicaof });
  const client = await vi.waitFor(() => opened.client({ port }), { timeout: 50_000 });
  const info = () => text(client, 'INFO persistence');
  await expect.poll(info).toContain('\nloading:1');
  expect(await ask(client, `CONFIG SET appendonly ${isOn ? 'yes' : 'no'} key-load-delay 0`)).toBe(
    '+OK',
  );
  await expect
    .poll(info)
    .toMatch(/\nloading:0.*aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/s);
  expect(await info()).toContain(`aof_enabled:${Number(isOn)}`);
  await (await starting).close();
  const restarted = await opened.server({
    dir,
    appendonly: isOn,
    ...(isOn && { dbfilename: 'none' }),
  });
  expect(restarted.call('DBSIZE')).toBe(KEYS);
});
