// @slow
/** The connection guard, in a process with the setup of node:test. test/package runs it under each runner. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { beforeEach, expect, test } from 'vitest';
import type { RespdServer } from '../../src/index.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';

const opened = new Opened();
/** It stands for the developer's own Redis. */
let other: RespdServer;
let received: string[][];
beforeEach(async () => {
  other = await opened.server({ data: { precious: 1 } });
  received = other.record();
});

const HEAD = `
  import { once } from 'node:events';
  import net from 'node:net';
  import tls from 'node:tls';
  const { createServer, spawnServer } = await import(${JSON.stringify(distFile('index.js'))});
  const { env } = process;
  const port = Number(env.PORT_OF_OTHER);
  /** Writes before the connection is up, as clients do. */
  const ask = (...target) => new Promise((done) => {
    const socket = net.connect(...target).on('error', ({ code }) => done(code));
    socket.on('data', (data) => done(String(data).trim(), socket.destroy())).write('DBSIZE\\r\\n');
  });`;

/** @returns what the code has printed, and its warnings */
async function run(code: string, variables = {}) {
  const args = ['--import', distFile('node-test.js'), '--input-type=module', '-e', HEAD + code];
  const env = { PORT_OF_OTHER: String(other.port), ...variables };
  const { stderr, stdout } = await promisify(execFile)(process.execPath, args, { env });
  return { printed: stdout.trim(), warnings: stderr.match(/\[RESPD_\w+\].*/g) ?? [] };
}

test.each([
  ['CACHE_URL', 'That address is in CACHE_URL', ''],
  ['REDIS_URL', 'Have the client read process.env.REDIS_URL', ''],
  ['ANY', 'REDIS_URL was overwritten', 'env.REDIS_URL = env.ANY; delete env.ANY;'],
  ['ANY', 'REDIS_PORT was overwritten', 'env.REDIS_PORT = port; delete env.ANY;'],
])('an address from %s is refused, with one warning: %s', async (name, cure, code) => {
  const twice =
    "console.log(await ask(port), await ask({ host: '127.0.0.1', port }), await ask(port));";
  const { printed, warnings } = await run(code + twice, { [name]: other.url });
  expect([printed, received]).toEqual(['ECONNREFUSED ECONNREFUSED ECONNREFUSED', []]);
  expect(warnings).toEqual([
    expect.stringMatching(`localhost:${other.port}.*${cure}`),
    expect.stringMatching(`RESPD_OTHER_SERVERS=127.0.0.1:${other.port}`),
  ]);
});

test('a refused TLS socket sends no handshake, and a refused socket can be used again', async () => {
  const code = `
    const secure = tls.connect({ port });
    console.log((await once(secure, 'error'))[0].code, secure.bytesWritten);
    const socket = new net.Socket().on('error', () => {});
    await new Promise((done) => socket.connect(port).once('close', done));
    await once(socket.connect(6379), 'connect');
    console.log(socket.remotePort === Number(env.REDIS_PORT));
    socket.destroy();`;
  other.call('CONFIG', 'RESETSTAT');
  expect((await run(code, { CACHE_URL: other.url })).printed).toBe('ECONNREFUSED 0\ntrue');
  expect(other.call('INFO', 'stats')).toContain('total_net_input_bytes:0\r');
});

test.each([
  ['a variable with its URL', 'A_URL, CACHE_URL'],
  ['a variable with its port', 'PORT_OF_OTHER'],
  ['its address', 'localhost:PORT'],
  ['its URL', 'redis://:pw@127.0.0.1:PORT/2'],
])('RESPD_OTHER_SERVERS allows a server by %s', async (_, list) => {
  const variables = {
    CACHE_URL: other.url,
    RESPD_OTHER_SERVERS: list.replace(/:PORT/, `:${other.port}`),
  };
  expect(await run('console.log(await ask(port));', variables)).toEqual({
    printed: ':1',
    warnings: [],
  });
});

test('each URL of a list counts', async () => {
  const variables = { NODES: `redis://localhost:1, ${other.url}` };
  const code = 'console.log(await ask(port));';
  expect((await run(code, variables)).printed).toBe('ECONNREFUSED');
  expect((await run(code, { ...variables, RESPD_OTHER_SERVERS: 'NODES' })).printed).toBe(':1');
});

test('of port variables, only REDIS_PORT counts', async () => {
  const variables = { REDIS_UI_PORT: other.port, MY_REDIS_PORT: other.port };
  expect(await run('console.log(await ask(port));', variables)).toEqual({
    printed: ':1',
    warnings: [],
  });
});

test("respd's servers and the process's listeners are allowed while they are open", async () => {
  const code = `
    const proxy = net.createServer((socket) => socket.end(':7').resume()).listen(0);
    await once(proxy, 'listening');
    const servers = [await createServer({ data: { a: 1 } }), await spawnServer({ data: { a: 1, b: 2 } })];
    for (const own of [proxy.address().port, ...servers.map((server) => server.port)]) {
      env.REDIS_URL = 'redis://localhost:' + own;
      console.log(await ask(own));
    }
    await once(proxy.close(), 'close');
    for (const server of servers) await server.close();
    console.log(env.RESPD_OWN_PORTS.split(',').length);`;
  // The setup's server and its control port remain.
  expect(await run(code)).toEqual({ printed: ':7\n:1\n:2\n2', warnings: [] });
});

test('an unreachable address fails in its own way', async () => {
  const code = `
    const lookup = (_name, _options, done) => done(Object.assign(new Error(), { code: 'ENOTFOUND' }));
    env.REDIS_URL = 'redis://localhost:${await freePort()}';
    console.log(await ask({ host: 'redis.invalid', port: 6379, lookup }), await ask(new URL(env.REDIS_URL).port));`;
  expect((await run(code)).printed).toBe('ENOTFOUND ECONNREFUSED');
});

test('the redirect outlasts a test that replaces process.env', async () => {
  const code = `const own = Number(env.REDIS_PORT);
    process.env = {};
    const socket = net.connect(6379);
    await once(socket, 'connect');
    console.log(socket.remotePort === own, socket.destroy().destroyed);`;
  expect((await run(code)).printed).toBe('true true');
});
