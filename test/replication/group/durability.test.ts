/** What a member acknowledges, and when it trusts its files after a restart. */
import { describe, expect, test } from 'vitest';
import { runCheckAof } from '../../../src/cli/tools/check-aof/command.js';
import { group, type Machine, NO_AOF, servers } from './rig.js';

const SAVE_POINT = { save: [{ seconds: 3600, changes: 1 }] };
const incrOf = ({ disk }: Machine) => disk.paths().findLast((path) => path.endsWith('.incr.aof'))!;
const markOf = ({ disk }: Machine) => /^intact (\w+)/m.exec(disk.text('/group.conf')!)?.[1];
const settingsOf = ({ server }: Machine) =>
  ['appendonly', 'appendfsync', 'aof-timestamp-enabled'].map((name) => server.config.textOf(name));

async function cutPower(machine: Machine): Promise<void> {
  await machine.restart(() => machine.disk.crash());
}

describe('defaults', () => {
  test('a member is durable, and any two serve after a power cut of all', async () => {
    const { all, master, second } = await group(3);
    expect(settingsOf(master)).toEqual(['yes', 'always', 'yes']);
    await master.ask(...Array(500).fill('INCR n'));
    for (const machine of all) machine.dies(false);
    for (const machine of [master, second]) await cutPower(machine);
    expect(await master.ask('GET n')).toBe('"500"');
    expect(master.output).not.toContain('This member has');
  });

  test.each([
    ['appendonly no', NO_AOF],
    ['appendfsync everysec', { appendfsync: 'everysec' }],
    ['no-appendfsync-on-rewrite yes', { 'no-appendfsync-on-rewrite': true }],
  ])('%s wins, with a warning', async (setting, directives) => {
    const { master } = await group(2, directives);
    expect(master.output).toContain(`This member has '${setting}'.`);
    expect([master.field('group_durable'), markOf(master)]).toEqual(['0', undefined]);
  });

  test('CONFIG SET completes the AOF first, while the server serves', async () => {
    const { master, pass } = await servers([''], { 'rdb-key-save-delay': 200_000 });
    await master.ask('MSET a 1 b 2', 'CONFIG SET aof-timestamp-enabled no');
    const operator = master.connect().send('CONFIG SET synchronous-group "orders 1 2"');
    await pass(0.1);
    expect(await master.ask('INCR a')).toBe(':2');
    expect([operator.replies, master.field('group_name')]).toEqual([[], undefined]);
    await master.shows('group_durable', '1');
    await pass(0.01);
    expect([operator.replies, settingsOf(master)]).toEqual([['+OK'], ['yes', 'always', 'no']]);
    expect(master.server.config.rewriteLines('aof-timestamp-enabled')[0].isNeeded).toBe(true);
  });

  test('a member that turns its AOF on serves meanwhile, and is durable afterwards', async () => {
    const { master, pass } = await group(2, { ...NO_AOF, 'rdb-key-save-delay': 500_000 });
    await pass(0.2);
    expect(await master.ask('CONFIG SET appendonly yes', 'INCR n')).toBe(':1');
    expect([master.field('aof_rewrite_in_progress'), master.field('group_durable')]).toEqual([
      '1',
      '0',
    ]);
    await master.shows('group_durable', '1');
    await master.ask('INCR n');
    expect(markOf(master)).toBe('aof');
  });

  test('CONFIG SET changes nothing if the AOF cannot be written', async () => {
    const { master } = await servers(['']);
    master.disk.freeBytes = 0;
    expect(await master.ask('CONFIG SET synchronous-group "orders 1 2"')).toMatch(/^-ERR .*AOF/);
    expect(settingsOf(master)).toEqual(['no', 'everysec', 'no']);
    expect(master.server.config.rewriteLines('appendonly')[0].isNeeded).toBe(false);
    expect(await master.ask('INCR n')).toBe(':1');
  });
});

