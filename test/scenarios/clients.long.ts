/** Applications write everything before they read, and mix permanent keys with a cache. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { type Arg, encodeCommand, RespClient } from '../support/resp-client.js';
import { seeded } from '../support/seeded.js';
import type { TcpProcess } from '../support/tcp-process.js';
import { info, onBoth, repeat } from './servers.js';

/** Like a pipeline of redis-py. @returns the replies */
async function writeThenRead({ port }: TcpProcess, count: number, request: (i: number) => Arg[]) {
  const socket = connect(port, '127.0.0.1').pause();
  await once(socket, 'connect');
  const bytes = Buffer.concat(Array.from({ length: count }, (_, i) => encodeCommand(request(i))));
  await new Promise<void>((resolve, reject) => {
    socket.once('error', reject).write(bytes, (error) => (error ? reject(error) : resolve()));
  });
  const client = new RespClient(socket);
  const replies = client.request('', count);
  socket.resume();
  return replies.finally(() => client.close());
}

onBoth((servers) => {
  test.each([
    ['GETSET', 6000, 10_000, ['maxmemory 100mb']],
    ['GETSET', 6000, 10_000, ['maxmemory 100mb', 'maxmemory-policy allkeys-lru']],
    ['GET', 500_000, 200, ['maxmemory 64mb']],
    ['GET', 500_000, 200, ['maxmemory 64mb', 'client-query-buffer-limit 1mb']],
  ])('a pipeline of %s × %i for values of %i bytes, with %j', async (name, count, size, lines) => {
    const server = await servers.start(...lines);
    const value = 'v'.repeat(size);
    const keyOf = (i: number) => `a:rather:long:key:${i % 500}`;
    await repeat(server, 500, (i) => ['SET', keyOf(i), value]);
    const replies = await writeThenRead(server, count, (i) =>
      name === 'GET' ? [name, keyOf(i)] : [name, keyOf(i), value],
    );
    expect(replies.filter(({ reply }) => reply.bytes?.length === size)).toHaveLength(count);
    expect(await info(server, 'evicted_keys')).toBe('0');
  });

  test.each(['ttl', 'lru', 'lfu'])(
    'volatile-%s keeps keys that have lost their TTL',
    async (order) => {
      const server = await servers.start('maxmemory 8mb', `maxmemory-policy volatile-${order}`);
      const random = seeded(1);
      const ttl = () => ['EX', 1000 + random(100_000)];
      for (let round = 0; round < 400; round++) {
        await repeat(server, 20, (i) => ['SET', `page:${round}:${i}`, 'x'.repeat(4096), ...ttl()]);
        await repeat(server, 2, (i) => ['SET', `cart:${round}:${i}`, 'open', ...ttl()]);
        if (round > 0) await repeat(server, 2, (i) => ['SET', `cart:${round - 1}:${i}`, 'paid']);
      }
      const carts = Array.from({ length: 798 }, (_, i) => `cart:${i >> 1}:${i & 1}`);
      expect(await server.text(`EXISTS ${carts.join(' ')}`)).toBe(':798');
      expect(await info(server, 'evicted_keys')).not.toBe('0');
    },
  );
});
