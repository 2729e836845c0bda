/** How a member's data files keep its position, and that other servers' files have no trace of a group. */
import { expect, test } from 'vitest';
import { group, type Machine, NO_AOF, servers } from './rig.js';

const AOF = { appendonly: true, appendfsync: 'always' } as const;
const positionOf = (machine: Machine) =>
  ['group_data_term', 'master_repl_offset'].map((name) => Number(machine.field(name)));
const incrOf = ({ disk }: Machine) => disk.paths().findLast((path) => path.endsWith('.incr.aof'))!;

test.each([
  ['an RDB file', NO_AOF, 'SAVE'],
  ['an AOF', AOF, 'PING'],
  ['a rewritten AOF', AOF, 'BGREWRITEAOF'],
  [
    'an AOF rewritten with aof-use-rdb-preamble no',
    { ...AOF, 'aof-use-rdb-preamble': false },
    'BGREWRITEAOF',
  ],
])('all members restart from %s at their positions', async (_, directives, line) => {
  const { all, master, pass } = await group(2, directives);
  await pass(0.5);
  for (const machine of all) expect(await machine.ask(line)).toMatch(/^\+/);
  await pass(1.5);
  const before = positionOf(master);
  for (const machine of all) machine.dies(false);
  for (const machine of all.toReversed()) {
    await machine.restart();
    expect([...positionOf(machine), machine.field('group_intact')]).toEqual([
      ...before,
      directives === NO_AOF ? '0' : '1',
    ]);
  }
  expect(await master.ask('GET k')).toBe('"v"');
  expect([master.field('group_term'), master.field('sync_full')]).toEqual(['2', '0']);
});

test('a torn AOF gives its last record as the position, and needs a full sync', async () => {
  const { master, pass, second } = await group(2, AOF);
  await pass(0.5);
  await master.ask('INCR n');
  const before = positionOf(second);
  await master.ask('INCR n');
  const { disk } = second;
  const text = disk.text(incrOf(second))!;
  const torn = Buffer.from(text.slice(0, text.lastIndexOf('#GROUP:') + 10), 'latin1');
  await second.restart(() => disk.put(incrOf(second), torn));
  expect(positionOf(second)).toEqual(before);
  expect(await master.ask('INCR n')).toBe(':3');
  expect([second.text('n'), master.field('sync_full')]).toEqual(['3', '2']);
});

test('files from another group are at zero, and keep their record through a mistyped name', async () => {
  const { master, second } = await group(2, NO_AOF);
  await second.ask('SAVE');
  const before = positionOf(second);
  master.dies(false);
  for (const [seat, term] of [
    ['odrers 2 2', '0'],
    ['orders 2 2', '1'],
  ]) {
    second.directives['synchronous-group'] = seat;
    await second.restart();
    expect([second.field('group_data_term'), second.field('group_promise')]).toEqual([term, term]);
    await second.ask('SAVE');
  }
  expect(positionOf(second)).toEqual(before);
});

test('the RDB file that FLUSHALL saves claims no position, since the flush is not yet in the stream', async () => {
  const { master } = await group(2, { save: [{ seconds: 3600, changes: 1 }] });
  await master.ask('FLUSHALL');
  expect(master.disk.text('/dump.rdb')).not.toMatch(/:orders:1:/);
  await master.ask('SAVE');
  expect(master.disk.text('/dump.rdb')).toMatch(/2:orders:1:/);
});

test('reads write to the AOF only once a second', async () => {
  const { all, master, pass } = await group(2, AOF);
  await pass(1.5);
  const records = () => all.map((each) => each.disk.text(incrOf(each))!.split('#GROUP:').length);
  const before = records();
  for (let i = 0; i < 20; i++) await master.ask('GET k');
  await pass(1.5);
  for (const [i, count] of records().entries()) expect(count - before[i]).toBeOneOf([1, 2]);
});

test('without the directive, the handshake, INFO and the files have nothing of a group', async () => {
  const { all, master, second } = await servers(['', ''], AOF);
  await master.ask('SET k v', 'WAIT 1 0');
  const monitor = await master.prepared('MONITOR', 'CONFIG RESETSTAT');
  await second.restart();
  await second.shows('master_link_status', 'up');
  expect(master.field('total_error_replies')).toBe('0');
  expect(monitor.replies.join()).not.toMatch(/group/i);
  for (const machine of all) {
    await machine.ask('SAVE');
    const { disk, info, output } = machine;
    const files = disk.paths().map((path) => path + disk.text(path));
    expect([info, output, ...files].join()).not.toMatch(/group/i);
  }
});