describe('acknowledgments', () => {
  test.each(['master', 'second'])('a write waits for the fsync of the %s', async (which) => {
    const rig = await group(2);
    const { master, pass, second } = rig;
    rig[which].disk.isHung = true;
    const writer = master.connect().send('INCR n');
    await pass(0.1);
    expect([writer.replies, second.text('n')]).toEqual([[], '1']);
    rig[which].disk.heal();
    await pass(0.1);
    expect(writer.replies).toEqual([':1']);
  });

  test('reads and messages need no fsync', async () => {
    const { all, master } = await group(2);
    const subscriber = await master.prepared('SUBSCRIBE news');
    for (const { disk } of all) disk.isHung = true;
    expect(await master.ask('PUBLISH news a', 'GET k')).toBe('"v"');
    expect(subscriber.replies).toHaveLength(1);
  });

  test('the group serves during the fsync of a write that follows a read', async () => {
    const { master, pass } = await group(2);
    await master.ask('GET k');
    master.disk.isHung = true;
    for (const key of ['a', 'b']) {
      master.connect().send(`INCR ${key}`);
      await pass(0.01);
    }
    expect([master.field('group_serving'), master.text('b')]).toEqual(['1', '1']);
  });

  test('one fsync covers all writes that have waited for the last one', async () => {
    const { master, pass } = await group(2);
    const records = () => master.disk.text(incrOf(master))!.split('#GROUP:').length;
    const before = records();
    master.disk.isHung = true;
    for (let i = 0; i < 10; i++) {
      master.connect().send('INCR n');
      await pass(0.01);
    }
    master.disk.heal();
    expect(await master.ask('GET n')).toBe('"10"');
    expect(records() - before).toBe(2);
  });

  test('a replica with a full disk does not keep all that it cannot write', async () => {
    const { master, pass, second } = await group(3);
    second.disk.freeBytes = 0;
    for (let i = 0; i < 40; i++) await master.ask(`SET big ${'x'.repeat(2 ** 20)}`);
    await pass(0.3);
    expect(Number(second.field('aof_buffer_length'))).toBeLessThan(2 ** 24);
    second.disk.heal();
    await second.shows('aof_health', 'ok');
    await master.shows('group_acknowledging_members', '2');
    await cutPower(second);
    expect([second.field('group_intact'), second.digest]).toEqual(['1', master.digest]);
  });

  test('a hung fsync fails PING after synchronous-timeout, until it ends', async () => {
    const { master, pass } = await group(3, { 'synchronous-timeout': 1000 });
    master.disk.isHung = true;
    master.connect().send('INCR n');
    await pass(0.8);
    expect(await master.ask('PING')).toBe('+PONG');
    await pass(0.6);
    expect(await master.ask('PING')).toMatch(/^-MISCONF .*fsync has not finished/);
    expect(master.field('group_waiting')).toMatch(/^The master waits for its own disk/);
    master.disk.heal();
    await pass(0.3);
    expect(await master.ask('PING', 'INCR n')).toBe(':2');
  });

  test.each([
    ['write', /^write$/],
    ['fsync', /^sync$/],
  ])(
    'a member whose %s fails stays up, and acknowledges nothing until it recovers',
    async (_, operations) => {
      for (const which of ['master', 'second']) {
        const rig = await group(2);
        rig[which].disk.errors = { operations, chance: 1 };
        const writer = rig.master.connect().send('INCR n');
        await rig.pass(1);
        expect([writer.replies, rig[which].isUp]).toEqual([[], true]);
        rig[which].disk.heal();
        await rig.until(() => writer.replies.length > 0);
        await cutPower(rig[which]);
        expect([rig[which].text('n'), rig[which].field('group_intact')]).toEqual(['1', '1']);
      }
    },
  );
});

