/** What the clients of a master see after it has lost its term, and how members of two groups keep apart. */
import { expect, test } from 'vitest';
import { group, servers } from './rig.js';

const SLOW_SYNC = { 'rdb-key-save-delay': 100_000 };

/** The master is cut off with an unconfirmed write, and the second member takes over. */
async function deposed(before: (master) => unknown = () => {}) {
  const rig = await group(3, SLOW_SYNC);
  const { master, network, pass, second, third } = rig;
  await before(master);
  const paths = [second, third].map(({ host }) => network.path(master.host, host));
  for (const path of paths) path.isCut = true;
  master.connect().send('SET k unconfirmed');
  await pass(0.3);
  await second.ask('REPLICAOF NO ONE');
  await third.ask('REPLICAOF 10.0.0.2 6379');
  expect(await second.ask('SET absent acknowledged')).toBe('+OK');
  for (const path of paths) path.heal();
  return rig;
}

test('a former master shows no data until it has synced, and closes the clients that it has postponed', async () => {
  const { master, pass, withhold } = await deposed();
  withhold();
  const postponed = master.connect().send('GET k');
  await pass(0.01);
  await master.ask('REPLICAOF 10.0.0.2 6379');
  const reader = await master.prepared('PING');
  reader.send(
    'GET k',
    "EVAL \"return redis.call('GET', 'k')\" 0",
    'MULTI',
    'GET k',
    'EXEC',
    'PING',
  );
  await pass(0.01);
  expect([postponed.replies, postponed.isClosed]).toEqual([[], true]);
  const kinds = reader.replies.map((reply) => reply.split(' ')[0]);
  expect(kinds).toEqual([
    '-MASTERDOWN',
    '-MASTERDOWN',
    '+OK',
    '-MASTERDOWN',
    '-EXECABORT',
    '+PONG',
  ]);
});

test('it syncs at once, and then serves reads', async () => {
  const { master, pass, second } = await deposed();
  await master.ask('REPLICAOF 10.0.0.2 6379');
  await pass(1);
  second.dies(false);
  await master.shows('master_link_status', 'down');
  expect(await master.ask('GET k')).toBe('"v"');
});

test.each(['before', 'after'])(
  'a WATCH of an absent key from %s the demotion fails',
  async (when) => {
    let watcher: { send(...lines: string[]): void; replies: string[] };
    const watch = async (master) => (watcher = await master.prepared('WATCH absent'));
    const { master, second, until } = await deposed(when === 'before' ? watch : undefined);
    await master.ask('REPLICAOF 10.0.0.2 6379');
    if (when === 'after') await watch(master);
    await second.shows('group_acknowledging_members', '2');
    await second.ask('FAILOVER TO 10.0.0.1 6379');
    await master.shows('group_serving', '1');
    watcher.send('MULTI', 'SET absent overwritten', 'EXEC');
    await until(() => watcher.replies.length === 3);
    expect(master.text('absent')).toBe('acknowledged');
  },
);

test('a member of another group of the same name replaces nothing', async () => {
  const { all, master, second } = await servers(['orders 1 2', 'orders 2 2', '', '']);
  const [otherMaster, stranger] = all.slice(2);
  for (const [i, machine] of [otherMaster, stranger].entries()) {
    machine.directives['synchronous-group'] = `orders ${i + 1} 2`;
    machine.master = i === 0 ? undefined : otherMaster.host;
    await machine.restart(() => machine.wipe());
  }
  await master.ask('SET k ours');
  await otherMaster.restart();
  await otherMaster.ask('SET k theirs');
  second.dies(false);
  await master.restart();
  await stranger.ask('REPLICAOF 10.0.0.1 6379');
  await master.logs(`its ID is ${master.field('group_id')}, not ${stranger.field('group_id')}`);
  second.start();
  expect([await master.ask('GET k'), stranger.text('k')]).toEqual(['"ours"', 'theirs']);
});

test('a new name drops the ID', async () => {
  const { all, master } = await group(2);
  const before = master.field('group_id');
  for (const [i, machine] of all.entries())
    await machine.ask(`CONFIG SET synchronous-group "new ${i + 1} 2"`);
  await master.ask('INCR n');
  expect(master.field('group_id')).not.toBe(before);
  expect(all[1].field('group_id')).toBe(master.field('group_id'));
});
