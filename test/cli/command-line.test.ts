// @slow
/** The program as a user starts it: `node dist/main.js …` (built by `npm test` beforehand). */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, expect, test } from 'vitest';
import { freePort } from '../support/ports.js';
import { spawnSync } from '../support/run-sync.js';

const MAIN = fileURLToPath(new URL('../../dist/main.js', import.meta.url));
const dir = mkdtempSync(join(tmpdir(), 'respd-cli-'));
const running: Running[] = [];

afterEach(async () => {
  for (const one of running.splice(0)) await one.kill();
});
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** A running server, with its output so far and its exit code. */
class Running {
  out = '';
  readonly ended: Promise<number | null>;

  constructor(readonly child: ChildProcess) {
    child.stdout!.on('data', (chunk) => {
      this.out += chunk;
      for (const listener of this.listeners.splice(0)) listener();
    });
    child.stderr!.on('data', (chunk) => {
      this.out += chunk;
    });
    this.ended = new Promise((resolve) => child.once('exit', (code) => resolve(code)));
    running.push(this);
  }

  private readonly listeners: (() => void)[] = [];

  async sees(text: string): Promise<void> {
    while (!this.out.includes(text)) {
      if (this.child.exitCode !== null) throw new Error(`it ended, saying: ${this.out}`);
      const more = new Promise<void>((resolve) => this.listeners.push(resolve));
      await Promise.race([more, this.ended]);
    }
  }

  async kill(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.ended;
  }
}

function start(args: string[], input?: string): Running {
  const child = spawn(process.execPath, [MAIN, ...args], { cwd: dir, stdio: 'pipe' });
  child.stdin.end(input);
  return new Running(child);
}

/** Runs the program to completion, for invocations that exit immediately. */
function run(...args: string[]): { status: number | null; out: string; err: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...args], { cwd: dir });
  return { status, out: String(stdout), err: String(stderr) };
}

/** Sends one inline command and returns the first line of the answer. */
function ask(target: number | string, command: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket =
      typeof target === 'number' ? createConnection(target, '127.0.0.1') : createConnection(target);
    socket.once('error', reject);
    socket.once('data', (chunk) => {
      resolve(String(chunk).split('\r\n')[0]!);
      socket.destroy();
    });
    socket.write(`${command}\r\n`);
  });
}

test('--version and --help print their text and exit with 0', () => {
  const version = run('--version');
  expect(version.status).toBe(0);
  expect(version.out).toMatch(/^Redis server v=8\.8\.0 .*\nrespd \d+\.\d+\.\d+ on Node\.js v/);
  const help = run('--help');
  expect(help.status).toBe(0);
  expect(help.out).toContain('Usage: respd [FILE]');
});

test('an invalid directive is reported with its line number, and the server exits with 1', () => {
  const file = join(dir, 'bad.conf');
  writeFileSync(file, 'port 7\n# a comment\nmaxclients many\n');
  const { status, err } = run(file);
  expect(status).toBe(1);
  expect(err).toContain('*** FATAL CONFIG FILE ERROR');
  expect(err).toContain('at line 3');
  expect(err).toContain(`>>> 'maxclients many'`);
  expect(err).toContain("argument couldn't be parsed into an integer");
});

test('a missing configuration file is reported', () => {
  const { status, err } = run('/no/such/redis.conf');
  expect(status).toBe(1);
  expect(err).toContain("can't open config file '/no/such/redis.conf'");
});

test('a Sentinel does not start without a configuration file', () => {
  expect(run('--sentinel')).toMatchObject({
    status: 1,
    out: expect.stringMatching(/needs config file/),
  });
});

test('a Sentinel does not overwrite an RDB file in its directory', async () => {
  const port = await freePort();
  writeFileSync(join(dir, 'other.rdb'), 'of a server');
  writeFileSync(join(dir, 'sentinel.conf'), `port ${port}\ndir ${dir}\ndbfilename other.rdb\n`);
  await start([join(dir, 'sentinel.conf'), '--sentinel']).sees(
    `To type commands: ${process.env.npm_execpath ? 'npx ' : ''}respd cli -p ${port}`,
  );
  expect(run('cli', '-p', String(port), 'SHUTDOWN', 'SAVE').status).toBe(0);
  expect(readFileSync(join(dir, 'other.rdb'), 'utf8')).toBe('of a server');
});

