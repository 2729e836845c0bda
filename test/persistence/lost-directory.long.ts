/** The program with an AOF, whose `dir` is deleted or renamed. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { ask } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const opened = new Opened();

async function start(...options: string[]) {
  const root = opened.folder();
  const [dir, file] = [join(root, 'data'), join(root, 'redis.conf')];
  const httpPort = await freePort();
  mkdirSync(dir);
  writeFileSync(file, 'appendonly yes\nsave ""\n');
  const args = ['--dir', dir, '--http-port', String(httpPort), ...options];
  const [client, server] = await opened.process(
    ServerProcess.other([process.execPath, distFile('main.js'), file], root, ...args),
  );
  const health = async () => (await fetch(`http://127.0.0.1:${httpPort}/health`)).status;
  const becomes = (state: string) =>
    expect.poll(() => ask(client, 'INFO persistence')).toContain(`aof_health:${state}`);
  return { becomes, client, dir, health, server };
}

test('a master refuses writes, and has all data in a file once the directory is back', async () => {
  const { becomes, client, dir, health, server } = await start();
  await ask(client, 'SET a 1');
  rmSync(dir, { recursive: true });
  await becomes('missing');
  expect([await ask(client, 'SET b 1'), await health()]).toEqual([
    expect.stringMatching(/^-MISCONF/),
    503,
  ]);
  mkdirSync(dir);
  await expect.poll(() => ask(client, 'SET b 1')).toBe('+OK');
  await ask(client, 'BGREWRITEAOF');
  await becomes('ok');
  expect(await server.kill('SIGTERM')).toMatchObject({ code: 0 });
  expect((await opened.server({ dir, appendonly: true })).call('DBSIZE')).toBe(2);
});

test('it exits with status 1, even before it has noticed', async () => {
  const { dir, server } = await start();
  rmSync(dir, { recursive: true });
  expect(await server.kill('SIGTERM')).toMatchObject({ code: 1 });
});

test('a replica acknowledges, and refuses writes from its promotion on', async () => {
  const master = await opened.start({}, ['SET a 1']);
  const { becomes, client, dir, health } = await start(
    '--replicaof',
    '127.0.0.1',
    String(master.port),
  );
  await expect.poll(() => ask(client, 'INFO')).toContain('master_link_status:up');
  rmSync(dir, { recursive: true });
  await becomes('missing');
  await master.run('SET a 2');
  expect([await master.ask('WAIT 1 0'), await ask(client, 'PING'), await health()]).toEqual([
    ':1',
    '+PONG',
    503,
  ]);
  await ask(client, 'REPLICAOF NO ONE');
  expect(await ask(client, 'SET b 1')).toMatch(/^-MISCONF/);
});

test('a renamed directory refuses nothing, and is reported until CONFIG REWRITE', async () => {
  const { becomes, client, dir, health, server } = await start();
  renameSync(dir, `${dir}-new`);
  await becomes('moved');
  expect([await ask(client, 'SET a 1'), await health()]).toEqual(['+OK', 200]);
  await ask(client, 'CONFIG REWRITE');
  await becomes('ok');
  expect(await server.kill('SIGTERM')).toMatchObject({ code: 0 });
});
