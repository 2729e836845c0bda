import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

test.each([3, 300])('a set of %i expired members reads as empty during a pause', async (size) => {
  const server = await opened.server({ clock: 'manual' });
  const redis = opened.redis(server);
  const members = Array.from({ length: size }, (_, i) => `m${i}`);
  await redis.call('SADDEX', 's', 'PX', 10, 'MEMBERS', size, ...members);
  await redis.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
  server.advance(100);
  expect(await redis.srandmember('s')).toBeNull();
  const reads = ['SRANDMEMBER s -2', 'SRANDMEMBER s 1', 'SINTER s s', 'SDIFF s t', 'SORT_RO s'];
  for (const line of reads) expect(await redis.call(...line.split(' ')), line).toEqual([]);
  expect(await redis.sscan('s', 0, 'COUNT', 1000)).toEqual(['0', []]);
  expect(await redis.scard('s')).toBe(size);
});
