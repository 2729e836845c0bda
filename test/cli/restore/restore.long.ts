/** The program `respd restore` against server processes: a durable group, TLS, Redis and Valkey. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { makeCertificates } from '../../support/certificates.js';
import { distFile } from '../../support/dist.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { lacksSuccessors, SUCCESSORS, startSuccessor } from '../../support/redis-8-valkey.js';
import { say, text } from '../../support/resp-client.js';
import { ServerProcess } from '../../support/server-process.js';
import {
  answers,
  CORE_DATA,
  CORE_READS,
  LIBRARY,
  MODULE_DATA,
  MODULE_READS,
  restore,
} from './rig.js';

const KEYS = 100_000;
const DEBUG = { 'enable-debug-command': 'yes' } as const;
const opened = new Opened();

function program(...args: string[]) {
  const all = [distFile('main.js'), 'restore', ...args];
  return promisify(execFile)(process.execPath, all, { cwd: opened.folder() });
}

async function backup(lines: string[]) {
  const server = await opened.start({ dir: opened.folder(), ...DEBUG }, lines);
  server.server.call('FUNCTION', 'LOAD', LIBRARY);
  await server.run('SAVE');
  return Object.assign(server, { file: join(server.dir, 'dump.rdb') });
}

/** Three members, and a replica that is none. */
async function startGroup() {
  const first = await freePort(4);
  const nodes = [0, 1, 2, 3].map((i) => {
    const dir = opened.folder();
    const args =
      `--port ${first + i} --bind 127.0.0.1 --appendonly yes --appendfsync always --repl-diskless-sync-delay 0 --enable-debug-command yes`.split(
        ' ',
      );
    if (i < 3) args.push('--synchronous-group', `orders ${i + 1} 3`);
    if (i > 0) args.push('--replicaof', `127.0.0.1 ${first}`);
    return { dir, start: () => opened.process(ServerProcess.respd(dir, ...args)) };
  });
  const start = async () => {
    const started = await Promise.all(nodes.map((node) => node.start()));
    const clients = started.map(([client]) => client);
    await expect
      .poll(() => text(clients[0], 'INFO'))
      .toMatch(/^(?=.*group_acknowledging_members:2)(?=(.*?state=online){3})/s);
    return { clients, kill: () => Promise.all(started.map(([, server]) => server.kill())) };
  };
  return { address: `127.0.0.1:${first}`, aof: join(nodes[0].dir, 'appendonlydir'), start };
}

test('a durable group and its replica get a backup, undo a flush, and keep both through a crash', async () => {
  const source = await backup([...CORE_DATA, ...MODULE_DATA, `DEBUG POPULATE ${KEYS}`]);
  const reads = [...CORE_READS, ...MODULE_READS, 'DEBUG DIGEST'];
  const expected = await answers(source, reads);
  const { address, aof, start } = await startGroup();
  const { clients, kill } = await start();
  const expectData = async (all) => {
    for (const client of all) expect(await answers(client, reads)).toEqual(expected);
  };
  await say(clients[0], 'SET mine 1');
  await program(source.file, address, '--yes');
  await expectData(clients);
  await say(clients[0], 'FLUSHALL');
  await program(aof, `redis://${address}`, '--before-flush', '--yes');
  await expectData(clients);
  await kill();
  await expectData((await start()).clients);
});

test('many keys that have expired or exist are left out, and all others arrive', async () => {
  const expire = `EVAL "for i = 0, ${KEYS - 1} do if i % 10 > 0 then redis.call('expire', 'key:' .. i, 600) end end" 0`;
  const source = await backup([`DEBUG POPULATE ${KEYS}`, expire]);
  const server = await opened.start({ clock: 'manual', ...DEBUG }, [
    `DEBUG POPULATE ${KEYS * 0.9}`,
  ]);
  await server.server.advance(1_000_000);
  const { text: output } = await restore(server.port, opened.folder(), source.file, '--merge');
  expect(output).toMatch(/left out: 90000 keys.*left alone: 9000 keys.*Restored 1000 keys/s);
  expect(await server.ask('DBSIZE')).toBe(':91000');
});

test('a signal ends it with the advice to repeat it', async () => {
  const source = await backup(['SET a 1']);
  const server = await opened.start({}, ['SET mine 1']);
  const running = program(source.file, '-p', `${server.port}`, '--yes');
  running.child.stdout.on('data', (line) => {
    if (line.includes('Saved')) server.server.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
  });
  await expect.poll(() => server.field('blocked_clients')).toBe(1);
  running.child.kill('SIGINT');
  await expect(running).rejects.toThrow(/Interrupted by SIGINT\n.*repeat the command/);
});

test('connects with TLS and a user, and has a help text', async () => {
  const { path, remove } = await makeCertificates();
  opened.keep({ close: remove });
  const source = await backup(['SET a 1']);
  const server = await opened.server({
    'tls-port': 'any',
    'tls-cert-file': path('server.crt'),
    'tls-key-file': path('server.key'),
    'tls-auth-clients': 'no',
    requirepass: 'other',
  } as never);
  const commands = '+info +multi +discard +select +sync +restore +flushall +function'.split(' ');
  server.call('ACL', 'SETUSER', 'ann', 'on', '>secret', '~*', ...commands);
  const url = `rediss://ann:secret@127.0.0.1:${server.tlsPort}`;
  await program(source.file, url, '--cacert', path('ca.crt'), '--yes');
  expect(server.keys()).toEqual(['a']);
  expect((await program('--help')).stdout).toMatch(/^Usage: respd restore SOURCE/);
});

describe.skipIf(lacksSuccessors())('other servers', () => {
  const start = (variable) => startSuccessor(opened, variable, ['--repl-diskless-sync-delay', '0']);

  test('Redis 8.8 gets a backup, and its own data back', async () => {
    const long = `XADD long 1-1 a ${'x'.repeat(16_378)}`;
    const source = await backup([...CORE_DATA, long]);
    const redis = await start('REDIS_8_SERVER');
    const client = await opened.client(redis);
    await say(client, 'SET mine 1');
    const {
      saved,
      status,
      text: output,
    } = await restore(redis.port, opened.folder(), source.file, '--yes');
    expect(status, output).toBe(0);
    const reads = [...CORE_READS, 'XRANGE long - +'];
    expect(await answers(client, reads)).toEqual(await answers(source, reads));
    await restore(redis.port, opened.folder(), saved, '--yes');
    expect(await answers(client, ['DBSIZE', 'EXISTS mine'])).toEqual([':1', ':1']);
  });

  test.each(SUCCESSORS)('%s keeps its data if it cannot read a value', async (variable) => {
    const source = await backup(['SADD set a', 'SEXPIRE set 600 MEMBERS 1 a']);
    const other = await start(variable);
    const client = await opened.client(other);
    await say(client, 'SET mine 1');
    const { text: output } = await restore(other.port, opened.folder(), source.file, '--yes');
    expect(output).toMatch(/refuses the value of "set".*unchanged/s);
    expect(await say(client, 'EXISTS mine')).toBe(':1');
  });
});
