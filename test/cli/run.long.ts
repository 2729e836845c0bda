/** What `respd run` does for a project: its folder, its variables, its workers and its warnings. */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { likelyCauses } from '../../src/cli/run/missed-server.js';
import { Opened } from '../support/opened.js';
import { isPortFree } from '../support/ports.js';
import { text } from '../support/resp-client.js';
import { launch, RESPD } from './launch.js';

const opened = new Opened();

/** Sends commands through `respd cli` under `respd run`. @returns all output */
function cli(cwd: string, options: string, ...commands: string[]) {
  const { child, ended } = launch(cwd, ['run', ...options.split(' '), '--', ...RESPD, 'cli']);
  child.stdin.end(commands.join('\n'));
  return ended;
}

/** A command that waits for its input. */
async function startApp(cwd: string, ...options: string[]) {
  const app = launch(cwd, ['run', ...options, '--', 'sh', '-c', 'echo "at $REDIS_URL"; exec cat']);
  return { ...app, url: await app.awaitOutput(/^at (\S+)\n/m) };
}

test('only a new folder is seeded, and RESET returns to the file', async () => {
  const cwd = opened.folder();
  const send = (...commands) => cli(cwd, '--dir d --data-file seed', ...commands);
  const seed = 'SET plan free\nRPUSH jobs a\nXGROUP CREATE s g $ MKSTREAM\nCONFIG SET hz 7\n';
  for (const mistake of ['INCR plan', 'CONFIG SET']) {
    writeFileSync(join(cwd, 'seed'), `SET old 1\n${seed}${mistake}`);
    expect(await send()).toContain('seed:6');
  }
  writeFileSync(join(cwd, 'seed'), seed);
  expect(await send('EXISTS old', 'SET plan paid GET')).toBe('0\nfree\n');
  expect(await send('GET plan', 'LLEN jobs', 'CONFIG GET hz', 'RESPD RESET', 'GET plan')).toBe(
    'paid\n1\nhz\n7\nOK\nfree\n',
  );
});

test('a changed data file causes a warning until RESET applies it', async () => {
  const cwd = opened.folder();
  const options = '--dir d --data-file seed';
  const warned = /^respd: .* seed has changed .* RESPD RESET\n.*\n1\n/;
  writeFileSync(join(cwd, 'seed'), 'SET a 1');
  const app = await startApp(cwd, ...options.split(' '));
  writeFileSync(join(cwd, 'seed'), 'SET a 2');
  expect(await cli(cwd, options, 'GET a')).toMatch(warned);
  await app.stop();
  expect(await cli(cwd, `${options} --data-file-runs once`, 'GET a')).toMatch(warned);
  expect(await cli(cwd, options, 'GET a', 'RESPD RESET')).toMatch(warned);
  expect(await cli(cwd, options, 'GET a')).toBe('2\n');
});

test('a data file that is added later causes one warning', async () => {
  const cwd = opened.folder();
  writeFileSync(join(cwd, 'seed'), 'SET a 1');
  expect(await cli(cwd, '--dir d', 'SET own 0')).toBe('OK\n');
  expect(await cli(cwd, '--dir d --data-file seed', 'GET own')).toMatch(
    /^respd: The keys of seed are not loaded.* RESPD RESET\n0\n$/,
  );
  expect(await cli(cwd, '--dir d --data-file seed', 'RESPD RESET', 'GET a')).toBe('OK\n1\n');
  await cli(cwd, '--dir e', 'SET own 0');
  for (const option of [' --data-file-runs always', ''])
    expect(await cli(cwd, `--dir e --data-file seed${option}`, 'GET a')).toBe('1\n');
});

test('a signal to all processes ends a shared server without an alarm', async () => {
  const cwd = opened.folder();
  const app = await startApp(cwd, '--dir', 'd');
  const { descriptor, pid } = JSON.parse(readFileSync(join(cwd, 'd/respd-server.json'), 'utf8'));
  process.kill(pid, 'SIGINT');
  // It has no clients, but the command still holds it.
  const client = await opened.client(descriptor);
  expect(await text(client, 'PING')).toBe('+PONG');
  client.close();
  app.child.stdin.end();
  expect(await app.ended).not.toMatch(/not reachable|unexpectedly/);
  expect(app.child.exitCode).toBe(0);
});

