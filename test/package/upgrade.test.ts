/** A server whose package is replaced while it runs. upgrade.long.ts has the other changes and hosts. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { say, text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import changes from './change-package.cjs';
import { installInto } from './upgraded.js';

const opened = new Opened();

const start = (root: string) =>
  opened.process(
    ServerProcess.other([process.execPath, join(root, 'dist/main.js')], opened.folder()),
  );

test('a server loads new features and saves after its package was replaced', async () => {
  const root = installInto(opened.folder());
  const [client, server] = await start(root);
  changes.replaced(root);
  for (const line of ['CONFIG SET log-format json', 'JSON.SET doc $ [1]', 'BGSAVE'])
    expect(await say(client, line)).toMatch(/^\+/);
  await server.logs(/"msg":"Background saving terminated with success/);
  await say(client, `EVAL "redis.call('ARSET', 'array', 0, 'last')" 0`);
  expect(await server.kill('SIGTERM')).toEqual({ code: 0, signal: null });

  const next = await opened.start({ dir: server.dir });
  expect(await text(next, 'JSON.GET doc')).toBe('[1]');
  expect(await text(next, 'ARGET array 0')).toBe('last');
});

test('a server that started from an incomplete package says what to do', async () => {
  const root = installInto(opened.folder());
  for (const name of readdirSync(join(root, 'dist')))
    if (/^(chunks|modules-json)-/.test(name)) rmSync(join(root, 'dist', name));
  const [client, server] = await start(root);
  expect(await say(client, 'JSON.SET doc $ [1]')).toMatch(/^-ERR/);
  await server.logs(/can't load its file modules-json.*restart the server/);
  expect(await say(client, 'DBSIZE')).toBe(':0');
});
