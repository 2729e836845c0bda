/** Multi-megabyte requests and strings, whose buffers are reused. */
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { text } from '../support/resp-client.js';

const MIB = 1 << 20;
const opened = new Opened();

test('clients with equal partial requests report the same qbuf-free, whatever buffer was used before', async () => {
  const server = await opened.server();
  const control = await opened.client(server);
  await control.send('ECHO', Buffer.alloc(MIB + 100_000));
  for (let i = 0; i < 2; i++) {
    const client = await opened.client(server);
    client.stream.write(`*2\r\n$4\r\nECHO\r\n$${MIB}\r\n${'v'.repeat(MIB - 1)}`);
  }
  const charged = async () =>
    [...(await text(control, 'CLIENT LIST')).matchAll(/qbuf=10485\d\d qbuf-free=(\d+)/g)].map(
      ([, free]) => free,
    );
  await expect.poll(charged).toHaveLength(2);
  expect(new Set(await charged()).size).toBe(1);
});

test('a reused buffer leaks no bytes of an earlier value', async () => {
  const server = await opened.server();
  const clients = [opened.redis(server), opened.redis(server)];
  for (let round = 0; round < 6; round++) {
    const checks = clients.map(async (redis, i) => {
      const value = Buffer.alloc(1.2 * MIB - round * 10_000, 1 + 2 * round + i);
      await redis.set(`k${i}`, value);
      await redis.setrange(`k${i}`, value.length + 999, 'x');
      const expected = Buffer.concat([value, Buffer.alloc(999), Buffer.from('x')]);
      expect((await redis.getdelBuffer(`k${i}`)).equals(expected)).toBe(true);
    });
    await Promise.all(checks);
  }
});
