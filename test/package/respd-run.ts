/** `respd run` from the packed package: statuses, signals, and shared directories. manual.ts runs its recipes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, onTestFinished, test } from 'vitest';
import { isPortFree } from '../support/ports.js';
import { spawnSync } from '../support/run-sync.js';
import { folder, run, write } from './project.js';

const RESPD = join(folder, 'node_modules/.bin/respd');
/** Prints its port and each signal, and ends with its input. */
const APP = `for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => console.log(name));
  process.stdin.resume().on('end', () => process.exit(7));
  console.log(process.env.REDIS_PORT);`;

const newFolder = () => mkdtempSync(join(folder, 'run-'));
const cli = (port: string, ...words: string[]) => run('redis-cli', '-p', port, ...words).trim();
const ends = (port: string) => expect.poll(() => isPortFree(Number(port))).toBe(true);

/** Starts a program in a process group of its own, and waits for its first line. */
async function launch(program: string, ...args: string[]) {
  const child = spawn(program, args, {
    cwd: folder,
    detached: true,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  const exited = once(child, 'exit');
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const next = async (): Promise<string> => (await lines.next()).value;
  return { child, exited, next, first: await next() };
}

const launchApp = (...options: string[]) =>
  launch(RESPD, 'run', ...options, '--', 'node', '-e', APP);

describe('respd run', () => {
  test.each([
    [
      ['sh', '-c', 'redis-cli -u $REDIS_URL FLUSHALL; exit 3'],
      { status: 3, stdout: 'OK\n', stderr: '' },
    ],
    [['--', 'sh', '-c', 'kill -INT $$'], { signal: 'SIGINT' }],
    [['--', 'no-such-program'], { status: 127 }],
    [['--maxmemory', 'lots', '--', 'echo', 'ran'], { status: 1, stdout: '' }],
    [
      ['--cluster', '--ui', '--', 'sh', '-c', 'echo $REDIS_CLUSTER_NODES'],
      {
        stdout: expect.stringMatching(/^(127.0.0.1:\d+[,\n]){6}$/),
        stderr: expect.stringContaining('web UI is at http://'),
      },
    ],
  ])('%j ends like its command, and writes no file', (args, result) => {
    const cwd = newFolder();
    expect(spawnSync(RESPD, ['run', ...args], { cwd, encoding: 'utf8' })).toMatchObject(result);
    expect(readdirSync(cwd)).toEqual([]);
  });

  test.each([
    [['--sentinels'], 'currentSentinels', '"mymaster"'],
    [['--sentinels'], 'currentCluster', 'This test has no cluster.'],
    [['--cluster'], 'currentSentinels', 'This test has no Sentinels.'],
    [['--group', '--name', 'jobs'], 'currentGroup', '"jobs"'],
    [['--group'], 'currentSentinels', 'This test has no Sentinels.'],
    [['--sentinels'], 'currentGroup', 'This test has no group.'],
    [[], 'currentCluster', 'This test has no cluster.'],
  ])('with %j, %s() gives %s', (options, name, text) => {
    const program = `console.log(JSON.stringify(require('respd/test').${name}().name))`;
    const { stdout, stderr } = spawnSync(RESPD, ['run', ...options, '--', 'node', '-e', program], {
      cwd: folder,
      encoding: 'utf8',
    });
    expect(stdout + stderr).toContain(text);
  });

  test('the command gets Ctrl-C and other signals once, and keeps its server until it ends', async () => {
    const { child, exited, first: port, next } = await launchApp();
    // A terminal signals the whole process group.
    process.kill(-child.pid!, 'SIGINT');
    expect([await next(), cli(port, 'PING')]).toEqual(['SIGINT', 'PONG']);
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      child.kill(signal);
      expect(await next()).toBe(signal);
    }
    child.stdin.end();
    expect([await next(), await exited]).toEqual([undefined, [7, null]]);
    await ends(port);
  });

  test('kill -9 leaves no server', async () => {
    const { child, first: port } = await launchApp();
    child.kill('SIGKILL');
    await ends(port);
  });

  test('users of a directory share a server, which ends with the last one and keeps its data', async () => {
    const dir = join(newFolder(), 'new/data');
    write(
      'join.mjs',
      `import { joinServer } from 'respd';\nawait joinServer({ dir: process.argv[2] });\n${APP}`,
    );
    const [app, other] = await Promise.all([
      launchApp('--dir', dir),
      launchApp('--dir', `${dir}/`),
    ]);
    const worker = await launch('node', 'join.mjs', dir);
    const port = app.first;
    expect([other.first, worker.first]).toEqual([port, port]);
    app.child.kill('SIGKILL');
    other.child.stdin.end();
    await Promise.all([app.exited, other.exited]);
    expect(cli(port, 'INCR', 'n')).toBe('1');

    const increment = (at: string) =>
      run(RESPD, 'run', '--dir', at, '--', 'sh', '-c', 'redis-cli -u $REDIS_URL INCR n');
    const copy = newFolder();
    cpSync(dir, copy, { recursive: true });
    expect([increment(copy), cli(port, 'GET', 'n')]).toEqual(['2\n', '1']);
    expect(readdirSync(copy)).toEqual(['appendonlydir', 'respd.log']);
    worker.child.kill('SIGKILL');
    await ends(port);

    const again = await launchApp('--dir', dir);
    process.kill(JSON.parse(readFileSync(join(dir, 'respd-server.json'), 'utf8')).pid, 'SIGKILL');
    await ends(again.first);
    expect(increment(dir)).toBe('2\n');
  });

  test('--test-controls serves without a command', async () => {
    const { child, exited, first } = await launch(
      RESPD,
      ...'--test-controls --port any --addresses-file -'.split(' '),
    );
    const { controlUrl, port } = JSON.parse(first);
    for (const name of ['KILL', 'RESTART'])
      expect(run('redis-cli', '-u', controlUrl, 'RESPD', name)).toBe('OK\n');
    expect(cli(String(port), 'RESPD', 'RESET')).toBe('OK');
    child.kill();
    expect(await exited).toEqual([0, null]);
  });
});
