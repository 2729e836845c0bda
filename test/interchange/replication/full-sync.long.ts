/**
 * Full sync from respd to two redis-server replicas at once, under writes, with every type in every
 * encoding. Covers both diskless and disk-based sync.
 */
import { afterEach, expect, it } from 'vitest';
import { describeWithRedis } from '../../support/real-redis.js';
import { ask } from '../../support/resp-client.js';
import { everything } from '../data.js';
import { Member } from './member.js';
import { differences } from './same-data.js';
import { Writer } from './writer.js';

const SEED = 20_261_222;
const COMMANDS = 5000;

describeWithRedis('a full sync from respd to redis-server', () => {
  const members: Member[] = [];

  afterEach(async () => {
    for (const member of members.splice(0)) await member.stop();
  });

  async function start(kind: 'respd' | 'redis'): Promise<Member> {
    const member = await Member.start(kind);
    members.push(member);
    return member;
  }

  it.each(['yes', 'no'])('copies all data with repl-diskless-sync %s', async (isDiskless) => {
    const master = await start('respd');
    const replicas = [await start('redis'), await start('redis')] as const;
    const version = await replicas[0].info('redis_version');
    const writer = new Writer(SEED, version);
    await ask(master.client, `CONFIG SET repl-diskless-sync ${isDiskless}`);
    if (Number.parseFloat(version) >= 7) {
      for (const request of everything()) await master.client.send(...request);
    }
    await writer.write(master.client, COMMANDS);
    // Slow the snapshot down so that many writes arrive during it.
    await ask(master.client, 'CONFIG SET rdb-key-save-delay 200');
    await Promise.all(replicas.map((replica) => replica.follow(master.port)));
    await writer.write(master.client, COMMANDS);
    for (const replica of replicas) {
      await replica.catchesUpWith(master);
      expect(await differences(master.client, replica.client)).toEqual([]);
    }
    expect(await master.info('sync_full')).toBe('2');
  });
});
