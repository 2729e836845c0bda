/**
 * Full sync from redis-server to respd, for both transfer formats (length prefix and EOF mark) and
 * each repl-diskless-load mode. The password is binary.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Opened } from '../../support/opened.js';
import { describeWithRedis, type RealRedis, startRealRedis } from '../../support/real-redis.js';
import { ask, type RespClient } from '../../support/resp-client.js';
import { everything } from '../data.js';
import { differences } from './same-data.js';

const PASSWORD = Buffer.from([0x61, 0x00, 0xff, 0x62]);

describeWithRedis('a full sync from redis-server to respd', () => {
  const opened = new Opened();
  let redis: RealRedis;
  let master: RespClient;

  beforeAll(async () => {
    redis = await startRealRedis([
      '--enable-debug-command',
      'yes',
      '--repl-diskless-sync-delay',
      '0',
    ]);
    master = await redis.connect();
    for (const request of everything()) await master.send(...request);
    await master.send('CONFIG', 'SET', 'requirepass', PASSWORD);
  });

  afterAll(async () => {
    master?.close();
    await redis?.stop();
  });

  it.each([
    ['no', 'disabled'],
    ['no', 'swapdb'],
    ['yes', 'disabled'],
    ['yes', 'swapdb'],
    ['yes', 'on-empty-db'],
  ] as const)(
    'copies all data with repl-diskless-sync %s and repl-diskless-load %s',
    async (sends, loads) => {
      await master.send('CONFIG', 'SET', 'repl-diskless-sync', sends);
      const server = await opened.server({
        dir: opened.folder(),
        save: [],
        'enable-debug-command': 'yes',
        'repl-diskless-load': loads,
      });
      const replica = await opened.client(server);
      await replica.send('CONFIG', 'SET', 'masterauth', PASSWORD);
      await replica.send('REPLICAOF', '127.0.0.1', String(redis.port));
      await expect.poll(() => ask(replica, 'ROLE'), { interval: 10 }).toContain('connected');
      expect(await differences(master, replica)).toEqual([]);
    },
  );
});
