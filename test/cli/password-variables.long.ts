/** The warning about a password that is in the environment, but not in force. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { ask } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import { launch } from './launch.js';

const SECRET = 'hunter2';
const WITH_PASSWORD = { REDIS_PASSWORD: SECRET };
const opened = new Opened();

function warningsIn(output: string): string[] {
  expect(output).not.toContain(SECRET);
  return output.match(/(?<=WARNING: )(?:REDIS|VALKEY)_.*/g) ?? [];
}

async function warnings(env: NodeJS.ProcessEnv, file = '', ...args: string[]): Promise<string[]> {
  const folder = opened.folder();
  writeFileSync(join(folder, 'a.conf'), `port ${await freePort()}\nbind 127.0.0.1\n${file}`);
  writeFileSync(join(folder, 'empty.acl'), '');
  writeFileSync(join(folder, 'users.acl'), 'user app on >a ~* +@all\n');
  const { awaitOutput, stop } = launch(folder, ['a.conf', ...args], env);
  await awaitOutput(/Ready to accept/);
  return warningsIn(await stop());
}

test('REDIS_PASSWORD is not applied, and the log gives the cure', async () => {
  const started = ServerProcess.withEnvironment(WITH_PASSWORD, opened.folder());
  const [client, server] = await opened.process(started);
  expect(await ask(client, 'PING')).toBe('+PONG');
  expect(warningsIn(server.output)).toEqual([
    'REDIS_PASSWORD is set, but respd does not read it, and this server has no password. ' +
      `Add --requirepass "$REDIS_PASSWORD" to the server's command.`,
  ]);
});

test.each([
  [{ VALKEY_PASSWORD: SECRET, REDIS_PASS: SECRET }, '', '--requirepass "$VALKEY_PASSWORD"'],
  [{ REDIS_PASSWORD_FILE: '/run/secrets/a' }, '', '--requirepass-file "$REDIS_PASSWORD_FILE"'],
  [{ REDIS_EXTRA_FLAGS: `--hz 5 --requirepass ${SECRET}` }, '', 'REDIS_EXTRA_FLAGS contains'],
  [WITH_PASSWORD, 'aclfile empty.acl', 'Add --requirepass'],
  [WITH_PASSWORD, 'user default on nopass ~* +@read', 'in its ACL rules'],
])('%j with the file %j causes one warning', async (env, file, text) => {
  expect(await warnings(env, file)).toEqual([expect.stringContaining(text)]);
});

test.each([
  [{ REDIS_PASSWORD: '', REDIS_MASTER_PASSWORD: SECRET, REDIS_ARGS: '--requirepass ' }, ''],
  [WITH_PASSWORD, 'requirepass other'],
  [WITH_PASSWORD, 'user default off'],
  [WITH_PASSWORD, 'user app on >a ~* +@all'],
  [WITH_PASSWORD, 'aclfile users.acl'],
])('%j with the file %j causes no warning', async (env, file) => {
  expect(await warnings(env, file)).toEqual([]);
});

test('a Sentinel warns only of its own variable', async () => {
  expect(await warnings(WITH_PASSWORD, '', '--sentinel')).toEqual([]);
  expect(await warnings({ REDIS_SENTINEL_PASSWORD: SECRET }, '', '--sentinel')).toEqual([
    expect.stringContaining('--requirepass "$REDIS_SENTINEL_PASSWORD"'),
  ]);
});

test("respd run does not warn of an application's variable", async () => {
  const args = ['run', '--', process.execPath, '-p', '6 * 7'];
  const output = await launch(opened.folder(), args, WITH_PASSWORD).ended;
  expect(output).toContain('42');
  expect(warningsIn(output)).toEqual([]);
});
