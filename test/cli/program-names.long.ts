/**
 * Invoked under the name of a Redis program, respd acts as that program. Helm charts and scripts
 * rely on this.
 */

import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { heapFlags } from '../../src/cli/heap-size.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { programInPath } from '../support/programs.js';
import { lacks } from '../support/requirements.js';
import { execFileSync, spawnSync } from '../support/run-sync.js';
import { launch } from './launch.js';

const opened = new Opened();

function linked(folder: string, name: string): [program: string, main: string] {
  const link = join(folder, name);
  symlinkSync(distFile('main.js'), link);
  return [process.execPath, link];
}

test('redis-server runs the server', () => {
  const [node, link] = linked(opened.folder(), 'redis-server');
  expect(execFileSync(node, [link, '-v'], { encoding: 'utf8' })).toMatch(/^Redis server v=8/);
});

test.runIf(process.platform === 'linux').each([
  ['redis-server', '', 'redis-server', /^\/.*\/redis-server \*:\d+\0/],
  ['redis-sentinel', '', 'redis-sentinel', /redis-sentinel \*:\d+ \[sentinel]/],
  ['valkey-server', 'set-proc-title no', 'valkey-server', /^[^\0]+ \S+server a.conf --port \d+\0/],
  ['redis-server', 'proc-title-template cache', 'redis-server', /^cache\0/],
  ['respd', '', 'respd', /respd \*:\d+/],
  ['respd', 'proc-title-template cache', 'cache', /^cache\0/],
  ['respd', 'set-proc-title no', 'respd', /respd a.conf --port \d+\0/],
])('the process of %s with %j is named %s', async (program, line, name, title) => {
  const folder = opened.folder();
  writeFileSync(join(folder, 'a.conf'), line);
  const args = ['a.conf', '--port', String(await freePort())];
  const { awaitOutput, child, stop } = launch(
    folder,
    args,
    process.env,
    linked(folder, program)[1],
  );
  await awaitOutput(/Ready to accept/);
  expect(readFileSync(`/proc/${child.pid}/comm`, 'utf8')).toBe(`${name}\n`);
  expect(readFileSync(`/proc/${child.pid}/cmdline`, 'utf8')).toMatch(title);
  await stop();
});

test.skipIf(process.platform !== 'linux' || lacks(programInPath('pidof'))).each([
  ['node_modules/.bin/respd', 'respd'],
  ['bin/respd.cjs', 'respd'],
  ['dist/main.js', 'respd'],
  ['redis-server', 'redis-server'],
  ['cache', 'cache'],
])('pidof finds %s in a deep folder as %s', async (path, name) => {
  const folder = join(opened.folder(), 'deep'.repeat(50));
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  linked(folder, path);
  const port = await freePort();
  writeFileSync(join(folder, 'a'), `port ${port}\nsave ""`);
  // The restart for a larger heap makes the path absolute, so that it fits into the title.
  for (const NODE_OPTIONS of ['--max-old-space-size=1000', '']) {
    const title = NODE_OPTIONS === '' && heapFlags('').length > 0 ? path : name;
    const { awaitOutput, child, stop } = launch(
      folder,
      ['a'],
      { ...process.env, NODE_OPTIONS },
      path,
    );
    await awaitOutput(/Ready to accept/);
    expect(readFileSync(`/proc/${child.pid}/comm`, 'utf8')).toBe(`${name}\n`);
    expect(readFileSync(`/proc/${child.pid}/cmdline`, 'utf8')).toContain(`${title} *:${port}\0`);
    const pids = execFileSync('pidof', [name], { encoding: 'utf8' }).trim().split(' ');
    expect(pids).toContain(String(child.pid));
    await stop();
  }
});

test.runIf(process.platform === 'linux')('redis-cli keeps the bytes of an option', async () => {
  const server = await opened.server();
  await (await opened.client(server)).send('EVAL', "redis.call('SET', 'k\\255', 1)", '0');
  const script = `"$0" "$1" --pattern "$(printf '*\\377')" --scan -p ${server.port}`;
  const args = ['-c', script, ...linked(opened.folder(), 'redis-cli')];
  expect((await promisify(execFile)('sh', args, { encoding: 'latin1' })).stdout).toBe('k\xff\n');
});

test.each(['redis', 'valkey'])('%s-check-aof and -check-rdb check files', (prefix) => {
  const folder = opened.folder();
  const log = join(folder, 'log.aof');
  writeFileSync(log, '*1\r\n$4\r\nPING\r\n');
  const [node, checkAof] = linked(folder, `${prefix}-check-aof`);
  expect(execFileSync(node, [checkAof, log], { encoding: 'utf8' })).toContain('is valid');
  const [, checkRdb] = linked(folder, `${prefix}-check-rdb`);
  const wrong = spawnSync(node, [checkRdb, log], { encoding: 'utf8' });
  expect(execFileSync(node, [checkRdb, '-v'], { encoding: 'utf8' })).toBe(
    'redis-check-rdb 8.8.0\n',
  );
  expect(wrong.status).toBe(1);
  expect(wrong.stdout).toContain('Wrong signature');
});

test.each([
  ['main.js', 'redis-cli', []],
  ['main.js', 'valkey-cli', []],
  ['main.js', 'respd', ['cli']],
  ['respd-cli.cjs', 'redis-cli', []],
])('%s as %s %j runs the client without loading the server', async (file, name, args) => {
  const { port } = await opened.server();
  const folder = opened.folder();
  const [link, probe] = [join(folder, name), join(folder, 'probe.cjs')];
  symlinkSync(distFile(file), link);
  writeFileSync(probe, "process.on('exit', () => console.error(Object.keys(require.cache)));");
  const command = ['-r', probe, link, ...args, '-p', String(port), 'ping'];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, command);
  expect(stdout).toBe('PONG\n');
  expect(stderr).toContain('client');
  expect(stderr).not.toContain('chunk-loader');
});