test('a port in use is reported, and the server exits with 1', async () => {
  const port = await freePort();
  const first = start(['--port', String(port), '--save', '']);
  await first.sees('Ready to accept connections tcp');
  const second = run('--port', String(port), '--save', '');
  expect(second.status).toBe(1);
  expect(second.out).toContain(`Failed listening on port ${port}`);
  if (process.platform === 'linux')
    expect(second.out).toContain(`(pid ${first.child.pid}). Stop it`);
});

test('binding an unavailable address fails, unless the address is optional (-)', async () => {
  const port = await freePort();
  const refused = run('--port', String(port), '--bind', '127.0.0.1', '192.0.2.1');
  expect(refused.status).toBe(1);
  const server = start(['--port', String(port), '--bind', '127.0.0.1', '-192.0.2.1']);
  await server.sees('Ready to accept connections tcp');
  expect(await ask(port, 'PING')).toBe('+PONG');
});

test('SIGTERM shuts the server down cleanly with status 0', async () => {
  const server = start(['--port', String(await freePort()), '--save', '']);
  await server.sees('Ready to accept connections tcp');
  server.child.kill('SIGTERM');
  expect(await server.ended).toBe(0);
  expect(server.out).toContain('Received SIGTERM scheduling shutdown...');
  expect(server.out).toContain('ready to exit, bye bye');
});

test('SIGINT leaves the server running if the save fails, and stops it with shutdown-on-sigint nosave', async () => {
  const port = await freePort();
  const server = start(['--port', String(port), '--shutdown-on-sigint', 'save']);
  await server.sees('Ready to accept connections tcp');
  rmSync(join(dir, 'dump.rdb'), { force: true });
  mkdirSync(join(dir, 'dump.rdb'));
  server.child.kill('SIGINT');
  await server.sees("can't exit");
  expect(await ask(port, 'PING')).toBe('+PONG');
  expect(await ask(port, 'CONFIG SET shutdown-on-sigint nosave')).toBe('+OK');
  server.child.kill('SIGINT');
  expect(await server.ended).toBe(0);
  rmSync(join(dir, 'dump.rdb'), { recursive: true });
});

test('the argument - reads the configuration from standard input', async () => {
  const port = await freePort();
  const server = start(['-'], `port ${port}\nmaxclients 33\n`);
  await server.sees('Ready to accept connections tcp');
  expect(await ask(port, 'CONFIG GET maxclients')).toBe('*2');
});

test('port 0 disables TCP, and the Unix socket is served and removed on exit', async () => {
  const path = join(dir, 'respd.sock');
  const server = start(['--port', '0', '--unixsocket', path, '--unixsocketperm', '700']);
  await server.sees('Ready to accept connections unix');
  expect(server.out).not.toContain('connections tcp');
  expect(await ask(path, 'PING')).toBe('+PONG');
  server.child.kill('SIGTERM');
  await server.ended;
  expect(existsSync(path)).toBe(false);
});

test('logfile and log-format json take effect from an included file', async () => {
  const port = await freePort();
  const log = join(dir, 'respd.log');
  writeFileSync(join(dir, 'more.conf'), `logfile ${log}\nlog-format json\n`);
  writeFileSync(join(dir, 'main.conf'), `include more.conf\nport ${port}\n`);
  const server = start([join(dir, 'main.conf')]);
  await expect.poll(() => readFileSync(log, 'utf8'), { interval: 5 }).toContain('Ready to accept');
  const lines = readFileSync(log, 'utf8').trim().split('\n');
  expect(JSON.parse(lines.at(-1)!)).toMatchObject({ pid: server.child.pid });
});

