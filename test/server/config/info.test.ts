/** CONFIG INFO, through ioredis in RESP2 and node-redis in RESP3. */
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';

const opened = new Opened();

test('describes each matching name once, in order', async () => {
  const redis = opened.redis(await opened.server());
  const patterns = 'SLAVEOF maxmemory maxmemor? none dbfilename appendfsync daemonize'.split(' ');
  expect(await redis.call('CONFIG', 'INFO', ...patterns)).toEqual([
    ['name', 'appendfsync', 'type', 'enum', 'flags', [], 'values', ['everysec', 'always', 'no']],
    ['name', 'daemonize', 'type', 'bool', 'flags', ['immutable']],
    ['name', 'dbfilename', 'type', 'string', 'flags', ['protected']],
    ['name', 'maxmemory', 'type', 'numeric', 'flags', [], 'range', ['0', '18446744073709551615']],
    [
      'name',
      'slaveof',
      'type',
      'special',
      'flags',
      ['immutable', 'multi-arg', 'alias'],
      'alias',
      'replicaof',
    ],
  ]);
});

test('lists the names of CONFIG GET, with the values that their parsers accept', async () => {
  const { core, url } = await opened.server();
  const redis = await createClient({ url, RESP: 3 }).connect();
  opened.keep({ close: () => redis.destroy() });
  type Entry = { name: string; values?: string[]; range?: string[] };
  const all = await redis.sendCommand<Entry[]>(['CONFIG', 'INFO', '*']);
  expect(all.map(({ name }) => name)).toEqual(Object.keys(await redis.configGet('*')).sort());
  const refused = all.flatMap(({ name, values = [], range = [] }) =>
    [...values, ...range]
      .filter((value) => !core.config.accepts(name, [value]))
      .map((value) => `${name} ${value}`),
  );
  // A percentage is stored as a negative number.
  expect(refused).toEqual(['maxmemory-clients -100']);
});
