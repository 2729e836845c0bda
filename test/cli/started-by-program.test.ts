// @slow
/** The options for a program that starts a server: free ports, the addresses file, and ending with it. */
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { retryFreePort } from '../../src/server/network/listeners.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { ask, text } from '../support/resp-client.js';
import { spawnSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';

const opened = new Opened();
const MAIN = distFile('main.js');

function runDaemon(cwd: string, options: string) {
  const args = `${options} --port any --daemonize yes --pidfile pid --save`.split(' ');
  return spawnSync(process.execPath, [MAIN, ...args], { cwd, encoding: 'utf8' });
}

test('free ports become the configuration, and are in the file until the exit', async () => {
  const dir = opened.folder();
  const args =
    '--port any --tls-port any --http-port any --tls --cluster-enabled yes --addresses-file a';
  const [client, server] = await opened.process(
    ServerProcess.respd(dir, ...args.split(' '), '--dir', opened.folder()),
  );
  const file = join(dir, 'a');
  const { port, tlsPort, httpPort, ...rest } = JSON.parse(readFileSync(file, 'utf8'));
  const url = `redis://127.0.0.1:${port}`;
  const unixsocket = join(dir, 's');
  expect(rest).toEqual({ version: 1, pid: server.pid, url, host: '127.0.0.1', unixsocket });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect(server.output).toContain(`Running mode=cluster, port=${port}.`);
  const busPort = /@(\d+)/.exec(await text(client, 'CLUSTER NODES'))![1];
  const ports = [port, tlsPort, httpPort, busPort].map(String);
  expect(ports).not.toContain('0');
  expect(await opened.redis({ url }).config('GET', '*port')).toEqual(expect.arrayContaining(ports));
  expect(await ask(client, 'CONFIG SET tls-port 0')).toBe('+OK');
  expect(await text(client, 'INFO server')).not.toContain('name=tls');
  await server.kill('SIGTERM');
  expect(existsSync(file)).toBe(false);
});

test('a free port that is taken on a second address is chosen again', async () => {
  const listen = vi.fn().mockRejectedValueOnce({ code: 'EADDRINUSE' });
  await retryFreePort(0, listen);
  expect(listen).toHaveBeenCalledTimes(2);
});

test('a daemon prints its addresses, and --tls opens no plain port with a rewritten file', () => {
  const dir = opened.folder();
  writeFileSync(join(dir, 'conf'), 'port 0\ntls-port 40123\n');
  const { pid, url, port, tlsPort } = JSON.parse(
    runDaemon(dir, 'conf --tls --addresses-file -').stdout,
  );
  process.kill(pid, 'SIGKILL');
  expect([url, port]).toEqual([`rediss://127.0.0.1:${tlsPort}`, tlsPort]);
});

test.each([
  ['--exit-with-parent', "can't be used with daemonize yes"],
  ['--addresses-file', 'requires a path'],
  ['--addresses-file .', "Can't write the addresses file: Not a regular file"],
])('a daemon with %s fails', (options, message) => {
  const stderr = expect.stringContaining(message);
  expect(runDaemon(opened.folder(), options)).toMatchObject({ status: 1, stderr });
});

test('the server ends with a killed parent though saving fails, and prints only its addresses', async () => {
  const dir = opened.folder();
  const shell = ['/bin/sh', '-c', '"$0" "$@" >out; exit', process.execPath, MAIN];
  const [, parent] = await opened.process(
    ServerProcess.other(shell, dir, '--exit-with-parent', '--addresses-file', '-'),
  );
  mkdirSync(join(dir, 'dump.rdb'));
  await parent.kill(); // also waits for the server, which shares its standard error
  expect(parent.output).toMatch(/parent process has ended.*Exit anyway.*bye bye/s);
  expect(JSON.parse(readFileSync(join(dir, 'out'), 'utf8')).url).toBe(`unix://${dir}/s`);
});
