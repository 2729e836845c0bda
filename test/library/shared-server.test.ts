/** `sharedServer`. test/package runs it, and the Vite plugin, in real dev servers. */
import { afterEach, expect, test, vi } from 'vitest';
import { sharedServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { useOwnEnvironment } from '../support/own-environment.js';

const opened = new Opened();
useOwnEnvironment({ REDIS_URL: 'before' });
afterEach(() => {
  vi.restoreAllMocks();
});

test('concurrent calls get one server per name, and only the unnamed one sets the variables', async () => {
  const named = opened.keep(await sharedServer({ name: 'cache' }));
  expect(process.env['REDIS_URL']).toBe('before');
  const [first, second] = await Promise.all([sharedServer(), sharedServer()]);
  expect(opened.keep(first)).toBe(second);
  expect(first).not.toBe(named);
  expect(process.env).toMatchObject({ REDIS_URL: first.url, REDIS_PORT: String(first.port) });
});

test('a call after a failed start or after close() starts a new server', async () => {
  await expect(sharedServer({ maxmemory: 'lots' })).rejects.toMatchObject({ code: 'BAD_VALUE' });
  const first = await sharedServer({ data: { a: 1 } });
  await first[Symbol.asyncDispose]();
  const second = opened.keep(await sharedServer());
  expect(second.keys()).toEqual([]);
  await first.close();
  expect(await sharedServer()).toBe(second);
});

test('changed options cause a warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  opened.keep(await sharedServer({ data: { tags: new Set(['a']) }, log: { warning() {} } }));
  await sharedServer({ log: { notice() {} }, data: { tags: new Set(['a']) } });
  await sharedServer();
  expect(warn).not.toHaveBeenCalled();
  await sharedServer({ data: { tags: new Set(['b']) } });
  expect(warn).toHaveBeenCalledWith(expect.any(String), { code: 'RESPD_OPTIONS_CHANGED' });
});
