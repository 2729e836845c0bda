/** `syslog-enabled`, with a script in the place of logger(1). */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { ask } from '../../support/resp-client.js';
import { ServerProcess } from '../../support/server-process.js';

const opened = new Opened();
const ARGS = ['--syslog-enabled', 'yes', '--syslog-ident', 'cache', '--syslog-facility', 'user'];
const start = (dir: string) =>
  opened.process(ServerProcess.withEnvironment({ PATH: dir }, dir, ...ARGS));

test.each(['SIGTERM', 'SIGINT'] as const)(
  'each line goes to logger with its priority, also after %s to all processes',
  async (signal) => {
    const dir = opened.folder();
    const script =
      '#!/bin/sh\necho $$ >> pids\nwhile read -r line; do echo "$* $line"; done >> syslog\n';
    writeFileSync(join(dir, 'logger'), script, { mode: 0o755 });
    const [, server] = await start(dir);
    const pids = () => readFileSync(join(dir, 'pids'), 'utf8').trim().split('\n');
    await expect.poll(pids).toHaveLength(2);
    for (const pid of pids()) process.kill(Number(pid), signal);
    await server.kill(signal);
    const logged = () => readFileSync(join(dir, 'syslog'), 'utf8');
    await expect.poll(logged).toContain(`-t cache[${server.pid}] -p user.notice Ready to accept`);
    await expect.poll(logged).toMatch(/user.warning .*bye bye/);
  },
);

test('without logger, the server warns and runs', async () => {
  const [client, server] = await start(opened.folder());
  await server.logs(/not reaching syslog: cannot run logger/);
  expect(await ask(client, 'PING')).toBe('+PONG');
});
