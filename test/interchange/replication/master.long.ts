/** WAIT and FAILOVER with redis-server as a replica of respd. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { describeWithRedis } from '../../support/real-redis.js';
import { ask, showReply } from '../../support/resp-client.js';
import { Member } from './member.js';

describeWithRedis('respd as the master of a redis-server', () => {
  let master: Member;
  let replica: Member;

  beforeEach(async () => {
    master = await Member.start('respd');
    replica = await Member.start('redis');
    await replica.follow(master.port);
    await replica.catchesUpWith(master);
  });

  afterEach(async () => {
    await master.stop();
    await replica.stop();
  });

  it('WAIT returns once the replica has acknowledged the last write', async () => {
    await ask(replica.client, 'CONFIG RESETSTAT');
    // In one write, so that no periodic acknowledgment comes between the two and WAIT must block.
    const [, waited] = await master.client.pipeline([
      ['SET', 'k', 'v'],
      ['WAIT', 1, 0],
    ]);
    expect(showReply(waited!.reply)).toBe(':1');
    expect(await ask(replica.client, 'GET k')).toBe('"v"');
    // WAIT sent REPLCONF GETACK: unprompted, a replica acknowledges only once a second.
    await expect.poll(() => replica.info('cmdstat_replconf')).toMatch(/^calls=1,/);
    expect(await ask(master.client, 'WAIT 2 50')).toBe(':1');
  });

  it('FAILOVER swaps the roles, and swaps them back, without a full sync', async () => {
    await ask(master.client, 'SET k 1');
    expect(await ask(master.client, 'FAILOVER')).toBe('+OK');
    await master.catchesUpWith(replica);
    expect(await ask(replica.client, 'SET k 2')).toBe('+OK');
    expect(await ask(replica.client, 'FAILOVER TIMEOUT 10000')).toBe('+OK');
    await replica.catchesUpWith(master);
    expect(await ask(master.client, 'GET k')).toBe('"2"');
    const fullSyncs = [await master.info('sync_full'), await replica.info('sync_full')];
    expect(fullSyncs).toEqual(['1', '0']);
  });
});
