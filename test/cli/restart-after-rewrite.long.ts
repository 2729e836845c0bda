/**
 * After a configuration rewrite, a restart with the same includes and options gives the same
 * configuration.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { type RespClient, showReply } from '../support/resp-client.js';
import { connectTo, ServerProcess } from '../support/server-process.js';

const opened = new Opened();
let dir: string;
let running: ServerProcess | undefined;
let client: RespClient;
beforeEach(() => {
  dir = opened.folder();
  running = undefined;
});

const write = (name: string, ...lines: string[]) =>
  writeFileSync(join(dir, name), `${lines.join('\n')}\n`);
const mainFile = () => readFileSync(join(dir, 'main.conf'), 'utf8');
const ask = async (line: string) => showReply(await client.send(...line.split(' ')));

/** Kills the server, if one runs, and starts it with main.conf. @returns its log */
async function restart(...options: string[]): Promise<string> {
  await running?.kill();
  const command = [process.execPath, distFile('main.js'), 'main.conf'];
  const server = ServerProcess.other(command, dir, ...options);
  running = server;
  opened.keep({ close: () => server.kill() });
  await server.ready();
  client = opened.keep(await connectTo(join(dir, 's')));
  return server.output;
}

test('CONFIG REWRITE handles users and save points from an include that are changed, deleted or edited later', async () => {
  const others = ['user changed on >a ~a:* +get', 'user deleted on >b', 'save 900 1'];
  write('main.conf', 'save 10 10', 'include more.conf');
  write('more.conf', 'user edited on >old', ...others);
  await restart();
  await ask('ACL SETUSER changed ~it\'s:* (~"b":* +set)');
  await ask('ACL DELUSER deleted');
  await client.send('CONFIG', 'SET', 'save', '60 5');
  const changed = await ask('ACL GETUSER changed');
  await ask('CONFIG REWRITE');
  write('more.conf', 'user edited on >new', ...others);

  expect(await restart()).toContain("User 'changed' differs between");
  expect(await ask('ACL GETUSER changed')).toBe(changed);
  expect(await ask('CONFIG GET save')).toMatch(/"60 5"/);
  await ask('CONFIG REWRITE');
  const once = mainFile();
  await ask('CONFIG REWRITE');
  expect(mainFile()).toBe(once);
  expect(await ask('AUTH deleted b')).toContain('WRONGPASS');
  expect(await ask('AUTH edited old')).toContain('WRONGPASS');
  expect(await ask('AUTH edited new')).toContain('OK');
});

test('CONFIG REWRITE does not duplicate cumulative options: --user, --save and --tls', async () => {
  const port = String(await freePort());
  const options = ['--user', 'ann', 'on', '>a', '--save', '60 1', '--port', port, '--tls'];
  write('main.conf', 'bind 127.0.0.1');
  await restart(...options);
  const state = async () => [await ask('ACL LIST'), await ask('CONFIG GET save')];
  const before = await state();
  await ask('CONFIG REWRITE');
  expect(await restart(...options)).not.toContain('differs');
  expect(await state()).toEqual(before);
});

test('a Sentinel keeps its state across a restart for masters from an include or the command line', async () => {
  const [a, b, c] = await Promise.all([opened.server(), opened.server(), opened.server()]);
  const options = ['--sentinel', 'monitor', 'option', '127.0.0.1', `${b.port}`, '2'];
  write('main.conf', 'include more.conf', `sentinel monitor removed 127.0.0.1 ${a.port} 2`);
  write(
    'more.conf',
    `sentinel monitor included 127.0.0.1 ${a.port} 2`,
    'sentinel rename-command included config hidden',
    'sentinel auth-pass removed secret',
  );
  await restart(...options);
  await ask('SENTINEL REMOVE removed');
  for (const name of ['included', 'option']) {
    const hello = `127.0.0.1,${a.port},${'b'.repeat(40)},5,${name},127.0.0.1,${c.port},5`;
    await ask(`PUBLISH __sentinel__:hello ${hello}`);
  }
  await ask('SENTINEL FLUSHCONFIG');

  expect(await restart(...options)).toContain("'sentinel auth-pass removed' in");
  for (const name of ['included', 'option'])
    expect(await ask(`SENTINEL GET-MASTER-ADDR-BY-NAME ${name}`)).toContain(`"${c.port}"`);
});

test('CONFIG REWRITE keeps roles, also those of an include', async () => {
  write('main.conf', 'user u on role=edited,changed', 'role gone', 'include more.conf');
  write('more.conf', 'role edited', 'role changed +get', 'role deleted +@all');
  await restart();
  for (const line of ['SETROLE changed ~a', 'SETROLE new', 'DELROLE gone deleted'])
    await ask(`ACL ${line}`);
  await ask('CONFIG REWRITE');
  write('more.conf', 'role edited +ping', 'role changed +get', 'role deleted +@all');
  await restart();
  expect(await ask('ACL ROLES')).toBe('["changed" "deleted" "edited" "new"]');
  expect(await ask('ACL GETROLE deleted')).toContain('"-@all"');
  for (const line of ['GET a', 'PING']) expect(await ask(`ACL DRYRUN u ${line}`)).toBe('+OK');
});

test('a Sentinel keeps its roles across a restart', async () => {
  write('main.conf', 'role r', 'user u on role=r');
  await restart('--sentinel');
  await ask('ACL SETROLE r +ping');
  await ask('SENTINEL FLUSHCONFIG');
  await restart('--sentinel');
  expect(await ask('ACL DRYRUN u PING')).toBe('+OK');
});