describe('the mark', () => {
  test('goes before a write is acknowledged without an fsync, and returns', async () => {
    const { master, pass, second } = await group(2);
    second.disk.errors = { operations: /^rename$/, chance: 1 };
    await second.ask('CONFIG SET appendfsync everysec');
    const writer = master.connect().send('INCR n');
    await pass(0.1);
    expect([writer.replies, markOf(second)]).toEqual([[], 'aof']);
    second.disk.heal();
    await master.ask('INCR n');
    expect(markOf(second)).toBeUndefined();
    await second.ask('CONFIG SET appendfsync always');
    await master.ask('INCR n');
    expect(markOf(second)).toBe('aof');
  });

  test.each([
    ['aof', { appendfsync: 'everysec' }, 'SHUTDOWN'],
    ['rdb', { ...NO_AOF, ...SAVE_POINT }, 'SHUTDOWN'],
    [undefined, { ...NO_AOF, ...SAVE_POINT }, 'SHUTDOWN NOSAVE'],
  ])('is %s after a clean stop with %j and %s', async (file, directives, line) => {
    const { master, second, third, until } = await group(3, directives);
    third.dies(false);
    await master.ask('SAVE', 'INCR n');
    for (const machine of [master, second]) {
      await machine.ask(line);
      await until(() => !machine.isUp);
      expect(markOf(machine)).toBe(file);
    }
    for (const machine of [master, second]) await cutPower(machine);
    expect(await master.ask('INCR n')).toMatch(file ? ':2' : 'NOREPLICAS');
    expect([markOf(master), markOf(second)]).toEqual([undefined, undefined]);
  });

  test('outlasts a rewrite, and a power cut during a full sync', async () => {
    const { master, network, second, until } = await group(3, { 'repl-backlog-size': 16_384 });
    await second.ask('BGREWRITEAOF');
    await second.logs('rewrite finished successfully');
    second.dies(false);
    await master.ask(...Array(20).fill(`APPEND big ${'x'.repeat(20_000)}`), 'MSET a 1 b 2');
    second.directives['key-load-delay'] = 100_000;
    await second.restart();
    await second.logs('Loading DB in memory');
    network.path(second.host, master.host).isCut = true;
    await cutPower(second);
    await until(() => second.isReady);
    expect([second.field('group_intact'), second.text('k'), second.text('a')]).toEqual([
      '1',
      'v',
      '',
    ]);
  });

  test.each<[string, (machine: Machine) => unknown]>([
    [
      'its AOF is deleted',
      ({ disk }) =>
        disk.list('/appendonlydir').map((name) => disk.delete(`/appendonlydir/${name}`)),
    ],
    ['the AOF is switched off', ({ directives }) => Object.assign(directives, NO_AOF)],
    [
      'fsynced commands are cut off',
      (machine) => {
        const text = machine.disk.text(incrOf(machine))!;
        machine.disk.put(incrOf(machine), text.slice(0, text.indexOf('INCR') - 8));
      },
    ],
    [
      'the start repairs the AOF',
      (machine) => {
        machine.directives['aof-load-corrupt-tail-max-size'] = 10_000;
        machine.disk.put(incrOf(machine), `${machine.disk.text(incrOf(machine))}?\r\n`);
      },
    ],
    [
      'respd-check-aof cuts the AOF',
      ({ disk }) => {
        const path = incrOf({ disk });
        disk.put(path, `${disk.text(path)}*2\r\n`);
        const host = { files: disk, print() {}, ask: () => 'y' };
        expect(runCheckAof(['--fix', path], host)).toBe(0);
      },
    ],
  ])('is void if %s', async (_, change) => {
    const { master, pass, second } = await group(2);
    await master.ask('INCR n');
    await second.ask('SAVE');
    await pass(0.3);
    master.dies(false);
    await second.restart(() => change(second));
    expect([second.field('group_intact'), markOf(second)]).toEqual(['0', undefined]);
  });

  test('outlasts a torn last command', async () => {
    const { master, second } = await group(2);
    master.dies(false);
    await second.restart(() =>
      second.disk.put(incrOf(second), `${second.disk.text(incrOf(second))}*2\r\n$4`),
    );
    expect(second.field('group_intact')).toBe('1');
  });

  test('a member that has diverged does not stop the two others', async () => {
    const { master, network, second, third } = await group(3);
    network.path(third.host, master.host).isCut = true;
    third.server.replication.applier.diverge('set');
    expect(markOf(third)).toBeUndefined();
    await master.restart();
    network.path(third.host, master.host).heal();
    expect(await master.ask('INCR n')).toBe(':1');
    await master.shows('group_acknowledging_members', '2');
    expect(third.digest).toBe(second.digest);
  });
});
