// @slow
/** `requirepass` beside a default user from a `user` line or an ACL file. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { distFile } from '../../support/dist.js';
import { Opened } from '../../support/opened.js';
import { say } from '../../support/resp-client.js';
import { ServerProcess } from '../../support/server-process.js';

const opened = new Opened();
const OPEN = 'default on nopass sanitize-payload ~* &* +@all';

function fileWith(text: string): string {
  const path = join(opened.folder(), 'file');
  writeFileSync(path, text);
  return path;
}

describe.each([
  ['a user line', (user: string) => ({ user })],
  ['an ACL file', (user: string) => ({ aclfile: fileWith(`user ${user}\n`) })],
])('with %s', (_, source) => {
  test.each([
    [OPEN, '-NOAUTH', '+OK', false],
    // Redis 6.0 has no channel rules, and saves this.
    ['default on nopass ~* +@all', '-NOAUTH', '+OK', false],
    ['app on >other ~* +@all', '-NOAUTH', '+OK', false],
    ['default on >secret >other ~* &* +@all', '-NOAUTH', '+OK', false],
    ['default on >other ~* &* +@all', '-NOAUTH', '-WRONGPASS', true],
    ['default off nopass ~* &* +@all', '-NOAUTH', '-WRONGPASS', true],
    ['default on nopass ~app:* &* +@all', '+PONG', '+OK', true],
    ['default on nopass +ping', '+PONG', '+OK', true],
  ])('of %j, PING gets %s and the login %s', async (user, ping, login, warns) => {
    const lines: string[] = [];
    const log = { warning: (line: string) => lines.push(line) };
    const { ask } = await opened.start({ requirepass: 'secret', log, ...source(user) });
    expect(await ask('PING')).toContain(ping);
    expect(await ask('AUTH default secret')).toContain(login);
    expect(lines).toEqual(warns ? [expect.stringContaining('requirepass has no effect')] : []);
  });
});

test('ACL LOAD keeps the password, unless it was removed on purpose', async () => {
  const { run, server } = await opened.start({ aclfile: fileWith(`user ${OPEN}\n`) });
  const ping = async () => say(await opened.client(server), 'PING');
  await run('CONFIG SET requirepass secret', 'ACL LOAD');
  expect(await ping()).toContain('NOAUTH');
  await run('ACL SETUSER default nopass', 'ACL SAVE', 'ACL LOAD');
  expect(await ping()).toBe('+PONG');
  await run('CONFIG SET requirepass secret');
  expect(await ping()).toContain('NOAUTH');
});

test.each([
  ['CONFIG', 'SET', 'requirepass', ''],
  ['ACL', 'SETUSER', 'default', 'nopass'],
])('a password that is added after a rewrite counts, until %s %s removes it', async (...words) => {
  const path = fileWith(`user ${OPEN}\nrequirepass secret\n`);
  const command = [process.execPath, distFile('main.js'), path];
  const start = () => opened.process(ServerProcess.other(command, opened.folder()));
  const [client] = await start();
  expect(await say(client, 'SET k v')).toContain('NOAUTH');
  await say(client, 'AUTH secret');
  await client.send(...words);
  expect(await say(client, 'CONFIG REWRITE')).toBe('+OK');
  expect(readFileSync(path, 'utf8')).not.toContain('requirepass');
  expect(await say((await start())[0], 'SET k v')).toBe('+OK');
});
