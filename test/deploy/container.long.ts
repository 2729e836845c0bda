/** The container image's entrypoint, defaults and compose file, run in namespaces (see image.ts). */
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';
import { type RespClient, text } from '../support/resp-client.js';
import { connectTo } from '../support/server-process.js';
import { deployFile, Image, ROOT_NAMESPACES } from './image.js';

const NOBODY = 65534;
const SOCKET = ['--unixsocket', 's'];
const opened = new Opened();

async function serve(image: Image, command: string[], env = {}): Promise<RespClient> {
  await image.start(command, env).logs('Ready to accept connections unix');
  return opened.keep(await connectTo(join(image.data, 's')));
}

/** The start of a command that does what Docker's `--user` does. */
function asUser(user: string): string[] {
  return ['setpriv', '--reuid', user, '--regid', user, '--clear-groups'];
}

async function setting(client: RespClient, name: string): Promise<string> {
  return (await client.send('CONFIG', 'GET', name)).items[1].bytes.toString();
}

describe.skipIf(lacks(ROOT_NAMESPACES))('the image', () => {
  test.each([
    ['options', ['entrypoint.sh', ...SOCKET]],
    ["the official entrypoint's name", ['docker-entrypoint.sh', ...SOCKET]],
    ["Redis Stack's program", ['redis-stack-server', ...SOCKET]],
    ['a shell command', ['entrypoint.sh', 'sh', '-c', 'redis-server --unixsocket s']],
    ["Kubernetes' command", ['valkey-server', ...SOCKET]],
  ])('has protected mode off by default, with %s', async (_, command) => {
    expect(await setting(await serve(new Image(opened), command), 'protected-mode')).toBe('no');
  });

  test('keeps protected mode on if a file says so, also after CONFIG REWRITE', async () => {
    const image = new Image(opened);
    const file = join(image.data, 'redis.conf');
    writeFileSync(file, 'unixsocket s\n');
    const first = await serve(image, ['entrypoint.sh', 'redis.conf']);
    await first.pipeline([
      ['CONFIG', 'SET', 'protected-mode', 'yes'],
      ['CONFIG', 'REWRITE'],
    ]);
    expect(readFileSync(file, 'utf8')).toContain('protected-mode yes');
    const second = await serve(image, ['entrypoint.sh', 'redis.conf']);
    expect(await setting(second, 'protected-mode')).toBe('yes');
  });

  test.each(['respd cli', 'redis-cli'])('passes the arguments of %s unchanged', async (cli) => {
    const image = new Image(opened);
    const client = await serve(image, ['entrypoint.sh', ...SOCKET], { REDIS_ARGS: '--hz 20' });
    const command = `entrypoint.sh ${cli} -s s RPUSH jobs a`.split(' ');
    await image.start(command, { REDIS_ARGS: '--hz 20' }).logs('1');
    expect(await text(client, 'LLEN jobs')).toBe(':1');
  });

  test("takes over another user's volume, drops root, and writes private files", async () => {
    const image = new Image(opened);
    const folder = join(image.data, 'appendonlydir');
    mkdirSync(folder, { mode: 0o700 });
    for (const path of [image.data, folder]) chownSync(path, 999, 999);
    const client = await serve(image, ['entrypoint.sh', ...SOCKET, '--appendonly', 'yes']);
    expect(await text(client, 'INFO server')).toMatch(/process_id:1\r/);
    expect(await text(client, 'SAVE')).toBe('+OK');
    expect(statSync(folder).uid).toBe(NOBODY);
    const { mode, uid } = statSync(join(image.data, 'dump.rdb'));
    expect([uid, mode & 0o777]).toEqual([NOBODY, 0o600]);
  });

  describe('without CAP_CHOWN', () => {
    const CAPABILITIES = ['setpriv', '--bounding-set', '-all,+setuid,+setgid,+dac_override'];

    /** Runs the entrypoint on a volume in which each path has this owner. */
    async function startOn(owners: Record<string, number>, mode: number, ...variables: string[]) {
      const image = new Image(opened);
      const withUsers = await image.createUsers();
      chmodSync(image.data, mode);
      for (const [name, uid] of Object.entries(owners)) {
        if (name !== '.') writeFileSync(join(image.data, name), '', { mode: 0o600 });
        chownSync(join(image.data, name), uid, 0);
      }
      const command = [...withUsers, ...variables, ...CAPABILITIES, 'entrypoint.sh', ...SOCKET];
      expect(await text(await serve(image, command), 'SAVE')).toBe('+OK');
      const { gid, uid } = statSync(join(image.data, 'dump.rdb'));
      return `${uid}:${gid}`;
    }

    test("runs as the volume's owner", async () => {
      expect(await startOn({ '.': 999, file: 999 }, 0o700)).toBe('999:999');
    });

    test("stays node on root's volume", async () => {
      expect(await startOn({ '.': 0 }, 0o777)).toBe('1000:1000');
    });

    test('stays node on a volume that has files of node', async () => {
      expect(await startOn({ '.': 999, file: 1000 }, 0o777)).toBe('1000:1000');
    });

    test.each([
      ['node', '1000:1000'],
      ['1234', '1234:1234'],
      ['1234:5678', '1234:5678'],
    ])('runs as RESPD_USER=%s, whoever owns the volume', async (user, ids) => {
      expect(await startOn({ '.': 999 }, 0o777, `RESPD_USER=${user}`)).toBe(ids);
    });
  });

  test("reads Redis Stack's variables, which the command line overrides", async () => {
    const client = await serve(new Image(opened), ['entrypoint.sh', ...SOCKET, '--hz', '30'], {
      REDIS_ARGS: '--hz 20 --save 60 1000 --bind * -::*',
      REDISTIMESERIES_ARGS: 'RETENTION_POLICY 20000',
    });
    expect(await setting(client, 'hz')).toBe('30');
    expect(await setting(client, 'save')).toBe('60 1000');
    expect(await setting(client, 'bind')).toBe('* -::*');
    expect(await setting(client, 'ts-retention-policy')).toBe('20000');
  });

  test('takes the password and the AOF from VALKEY_EXTRA_FLAGS, over the command', async () => {
    const image = new Image(opened);
    const command = ['docker-entrypoint.sh', 'valkey-server', ...SOCKET, '--appendonly', 'no'];
    const env = { VALKEY_EXTRA_FLAGS: '--requirepass secret --appendonly yes' };
    const client = await serve(image, command, env);
    expect(await text(client, 'PING')).toMatch(/^-NOAUTH/);
    for (const request of ['AUTH secret', 'SET key old', 'SAVE', 'SET key new'])
      expect(await text(client, request)).toBe('+OK');
    client.write('SHUTDOWN', 'NOSAVE');
    await client.closed();
    const next = await serve(image, command, env);
    await text(next, 'AUTH secret');
    expect(await text(next, 'GET key')).toContain('new');
  });

  test('does not warn about the NODE_OPTIONS that it has set', async () => {
    const container = new Image(opened).start(['docker-entrypoint.sh', ...SOCKET]);
    await container.logs('Ready to accept');
    expect(container.output).not.toMatch(/NODE_OPTIONS|entrypoint:/);
  });

  test.each([
    ['REDIS_DATA_DIR', 'REDIS_DATA_DIR="$0" exec "$@"'],
    ['another working directory', 'cd "$0" && exec "$@"'],
  ])("saves to root's volume at %s", async (_, script) => {
    const image = new Image(opened);
    const volume = join(image.root, 'volume');
    mkdirSync(join(volume, 'appendonlydir'), { recursive: true, mode: 0o700 });
    const options = ['--unixsocket', join(image.data, 's'), '--appendonly', 'yes'];
    const command = ['sh', '-c', script, volume, 'docker-entrypoint.sh', ...options];
    expect(await text(await serve(image, command), 'SAVE')).toBe('+OK');
    expect(statSync(join(volume, 'dump.rdb')).uid).toBe(NOBODY);
  });

  test.each([
    ['notes.txt', 0],
    ['link.rdb', NOBODY],
  ])('leaves the file behind %s alone, and gives its directory to uid %i', async (name, uid) => {
    const image = new Image(opened);
    const [folder, target] = [join(image.root, 'work'), join(image.root, 'target')];
    mkdirSync(folder);
    writeFileSync(target, '', { mode: 0o400 });
    symlinkSync(target, join(folder, name));
    const script = 'cd ../work && exec docker-entrypoint.sh --unixsocket "$0/s"';
    await serve(image, ['sh', '-c', script, image.data]);
    expect(statSync(folder).uid).toBe(uid);
    expect(statSync(target)).toMatchObject({ uid: 0, mode: 0o100400 });
  });

  test.each([
    ['redis-server', 0o600, {}, 'Ready to accept', NOBODY],
    ['redis-server', 0o644, {}, 'Ready to accept', 0],
    ['redis-sentinel', 0o444, {}, 'Ready to accept', NOBODY],
    ['redis-server', 0o600, { SKIP_FIX_PERMS: '1' }, 'Permission denied', 0],
  ])("gives %s root's file of mode %i if needed, with %j", async (program, mode, env, log, uid) => {
    const image = new Image(opened);
    const file = join(image.root, 'conf', 'a.conf');
    mkdirSync(join(image.root, 'conf'));
    writeFileSync(file, '');
    chmodSync(file, mode);
    await image.start(['docker-entrypoint.sh', program, file], env).logs(log);
    expect(statSync(file).uid).toBe(uid);
  });

  test('warns if the user that it is started as cannot write to the volume', async () => {
    const container = new Image(opened).start([...asUser('999'), 'docker-entrypoint.sh']);
    await container.logs('the user 999 cannot write to');
    await container.logs('Ready to accept');
  });

  test.each(['redis', 'valkey'])('shares a volume between node and %s', async (name) => {
    const image = new Image(opened);
    const withUsers = await image.createUsers();
    const command = ['docker-entrypoint.sh', ...SOCKET, '--appendonly', 'yes'];
    for (const [i, user] of [[], asUser(name), asUser('node')].entries()) {
      const client = await serve(image, [...withUsers, ...user, ...command]);
      expect(await text(client, 'INCR starts')).toBe(`:${i + 1}`);
      expect(await text(client, 'SAVE')).toBe('+OK');
      expect(statSync(join(image.data, 'dump.rdb'))).toMatchObject({ uid: 1000, gid: 1000 });
      client.write('SHUTDOWN');
      await client.closed();
    }
    const script = `touch file && chown ${name}:${name} file && stat -c 'owner %u:%g' file`;
    await image.start([...withUsers, 'sh', '-c', script]).logs('owner 1000:1000');
  });

  test("lets the official images' uid write to a new volume", async () => {
    const image = new Image(opened);
    const command = [...(await image.createUsers()), ...asUser('999'), 'docker-entrypoint.sh'];
    expect(await text(await serve(image, [...command, ...SOCKET]), 'SAVE')).toBe('+OK');
  });

  test('forms the cluster of the compose file, and keeps it after a restart', async () => {
    const image = new Image(opened);
    const { create, ...nodes } = parse(deployFile('compose.cluster.yaml'), {
      merge: true,
    }).services;
    const starts = Object.entries(nodes).map(([name, { command, environment }]) => {
      mkdirSync(join(image.data, name));
      return `(cd ${name}; REDIS_ARGS='${environment.REDIS_ARGS}' entrypoint.sh ${command}) &`;
    });
    const up = (request: string) => {
      const script = [
        ...starts,
        'entrypoint.sh sh -c "$0"',
        'echo "create exited with $?"',
        'for p in 1 2 3 4 5 6; do',
        '  until redis-cli -p 700$p CLUSTER INFO | grep -q state:ok; do sleep 0.2; done',
        'done',
        'echo "replicas: $(redis-cli -p 7001 CLUSTER NODES | grep -c slave)"',
        `echo "reply: $(redis-cli -c -p 7001 ${request})"`,
        'wait',
      ];
      return image.start(['sh', '-c', script.join('\n'), create.command[2].replaceAll('$$', '$')]);
    };
    const first = up('SET key value');
    await first.logs('reply: OK');
    expect(first.output).toContain('create exited with 0');
    await first.close();
    const second = up('GET key');
    await second.logs('reply: value');
    expect(second.output).toMatch(/create exited with 0[\s\S]*replicas: 3/);
  });
});
