// @slow
/** Servers under `node --permission`, which forbids fsync, and the network without `--allow-net`. */
import { execFile } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { say } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const opened = new Opened();
const FILES = ['--permission', '--allow-fs-read=*', '--allow-fs-write=*'];
const ALL = [...FILES, '--allow-net'];
const CAUSE = /needs fsync, which Node's permission model forbids/;

function program(dir: string, ...args: string[]): ServerProcess {
  const server = ServerProcess.other([process.execPath, ...ALL, distFile('main.js')], dir, ...args);
  opened.keep({ close: () => server.kill() });
  return server;
}

/** @returns what a host program prints about a call of the library */
async function host(flags: string[], call: string): Promise<string> {
  const source = `require(${JSON.stringify(distFile('index.cjs'))}).${call}.then(
    (started) => started.close().then(() => console.log('closed')),
    ({ code, message, name }) => console.log(name, code, message))`;
  return (await promisify(execFile)(process.execPath, [...flags, '-e', source])).stdout;
}

test.each([
  ['save points', ['--save', '60 1']],
  ['an AOF', ['--save', '', '--appendonly', 'yes']],
  ['a cluster', ['--save', '', '--cluster-enabled', 'yes']],
])('the program refuses to start with %s, and leaves no file', async (_what, args) => {
  const dir = opened.folder();
  const server = program(dir, ...args);
  expect((await server.ended).code).toBe(1);
  expect(server.output).toMatch(CAUSE);
  expect(readdirSync(dir)).toEqual([]);
});

test('a Sentinel refuses to start', async () => {
  const file = join(opened.folder(), 'sentinel.conf');
  writeFileSync(file, '');
  const start = promisify(execFile)(process.execPath, [
    ...ALL,
    distFile('main.js'),
    file,
    '--sentinel',
  ]);
  await expect(start).rejects.toMatchObject({ code: 1, stderr: expect.stringMatching(CAUSE) });
});

test('a cache serves, refuses to turn on persistence, and obeys SIGTERM', async () => {
  const [client, server] = await opened.process(program(opened.folder(), '--save', ''));
  expect(await say(client, 'SET k v')).toBe('+OK');
  expect(await say(client, 'CONFIG SET save "60 1"')).toMatch(CAUSE);
  expect(await say(client, 'CONFIG SET appendonly yes')).toMatch(CAUSE);
  expect(await server.kill('SIGTERM')).toEqual({ code: 0, signal: null });
});

test('the library rejects an AOF, but starts servers without files', async () => {
  const options = JSON.stringify({ dir: opened.folder(), appendonly: true });
  expect(await host(ALL, `createServer(${options})`)).toMatch(
    /^ConfigError CONFLICT The AOF needs/,
  );
  expect(await host(ALL, 'createServer()')).toBe('closed\n');
  expect(await host(ALL, 'createCluster()')).toBe('closed\n');
});

test.each(['createServer()', 'createCluster()'])('%s rejects without --allow-net', async (call) => {
  expect(await host(FILES, call)).toMatch(/^ListenError ERR_ACCESS_DENIED .*--allow-net/);
});

test('an audit does not forbid the network', async () => {
  expect(await host(['--permission-audit'], 'createServer()')).toBe('closed\n');
});
