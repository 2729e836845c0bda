/**
 * A fallback gives the same replies as its fast path, so only these tests notice that a release of
 * Node.js or a change in respd has turned one off.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, Socket } from 'node:net';
import { connect as connectTls, TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';
import zlib from 'node:zlib';
import { expect, test } from 'vitest';
import { USES_INTERNALS } from '../../src/platform/internals.js';
import { rawSocketOf, watchSockets } from '../../src/platform/sockets.js';
import { zlibHandleOf } from '../../src/platform/zlib-handle.js';
import { makeCertificates } from '../support/certificates.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { RespClient, run, text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const SPY = fileURLToPath(new URL('public-calls.cjs', import.meta.url));
const ALWAYS_PUBLIC = ['write tls'];
const FALLBACKS = [
  'accept tcp',
  'push tcp',
  'write tcp',
  'push unix',
  'write unix',
  'push tls',
  'push master',
  'deflateRawSync value',
  'inflateRawSync value',
];
const opened = new Opened();

function kept<T extends { destroy(): unknown }>(stream: T): T {
  opened.keep({ close: () => stream.destroy() });
  return stream;
}

test.each([
  ['every fast path by default', '', ALWAYS_PUBLIC],
  ['no fast path with RESPD_INTERNALS=0', '0', [...ALWAYS_PUBLIC, ...FALLBACKS]],
])('the program uses %s', async (_, setting, wanted) => {
  const files = await makeCertificates();
  opened.keep({ close: () => files.remove() });
  const port = await freePort(2);
  const env = ['env', `RESPD_INTERNALS=${setting}`, `PLAIN_PORT=${port}`];
  const args = Object.entries({
    bind: '127.0.0.1',
    port,
    'tls-port': port + 1,
    'tls-cert-file': files.path('server.crt'),
    'tls-key-file': files.path('server.key'),
    'tls-auth-clients': 'no',
    'value-compression-force': 'yes',
  }).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const command = [...env, process.execPath, '-r', SPY, distFile('main.js')];
  const [unix, server] = await opened.process(
    ServerProcess.other(command, opened.folder(), ...args),
  );
  const tcp = await opened.client({ port });
  const ca = readFileSync(files.path('ca.crt'));
  const tls = opened.keep(new RespClient(connectTls(port + 1, '127.0.0.1', { ca })));
  for (const [name, client] of Object.entries({ tcp, unix, tls }))
    expect(await text(client, `ECHO <${name}>`)).toBe(`<${name}>`);

  // In two parts, so that this marker passes through no socket.
  await run(tcp, `SET k ${'x'.repeat(1000)}<val`, 'APPEND k ue>');
  expect(await text(tcp, 'GETRANGE k -6 -2')).toBe('value');

  const master = await opened.server();
  await run(tcp, `REPLICAOF 127.0.0.1 ${master.port}`);
  await expect.poll(() => text(tcp, 'ROLE')).toContain('connected');
  master.call('SADD', 'replicated', '<master>');
  await expect.poll(() => text(tcp, 'EXISTS replicated')).toBe(':1');

  await server.kill();
  expect(new Set(server.output.match(/(?<=^public: ).*/gm))).toEqual(new Set(wanted));
});

test('a TLS socket leads to its TCP socket, with internals without a search', async () => {
  const { port } = await opened.server();
  const raws = [0, 1, 2].map(() => kept(connect(port, '127.0.0.1')));
  await Promise.all(raws.map((raw) => once(raw, 'connect')));
  const candidates = new Map(USES_INTERNALS ? [] : raws.map((raw) => [raw, true]));
  const socket = kept(new TLSSocket(raws[1]));
  expect(rawSocketOf(socket, candidates)).toBe(raws[1]);
  expect(rawSocketOf(new TLSSocket(raws[2]).destroy(), candidates)).toBe(raws[2]);
});

test('open sockets are listed, with internals also those from before the watch', async () => {
  const { port } = await opened.server();
  const earlier = kept(new Socket().connect(port, '127.0.0.1'));
  const watch = watchSockets();
  opened.keep({ close: watch.stop });
  const later = kept(connect(port, '127.0.0.1'));
  expect([earlier, later].map((one) => watch.list().includes(one))).toEqual([USES_INTERNALS, true]);
});

test('a Zstandard stream has a native handle', () => {
  expect(zlibHandleOf(kept(zlib.createZstdDecompress())) !== undefined).toBe(USES_INTERNALS);
});
