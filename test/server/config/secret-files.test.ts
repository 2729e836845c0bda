// @slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadConfig } from '../../../src/server/config/file.js';
import { rewriteConfigText } from '../../../src/server/config/rewrite.js';
import { launch } from '../../cli/launch.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { MemoryFiles, makeConfig } from './memory-files.js';

const opened = new Opened();

function load(text: string, secret = 's3cret') {
  const config = makeConfig();
  const files = new MemoryFiles({ '/a.conf': `${text}\ndir /run`, '/run/pw': secret });
  loadConfig(config, files, { configFile: '/a.conf' }, { isSentinel: true });
  return config;
}

/** Starts the program with the password in the file `pw`. */
async function start(folder: string, password: string, args: string[]) {
  writeFileSync(join(folder, 'pw'), `${password}\n`);
  const port = await freePort();
  const program = launch(folder, [...args, '--port', String(port), '--requirepass-file', 'pw']);
  await program.awaitOutput(/Ready to accept|cluster is ready/);
  const redis = opened.redis({ url: `redis://127.0.0.1:${port}` }, { password });
  const stop = () => {
    redis.disconnect();
    return program.stop();
  };
  return { redis, stop };
}

test.each([
  'requirepass',
  'masterauth',
  'http-token',
  'tls-key-file-pass',
  'tls-client-key-file-pass',
])('%s comes from a file that no client can choose, and is never rewritten', (name) => {
  const config = load(`${name}-file pw`);
  expect(config.textOf(name)).toBe('s3cret');
  expect(config.set([[`${name}-file`, '/a.conf']], { isLocal: true }).error).toContain('immutable');
  const text = rewriteConfigText(`${name} s3cret`, config, { forceAll: true });
  expect(text).toContain(`${name}-file "/run/pw"`);
  expect(text).not.toContain('s3cret');
});

test.each(['%', '%\n', '%\r\n\r\n', '\ufeff%\r\n'])('a file may be saved as %j', (form) => {
  const secret = ' a "b" #é ';
  expect(load('requirepass-file pw', form.replace('%', secret)).values.requirepass).toBe(secret);
});

test.each([
  ['requirepass-file gone', 'a', "'/run/gone' as requirepass-file: No such file"],
  ['requirepass-file pw', '', 'it is empty'],
  ['requirepass-file pw', '\ufeff \r\n', 'it is empty'],
  ['requirepass-file pw', 'a\nb', 'one line'],
  ['requirepass-file pw\nrequirepass a', 'a', 'together'],
  ['requirepass-file pw\naclfile users', 'a', 'together'],
  ['sentinel sentinel-pass-file pw', '\n', 'it is empty'],
  ['sentinel AUTH-PASS-FILE m pw\nsentinel auth-pass m a', 'a', 'together'],
])('%j with %j refuses the start', (text, secret, reason) => {
  expect(() => load(text, secret)).toThrow(reason);
});

test('the file overrides user default, and can be rotated after CONFIG REWRITE', async () => {
  const folder = opened.folder();
  const path = join(folder, 'a.conf');
  writeFileSync(path, `save ""\ndir ${opened.folder()}\nuser default on nopass +@all -keys\n`);
  for (const password of ['s3cret-1', 's3cret-2']) {
    const { redis, stop } = await start(folder, password, [path]);
    await expect(redis.keys('*')).rejects.toThrow('NOPERM');
    await expect(redis.auth('default', 's3cret-set')).rejects.toThrow('WRONGPASS');
    await redis.config('SET', 'requirepass', 's3cret-set');
    expect(await redis.auth('s3cret-set')).toBe('OK');
    await redis.config('REWRITE');
    const log = await stop();
    expect(log).toContain('applies only until a restart');
    expect(log).not.toContain('s3cret');
    expect(readFileSync(path, 'utf8')).not.toMatch(/s3cret|nopass|#\w{64}/);
  }
});

test('a Sentinel uses its files, and saves only their paths', async () => {
  const { port } = await opened.server({ requirepass: 's3cret é' });
  const folder = opened.folder();
  const path = join(folder, 'a.conf');
  const lines = [`monitor m 127.0.0.1 ${port} 1`, 'auth-pass-file m pw', 'sentinel-pass-file pw'];
  writeFileSync(path, lines.map((line) => `sentinel ${line}\n`).join(''));
  for (let run = 0; run < 2; run++) {
    const { redis, stop } = await start(folder, 's3cret é', [path, '--sentinel']);
    const send = (text: string) => redis.call('SENTINEL', ...text.split(' '));
    await expect.poll(async () => String(await send('MASTER m'))).toMatch(/runid,\w{40}/);
    expect(await send('CONFIG GET sentinel-pass*')).toEqual(['sentinel-pass', 's3cret é']);
    await expect(send('SET m auth-pass-file a.conf')).rejects.toThrow('Unknown option');
    await expect(send('CONFIG SET sentinel-pass-file a.conf')).rejects.toThrow('Invalid argument');
    await send('SET m auth-pass s3cret-set');
    expect((await stop()) + readFileSync(path, 'utf8')).not.toMatch(/s3cret|#\w{64}/);
  }
});

test('the nodes of respd cluster authenticate with requirepass-file', async () => {
  const { redis, stop } = await start(opened.folder(), 's3cret', ['cluster', '--masters', '1']);
  expect(await redis.config('GET', 'masterauth')).toEqual(['masterauth', 's3cret']);
  await stop();
});
