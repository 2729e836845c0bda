/** Tests `io-threads`. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { USES_INTERNALS } from '../../../src/platform/internals.js';
import { makeCertificates } from '../../support/certificates.js';
import { distFile } from '../../support/dist.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { RespClient, text } from '../../support/resp-client.js';
import { execFileSync } from '../../support/run-sync.js';
import { seeded } from '../../support/seeded.js';
import { ServerProcess } from '../../support/server-process.js';

const opened = new Opened();
const home = mkdtempSync(join(tmpdir(), 'respd-threads-'));
/** Loaded before the server: a signal ends its oldest I/O thread. */
const THREAD_KILLER = `const threads = [];
  process.on('worker', (worker) => worker.threadName === 'respd-io' && threads.push(worker));
  process.on('SIGWINCH', () => threads.shift().terminate());`;
const random = seeded(1);
/** Larger than a ring. */
const BIG = Buffer.alloc(3_000_000, Buffer.from(Array.from({ length: 1009 }, () => random(256))));

beforeAll(() => writeFileSync(join(home, 'killer.cjs'), THREAD_KILLER));
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** `admin` connects by the Unix socket, so no I/O thread serves it. */
async function start(args: string[] = [], temporary = opened.folder()) {
  const port = await freePort();
  const command = [
    'env',
    `TMPDIR=${temporary}`,
    process.execPath,
    '-r',
    join(home, 'killer.cjs'),
    distFile('main.js'),
  ];
  const own = ['--bind', '127.0.0.1', '--port', `${port}`, '--io-threads', '3', '--save', ''];
  const [admin, server] = await opened.process(
    ServerProcess.other(command, opened.folder(), ...own, ...args),
  );
  return {
    admin,
    server,
    port,
    temporary,
    client: () => opened.client({ port }),
    until: (request: string, wanted: RegExp | string) =>
      expect.poll(() => text(admin, request)).toMatch(wanted),
  };
}

async function expectEcho(client: RespClient): Promise<void> {
  const { raw } = await client.exchange(['ECHO', BIG]);
  expect(raw.subarray(-BIG.length - 2, -2).equals(BIG)).toBe(true);
}

test.each([
  ['a socket', undefined],
  ['messages, without a temporary folder', join(home, 'none')],
])(
  'many clients get their own replies in order, and fill the rings: woken by %s',
  async (_, temporary) => {
    const { admin, client } = await start([], temporary);
    const counts = Array.from({ length: 5000 }, (_, i) => `:${i + 1}\r\n`);
    const work = async (_: unknown, i: number) => {
      const one = await client();
      await expectEcho(one);
      const replies = await one.pipeline(counts.map(() => ['INCR', i]));
      expect(replies.map(({ raw }) => raw).join()).toBe(counts.join());
    };
    await Promise.all(Array.from({ length: 16 }, work));
    expect(await text(admin, 'INFO')).toMatch(
      /threads_active:1.*threaded_reads_processed:[1-9].*threaded_writes_processed:[1-9]/s,
    );
    const descriptors = new Set((await text(admin, 'CLIENT LIST')).match(/ fd=\d+/g));
    expect(descriptors.size).toBe(USES_INTERNALS ? 17 : 0);
  },
);

test('CLIENT KILL closes the connection while a BGSAVE worker runs', async () => {
  const { admin, client } = await start(['--rdb-key-save-delay', '600000000']);
  const one = await client();
  await one.pipeline([['MSET', 'a', 1, 'b', 2], ['BGSAVE']]);
  await admin.send('CLIENT', 'KILL', 'TYPE', 'normal');
  await one.closed();
  expect(await text(admin, 'INFO persistence')).toContain('rdb_bgsave_in_progress:1');
});

test('a half-closed client gets all its replies', async () => {
  const { admin, port } = await start();
  await admin.send('SET', 'big', BIG);
  let bytes = 0;
  for await (const chunk of connect(port, '127.0.0.1').end('GET big\r\n'.repeat(10)))
    bytes += chunk.length;
  expect(bytes).toBe(10 * (BIG.length + 12));
});

