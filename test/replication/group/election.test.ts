/** Members that elect their master: faults, planned stops, conversions and mistakes. */
import { describe, expect, it } from 'vitest';
import { GROUP_PORT } from '../../simulation/ports.js';
import { elected, group, MEMBERS, machines } from './rig.js';

const LIST = MEMBERS['synchronous-members'];
const ENLIST = `CONFIG SET synchronous-members "${LIST}"`;

describe('an election', () => {
  it('replaces a killed master at once, which then follows', async () => {
    const { master, second, third, time } = await elected();
    master.dies(false);
    expect(await time(() => second.shows('group_serving', '1'))).toBeLessThan(100);
    expect(await third.askOn(GROUP_PORT, 'GET k')).toBe('"v"');
    master.start();
    await second.shows('group_acknowledging_members', '2');
    expect(master.field('master_host')).toBe('10.0.0.2');
  });

  it.each(['is cut off', 'is frozen', 'has a hung disk'])(
    'replaces a master that %s after the timeout',
    async (fault) => {
      const { cut, master, second, time } = await elected();
      if (fault === 'is cut off') cut(master);
      else if (fault === 'is frozen') master.host.sleeps(10_000);
      else master.disk.isHung = true;
      master.connect().send('SET k unconfirmed');
      const ms = await time(() => second.shows('group_serving', '1'));
      expect(ms).toBeGreaterThan(1800);
      expect(ms).toBeLessThan(2400);
    },
  );

  it('keeps the term when one link fails, and during CLIENT PAUSE ALL', async () => {
    const { cut, master, pass, second } = await elected();
    const heal = cut(second, [master]);
    await pass(5);
    heal();
    await master.ask('CLIENT PAUSE 5000 ALL');
    await pass(6);
    await master.shows('group_acknowledging_members', '2');
    expect(master.field('group_term')).toBe('1');
  });

  it('keeps a master that runs a script, until it has answered BUSY for the timeout', async () => {
    const { master, pass, second, time } = await elected({ 'synchronous-failover-timeout': 200 });
    const { scripting } = master.server;
    // In simulated time, a real script of this length would take minutes.
    const pretend = (name: string, value: unknown) =>
      Object.defineProperty(scripting, name, { value });
    pretend('isSuspended', true);
    pretend('busyError', 'BUSY');
    await pass(1);
    expect(second.field('group_master_seat')).toBe('1');
    pretend('isAnswering', true);
    expect(await time(() => second.shows('group_serving', '1'))).toBeGreaterThan(150);
  });

  it('has no master with one member, which says why, and serves with two', async () => {
    const { all, master, second, third } = await elected();
    for (const each of all) each.dies(true);
    third.start();
    await third.logs('The group needs two intact members that hear each other');
    expect(third.field('group_waiting')).toContain('10.0.0.1:6379: it does not answer.');
    expect(await third.ask('ROLE')).toContain('"slave" "?" :0');
    second.start();
    await second.shows('group_serving', '1');
    expect(master.isUp).toBe(false);
  });

  it('takes an empty machine into a lost seat, also under a new address', async () => {
    const { master, network, second, third } = await elected();
    third.dies(false);
    third.wipe();
    const list = '10.0.0.1 10.0.0.2 n3';
    Object.assign(third.directives, { 'synchronous-members': list });
    third.start();
    await master.shows('group_acknowledging_members', '2');
    await master.logs('Seat 3 has other synchronous-members than this server.');
    for (const each of [master, second])
      expect(await each.ask(`CONFIG SET synchronous-members "${list}"`)).toBe('+OK');
    expect(master.field('group_in_config_file')).toBe('0');
    master.dies(false);
    expect(await third.askOn(GROUP_PORT, 'GET k')).toBe('"v"');
    expect(network.world.failure).toBeUndefined();
  });

  it('leaves a full sync alone that takes longer than every timeout', async () => {
    const { master, third, time } = await elected({ 'repl-diskless-sync': false });
    const syncs = Number(master.field('sync_full'));
    await master.ask('CONFIG SET rdb-key-save-delay 20000000');
    await third.restart(() => third.wipe());
    expect(await time(() => third.shows('group_in_service', '1'))).toBeGreaterThan(15_000);
    expect(master.field('sync_full')).toBe(`${syncs + 1}`);
  });

  it('follows FAILOVER with the third member, and refuses REPLICAOF', async () => {
    const { master, second, third } = await elected();
    expect(await second.ask('REPLICAOF NO ONE')).toMatch(/^-ERR REPLICAOF not allowed with/);
    expect(await master.ask('FAILOVER TO 10.0.0.3 6379')).toBe('+OK');
    await third.shows('group_acknowledging_members', '2');
    expect(second.field('master_host')).toBe('10.0.0.3');
  });

  it('leaves a survivor as a single server after the last resort', async () => {
    const { master, second, third } = await elected();
    expect(await third.ask('CONFIG SET synchronous-members ""')).toContain('seat 1 still runs');
    for (const each of [master, second]) each.dies(true);
    await third.shows('group_heard_members', '0');
    expect(await third.ask('CONFIG SET synchronous-members ""')).toBe('+OK');
    expect(third.field('group_in_config_file')).toBe('0');
    expect(await third.askOn(GROUP_PORT, 'APPEND k w')).toBe(':2');
    expect(await third.ask('SENTINEL MASTERS')).toMatch(/^-ERR unknown command/);
    expect(third.disk.text('/group.conf')).toBeUndefined();
  });
});

