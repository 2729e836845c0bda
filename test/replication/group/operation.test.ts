/** Forming, renaming and dissolving a synchronous group, failovers, and what Sentinels see. */
import { expect, test } from 'vitest';
import { group, type Machine, NO_AOF, servers } from './rig.js';

const setSeat = async (machine: Machine, seat: string) =>
  expect(await machine.ask(`CONFIG SET synchronous-group "${seat}"`)).toBe('+OK');

test('a master with data and its replicas become a group without a full sync', async () => {
  const { all, master, second, third } = await servers(['', '', '']);
  await master.ask('SET k v', 'WAIT 2 0');
  for (const [i, replica] of [second, third].entries()) {
    await setSeat(replica, `orders ${i + 2} 3`);
    await replica.logs('The master is in no synchronous group yet');
    expect(await master.ask('INCR n', 'WAIT 2 0')).toBe(':2');
  }
  await setSeat(master, 'orders 1 3');
  expect(await master.ask('INCR n')).toBe(':3');
  await master.shows('group_acknowledging_members', '2');
  expect(master.field('sync_full')).toBe('2');
  expect(all.map(({ digest }) => digest)).toEqual(Array(3).fill(master.digest));
});

test('a master that restarts empty while the group is formed does not empty its members', async () => {
  const { master, second } = await servers(['', 'orders 2 2']);
  await master.ask('SET k v', 'WAIT 1 0');
  master.directives['synchronous-group'] = 'orders 1 2';
  await master.restart(() => master.wipe());
  await master.logs('The master has no keys, and would delete those of a member.');
  await second.ask('REPLICAOF NO ONE');
  await master.ask('REPLICAOF 10.0.0.2 6379');
  await second.shows('group_serving', '1');
  expect(master.text('k')).toBe('v');
});

test('leaving the group releases held and waiting clients, and deletes group.conf', async () => {
  const { all, master, pass, release, second, withhold } = await group(2);
  withhold();
  const writer = master.connect().send('INCR n');
  await pass(0.01);
  await setSeat(master, '');
  expect(await master.ask('INCR n')).toBe(':2');
  expect(writer.replies).toEqual([':1']);
  release();
  await second.restart();
  await second.logs('The master is in no synchronous group');
  await setSeat(second, '');
  expect(await master.ask('INCR n', 'WAIT 1 0')).toBe(':1');
  for (const { disk, info } of all)
    expect((info + disk.paths()).match(/group[_.]\S*/g)).toEqual(['group_in_config_file:0']);
});

test('a replica that has left the group confirms nothing, and frees its seat', async () => {
  const { master, pass, second, third } = await group(3);
  third.dies(false);
  await second.ask('CONFIG SET synchronous-group ""');
  const writer = master.connect().send('SET k unconfirmed');
  await pass(1);
  expect([writer.replies, master.field('group_member2')]).toEqual([[], 'state=absent']);
  expect([second.field('master_link_status'), master.field('sync_partial_ok')]).toEqual([
    'up',
    '1',
  ]);
});

test('a master without a term serves its waiting clients when it leaves the group', async () => {
  const { master, pass } = await servers(['orders 1 3']);
  const writer = master.connect().send('INCR n');
  await pass(0.1);
  await setSeat(master, '');
  await pass(0.01);
  expect(writer.replies).toEqual([':1']);
});

test("a new name makes the present master's data win", async () => {
  const { all, master, second } = await group(3, NO_AOF);
  await master.ask('SAVE', 'SET k newer');
  for (const [i, machine] of all.entries()) {
    if (machine === master) master.directives['synchronous-group'] = 'new 1 3';
    else await setSeat(machine, `new ${i + 1} 3`);
  }
  await master.restart();
  await master.shows('group_serving', '1');
  await second.shows('group_intact', '1');
  expect([master.text('k'), second.text('k')]).toEqual(['v', 'v']);
  expect(second.disk.text('/group.conf')).toContain('group new 2 3\n');
});

test.each(['FAILOVER', 'FAILOVER TO 10.0.0.2 6379', 'FAILOVER TO 10.0.0.2 6379 FORCE TIMEOUT 100'])(
  '%s promotes a member, with every write',
  async (line) => {
    const { master, network, pass, second, third } = await servers([
      'orders 1 2',
      'orders 2 2',
      '',
    ]);
    await third.shows('master_link_status', 'up');
    await master.ask('INCR n');
    // The target lags, and the other replica does not.
    const stream = network.path(master.host, second.host);
    stream.isCut = true;
    const writer = master.connect().send('INCR n');
    await pass(0.01);
    expect(await master.ask('FAILOVER TO 10.0.0.3 6379')).toContain('not a member');
    expect(await master.ask(line)).toBe('+OK');
    await pass(0.5);
    stream.heal();
    await second.shows('group_serving', '1');
    expect(writer.replies).toEqual(line.includes('FORCE') ? [] : [':2']);
    expect(await second.ask('INCR n')).toBe(':3');
    expect([master.field('master_failover_state'), master.text('n')]).toEqual(['no-failover', '3']);
  },
);

