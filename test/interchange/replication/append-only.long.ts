/**
 * The AOF records the replication ID and offset, so neither a master nor a replica needs a full
 * sync after restarting from it. redis-server can still load the file.
 */
import { afterEach, expect, it } from 'vitest';
import { describeWithRedis } from '../../support/real-redis.js';
import { Member } from './member.js';
import { differences } from './same-data.js';
import { Writer } from './writer.js';

const COMMANDS = 5000;
const LOGGED = { appendonly: 'yes', save: '' };

describeWithRedis('a restart from the AOF', () => {
  const open: Member[] = [];
  afterEach(async () => {
    for (const member of open.splice(0)) await member.stop();
  });

  it('needs no full sync, as a replica or as a master', async () => {
    const master = await Member.start('redis');
    const replica = await Member.start('respd', LOGGED);
    open.push(master, replica);
    const writer = new Writer(7, await master.info('redis_version'));
    await replica.follow(master.port);
    await replica.catchesUpWith(master);
    await writer.write(master.client, COMMANDS);
    await replica.catchesUpWith(master);

    await replica.restartFollowing(master.port);
    await writer.write(master.client, COMMANDS);
    await replica.catchesUpWith(master);
    expect(await master.info('sync_full')).toBe('1');
    expect(await differences(master.client, replica.client)).toEqual([]);

    // Promote the replica, then restart it as a master.
    await replica.lead();
    await master.follow(replica.port);
    await master.catchesUpWith(replica);
    await writer.write(replica.client, COMMANDS);
    await master.catchesUpWith(replica);
    await replica.restartAs('respd');
    await master.follow(replica.port);
    await master.catchesUpWith(replica);
    expect(await replica.info('sync_full')).toBe('0');
    expect(await differences(master.client, replica.client)).toEqual([]);

    await replica.restartAs('redis');
    expect(await differences(master.client, replica.client)).toEqual([]);
  });
});