describe('a planned stop', () => {
  it('answers every command that has run, and no other', async () => {
    const { all, master, pass, second, time, until } = await elected();
    for (const { disk } of all) disk.syncUs = 3000;
    const writers = all.map((each) => each.connect(GROUP_PORT));
    const blocked = second.connect(GROUP_PORT).send('BLPOP none 0');
    const write = async () => {
      for (const writer of writers) if (!writer.isClosed) writer.send('INCR n');
      await pass(0.001);
    };
    for (let i = 0; i < 30; i++) await write();
    const operator = master.connect().send('SHUTDOWN');
    const ms = await time(async () => {
      while (writers.some(({ isClosed }) => !isClosed)) await write();
    });
    // It does not wait for a tick of the election.
    expect(ms).toBeLessThan(20);
    const replies = writers.flatMap((writer) => writer.replies);
    expect(replies.filter((reply) => !reply.startsWith(':'))).toEqual([]);
    expect(await second.askOn(GROUP_PORT, 'GET n')).toBe(`"${replies.length}"`);
    expect([blocked.isClosed, blocked.replies]).toEqual([true, []]);
    await until(() => operator.isClosed);
    expect(master.exitCode).toBe(0);
  });

  it('of another member delivers the replies that it owes', async () => {
    const { master, pass, second, until } = await elected();
    const writer = await second.answered(['PING'], GROUP_PORT);
    master.disk.syncUs = 50_000;
    writer.send('INCR n');
    await pass(0.005);
    second.connect().send('SHUTDOWN');
    await until(() => !second.isUp);
    await until(() => writer.isClosed);
    expect(writer.replies).toEqual(['+PONG', ':1']);
  });

  it('does not wait for members that are gone, and waits for frozen ones only for the timeout', async () => {
    const gone = await elected();
    for (const each of [gone.second, gone.third]) each.dies(false);
    await gone.pass(0.01);
    gone.master.connect().send('SHUTDOWN');
    expect(await gone.time(() => gone.until(() => !gone.master.isUp))).toBeLessThan(50);
    const { master, second, third, time, until } = await elected();
    for (const each of [second, third]) each.host.sleeps(20_000);
    master.connect().send('SET k w');
    master.connect().send('SHUTDOWN');
    expect(await time(() => until(() => !master.isUp))).toBeLessThan(2300);
  });
});