test.each(['waiting-for-sync', 'failover-in-progress'])(
  'FAILOVER ABORT while %s restores service',
  async (state) => {
    const { master, pass, release, second, withhold } = await group(3);
    withhold();
    master.connect().send('INCR n');
    await pass(0.01);
    await master.ask(
      `FAILOVER TO 10.0.0.2 6379 ${state === 'waiting-for-sync' ? '' : 'FORCE TIMEOUT 1'}`,
    );
    await master.shows('master_failover_state', state);
    expect(await master.ask('FAILOVER ABORT')).toBe('+OK');
    release();
    expect(await master.ask('INCR n')).toBe(':2');
    expect(second.field('role')).toBe('slave');
  },
);

test('FAILOVER works with replica-serve-stale-data no', async () => {
  const { master, second } = await group(3, { 'replica-serve-stale-data': false });
  await master.ask('FAILOVER TO 10.0.0.2 6379');
  await second.shows('group_serving', '1');
  expect(await second.ask('GET k')).toBe('"v"');
});

test('a mistyped name that CONFIG SET corrects loses no write', async () => {
  const { master, second, third } = await group(3, { appendonly: true });
  third.dies(false);
  await master.ask('APPEND k w');
  await setSeat(master, 'ordres 1 3');
  await second.restart(() => second.wipe());
  await setSeat(master, 'orders 1 3');
  third.start();
  expect(await master.ask('GET k')).toBe('"vw"');
});

test('a master warns when a fetch undoes a restore under the old name', async () => {
  const { master } = await group(2, NO_AOF);
  await master.ask('SAVE', 'APPEND k w');
  await master.restart();
  expect(await master.ask('GET k')).toBe('"vw"');
  expect(master.output).toContain('If you meant to restore a backup');
});

test('only an intact member hides how long its link has been down', async () => {
  const { master, pass, second } = await group(3);
  master.dies(false);
  await pass(3);
  expect(second.field('master_link_down_since_seconds')).toBe('-1');
  const outsider = await servers(['', 'orders 2 2']);
  await outsider.second.shows('master_link_status', 'up');
  outsider.master.dies(false);
  await outsider.pass(3);
  expect(Number(outsider.second.field('master_link_down_since_seconds'))).toBeGreaterThan(1);
});

test("during a full fetch from two intact members, a master fails only Sentinels' PING", async () => {
  const { master, second, third, until } = await group(3, {
    ...NO_AOF,
    'rdb-key-save-delay': 500_000,
  });
  await master.ask('MSET a 1 b 2 c 3');
  await master.restart();
  const sentinel = await master.prepared('CLIENT SETNAME sentinel-1-cmd', 'PING');
  await until(() => master.server.replication.link.state === 'sync');
  sentinel.send('PING');
  expect(await master.ask('PING')).toBe('+PONG');
  expect(sentinel.replies).toEqual([expect.stringMatching(/^-NOREPLICAS /)]);
  expect(await master.ask('GET k')).toBe('"v"');
  expect(await master.ask('CLIENT SETNAME sentinel-1-cmd', 'PING')).toBe('+PONG');
  expect([second.digest, third.digest]).toEqual([master.digest, master.digest]);
});

test.each([
  ['a password', { requirepass: 'p', masterauth: 'p' }],
  ['replica-serve-stale-data no', { 'replica-serve-stale-data': false }],
])('an emptied master fetches from a member with %s', async (_, directives) => {
  const { master } = await servers(['orders 1 2', 'orders 2 2'], { ...NO_AOF, ...directives });
  expect(await master.ask('AUTH p', 'SET k v')).toBe('+OK');
  await master.restart();
  expect(await master.ask('AUTH p', 'GET k')).toBe('"v"');
});

test('joins and fetches need no more permissions than any replica', async () => {
  const { all, master } = await group(2, { ...NO_AOF, masteruser: 'default', masterauth: 'p' });
  const user = 'ACL SETUSER r on >p +psync +replconf +ping';
  Object.assign(master.directives, { masteruser: 'r' });
  for (const machine of all) await machine.ask(user, 'CONFIG SET masteruser r');
  await master.restart();
  expect(await master.ask(user, 'GET k')).toBe('"v"');
});
