// @slow
/**
 * Signals that must not stop the server, and the Node.js inspector. The inspector allows remote
 * code execution, so a signal must not open it.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { ask } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const LISTENS = 'Debugger listening on';
const opened = new Opened();

test.skipIf(process.platform === 'win32')(
  'SIGUSR1 neither opens the inspector nor stops the server',
  async () => {
    const [client, server] = await opened.process(ServerProcess.respd(opened.folder()));
    process.kill(server.pid, 'SIGUSR1');
    expect(await ask(client, 'PING')).toBe('+PONG');
    process.kill(server.pid, 'SIGTERM'); // handled after SIGUSR1, so that signal has taken effect by the exit
    expect(await server.ended).toEqual({ code: 0, signal: null });
    expect(server.output).not.toContain(LISTENS);
  },
);

test.skipIf(process.platform === 'win32')('stray signals do not end the server', async () => {
  const [client, server] = await opened.process(ServerProcess.respd(opened.folder()));
  const everywhere = [
    'SIGHUP',
    'SIGALRM',
    'SIGUSR2',
    'SIGVTALRM',
    'SIGIO',
    'SIGXCPU',
    'SIGQUIT',
  ] as const;
  for (const signal of everywhere) {
    process.kill(server.pid, signal);
    expect(await ask(client, 'PING')).toBe('+PONG');
  }
  await server.logs(/Received SIGQUIT, which is ignored\. Send SIGTERM to stop the server\./);
});

test('--inspect in NODE_OPTIONS takes effect and is logged as a warning', async () => {
  const env = { NODE_OPTIONS: '--inspect=127.0.0.1:0' };
  const [, server] = await opened.process(ServerProcess.withEnvironment(env, opened.folder()));
  expect(server.output).toContain(LISTENS);
  expect(server.output).toMatch(/# NODE_OPTIONS is set .*: '--inspect=127\.0\.0\.1:0'/);
  expect(server.output).toMatch(
    /# Node\.js's debugger listens on 127\.0\.0\.1:\d+: anyone who can connect/,
  );
});

test.each([
  ['--max-old-space-size=512', undefined],
  [' --max_old_space_size=256  --max-old-space-size=512', undefined],
  ['--no-deprecation --max-old-space-size=512', '--no-deprecation'],
])('the warning about NODE_OPTIONS=%j leaves out the heap limit', async (NODE_OPTIONS, shown) => {
  const started = ServerProcess.withEnvironment({ NODE_OPTIONS }, opened.folder());
  const [, server] = await opened.process(started);
  expect(/NODE_OPTIONS is set .*: '(.*)'/.exec(server.output)?.[1]).toBe(shown);
});

// Only process.platform is faked. Windows itself reports a closed console as SIGHUP.
test.runIf(process.platform === 'linux')('on Windows, closing the console saves', async () => {
  const dir = opened.folder();
  const preload = join(dir, 'windows.cjs');
  writeFileSync(preload, "Object.defineProperty(process, 'platform', { value: 'win32' });");
  const env = { NODE_OPTIONS: `--require ${preload}` };
  const [, server] = await opened.process(
    ServerProcess.withEnvironment(env, dir, '--save', '3600 1'),
  );
  process.kill(server.pid, 'SIGHUP');
  expect(await server.ended).toEqual({ code: 0, signal: null });
  expect(existsSync(join(dir, 'dump.rdb'))).toBe(true);
});