describe('a conversion', () => {
  it('keeps the data and the clients of a single server', async () => {
    const { master, second, third, until } = await machines([
      { 'repl-diskless-sync-delay': 0 },
      MEMBERS,
      MEMBERS,
    ]);
    const client = await master.prepared('SET k v');
    await until(() => [second, third].every((each) => each.text('k') === 'v'));
    await second.logs('Seat 1 is no member yet, and this server replicates it.');
    expect(await master.ask(ENLIST)).toBe('+OK');
    client.send('APPEND k w');
    await master.shows('group_acknowledging_members', '2');
    await until(() => client.replies.length > 0);
    expect(client.replies).toEqual([':2']);
    expect(master.field('sync_full')).toBe('2');
  });

  it('is refused while the others lack the data, or the server is not in the list', async () => {
    const { master, third } = await machines([{}, MEMBERS, MEMBERS]);
    third.dies(false);
    await master.ask('SET k v');
    expect(await master.ask(ENLIST)).toMatch(
      /would stop serving .* 10.0.0.3:6379: Connection refused/,
    );
    const others = 'CONFIG SET synchronous-members "10.0.0.2 10.0.0.3 10.0.0.3:6380"';
    expect(await master.ask(others)).toContain(
      'None of the addresses in synchronous-members leads',
    );
    expect(await master.ask('CONFIG GET synchronous-members')).toContain('""');
    expect(await master.ask('SET k w')).toBe('+OK');
  });

  it('lets the only server with keys stand, wherever it is in the list', async () => {
    const { all, third } = await machines([{}, {}, {}]);
    await third.ask('SET k v', 'SAVE');
    for (const each of all) await each.restart(() => Object.assign(each.directives, MEMBERS));
    await third.shows('group_acknowledging_members', '2');
    expect(all.map((each) => each.text('k'))).toEqual(['v', 'v', 'v']);
  });

  it('elects nobody while two servers have keys of their own', async () => {
    const { all, master, second, third } = await machines([{}, {}, {}]);
    for (const each of [master, second]) await each.ask(`SET k ${each.host.name}`, 'SAVE');
    for (const each of all) each.dies(false);
    for (const each of all) await each.restart(() => Object.assign(each.directives, MEMBERS));
    for (const each of all)
      await each.logs('There are different keys on seat 1 and seat 2, but only one');
    expect(all.map((each) => each.text('k'))).toEqual(['n1', 'n2', '']);
    await master.restart(() => master.wipe());
    expect(await third.askOn(GROUP_PORT, 'GET k')).toBe('"n2"');
  });

  it('keeps the keys of a machine that is added to a group by mistake', async () => {
    const { master, third } = await elected();
    await third.restart(() => {
      third.wipe();
      Object.assign(third.directives, { 'synchronous-members': '' });
    });
    await third.ask('SET own 1', 'SAVE');
    await third.restart(() => Object.assign(third.directives, MEMBERS));
    await third.logs('Move the files of only seat 3 out of its dir');
    expect([third.text('own'), await master.ask('SET k w')]).toEqual(['1', '+OK']);
  });

  it('keeps the term and the name of a group that had no election', async () => {
    const { all, master } = await group(3);
    for (const each of all) expect(await each.ask(ENLIST)).toBe('+OK');
    await master.shows('group_in_service', '1');
    expect(master.field('group_term')).toBe('1');
    await master.restart(() =>
      Object.assign(master.directives, MEMBERS, { 'synchronous-group': '' }),
    );
    await master.shows('group_in_service', '1');
    expect(master.field('group_name')).toBe('orders');
  });

  it('passes its name on to a new machine', async () => {
    const { all, third } = await group(3);
    for (const each of all) await each.ask(ENLIST);
    await third.restart(() => {
      third.wipe();
      Object.assign(third.directives, MEMBERS, { 'synchronous-group': '' });
    });
    await third.shows('group_in_service', '1');
    await third.restart();
    await third.shows('group_in_service', '1');
    expect([third.field('group_name'), third.text('k')]).toEqual(['orders', 'v']);
  });

  it('is refused for a seat that contradicts the list', async () => {
    const { master } = await machines([{}, MEMBERS, MEMBERS]);
    expect(await master.ask(`${ENLIST} synchronous-group "mymaster 2 3"`)).toContain(
      'is at place 1 of synchronous-members, but synchronous-group gives it the seat 2',
    );
  });
});

describe('a mistake', () => {
  it.each([
    ['a wrong password', { requirepass: 'other' }, 'it refuses the password'],
    ['a missing password', { requirepass: '' }, 'it wants a password'],
    [
      'another order',
      { 'synchronous-members': '10.0.0.2 10.0.0.1 10.0.0.3' },
      'All lists need the same order',
    ],
    [
      'another name',
      { 'synchronous-group': 'other 3 3' },
      'it is in the group mymaster, not other',
    ],
    [
      'a list without the server',
      { 'synchronous-members': '10.0.0.1 10.0.0.2 10.0.0.2:6380' },
      'None of the addresses',
    ],
    [
      'two names for the server',
      { 'synchronous-members': '10.0.0.1 n3 10.0.0.3' },
      'both lead to this server',
    ],
  ])('is named in the server log and INFO: %s', async (_, wrong, cause) => {
    const right = { ...MEMBERS, requirepass: 'secret' };
    const { all, third } = await machines([right, right, { ...right, ...wrong }]);
    await third.logs(cause);
    expect(third.field('group_waiting')).toContain(cause);
    expect(all.map((each) => each.field('group_promise'))).toEqual(['0', '0', '0']);
  });

  it('is named before and after a failover: an outdated masterauth', async () => {
    const { all, master, second, third, until } = await elected({
      requirepass: 'old',
      masterauth: 'old',
    });
    expect(master.field('group_login_refused')).toBeUndefined();
    for (const each of all) await each.ask('AUTH old', 'CONFIG SET requirepass new');
    expect(all.map((each) => each.field('group_login_refused'))).toEqual(['1', '1', '1']);
    master.dies(false);
    await until(() => third.field('group_waiting')?.includes('Check masterauth.'));
    for (const each of [second, third]) await each.ask('AUTH new', 'CONFIG SET masterauth new');
    await third.shows('group_in_service', '1');
  });

  it("keeps a copy of another member's configuration out of that member's seat", async () => {
    const { master, second, third } = await elected();
    second.dies(false);
    await third.restart(() => {
      third.wipe();
      Object.assign(third.directives, { 'synchronous-group': 'mymaster 2 3' });
    });
    await third.logs('but synchronous-group gives it the seat 2.');
    second.start();
    await second.shows('group_in_service', '1');
    expect(await master.ask('SET k w')).toBe('+OK');
  });

  it("keeps a copy of another member's files out of the group", async () => {
    const { master, second, third } = await elected();
    await third.restart(() => {
      third.wipe();
      for (const path of second.disk.paths()) third.disk.put(path, second.disk.get(path)!);
    });
    await third.logs(
      'This server is at place 3 of synchronous-members, but its group.conf has the seat 2.',
    );
    expect(master.field('group_acknowledging_members')).toBe('1');
  });
});