test('each private server has its own fixture', async () => {
  const cwd = opened.folder();
  const writer = await opened.server({ dir: join(cwd, 'd'), save: '60 1', data: { fixed: 1 } });
  await writer.close();
  writeFileSync(join(cwd, 'seed'), 'INCR seeded');
  const args = `--test-controls --port any --dir d --data-file seed --private`.split(' ');
  for (const { awaitOutput } of [launch(cwd, args), launch(cwd, args)]) {
    const port = await awaitOutput(/respd: Ready to accept connections on port (\d+)\n/);
    const redis = opened.redis({ url: `redis://127.0.0.1:${port}` });
    const increment = () => Promise.all([redis.incr('fixed'), redis.incr('seeded')]);
    expect(await increment()).toEqual([2, 2]);
    await redis.call('RESPD', 'RESET');
    expect(await increment()).toEqual([2, 2]);
    await redis.quit();
  }
  expect(readdirSync(join(cwd, 'd'))).toEqual(['dump.rdb', 'respd-seed.json']);
});

test('with --redis-server, a command that starts redis-server gets respd', async () => {
  const args = ['run', '--redis-server', '--', 'sh', '-c', 'redis-server --version'];
  const version = await launch(opened.folder(), ['--version']).ended;
  expect(await launch(opened.folder(), args).ended).toBe(version);
});

test('a stock redis.conf keeps the data of a folder', async () => {
  const cwd = opened.folder();
  writeFileSync(join(cwd, 'redis.conf'), 'dir ./\ndbfilename dump.rdb\nappendonly no');
  for (const count of ['1\n', '2\n'])
    expect(await cli(cwd, 'redis.conf --dir d', 'INCR n')).toBe(count);
});

test('a server outlives its folder, and ends with status 0', async () => {
  const cwd = opened.folder();
  const options = '--dir d --data-file seed';
  writeFileSync(join(cwd, 'seed'), 'SET n 1');
  await cli(cwd, options, 'INCR n');
  const { child, ended, url } = await startApp(cwd, ...options.split(' '));
  rmSync(join(cwd, 'd'), { recursive: true });
  const redis = opened.redis({ url });
  await redis.flushall();
  await redis.call('RESPD', 'RESET');
  expect(await redis.incr('n')).toBe(2);
  await redis.quit();
  child.stdin.end();
  await ended;
  expect([child.exitCode, readdirSync(cwd)]).toEqual([0, ['seed']]);
});

test('a server with save points also ends with status 0 after its folder', async () => {
  const cwd = opened.folder();
  const { child, ended } = await startApp(cwd, ...'--dir d --appendonly no --save 60 1'.split(' '));
  rmSync(join(cwd, 'd'), { recursive: true });
  child.stdin.end();
  await ended;
  expect([child.exitCode, readdirSync(cwd)]).toEqual([0, []]);
});

test('the successor of a server whose folder was deleted can still be joined', async () => {
  const cwd = opened.folder();
  const old = await startApp(cwd, '--dir', 'd');
  await cli(cwd, '--dir d', 'SET n 10');
  rmSync(join(cwd, 'd'), { recursive: true });
  await startApp(cwd, '--dir', 'd');
  await old.stop();
  expect(await cli(cwd, '--dir d', 'INCR n')).toMatch(/^1$/m);
});

/** Ignores Ctrl-C, and ends when it gets a job. */
const WORKER = `process.on('SIGINT', () => {});
  const socket = require('net').connect(process.argv[1], '127.0.0.1', () => console.log('at', process.argv[1]));
  socket.on('data', () => socket.end(() => console.log('finished'))).write('BLPOP jobs 0\\r\\n');`;