test('daemonize returns once the daemon accepts connections, and the pidfile is removed on exit', async () => {
  const port = await freePort();
  const pidFile = join(dir, 'respd.pid');
  const daemon = ['--port', String(port), '--daemonize', 'yes', '--pidfile', pidFile, '--save', ''];
  expect(run(...daemon).status).toBe(0);
  expect(await ask(port, 'PING')).toBe('+PONG');
  const second = run('--port', String(port), '--daemonize', 'yes', '--pidfile', '');
  expect(second.status).toBe(1);
  expect(second.err).toContain('Failed listening on port');
  process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGTERM');
  await expect.poll(() => existsSync(pidFile), { interval: 5 }).toBe(false);
});

test.each([
  ['standard input, with -', ['-']],
  ['a pipe that is named as the file', ['/dev/stdin']],
])(
  'a daemon gets the whole configuration from %s, including relative paths',
  async (_from, args) => {
    const port = await freePort();
    const home = join(dir, 'daemon');
    mkdirSync(join(home, 'data'), { recursive: true });
    const input =
      `port ${port}\ndaemonize yes\ndir data\nlogfile own.log\npidfile own.pid\n` +
      'requirepass "a #secret"\nsave ""\n';
    const piped = ['-c', 'cat | "$0" "$@"', process.execPath, MAIN, ...args];
    const { status, stderr } = spawnSync('/bin/sh', piped, { cwd: home, input });
    expect([status, String(stderr)]).toEqual([0, '']);
    const pid = Number(readFileSync(join(home, 'data', 'own.pid'), 'utf8'));
    try {
      expect(await ask(port, 'PING')).toBe('-NOAUTH Authentication required.');
      expect(await ask(port, 'AUTH "a #secret"')).toBe('+OK');
      expect(readFileSync(join(home, 'data', 'own.log'), 'utf8')).toContain('Ready to accept');
      for (const what of ['cmdline', 'environ']) {
        const file = `/proc/${pid}/${what}`;
        if (existsSync(file)) expect(readFileSync(file, 'latin1')).not.toContain('#secret');
      }
    } finally {
      process.kill(pid, 'SIGKILL');
      rmSync(home, { recursive: true });
    }
  },
);

test('CONFIG SET bind and port rebind the listeners', async () => {
  const port = await freePort();
  const other = await freePort();
  const server = start(['--port', String(port), '--bind', '127.0.0.1', '--save', '']);
  await server.sees('Ready to accept connections tcp');
  expect(await ask(port, 'CONFIG SET bind 127.0.0.1')).toBe('+OK');
  expect(await ask(port, `CONFIG SET port ${other}`)).toBe('+OK');
  expect(await ask(other, 'PING')).toBe('+PONG');
  await expect(ask(port, 'PING')).rejects.toThrow('ECONNREFUSED');
});

test('rename-command renames or disables a command', async () => {
  const port = await freePort();
  const file = join(dir, 'rename.conf');
  writeFileSync(file, `port ${port}\nrename-command PING Grüß\nrename-command ECHO ""\n`);
  const server = start([file]);
  await server.sees('Ready to accept connections tcp');
  expect(await ask(port, 'gRüß')).toBe('+PONG');
  expect(await ask(port, 'PING')).toMatch(/^-ERR unknown command/);
  expect(await ask(port, 'ECHO a')).toMatch(/^-ERR unknown command/);
});

test('the server starts with replication commands disabled by rename-command and named in ACL rules', async () => {
  const port = await freePort();
  const file = join(dir, 'hardened.conf');
  const gone = 'REPLICAOF SLAVEOF SYNC PSYNC CLUSTER FAILOVER ROLE WAIT REPLCONF ASKING READONLY';
  const lines = gone.split(' ').map((name) => `rename-command ${name} ""`);
  const users = ['user repl on >x +psync +replconf +ping', 'user zoë >x +cluster|info -slaveof'];
  writeFileSync(file, [`port ${port}`, ...lines, ...users, ''].join('\n'));
  const server = start([file]);
  await server.sees('Ready to accept connections tcp');
  expect(await ask(port, 'REPLICAOF NO ONE')).toMatch(/^-ERR unknown command 'REPLICAOF'/);
  expect(await ask(port, 'ACL DRYRUN repl PING')).toBe('+OK');
  expect(server.out).toContain("The user 'zoë' is disabled");
});
