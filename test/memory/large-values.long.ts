/**
 * Large values on their way through real sockets: the buffers that carry them are reused, and no
 * reply ever shows bytes of a reused buffer or keyspace block.
 */
import { createCipheriv } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { createServer } from '../../src/index.js';
import {
  type Arg,
  encodeCommand,
  type Received,
  RespClient,
  text,
} from '../support/resp-client.js';

const MIB = 1 << 20;
/** Reproducible bytes in which no two ranges are alike. */
const NOISE = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(
  Buffer.alloc(4 * MIB),
);
const KEYS = Array.from({ length: 50 }, (_, i) => i);
const WAIT = { timeout: 20_000 };

/** Value number `n`, of 1 KiB to `maxKib`, evenly spread on a logarithmic scale. */
function value(n: number, maxKib = 1024): Buffer {
  return NOISE.subarray(n, n + Math.floor(1024 * maxKib ** ((n * 0.618034) % 1)));
}

function holds({ reply }: Received, bytes: Buffer): boolean {
  return reply.kind === 'bulk' && reply.bytes.equals(bytes);
}

async function start(tls: boolean) {
  const dir = mkdtempSync(join(tmpdir(), 'respd-large-'));
  const server = await createServer({
    dir,
    tls,
    port: 0,
    'redis-version': '8.8.0',
    'enable-debug-command': 'yes',
    appendonly: true,
    appendfsync: 'no',
    'auto-aof-rewrite-percentage': 0,
  });
  onTestFinished(async () => {
    await server.close();
    rmSync(dir, { recursive: true });
  });
  const open = async () =>
    tls
      ? new RespClient(connect(server.tlsPort, '127.0.0.1', { ca: readFileSync(server.caFile) }))
      : RespClient.connect(server.port);
  return { open, port: server.port };
}

describe.each([false, true])('with tls: %s', (tls) => {
  test('slow readers get the old values of keys that are overwritten and evicted', async () => {
    const { open } = await start(tls);
    const writer = await open();
    const gets = KEYS.map((k) => ['GET', k]);
    const readers = [];
    for (let round = 0; round < 2; round++) {
      const values = KEYS.map((k) => value(round * 50 + k, 3000));
      await writer.pipeline(KEYS.map((k) => ['SET', k, values[k]!]));
      const reader = await open();
      reader.stream.pause();
      readers.push({ reader, values, replies: reader.pipeline([...gets, ['RPUSH', 'ran', 1]]) });
      await writer.send('BLPOP', 'ran', 0);
      await writer.pipeline(KEYS.map((k) => ['SETRANGE', k, 500, 'changed in place']));
    }
    await writer.send('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru', 'maxmemory', 1);
    await expect.poll(() => writer.send('DBSIZE'), WAIT).toMatchObject({ value: 0n });
    await writer.send('CONFIG', 'SET', 'maxmemory', 0);
    await writer.pipeline([...KEYS.map((k) => ['SET', k, value(100 + k, 3000)]), ...gets]);
    expect((await text(writer, 'CLIENT LIST')).match(/omem=\d{7,}/g)).toHaveLength(2);
    for (const { reader, replies, values } of readers) {
      reader.stream.resume();
      const received = await replies;
      expect(KEYS.filter((k) => !holds(received[k]!, values[k]!))).toEqual([]);
    }
  });

  test('pipelines of mixed sizes allocate few buffers', async () => {
    const client = await (await start(tls)).open();
    const commands = KEYS.flatMap((k): Arg[][] => [
      ['SET', k, value(k), 'EX', 3600],
      ['GET', k],
    ]);
    const pipeline = Buffer.concat(commands.map(encodeCommand));
    const rounds = 6;
    for (let i = 0; i < 2; i++) await client.request(pipeline, commands.length);
    const allocated = countAllocations();
    for (let i = 0; i < rounds; i++) {
      const received = await client.request(pipeline, commands.length);
      expect(KEYS.filter((k) => !holds(received[2 * k + 1]!, value(k)))).toEqual([]);
    }
    expect(allocated.bytes / (rounds * pipeline.length)).toBeLessThan(0.25);
  });
});

test('a GET that is written straight to the socket keeps its value, order and count', async () => {
  const { open } = await start(false);
  const [reader, writer] = [await open(), await open()];
  // More than the kernel accepts at once.
  const large = Buffer.concat([NOISE, NOISE.subarray(MIB)]);
  await writer.send('SET', 'k', large);
  reader.stream.pause();
  const replies = reader.pipeline([
    ['GET', 'k'],
    ['RPUSH', 'ran', 1],
  ]);
  await writer.send('BLPOP', 'ran', 0);
  await writer.send('SETRANGE', 'k', 3 * MIB, NOISE);
  reader.stream.resume();
  expect(holds((await replies)[0]!, large)).toBe(true);
  expect(await text(reader, 'CLIENT INFO')).toContain(`tot-net-out=${large.length + 16} `);

  await writer.send('SET', 'k', NOISE);
  const [skipped] = await reader.request('CLIENT REPLY SKIP\r\nGET k\r\nPING\r\n', 1);
  expect(skipped!.reply).toMatchObject({ text: 'PONG' });
  expect(holds((await reader.pipeline([['PING'], ['GET', 'k']]))[1]!, NOISE)).toBe(true);
  await reader.pipeline([['MULTI'], ['GET', 'k']]);
  expect((await reader.send('EXEC')).kind).toBe('array');
});

test('interleaved large writes reach the AOF and a replica intact', async () => {
  const { open, port } = await start(false);
  const replica = await (await start(false)).open();
  const clients = [await open(), await open(), await open()];
  await clients[0]!.send('CONFIG', 'SET', 'repl-diskless-sync-delay', 0);
  await replica.send('REPLICAOF', '127.0.0.1', port);
  await expect.poll(() => text(replica, 'INFO replication'), WAIT).toContain('link_status:up');
  await Promise.all(
    clients.map((client, i) => {
      const sets = KEYS.filter((k) => k % 3 === i).map((k) => ['SETEX', k, 3600, value(k, 3000)]);
      return client.pipeline([...sets, ['WAIT', 1, 0]]);
    }),
  );
  expect(await clients[0]!.send('DEBUG', 'LOADAOF')).toMatchObject({ text: 'OK' });
  for (const client of [clients[0]!, replica]) {
    const received = await client.pipeline(KEYS.map((k) => ['GET', k]));
    expect(KEYS.filter((k) => !holds(received[k]!, value(k, 3000)))).toEqual([]);
  }
});

/** Counts the bytes of the buffers that the server allocates outside the keyspace. */
function countAllocations(): { bytes: number } {
  const allocated = { bytes: 0 };
  const methods = Buffer as unknown as Record<string, (...args: unknown[]) => Buffer>;
  for (const name of ['allocUnsafe', 'allocUnsafeSlow', 'from']) {
    const original = methods[name]!;
    const spy = vi.spyOn(methods, name).mockImplementation((...args) => {
      const buffer = original(...args);
      if (buffer.length <= 4096 || args[0] === buffer.buffer) return buffer;
      const stack = new Error().stack!;
      const isServer = /(src|build).(server|resp|persistence)/.test(stack);
      if (isServer && !/(src|build).keyspace/.test(stack)) allocated.bytes += buffer.length;
      return buffer;
    });
    onTestFinished(() => spy.mockRestore());
  }
  return allocated;
}
