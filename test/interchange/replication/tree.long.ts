/**
 * Chained replication between respd and redis-server in both directions, under random writes to all
 * types: full sync, a dropped link, a restart and a promotion. At the end all servers have the same
 * keys, values and expiry times.
 *
 *     master ──wire──> middle ──> last
 */
import { afterEach, expect, it } from 'vitest';
import { describeWithRedis } from '../../support/real-redis.js';
import { ask } from '../../support/resp-client.js';
import { Wire } from '../../support/wire.js';
import { type Kind, Member } from './member.js';
import { differences } from './same-data.js';
import { Writer } from './writer.js';

const COMMANDS = Number(process.env.REPLICATION_COUNT || 100_000);
const SEED = Number(process.env.REPLICATION_SEED || 20_261_221);
const PHASES = 5;
const WAYS: readonly (readonly [Kind, Kind, Kind])[] = [
  ['respd', 'redis', 'respd'],
  ['redis', 'respd', 'redis'],
];

describeWithRedis('respd and redis-server as masters and replicas of each other', () => {
  const open: { stop(): Promise<void> }[] = [];

  afterEach(async () => {
    for (const each of open.splice(0)) await each.stop();
  });

  async function start(kind: Kind): Promise<Member> {
    const member = await Member.start(kind);
    open.push(member);
    return member;
  }

  it.each(WAYS)(
    '%s <- %s <- %s keep the same data through a dropped link, a restart and a promotion',
    async (first, second, third) => {
      const master = await start(first);
      const middle = await start(second);
      const last = await start(third);
      // INFO is a better guide to the command set than the binary's version: Valkey 8 has the
      // commands of Redis 7.2.
      const theirs = first === 'redis' ? master : middle;
      const writer = new Writer(SEED, await theirs.info('redis_version'));
      const write = (member: Member) => writer.write(member.client, COMMANDS / PHASES);
      const wire = await Wire.to(master.port);
      open.push({ stop: async () => wire.close() });
      const fullSyncs = async () =>
        Number(await master.info('sync_full')) + Number(await middle.info('sync_full'));

      // Two full syncs, one after the other, under writes.
      await writer.write(master.client, 1000);
      await middle.follow(wire.port);
      await write(master);
      await middle.catchesUpWith(master);
      await last.follow(middle.port);
      await write(master);
      await middle.catchesUpWith(master);
      await last.catchesUpWith(middle);
      expect(await differences(master.client, middle.client)).toEqual([]);
      expect(await differences(master.client, last.client)).toEqual([]);
      expect(await fullSyncs()).toBe(2);

      // From here on every resync is partial: first after a dropped link …
      wire.cut();
      await write(master);
      wire.repair();
      await middle.catchesUpWith(master);
      await last.catchesUpWith(middle);
      expect(await master.info('sync_partial_ok')).toBe('1');

      // … then after a restart from the RDB file …
      await last.restartFollowing(middle.port);
      // A PING after the promotion would put the old master ahead of the new one.
      await ask(master.client, 'CONFIG SET repl-ping-replica-period 3600');
      await write(master);
      await middle.catchesUpWith(master);
      await last.catchesUpWith(middle);
      expect(await fullSyncs()).toBe(2);

      // … and after the middle server is promoted.
      await middle.lead();
      await master.follow(middle.port);
      await write(middle);
      await master.catchesUpWith(middle);
      await last.catchesUpWith(middle);
      expect(await fullSyncs()).toBe(2);
      expect(await differences(middle.client, master.client)).toEqual([]);
      expect(await differences(middle.client, last.client)).toEqual([]);
    },
  );
});