test('blocking commands, CLIENT PAUSE, Pub/Sub, MONITOR, CLIENT KILL and maxclients work with I/O threads', async () => {
  const { admin, client, port, until } = await start(['--maxclients', '4']);
  const [one, listener, monitor] = [await client(), await client(), await client()];
  expect(String(await connect(port, '127.0.0.1').toArray())).toMatch('max number of clients');
  const popped = one.exchange(['BLPOP', 'list', 0]);
  await until('INFO clients', 'blocked_clients:1');
  await admin.send('CLIENT', 'PAUSE', 600_000, 'WRITE');
  const pushed = listener.send('RPUSH', 'list', 'job');
  await until('INFO clients', 'blocked_clients:2');
  await Promise.all([admin.send('CLIENT', 'UNPAUSE'), pushed]);
  expect(String((await popped).raw)).toMatch('job');
  await listener.send('SUBSCRIBE', 'news');
  await monitor.send('MONITOR');
  await one.send('PUBLISH', 'news', 'hello');
  for (const each of [listener, monitor])
    expect(String((await each.nextOutOfBand()).raw)).toMatch('hello');
  await one.send('CLIENT', 'KILL', 'TYPE', 'pubsub');
  await listener.closed();
});

test.each([
  ['client-output-buffer-limit', 'pubsub 20mb 0 0', 'overcoming of output buffer limits'],
  ['maxmemory-clients', '20mb', 'Evicting client'],
])(
  'a client that never reads is disconnected by %s, without blocking others',
  async (name, value, line) => {
    const { admin, client, server } = await start(['--io-threads', '2']);
    await admin.send('CONFIG', 'SET', name, value);
    const [deaf, other] = [await client(), await client()];
    await deaf.send('SUBSCRIBE', 'news');
    deaf.stream.pause();
    for (let i = 0; i < 16; i++) await other.send('PUBLISH', 'news', BIG);
    await server.logs(new RegExp(line));
  },
);

test.each(['yes', 'no'])(
  'a replica gets the full sync and the replication stream: repl-diskless-sync %s',
  async (diskless) => {
    const { admin, port } = await start([
      '--repl-diskless-sync',
      diskless,
      '--repl-diskless-sync-delay',
      '0',
      '--rdbcompression',
      'no',
    ]);
    await admin.send('SET', 'big', BIG);
    const replica = await opened.client(await opened.server());
    await replica.send('REPLICAOF', '127.0.0.1', port);
    await admin.send('WAIT', 1, 0);
    await admin.send('APPEND', 'big', BIG);
    await admin.send('WAIT', 1, 0);
    const { raw } = await replica.exchange(['GET', 'big']);
    expect(raw.subarray(10, -2).equals(Buffer.concat([BIG, BIG]))).toBe(true);
  },
);

test('output queued for a stalled replica does not count in its tot-mem', async () => {
  const { admin, port, until } = await start(['--repl-diskless-sync-delay', '0']);
  const replica = connect(port, '127.0.0.1').pause();
  opened.keep({ close: () => replica.destroy() });
  replica.write('SYNC\r\n');
  await until('INFO replication', 'state=online');
  for (let i = 0; i < 10; i++) await admin.send('SET', 'big', BIG);
  await until('CLIENT LIST TYPE replica', / oll=[1-9]/);
  const [, total] = / tot-mem=(\d+)/.exec(await text(admin, 'CLIENT LIST TYPE replica'))!;
  expect(Number(total)).toBeLessThan(10_000);
});

