/** `synchronous-port`, the members' reserve beyond `maxclients`, and their SENTINEL command. */
import { describe, expect, it } from 'vitest';
import { GROUP_PORT } from '../../simulation/ports.js';
import { elected } from './rig.js';

describe('synchronous-port', () => {
  it("gives a forwarded client no login, and shows the client's own address", async () => {
    const { master, second } = await elected({ requirepass: 'secret' });
    expect(await second.askOn(GROUP_PORT, 'GET k')).toMatch(/^-NOAUTH/);
    const info = await second.askOn(GROUP_PORT, 'AUTH wrong', 'AUTH secret', 'CLIENT INFO');
    expect(info).toMatch(/ addr=10.0.0.4:\d+ laddr=10.0.0.2:7379 /);
    expect(await master.ask('AUTH secret', 'ACL LOG 1')).toContain('addr=10.0.0.4:');
  });

  it.each(['v=2&addr=a:1&laddr=b:1', 'v=1&addr=a%20b&laddr=b:1', ''])(
    'refuses the introduction "%s"',
    async (text) => {
      const { master } = await elected();
      expect(await master.ask(`REPLCONF group-forward "${text}"`)).toMatch(/^-GROUP /);
    },
  );

  it('takes no user from an introduction without TLS', async () => {
    const { master, until } = await elected({ requirepass: 'secret' });
    const forged = await master.prepared(
      'AUTH secret',
      'REPLCONF group-forward v=1&addr=a:1&laddr=b:1&user=default',
    );
    forged.send('GET k');
    await until(() => forged.replies.length > 0);
    expect(forged.replies[0]).toMatch(/^-NOAUTH/);
  });

  it('holds back both sides of a client that does not read', async () => {
    const { master, pass, second, until } = await elected();
    await master.ask('SETRANGE large 100000 x');
    const reader = await second.answered(['PING'], GROUP_PORT);
    reader.stream.pause();
    reader.send(...Array(40).fill('GET large'));
    await pass(0.1);
    const { output } = [...master.server.clients.all()].find((each) => each.isOnGroupPort)!;
    expect(output.bytes).toBeGreaterThan(2_000_000);
    expect(Number(second.field('mem_clients_normal'))).toBeGreaterThan(64 * 1024);
    reader.stream.resume();
    await until(() => reader.replies.length === 41);
    reader.stream.destroy();
    await second.shows('group_forwarded_clients', '0');
    expect(Number(second.field('mem_clients_normal'))).toBeLessThan(64 * 1024);
  });

  it('answers a client that has half-closed', async () => {
    const { second, until } = await elected();
    const client = second.connect(GROUP_PORT).send('INCR n');
    client.stream.end();
    await until(() => client.isClosed);
    expect(client.replies).toEqual([':1']);
  });

  it('closes the clients of a master that is cut off, on every member', async () => {
    const { all, cut, master, time, until } = await elected();
    const clients = [];
    for (const each of all) clients.push(await each.answered(['SUBSCRIBE news'], GROUP_PORT));
    cut(master);
    expect(
      await time(() => until(() => clients.slice(1).every(({ isClosed }) => isClosed))),
    ).toBeLessThan(2200);
    const { port } = master.server.replication.election!;
    expect(await time(() => until(() => clients[0].isClosed && port.isShut))).toBeLessThan(700);
    expect(master.field('group_in_service')).toBe('0');
  });

  it('lets connections wait for a master, but not on a member that is alone', async () => {
    const { master, pass, second, third, time, until } = await elected();
    for (const each of [master, second]) each.dies(false);
    await pass(1);
    const early = third.connect(GROUP_PORT).send('INCR n');
    expect(await time(() => until(() => early.isClosed))).toBeCloseTo(1000, -3);
    second.start();
    await third.shows('group_in_service', '1');
    second.dies(false);
    await pass(1);
    const patient = third.connect(GROUP_PORT).send('INCR n');
    master.start();
    await until(() => patient.replies.length > 0);
    expect([early.replies, patient.replies]).toEqual([[], [':1']]);
  });

  it('lets connections wait only for synchronous-timeout', async () => {
    const { cut, master, pass, third, time, until } = await elected();
    cut(third, [master]);
    await pass(3);
    const client = third.connect(GROUP_PORT).send('INCR n');
    expect(await time(() => until(() => client.isClosed))).toBeCloseTo(4000, -3);
  });

  it('counts a forwarded client on both servers, and lets members in beyond maxclients', async () => {
    const { master, second, third } = await elected({ maxclients: 4 });
    await third.restart();
    await master.shows('group_acknowledging_members', '2');
    for (let i = 0; i < 2; i++) await second.answered(['PING'], GROUP_PORT);
    expect(second.field('group_forwarded_clients')).toBe('2');
    const full = '-ERR max number of clients reached';
    expect([await master.ask('PING'), await third.askOn(GROUP_PORT, 'PING')]).toEqual([full, full]);
    master.server.config.force('maxclients', 1);
    await third.restart();
    await third.shows('group_in_service', '1');
  });
});

describe("a member's SENTINEL command", () => {
  it('names the master and the others', async () => {
    const { master, second, third } = await elected();
    expect(await third.ask('SENTINEL GET-MASTER-ADDR-BY-NAME mymaster')).toBe(
      '["10.0.0.1" "6379"]',
    );
    expect(await third.ask('SENTINEL GET-MASTER-ADDR-BY-NAME other')).toBe('null-array');
    expect(await third.ask('SENTINEL MASTER other')).toBe('-ERR No such master with that name');
    expect(await third.ask('SENTINEL MASTERS')).toMatch(
      /"mymaster" "ip" "10.0.0.1".*"flags" "master"/,
    );
    second.dies(false);
    await master.logs('No report from 10.0.0.2:6379');
    expect(await master.ask('SENTINEL REPLICAS mymaster')).toMatch(
      /"s_down,slave,disconnected".*"flags" "slave"/,
    );
    expect(await master.ask('SENTINEL SENTINELS mymaster')).toMatch(/"10.0.0.2".*"10.0.0.3"/);
  });

  it('fails over from any member, tells subscribers, and closes the other clients of the master', async () => {
    const { all, master, third, until } = await elected();
    const subscribers = [];
    for (const each of all) subscribers.push(await each.prepared('SUBSCRIBE +switch-master'));
    const idle = await master.prepared('PING');
    expect(await master.ask('PUBLISH +switch-master x')).toMatch(/^-ERR Only the group's members/);
    expect(await third.ask('SENTINEL FAILOVER mymaster')).toBe('+OK');
    await until(() => subscribers.every(({ replies }) => replies.length > 0));
    const seat = third.field('group_master_seat');
    const message = `["message" "+switch-master" "mymaster 10.0.0.1 6379 10.0.0.${seat} 6379"]`;
    expect(subscribers.map(({ replies }) => replies)).toEqual([[message], [message], [message]]);
    expect(idle.isClosed).toBe(true);
  });

  it('needs the permission of PING, and that of FAILOVER to fail over', async () => {
    const { second } = await elected();
    await second.ask('ACL SETUSER app on nopass +@all -@dangerous');
    expect(await second.ask('AUTH app x', 'SENTINEL MASTER mymaster')).toContain('10.0.0.1');
    expect(await second.ask('AUTH app x', 'SENTINEL FAILOVER mymaster')).toMatch(/^-NOPERM/);
  });
});
