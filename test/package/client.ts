/** `respd cli` and `respd cluster`, as they are installed. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { childrenOf, stateOf } from '../support/children.js';
import { Opened } from '../support/opened.js';
import { freePort, isPortFree } from '../support/ports.js';
import { describeWithProgram } from '../support/programs.js';
import { folder, run } from './project.js';

const RESPD = join(folder, 'node_modules/.bin/respd');
const PATIENCE = { timeout: 60_000 };
const opened = new Opened();

function respd(args: string, input = ''): Promise<{ status: unknown; out: string; err: string }> {
  return new Promise((resolve) => {
    const child = execFile(RESPD, args.split(' '), (error, out, err) =>
      resolve({ status: error?.code ?? 0, out, err }),
    );
    child.stdin!.on('error', () => {}).end(input);
  });
}

describe('respd cli in a pipe', () => {
  test('runs each line, and exits with 1 if any fails', async () => {
    const { url } = await opened.server({ requirepass: 'p@ss' });
    const input =
      '\ufeffSET a "ü \\x41"\r\n\r\n# note\nINCR a\nGET "a\nMGET a b\nINCRBY n -9007199254740993';
    expect(await respd(`cli -u ${url}/2`, input)).toEqual({
      status: 1,
      out: 'OK\nü A\n\n-9007199254740993\n',
      err: expect.stringMatching(/^ERR value is not an integer.*\nA quote is not closed/),
    });
  });

  test('prints Pub/Sub messages until the server closes', async () => {
    const server = await opened.server();
    const result = respd(`cli -p ${server.port} --json SUBSCRIBE news`);
    await server.waitFor({ subscribed: 1, timeoutMs: PATIENCE.timeout });
    server.call('PUBLISH', 'news', 'hello');
    await server.close();
    expect(await result).toMatchObject({
      status: 1,
      out: '["subscribe","news",1]\n["message","news","hello"]\n',
    });
  });

  test('explains connection, TLS and option errors', async () => {
    expect((await respd(`cli -p ${await freePort()} PING`)).err).toContain('No server listens at');
    expect((await respd(`cli -u ${(await opened.server({ tls: true })).url} PING`)).err).toContain(
      '--cacert',
    );
    expect((await respd('cli --jsno')).err).toContain('Write: --json');
  });
});

describeWithProgram('tmux', 'respd cli in a terminal', () => {
  test('has completion, hints and history, and leaves MONITOR on Ctrl-C', async () => {
    const server = await opened.server();
    const home = opened.folder();
    const tmux = (...args: string[]) =>
      run('tmux', '-S', join(home, 'socket'), '-f', '/dev/null', ...args);
    const shows = (text: string) =>
      expect.poll(() => tmux('capture-pane', '-p'), PATIENCE).toContain(text);
    const type = (keys: string[], text: string) => {
      tmux('send-keys', ...keys);
      return shows(text);
    };
    tmux(
      'new-session',
      '-d',
      '-y',
      '50',
      `HOME=${home} ${RESPD} cli -3 -n 1 -p ${server.port}; echo status $?; cat`,
    );
    opened.keep({ close: () => tmux('kill-server') });
    await shows('[1]>');
    await type(['hincrbyf'], 'hincrbyf');
    await type(['Tab'], 'hincrbyfloat key field increment');
    await type(['h f 1', 'Enter'], 'hincrbyfloat h f 1\n"1"');
    await type(['Up', 'Enter'], '"2"');
    await type(['auth secret', 'Enter'], '(error) ERR');
    await type(['monitor', 'Enter'], 'OK');
    await opened.redis(server).get('seen');
    await shows('"get" "seen"');
    await type(['C-c'], '"seen"\n127.0.0.1');
    await type(['hgetall h', 'Enter'], '1# "f" => "2"');
    await type(['C-d'], 'status 0');
    expect(readFileSync(join(home, '.respd_history'), 'utf8')).toBe(
      'hincrbyfloat h f 1\nmonitor\nhgetall h\n',
    );
  });
});

describeWithProgram('tmux', 'a server in a terminal', () => {
  async function startIn(program: string) {
    const dir = opened.folder();
    const tmux = (...args: string[]) =>
      run('tmux', '-S', join(dir, 'socket'), '-f', '/dev/null', ...args);
    const file = join(dir, 'addresses');
    const command = `${program} --port any --dir ${dir} --addresses-file ${file}`;
    tmux('new-session', '-d', '-c', folder, 'env -u npm_execpath bash --norc');
    tmux('send-keys', `sh -c 'trap : HUP; ${command}; echo $? >${dir}/status'`, 'Enter');
    await expect.poll(() => existsSync(file), PATIENCE).toBe(true);
    const { pid, url } = JSON.parse(readFileSync(file, 'utf8'));
    const redis = opened.redis({ url }).on('error', () => {});
    const [shell] = childrenOf(Number(tmux('display', '-p', '#{pid}')));
    const closeTerminal = async () => {
      tmux('kill-server');
      await hasEnded(shell);
    };
    return { closeTerminal, dir, file, pid, redis };
  }
  const hasEnded = (pid: number) => expect.poll(() => stateOf(pid) ?? 'Z', PATIENCE).toBe('Z');

  test('under npx ignores a SIGHUP from kill, and saves and ends with the terminal', async () => {
    const { closeTerminal, dir, file, pid, redis } = await startIn('npx respd');
    process.kill(pid, 'SIGHUP');
    for (const key of ['first', 'second']) await redis.set(key, 1);
    await closeTerminal();
    await hasEnded(pid);
    expect(readFileSync(join(dir, 'dump.rdb'), 'latin1')).toContain('second');
    expect(existsSync(file)).toBe(false);
  });

  test('otherwise outlives it, as Redis does, and later exits with 0', async () => {
    const { closeTerminal, dir, pid, redis } = await startIn(RESPD);
    await closeTerminal();
    for (const key of ['first', 'second']) await redis.set(key, 1);
    process.kill(pid, 'SIGTERM');
    await expect.poll(() => readFileSync(join(dir, 'status'), 'utf8'), PATIENCE).toBe('0\n');
  });
});

describe('respd cluster', () => {
  async function start(args: string) {
    const child = spawn(RESPD, `cluster ${args}`.split(' '));
    opened.keep({ close: () => child.kill() });
    let log = '';
    child.stdout.on('data', (bytes) => {
      log += bytes;
    });
    await expect.poll(() => log, PATIENCE).toContain('The cluster is ready');
    return child;
  }

  test('becomes ready if --user gives the default user a password', async () => {
    const user = '--user default on >secret ~* &* +@all';
    const child = await start(`--masters 1 --replicas 1 --port ${await freePort(2)} ${user}`);
    child.kill('SIGINT');
    expect(await once(child, 'close')).toEqual([0, null]);
  });

  test('restarts with its data and node IDs, and leaves no process running when killed', async () => {
    const [dir, port] = [opened.folder(), await freePort(4)];
    const first = await start(`--masters 2 --port ${port} --dir ${dir}`);
    const { out } = await respd(`cli -p ${port}`, 'CLUSTER MYID\nINCR a');
    first.kill('SIGINT');
    expect(await once(first, 'close')).toEqual([0, null]);
    expect((await respd(`cluster --masters 3 --dir ${dir}`)).err).toContain(
      '4 nodes with 2 masters',
    );
    const second = await start(`--dir ${dir}`);
    expect((await respd(`cli -p ${port}`, 'CLUSTER MYID\nINCR a')).out).toBe(
      out.replace(/1\n$/, '2\n'),
    );
    second.kill('SIGKILL');
    for (let i = 0; i < 4; i++) await expect.poll(() => isPortFree(port + i), PATIENCE).toBe(true);
  });

  test('stops all nodes if one port is in use', async () => {
    const [dir, port] = [opened.folder(), await freePort(2)];
    await opened.server({ port: port + 1 });
    const { out, status } = await respd(
      `cluster --masters 2 --replicas 0 --port ${port} --dir ${dir}`,
    );
    expect(out).toMatch(new RegExp(`^${port + 1} \\| .*use another port`, 'm'));
    expect([status, readdirSync(dir)]).toEqual([1, []]);
  });
});
