/** The container image's entrypoint, defaults and compose file, run in namespaces (see image.ts). */
import { chownSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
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

async function setting(client: RespClient, name: string): Promise<string> {
  return (await client.send('CONFIG', 'GET', name)).items[1].bytes.toString();
}

describe.skipIf(lacks(ROOT_NAMESPACES))('the image', () => {
  test.each([
    ['options', ['entrypoint.sh', ...SOCKET]],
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
