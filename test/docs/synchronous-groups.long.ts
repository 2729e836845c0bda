/**
 * Follows "Under Sentinel" in docs/synchronous-groups.md, and makes some mistakes. A client writes
 * through the Sentinels all the while.
 */
import { cpSync } from 'node:fs';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';
import {
  acquainted,
  deploy,
  deployGroup,
  Host,
  LOOPBACK,
  PASSWORD,
  POLL,
  SENTINEL_PASSWORD,
  switchOn,
} from './group-hosts.js';
import { blocksOf } from './machine.js';
import { Writer } from './writer.js';

const opened = new Opened();

function sentinelWriter(hosts: readonly Host[]): Writer {
  const redis = new Redis({
    sentinels: hosts.map(({ ip, port }) => ({ host: ip, port: port + 1 })),
    name: 'mymaster',
    password: PASSWORD,
    sentinelPassword: SENTINEL_PASSWORD,
  });
  return opened.keep(new Writer(redis));
}

async function switchOff(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) expect(await host.follow('switch off')).toBe('OK\nOK\n');
}

describe.skipIf(lacks(LOOPBACK))('the guide to synchronous groups', () => {
  test('switches the mode on, off and on again under a client', async () => {
    const hosts = await deploy(opened);
    const writer = sentinelWriter(hosts);
    await switchOn(hosts);
    await switchOff(hosts);
    await hosts[2].follow('upgrade');
    expect(await hosts[2].field('group_name')).toBeUndefined();
    await switchOn(hosts, 'orders-2');
    await writer.expectAllKept();
  });

  test('restarts every member, with two planned failovers', async () => {
    const gaps: string[] = [];
    const hosts = await deploy(opened);
    for (const isGroup of [false, true]) {
      const master = await hosts[0].run('master');
      hosts.sort((a, b) => Number(master.includes(b.ip)) - Number(master.includes(a.ip)));
      if (isGroup) await switchOn(hosts);
      const synced =
        'wait_for_group() { until respd cli -h "$(master)" INFO | grep slave1:.*online; do sleep 1; done; }';
      const changes = isGroup ? {} : { wait_for_group: `${synced}\nwait_for_group` };
      const writer = sentinelWriter(hosts);
      for (const host of hosts) {
        if ((await host.field('role')) === 'master') await host.follow('hand over', changes);
        await host.follow('restart', changes);
      }
      await writer.expectAllKept();
      gaps.push(`${Math.round(writer.longestGapMs)} ms ${isGroup ? 'with' : 'without'} the mode`);
    }
    console.log(`The longest interruption of a rolling restart: ${gaps.join(', ')}`);
  });

  test.each([
    ['a replica', 2, 4],
    ['the master', 0, 4],
    ['the master at its old address', 0, 1],
  ])('replaces %s', async (_, lost, number) => {
    const hosts = await deployGroup(opened);
    const writer = sentinelWriter(hosts);
    const [old] = hosts.splice(lost, 1);
    await old.destroy();
    await expect.poll(() => hosts[0].run('master'), POLL).not.toContain(old.ip);
    const ip = (await hosts[0].run('master')).trim();
    const fresh = new Host(opened, number, old.port);
    await fresh.follow('take the seat', { 'orders 3': `orders ${lost + 1}`, '10.0.0.1': ip });
    await fresh.startServer();
    await fresh.startSentinel(hosts.find((host) => host.ip === ip));
    hosts.push(fresh);
    const peers = () => hosts[0].run('sentinel SENTINELS mymaster');
    if (fresh.ip !== old.ip) await expect.poll(peers, POLL).toContain('s_down');
    for (const host of hosts) await host.follow('forget the old machine');
    await acquainted(hosts);
    await hosts.find((host) => host.ip === ip).destroy();
    await writer.expectAllKept();
  });

  test('restores a backup, and undoes an exchange of files', async () => {
    const hosts = await deployGroup(opened);
    const [master, ...replicas] = hosts;
    await master.send('SET a backed-up');
    await master.follow('back up');
    await master.send('SET a wrong');
    for (const replica of replicas) await replica.run('systemctl stop respd');
    const exchange = blocksOf('backups').get('exchange the files');
    await master.run(`backup=$(ls /backup/*.rdb.gz)\n${exchange}`);
    await expect.poll(() => master.run('sentinel MASTERS'), POLL).not.toContain('s_down');
    for (const replica of replicas) await replica.run('systemctl start respd');
    await expect.poll(() => master.log, POLL).toContain("That data supersedes this server's");
    await master.run('wait_for_group');
    expect(await master.send('GET a')).toBe('wrong');
    await master.follow('restore');
    for (const host of hosts) expect(await host.send('GET a')).toBe('backed-up');
    await master.follow('hand over');
    await master.follow('restart');
    expect(await master.send('GET a')).toBe('backed-up');
  });

  test.each([
    ['the master', 0],
    ['a replica', 1],
  ])('continues with %s alone, and forms a new group', async (_, kept) => {
    const hosts = await deployGroup(opened);
    const [survivor] = hosts.splice(kept, 1);
    const writer = sentinelWriter([survivor]);
    await expect.poll(() => survivor.send('EXISTS numbers'), POLL).toBe('1');
    await Promise.all(hosts.map((host) => host.destroy()));
    await survivor.follow('continue alone');
    expect(await survivor.run(`respd cli -h $(master) -p ${survivor.port} SET a alone`)).toBe(
      'OK\n',
    );
    writer.close();
    const fresh = [4, 5].map((number) => new Host(opened, number, survivor.port));
    for (const host of fresh) {
      await host.startServer();
      await host.follow('replicate', { '10.0.0.1': survivor.ip });
      await host.startSentinel(survivor);
    }
    await acquainted([survivor, ...fresh]);
    await switchOn([survivor, ...fresh], 'orders-2');
    await survivor.follow('hand over');
    await expect.poll(() => survivor.field('master_link_status'), POLL).toBe('up');
    expect(await survivor.send('--csv MGET a')).toBe('"alone"');
  });

  test('corrects one seat that was copied to all machines', async () => {
    const hosts = await deploy(opened);
    for (const host of hosts.toReversed()) await host.follow('switch on');
    await expect.poll(() => hosts[0].field('group_waiting'), POLL).toContain("master's own");
    for (const [i, host] of hosts.entries()) {
      await host.run(`sed -i 's/orders 1 3/orders ${i + 1} 3/' /etc/respd/respd.conf`);
      if (i > 0) await host.run('systemctl restart respd');
    }
    await hosts[0].run('wait_for_group');
  });

  test('refuses a copy of a disk, under another seat and under the same', async () => {
    const [master, second, third] = await deployGroup(opened);
    await third.run('systemctl stop respd');
    cpSync(second.dataDir, third.dataDir, { recursive: true });
    await expect(third.run('systemctl start respd')).rejects.toThrow();
    expect(third.log).toContain('Each member needs its own dir');
    await third.run(
      "sed -i 's/orders 3 3/orders 2 3/' /etc/respd/respd.conf; systemctl start respd",
    );
    await expect.poll(() => third.log, POLL).toContain(`Seat 2 is taken by ${second.ip}`);
    expect(master.log.match(/was refused: Seat 2 is taken .* must stay off/g)).toHaveLength(1);
    expect(await master.field('group_member3')).toBe('state=absent');
  });
});
