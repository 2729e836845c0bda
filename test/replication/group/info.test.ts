/** What INFO says about the other members, and about the time that replies wait. */
import { expect, test } from 'vitest';
import { group, servers } from './rig.js';

test('a master has a line for each other seat', async () => {
  const { master, second, third, withhold } = await group(3);
  expect(master.field('group_member1')).toBeUndefined();
  expect(master.field('group_member2')).toBe('state=acknowledging,intact=1,ip=10.0.0.2,port=6379');
  third.dies(false);
  await master.shows('group_member3', 'state=absent');
  await second.restart(() => second.wipe());
  await master.shows('group_member2', 'state=waiting,intact=0,ip=10.0.0.2,port=6379');
  withhold();
  await master.shows('group_member2', 'state=absent');
});

test('a member that is cut off is silent, and one that receives a snapshot is syncing', async () => {
  const { master, release, second, withhold } = await group(3, { 'rdb-key-save-delay': 100_000 });
  withhold();
  await master.shows('group_member2', 'state=silent,intact=1,ip=10.0.0.2,port=6379');
  await master.shows('group_serving', '0');
  expect(master.field('group_waiting')).toContain('acknowledgments are late');
  release();
  await second.restart(() => second.wipe());
  await master.shows('group_member2', 'state=syncing,intact=0,ip=10.0.0.2,port=6379');
});

test('a member with a full disk lags, and does not count until it has caught up', async () => {
  const { master, second } = await group(3, { appendonly: true });
  second.disk.freeBytes = 0;
  for (const value of ['a', 'b']) await master.ask(`SET k ${value}`);
  await master.shows('group_member2', 'state=lagging,intact=1,ip=10.0.0.2,port=6379');
  const counts = ['group_acknowledging_members', 'group_serving'].map((name) => master.field(name));
  expect(counts).toEqual(['1', '1']);
  second.disk.heal();
  await master.shows('group_acknowledging_members', '2');
});

test('a member shows that its disk is too full for a snapshot, also while it tries again', async () => {
  const { master, second, until } = await group(3, { 'rdb-key-save-delay': 100_000 });
  await second.restart(() => second.wipe());
  await second.logs('Admitted');
  second.disk.freeBytes = 0;
  await until(() => second.field('master_sync_error'));
  second.output = '';
  await second.logs('Admitted');
  expect(second.field('master_sync_error')).toContain('No space left on device');
  second.disk.heal();
  await master.shows('group_acknowledging_members', '2');
  expect(second.field('master_sync_error')).toBeUndefined();
});

test('a refusal leaves INFO as soon as the master answers a join', async () => {
  const { second, until } = await servers(['orders 1 3', 'typo 2 3']);
  await until(() => second.field('master_sync_error')?.includes('in group orders'));
  await second.ask('CONFIG SET synchronous-group "orders 2 3"');
  await until(() => second.field('group_waiting'));
  expect(second.field('master_sync_error')).toBeUndefined();
});

test('a refusal also leaves INFO if a serving master admits the member at once', async () => {
  const { third, until } = await group(3, { 'rdb-key-save-delay': 100_000 });
  await third.restart(() => third.wipe());
  expect(await third.ask('CONFIG SET synchronous-group "typo 3 3"')).toBe('+OK');
  await until(() => third.field('master_sync_error')?.includes('in group orders'));
  third.output = '';
  await third.ask('CONFIG SET synchronous-group "orders 3 3"');
  await third.logs('Admitted');
  expect(third.field('master_link_status')).toBe('down');
  expect(third.field('master_sync_error')).toBeUndefined();
});

test('only a master that no member has joined suggests that the mode is meant to be off', async () => {
  const { master, second, until } = await servers(['orders 1 3', '', '']);
  await until(() => master.field('group_waiting')?.includes('is meant to be off'));
  await second.ask('CONFIG SET synchronous-group "orders 2 3"');
  await until(() => !master.field('group_waiting')!.includes('is meant to be off'));
  expect(master.field('group_waiting')).toContain('It is not a member.');
});

test('the waits of replies are counted, and each reply is written once', async () => {
  const { master, pass, release, until, withhold } = await group(3);
  const [one, two] = [await master.prepared('PING'), await master.prepared('CONFIG RESETSTAT')];
  await pass(1);
  withhold();
  const writes = () => Number(master.field('total_writes_processed'));
  const before = writes();
  for (const connection of [one, two]) connection.send('GET k');
  await pass(0.2);
  expect([master.field('group_waits'), writes()]).toEqual(['0', before]);
  release();
  await until(() => master.field('group_instantaneous_wait_usec') !== '0');
  expect([master.field('group_waits'), writes()]).toEqual(['2', before + 2]);
  expect(Number(master.field('group_wait_usec')) / 1e6).toBeCloseTo(0.4, 1);
  expect(Number(master.field('group_instantaneous_wait_usec')) / 1e6).toBeCloseTo(0.2, 1);
  await master.shows('group_instantaneous_wait_usec', '0');
  await master.ask('CONFIG RESETSTAT');
  expect([master.field('group_waits'), master.field('group_wait_usec')]).toEqual(['0', '0']);
});
