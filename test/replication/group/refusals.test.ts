/** Mistakes in the configuration of a synchronous group: each has a clear error, and loses nothing. */
import { existsSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { group, type Machine, NO_AOF, servers } from './rig.js';

const opened = new Opened();
const JOIN =
  'v=1 name=orders seat=2 size=2 run=r promise=0 term=0 offset=0 known=1 intact=0 keys=0 accepted=0 failover=0 saves=1';
const joinWith = (from: string, to: string) => `REPLCONF group-join "${JOIN.replace(from, to)}"`;

/** INFO and the log must have the reason. */
async function expectWaiting(master: Machine, reason: string): Promise<void> {
  await master.logs(reason);
  expect(await master.ask('CONFIG SET synchronous-timeout 1', 'GET k')).toBe(
    '-NOREPLICAS The synchronous group cannot confirm commands now.',
  );
  expect(master.field('group_waiting')).toContain(reason);
  await master.ask('CONFIG SET synchronous-timeout 5000');
}

test.each([
  ['orders', 'expected a name, a seat and a size'],
  ['orders 1 3 x', 'expected a name, a seat and a size'],
  ['a:b 1 3', 'the name must be'],
  [`${'n'.repeat(65)} 1 3`, 'the name must be'],
  ['orders 1 5', 'the size must be 3 or 2'],
  ['orders 0 3', 'the seat must be between 1 and 3'],
  ['orders 3 2', 'the seat must be between 1 and 2'],
])('synchronous-group %s is refused', async (value, error) => {
  await expect(opened.server({ 'synchronous-group': value })).rejects.toThrow(error);
});

test.each([
  ['cluster-enabled', true],
  ['replica-read-only', false],
  ['replica-ignore-maxmemory', false],
])('synchronous-group conflicts with %s %s', async (name, value) => {
  const error = `synchronous-group cannot be used with ${name}`;
  const options = { [name]: value };
  await expect(opened.server({ ...options, 'synchronous-group': 'g 1 3' })).rejects.toThrow(error);
  const { ask, info } = await opened.start(options);
  expect(await ask('CONFIG SET synchronous-group "g 1 3"')).toContain(error);
  expect(await info()).not.toContain('group_');
});

test('a member refuses these commands, and serves as before', async () => {
  const { master, second } = await group(2, { 'enable-protected-configs': 'yes' });
  const state = () => [master.digest, master.field('group_term'), master.disk.text('/group.conf')];
  const before = state();
  const refusals = [
    ['CONFIG SET replica-read-only no', 'cannot be used with replica-read-only no'],
    ['CONFIG SET replica-ignore-maxmemory no', 'cannot be used with replica-ignore-maxmemory no'],
    ['CONFIG SET dir /other', 'must keep its dir'],
    ['CONFIG SET synchronous-group "orders 2 2"', 'keeps its seat and size'],
    ['CONFIG SET synchronous-group "orders 1"', 'expected a name'],
    ['CONFIG SET synchronous-timeout 0', 'must be between 1 and'],
    ['CONFIG SET synchronous-group "" maxmemory x', 'must be a memory value'],
    ['CONFIG SET synchronous-group "new 1 2" replica-read-only no', 'cannot be used with'],
    ['CONFIG SET synchronous-group "" dir /other', 'must keep its dir'],
    ['MULTI;CONFIG SET synchronous-group "";EXEC', "can't be set in a transaction"],
    ['MULTI;DEL k;REPLICAOF 10.0.0.2 6379;EXEC', 'cannot run REPLICAOF in one transaction'],
    ['EVAL "redis.set_repl(redis.REPL_AOF)" 0', 'allows only redis.REPL_ALL'],
    ...['RELOAD', 'LOADAOF', 'POPULATE 1', 'REPLICATE DEL k'].map((rest) => [
      `DEBUG ${rest}`,
      'not allowed on a member',
    ]),
    ['REPLCONF group-join ""', 'GROUP The request is malformed'],
    [joinWith('v=1', 'v=2'), 'GROUP The request is malformed'],
    [joinWith('promise=0', 'promise=-1'), 'GROUP The request is malformed'],
    [joinWith('seat=2', 'seat=3'), 'GROUP The group has no seat 3.'],
    [joinWith('promise=0', 'promise=9'), 'GROUP Seat 2 is taken by 10.0.0.2:'],
    [`MULTI;${joinWith('', '')};EXEC`, 'cannot be part of a transaction'],
    ['REPLCONF group-fetch "v=1 run=r"', 'GROUP The request is malformed'],
    ['REPLCONF group-fetch "v=1 run=r term=1 offset=1"', 'not at the position'],
    [`ACL SETUSER u on nopass +@all -replconf;AUTH u x;${joinWith('', '')}`, 'NOPERM'],
  ];
  for (const [lines, error] of refusals) {
    expect.soft(await master.ask(...lines.split(';')), lines).toContain(error);
    expect.soft(state(), lines).toEqual(before);
  }
  expect(await second.ask(joinWith('', ''))).toContain('must follow the master directly');
  expect(await master.ask('APPEND k w')).toBe(':2');
  expect(second.text('k')).toBe('vw');
});

test.each([
  ['orders 1 3', "Seat 1 is the master's own."],
  ['orders 2 3', 'Seat 2 is taken by 10.0.0.'],
  ['other 3 3', 'The master is in group orders of size 3, not other of size 3.'],
  ['orders 2 2', 'The master is in group orders of size 3, not orders of size 2.'],
  ['', 'It is not a member.'],
])('a master says why it waits for a third server with the seat "%s"', async (seat, reason) => {
  const { master, second, third } = await servers(['orders 1 3', 'orders 2 3', seat]);
  await expectWaiting(master, `was refused: ${reason}`);
  expect(master.field('group_waiting')).toContain('Seat 3 has not joined.');
  if (seat !== '')
    expect(second.info + third.info).toContain(`Cannot join the master: GROUP ${reason}`);
});

test('a master says that acknowledgments are late, and which member is missing', async () => {
  const { master, pass, third, withhold } = await group(3);
  third.dies(false);
  await pass(0.1);
  withhold();
  await master.ask('GET k');
  await expectWaiting(
    master,
    'is connected, but its acknowledgments are late. Seat 3 has not joined.',
  );
});

test('the acknowledgments of a replica outside the group do not count', async () => {
  const { master, second, third } = await servers(['orders 1 2', 'orders 2 2', '']);
  await third.shows('master_link_status', 'up');
  second.dies(false);
  await expectWaiting(master, 'Seat 2 has not joined. Replica 10.0.0.3:');
  expect(await master.ask('FAILOVER')).toContain('requires a connected member');
});

test('a member keeps its data from a master that is in no group', async () => {
  const { master, second } = await group(2);
  master.directives['synchronous-group'] = '';
  await master.restart(() => master.wipe());
  await second.logs('The master is in no synchronous group');
  expect(second.field('master_sync_error')).toContain('CONFIG SET synchronous-group ""');
  expect(second.text('k')).toBe('v');
});

test.each([
  [
    'a new name',
    'CONFIG SET synchronous-group "new 1 2"',
    'CONFIG SET synchronous-group "new 2 2"',
    'vw',
  ],
  ['a failover', 'REPLICAOF 10.0.0.2 6379', 'REPLICAOF NO ONE', 'v'],
])('a master keeps what it wrote outside the group, until %s', async (_, first, other, value) => {
  const { all, master, second, until } = await group(2);
  await master.ask('CONFIG SET synchronous-group ""', 'CLIENT KILL TYPE replica', 'APPEND k w');
  await master.ask('CONFIG SET synchronous-group "orders 1 2"');
  await expectWaiting(master, 'The master has keys from outside the group');
  expect([master.text('k'), second.text('k')]).toEqual(['vw', 'v']);
  await master.ask(first);
  await second.ask(other);
  await until(() => all.some((machine) => machine.field('group_serving') === '1'));
  expect(all.map((machine) => machine.text('k'))).toEqual([value, value]);
});

test.each<[string, (member: Machine) => unknown, string]>([
  ['is full', ({ disk }) => (disk.freeBytes = 0), 'No space left on device'],
  ['cannot sync', ({ disk }) => (disk.errors = { operations: /^sync/, chance: 1 }), 'error'],
])('no term begins while the disk for group.conf %s', async (_, fail, cause) => {
  const { master, pass, second } = await group(2, NO_AOF);
  await master.ask('SAVE');
  fail(second);
  await master.restart(() => fail(master));
  await expectWaiting(master, 'Cannot write /group.conf: ');
  expect(master.field('group_file_error')).toContain(cause);
  master.disk.heal();
  await second.logs('Cannot write /group.conf: ');
  await expectWaiting(master, 'Seat 2 (10.0.0.2:6379) cannot write its group.conf.');
  await pass(1);
  expect([master.field('group_term'), second.field('group_promise')]).toEqual(['0', '1']);
  second.disk.heal();
  await master.shows('group_serving', '1');
  expect(await master.ask('GET k')).toBe('"v"');
  expect(master.info + second.info).not.toContain('group_file_error');
});

test('a master says why its fetch fails', async () => {
  const { master, second } = await group(2, NO_AOF);
  await master.restart(() => (master.disk.freeBytes = 0));
  await expectWaiting(master, 'An attempt to fetch has failed: Write error');
  master.disk.heal();
  await master.shows('group_serving', '1');
  await second.ask('CONFIG SET replica-announce-port 1');
  await master.restart(() => master.wipe());
  await expectWaiting(master, 'An attempt to fetch has failed: the master cannot connect');
  await second.ask('CONFIG SET replica-announce-port 6379 requirepass p');
  await master.restart();
  await expectWaiting(master, 'The master needs masterauth too.');
});

describe('group.conf at startup', () => {
  async function formerMember() {
    const dir = opened.folder();
    const options = { dir, appendonly: true, 'synchronous-group': 'orders 1 2' };
    const master = await opened.start(options);
    await opened.server({
      'synchronous-group': 'orders 2 2',
      replicaof: `127.0.0.1 ${master.port}`,
    });
    await master.run('SET k v');
    await opened.closeLast();
    await master.server.close();
    const start = (seat: string) => opened.start({ ...options, 'synchronous-group': seat });
    return { path: join(dir, 'group.conf'), start };
  }

  test('is refused if it is damaged, foreign, or of another seat', async () => {
    const { path, start } = await formerMember();
    const text = readFileSync(path, 'latin1');
    for (const seat of ['orders 2 2', 'orders 1 3'])
      await expect(start(seat)).rejects.toThrow("belongs to 'synchronous-group orders 1 2'");
    for (const bad of ['', 'port 1\n', text.slice(0, -3), text.replace('promise 1', 'promise 2')]) {
      writeFileSync(path, bad);
      await expect(start('orders 1 2')).rejects.toThrow('is damaged, or from a later release');
      expect(readFileSync(path, 'latin1')).toBe(bad);
    }
  });

  test('stops a server without the directive, and both cures work', async () => {
    const { path, start } = await formerMember();
    await expect(start('')).rejects.toThrow(
      /add synchronous-members.*'synchronous-group orders 1 2'.*delete that file/,
    );
    const member = await start('orders 1 2');
    expect(await member.field('group_data_term')).toBe(1);
    await member.server.close();
    rmSync(path);
    expect(await (await start('')).ask('APPEND k w')).toBe(':2');
    expect(existsSync(path)).toBe(false);
  });
});

test('a server that becomes a member loads its RDB file, and not an older AOF', async () => {
  const dir = opened.folder();
  for (const [value, options] of [
    ['old', { appendonly: true }],
    ['later', { appendonly: false, save: '60 1' }],
  ]) {
    const { run, server } = await opened.start({ dir, ...options });
    await run(`SET k ${value}`);
    await server.close();
    for (const name of readdirSync(join(dir, 'appendonlydir')))
      utimesSync(join(dir, 'appendonlydir', name), 1e9, 1e9);
  }
  const member = await opened.server({ dir, 'synchronous-group': 'orders 1 2' });
  expect(member.call('GET', 'k')).toBe('later');
  expect(existsSync(join(dir, 'appendonlydir.unloaded'))).toBe(true);
});

test('two members in one dir do not form a group', async () => {
  const dir = opened.folder();
  const master = await opened.start({ dir, ...NO_AOF, 'synchronous-group': 'orders 1 2' });
  const second = await opened.start({
    dir,
    ...NO_AOF,
    'synchronous-group': 'orders 2 2',
    replicaof: `127.0.0.1 ${master.port}`,
  });
  await expect.poll(second.info, { interval: 5 }).toContain('Each member needs its own dir');
  expect(await master.field('group_serving')).toBe(0);
});
