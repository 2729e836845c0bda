/** createServer's own options, and their validation. */
import { describe, expect, test } from 'vitest';
import { ConfigError, createServer } from '../../src/index.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { execFileSync } from '../support/run-sync.js';

const opened = new Opened();

describe('the log option', () => {
  test('accepts a console-like logger, with fallbacks for missing levels', async () => {
    const lines: string[] = [];
    const to = (level: string) => (line: string) => void lines.push(`${level}: ${line}`);
    const log = { debug: to('debug'), info: to('info'), warn: to('warn') };
    const server = await opened.server({ log, logfile: 'respd.log' });
    await (await opened.client(server)).send('PING');
    expect(lines).toContain('warn: logfile has no effect on a server inside another process.');
    expect(lines.join('\n')).toMatch(/debug: Accepted 127\.0\.0\.1/);
    await createServer({ log: console, loglevel: 'warning' }).then((one) => one.close());
  });

  test('accepts a logger with a single level, filtered by loglevel', async () => {
    const lines: string[] = [];
    const log = { warning: (line: string) => void lines.push(line) };
    await createServer({ log }).then((server) => server.close());
    await createServer({ log, loglevel: 'nothing', daemonize: true }).then((one) => one.close());
    expect(lines).toEqual([]);
  });
});

describe('the user option', () => {
  test('accepts ACL rules as in redis.conf', async () => {
    const server = await opened.server({
      user: ['default off', 'ann on >secret ~app:* +@all -@dangerous'],
    });
    const ann = opened.redis(server, { username: 'ann', password: 'secret' });
    expect(await ann.set('app:1', 'x')).toBe('OK');
    await expect(ann.set('other', 'x')).rejects.toThrow('NOPERM');
    await expect(opened.redis(server).ping()).rejects.toThrow('NOAUTH');
  });

  test('is rejected with an error that quotes the invalid rule', async () => {
    const wrong = createServer({ user: 'ann on +nosuch' });
    await expect(wrong).rejects.toMatchObject({ directive: 'user', code: 'BAD_VALUE' });
    await expect(wrong).rejects.toThrow("'+nosuch'");
  });
});

test.each([
  ['an IPv6 address', { bind: ['::1'] }, /^redis:\/\/\[::1\]:\d+$/],
  ['a name', { bind: ['localhost'] }, /^redis:\/\/localhost:\d+$/],
  ['all addresses', { bind: ['0.0.0.0'] }, /^redis:\/\/127\.0\.0\.1:\d+$/],
])('url is right for %s', async (_what, options, url) => {
  const server = await opened.server(options);
  expect(server.url).toMatch(url);
  expect(await opened.redis(server).ping()).toBe('PONG');
});

test('url is right for a Unix socket, with a password', async () => {
  const unixsocket = `${opened.folder()}/s`;
  const server = await opened.server({ unixsocket, requirepass: 'pw' });
  expect(server.url).toBe(`unix://${unixsocket}?password=pw`);
  expect(await opened.redis(server).ping()).toBe('PONG');
});

test("`'any'` picks a free HTTP port, and 0 disables HTTP", async () => {
  const server = await opened.server({ port: 'any', 'http-port': 'any' });
  const { status } = await fetch(`http://127.0.0.1:${server.httpPort}/health`);
  expect(status).toBe(200);
  expect((await opened.server({ 'http-port': 0 })).httpPort).toBe(0);
});

test('an unclosed server keeps the process alive, except under node:test', () => {
  const run = (before: string, after = '') => {
    const code = `${before}; const { createServer } = await import(${JSON.stringify(distFile('index.js'))});
      const server = await createServer({ 'http-port': 'any' }); console.log(server.url);
      ${after}`;
    const args = ['--input-type=module', '-e', code];
    return execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 50_000 });
  };
  expect(run("await import('node:test')")).toMatch(/^redis:.*\n$/);
  // This lists only the resources that keep the event loop alive.
  const list =
    'setImmediate(() => { console.log(process.getActiveResourcesInfo()); process.exit(); })';
  expect(run('', list)).toContain('TCPServerWrap');
});

test('`files: false` does not load an existing RDB file', async () => {
  const dir = opened.folder();
  const first = await createServer({ dir, save: '3600 1' });
  await (await opened.client(first)).send('SET', 'a', '1');
  await first.close();
  const server = await opened.server({ dir, save: '', files: false });
  expect(await opened.redis(server).dbsize()).toBe(0);
});

test('`await using` closes the server', async () => {
  let port: number;
  {
    await using server = await createServer();
    port = server.port;
  }
  await (await createServer({ port })).close();
});

test.each([
  ['no object', 6399, '{ port: 6399 }'],
  ['a list', [{ port: 6399 }], 'options: an object'],
  ['a number for yes', { keepsProcess: 1 }, 'true or false'],
  ['a clock that there is not', { clock: 'fast' }, "'manual'"],
  ['a start that is no time', { clock: 'manual', startMs: 'now' }, 'Unix ms'],
  ['a random that is no function', { random: 4 }, 'a function'],
  ['a log without any level', { log: {} }, 'warning'],
  ['a level that is no function', { log: { warning: 'yes' } }, 'its warning'],
  ['a log without files', { files: false, appendonly: true }, 'appendonly'],
])('%s is refused with a ConfigError', async (_what, options, words) => {
  const refused = createServer(options as never);
  await expect(refused).rejects.toThrow(ConfigError);
  await expect(refused).rejects.toThrow(words);
});