test.each([
  ['in its own process group', [], '{ detached: true }'],
  ['without our variables, of a shared server', ['--dir', 'd'], '{ env: {} }'],
])('after Ctrl-C, a worker is served until it ends: %s', async (_title, options, how) => {
  const parent = `child_process.spawn(process.execPath, ['-e', process.argv[1], process.env.REDIS_PORT],
    { stdio: 'inherit', ...${how} })`;
  const args = ['run', ...options, '--', process.execPath, '-e', parent, WORKER];
  const { awaitOutput, child, ended } = launch(opened.folder(), args);
  const other = opened.redis({ url: `redis://127.0.0.1:${await awaitOutput(/^at (\d+)\n/m)}` });
  process.kill(-child.pid!, 'SIGINT');
  await awaitOutput(/Serving the open connections/);
  await other.rpush('jobs', 'last');
  expect(await ended).toContain('finished');
  expect(child.signalCode).toBe('SIGINT');
});

test.each([[[]], [['--dir', 'd']]])(
  'another client does not delay the end: %j',
  async (options) => {
    const { stop, url } = await startApp(opened.folder(), ...options);
    await opened.redis({ url }).ping();
    expect(await stop()).not.toContain('Serving the open connections');
    expect(await isPortFree(Number(new URL(url).port))).toBe(true);
  },
);

test('a shared server has a log, opens its UI later, and comes back after SHUTDOWN', async () => {
  const cwd = opened.folder();
  const first = await startApp(cwd, '--dir', 'd');
  await cli(cwd, '--dir d', 'SET a 1', 'SHUTDOWN');
  const [, webUrl] = /^respd: The web UI is at (\S+)\n1\n$/.exec(
    await cli(cwd, '--dir d --ui', 'GET a'),
  )!;
  expect((await fetch(`${webUrl}health`)).status).toBe(200);
  expect(readFileSync(join(cwd, 'd/respd.log'), 'utf8')).toContain('User requested shutdown');
  // The same folder under another name, as on a disk that ignores case.
  renameSync(join(cwd, 'd'), join(cwd, 'D'));
  expect(await cli(cwd, '--dir D', 'GET a')).toBe('1\n');
  await first.stop();
});

test("a plain server and respd run warn of the other one's data in a folder", async () => {
  const cwd = opened.folder();
  await cli(cwd, '--dir d', 'SET a 1');
  const plain = launch(cwd, ['--dir', 'd', '--port', 'any', '--rdb-key-save-delay', '200000']);
  const port = await plain.awaitOutput(/port=(\d+).*Ready to accept/s);
  await opened.redis({ url: `redis://127.0.0.1:${port}` }).set('b', 1);
  expect(await plain.stop()).toContain('There is an append only file');
  expect(await cli(cwd, '--dir d', 'GET a')).toMatch(
    /^respd: dump.rdb is newer.*\nrespd: dump.rdb.unloaded keeps.*\n1\n$/,
  );
});

test('respd cli finds a server with TLS and a password, from a redis.conf', async () => {
  const cwd = opened.folder();
  writeFileSync(join(cwd, 'redis.conf'), 'requirepass "a@b/ c"');
  expect(await cli(cwd, 'redis.conf --tls', 'PING')).toBe('PONG\n');
});

test('--log-format applies, and so does CONFIG SET loglevel', async () => {
  const output = await cli(
    opened.folder(),
    '--log-format json --loglevel warning',
    'CONFIG SET loglevel notice',
    'SAVE',
  );
  expect(output).toContain('"msg":"DB saved on disk"');
});

test('--env sets variables, and a command that never connects gets a warning', async () => {
  const cwd = opened.folder();
  writeFileSync(join(cwd, '.env'), '# REDIS_HOST=a\r\nexport BROKER="redis://:hidden@db"\r\n');
  const options = ['--requirepass', 'pw', '--env', 'A={url}/1?a=b', '--env', 'B={port}{x}'];
  const output = await launch(cwd, ['run', ...options, '--', 'sh', '-c', 'echo $A $B']).ended;
  expect(output).toMatch(/^redis:\/\/default:pw@127.0.0.1:(\d+)\/1\?a=b \1\{x\}$/m);
  expect(output).toMatch(/No client has connected.* \.env sets BROKER, which/);
});

test('another server on the usual port is named as a cause', async () => {
  const other = await opened.server();
  const causes = async (port: number) => (await likelyCauses(port, other.port)).join();
  expect(await causes(1)).toContain(`Another server listens on port ${other.port}`);
  expect(await causes(other.port)).not.toContain('Another server');
});
