// @slow
/** Passwords stay out of `ps`, and out of the messages about a bad configuration. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { withoutSecrets } from '../../src/text/secrets.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { launch } from './launch.js';

const opened = new Opened();

test.each([
  'cli -a hunter2 PING',
  'cli --pass hunter2',
  'cli -u redis://ann:hunter2@localhost',
  'cli -u unix:///s?password=hunter2',
  'cli HELLO 3 AUTH ann hunter2',
  'cli ACL SETUSER ann on >hunter2',
  'cli CONFIG SET masterauth hunter2',
  'doctor --sentinel-pass hunter2',
  'run --http-token hunter2 -- app',
  'run --env DB_PASSWORD=hunter2 -- app',
  'cluster --user ann on >hunter2',
])('%j is cut before its password', (line) => {
  expect(withoutSecrets(line)).toMatch(/^(?!.*hunter).* ?\(redacted\)$/);
});

test.each([
  'run --port 6380 --requirepass-file pw --tls-auth-clients no -- npm test',
  'cli -u redis://localhost:6380 --askpass',
  'user ann on nopass +nonsense',
  'requirepass',
])('%j is shown whole', (line) => expect(withoutSecrets(line)).toBe(line));

test.each([
  ['requirepass hunter2 hunter2', 'Write: requirepass "VALUE"'],
  ['requirepass "hunter2', 'Unbalanced quotes'],
  ['requirepass=hunter2', 'with a space'],
  ['requirepas hunter2', 'The closest one is "requirepass"'],
  ['password hunter2', 'The closest one is "requirepass"'],
  ['masterauth hunter2 # old', ">>> 'masterauth (redacted)'"],
  ['user ann on >hunter2 nonsense', "declaration 'nonsense'"],
  ['user ann on #hunter2', 'password hash'],
  ['sentinel auth-pass unknown hunter2', 'No such master'],
  ['maxmemory much', ">>> 'maxmemory much'"],
])('the bad line %j is explained without its password', async (line, text) => {
  const folder = opened.folder();
  writeFileSync(join(folder, 'a.conf'), `port ${await freePort()}\nbind 127.0.0.1\n${line}\n`);
  const mode = line.startsWith('sentinel') ? ['--sentinel'] : [];
  const output = await launch(folder, ['a.conf', ...mode]).ended;
  expect(output).toContain(text);
  expect(output).not.toContain('hunter2');
});

test.each(['--requirepass hunter2 x', '--hz 5 -a hunter2', 'run --requirepas hunter2 -- true'])(
  'the bad options %j are explained without their password',
  async (line) => {
    expect(await launch(opened.folder(), line.split(' ')).ended).toMatch(
      /^(?!.*hunter2).*--requirepass/s,
    );
  },
);

describe.runIf(process.platform === 'linux')('ps shows no password of', () => {
  const commandOf = (pid: unknown) => readFileSync(`/proc/${pid}/cmdline`, 'utf8');

  test('respd cli', async () => {
    const { port } = await opened.server({ requirepass: 'hunter2' });
    const args = `cli -p ${port} -a hunter2 SUBSCRIBE news`.split(' ');
    const { awaitOutput, child } = launch(opened.folder(), args);
    await awaitOutput(/news/);
    expect(commandOf(child.pid)).toContain(`cli -p ${port} -a (redacted)`);
    expect(readFileSync(`/proc/${child.pid}/comm`, 'utf8')).toBe('respd\n');
  });

  test('respd run', async () => {
    const script = 'console.log("started"); process.stdin.resume()';
    const args = ['run', '--requirepass', 'hunter2', '--', process.execPath, '-e', script];
    const { awaitOutput, child } = launch(opened.folder(), args);
    await awaitOutput(/started/);
    expect(commandOf(child.pid)).toMatch(/run --requirepass \(redacted\)/);
  });

  test('respd cluster and its nodes', async () => {
    const port = await freePort();
    const line = `cluster --masters 1 --port ${port} --set-proc-title no --requirepass hunter2`;
    const { awaitOutput, child } = launch(opened.folder(), line.split(' '));
    await awaitOutput(/cluster is ready/);
    const redis = opened.redis({ url: `redis://:hunter2@127.0.0.1:${port}` });
    const [, node] = /process_id:(\d+)/.exec(await redis.info())!;
    expect(await redis.config('GET', 'masterauth')).toEqual(['masterauth', 'hunter2']);
    expect(commandOf(child.pid)).not.toContain('hunter2');
    expect(commandOf(node)).not.toMatch(/requirepass|masterauth/);
  });
});