test('TLS on I/O threads resumes sessions, logs handshake failures and follows CONFIG SET', async () => {
  const { path, remove } = await makeCertificates();
  opened.keep({ close: remove });
  const port = await freePort();
  const files = [
    '--tls-cert-file',
    path('server.crt'),
    '--tls-key-file',
    path('server.key'),
    '--tls-ca-cert-file',
    path('ca.crt'),
  ];
  const { admin, server } = await start([
    ...files,
    '--tls-port',
    `${port}`,
    '--tls-auth-clients',
    'no',
  ]);
  const options = { host: '127.0.0.1', port, ca: readFileSync(path('ca.crt')) };
  const first = connectTls(options);
  const client = opened.keep(new RespClient(first));
  const [[session]] = await Promise.all([once(first, 'session'), client.send('PING')]);
  const second = connectTls({ ...options, session });
  await Promise.all([client, opened.keep(new RespClient(second))].map(expectEcho));
  expect(second.isSessionReused()).toBe(true);
  await admin.send('CONFIG', 'SET', 'tls-auth-clients', 'yes');
  await expect(new RespClient(connectTls({ ...options, session })).send('PING')).rejects.toThrow();
  await server.logs(/Error accepting a client connection: .*certificate.* \(addr=127/);
  await admin.send('CONFIG', 'SET', 'tls-auth-clients-user', 'uri');
  await admin.send('ACL', 'SETUSER', 'spiffe://test/client', 'on', '+acl');
  const [cert, key] = ['client.crt', 'client.key'].map((name) => readFileSync(path(name)));
  const named = opened.keep(new RespClient(connectTls({ ...options, cert, key })));
  expect(await text(named, 'ACL WHOAMI')).toBe('spiffe://test/client');
  expect(await text(admin, 'INFO threads')).toMatch(/io_thread_1:clients=\d,reads=[1-9]/);
});

test('a crashed I/O thread loses only its own connections, and the third is not replaced', async () => {
  const { client, server, until } = await start();
  const [lost, kept] = [await client(), await client()];
  const work = async (one: RespClient) => {
    for (;;) await one.send('INCR', 'n');
  };
  await Promise.all([lost.send('PING'), kept.send('PING')]);
  const ends = [lost, kept].map((one, i) => work(one).catch(() => i));
  process.kill(server.pid, 'SIGWINCH');
  await expectEcho([kept, lost][await Promise.race(ends)]!);
  await until('INFO clients', 'connected_clients:2');
  for (let deaths = 2; deaths <= 4; deaths++) {
    process.kill(server.pid, 'SIGWINCH');
    await server.logs(new RegExp(`(I/O thread has exited.*){${deaths}}`, 's'));
    await until('PING', 'PONG');
  }
  expect(server.output.match(/Starting a replacement/g)).toHaveLength(2);
  await until('INFO server', 'io_threads_active:0');
  await expectEcho(await client());
});

test('SHUTDOWN loses no reply, and leaves no file', async () => {
  const { port, server, temporary } = await start();
  const socket = connect(port, '127.0.0.1');
  socket.write('PING\r\nSHUTDOWN\r\n');
  expect(String(await socket.toArray())).toBe('+PONG\r\n');
  expect((await server.ended).code).toBe(0);
  expect(readdirSync(temporary).filter((name) => name.startsWith('respd-io'))).toEqual([]);
});

test('a program exits after closing a server with I/O threads', () => {
  const program = `require(${JSON.stringify(distFile('index.cjs'))}).createServer({ 'io-threads': 2 }).then((server) => {
    const socket = net.connect(server.port, '127.0.0.1').end('INFO stats\\r\\n');
    socket.on('end', () => server.close()).pipe(process.stdout);
  })`;
  expect(
    execFileSync(process.execPath, ['-e', program], { encoding: 'utf8', timeout: 60_000 }),
  ).toMatch('io_threaded_reads_processed:1');
});

test('the master of a synchronous group holds its replies', async () => {
  const { client, port, until } = await start(['--synchronous-group', 'g 1 2']);
  const second = await start(['--synchronous-group', 'g 2 2', '--replicaof', `127.0.0.1 ${port}`]);
  const [writer, other] = [await client(), await client()];
  await writer.send('SET', 'big', BIG);
  process.kill(second.server.pid, 'SIGSTOP');
  const { bytesRead } = writer.stream;
  const replies = writer.pipeline([
    ['INCR', 'n'],
    ['GET', 'big'],
  ]);
  await until('INFO replication', /group_held_bytes:\d{7}/);
  await expectEcho(other);
  expect(writer.stream.bytesRead).toBe(bytesRead);
  process.kill(second.server.pid, 'SIGCONT');
  expect((await replies).map(({ raw }) => raw.length)).toEqual([4, BIG.length + 12]);
});
