/**
 * Invoked under the name of a Redis program, respd acts as that program. Helm charts and scripts
 * rely on this.
 */
import { execFile } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { execFileSync, spawnSync } from '../support/run-sync.js';

const opened = new Opened();

function linked(folder: string, name: string): [program: string, main: string] {
  const link = join(folder, name);
  symlinkSync(distFile('main.js'), link);
  return [process.execPath, link];
}

test('redis-server runs the server', () => {
  const [node, link] = linked(opened.folder(), 'redis-server');
  expect(execFileSync(node, [link, '-v'], { encoding: 'utf8' })).toMatch(/^Redis server v=7/);
});

test.runIf(process.platform === 'linux')('redis-cli keeps the bytes of an option', async () => {
  const server = await opened.server();
  await (await opened.client(server)).send('EVAL', "redis.call('SET', 'k\\255', 1)", '0');
  const script = `"$0" "$1" --pattern "$(printf '*\\377')" --scan -p ${server.port}`;
  const args = ['-c', script, ...linked(opened.folder(), 'redis-cli')];
  expect((await promisify(execFile)('sh', args, { encoding: 'latin1' })).stdout).toBe('k\xff\n');
});

test('redis-check-aof and redis-check-rdb check files', () => {
  const folder = opened.folder();
  const log = join(folder, 'log.aof');
  writeFileSync(log, '*1\r\n$4\r\nPING\r\n');
  const [node, checkAof] = linked(folder, 'redis-check-aof');
  expect(execFileSync(node, [checkAof, log], { encoding: 'utf8' })).toContain('is valid');
  const [, checkRdb] = linked(folder, 'redis-check-rdb');
  const wrong = spawnSync(node, [checkRdb, log], { encoding: 'utf8' });
  expect(execFileSync(node, [checkRdb, '-v'], { encoding: 'utf8' })).toBe(
    'redis-check-rdb 7.2.6\n',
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
