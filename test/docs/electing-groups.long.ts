/**
 * Follows docs/synchronous-groups.md with `synchronous-members`, and makes some mistakes. A client with
 * a plain URL writes all the while.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { lacks } from '../support/requirements.js';
import { deployGroup, Host, LOOPBACK, PASSWORD, POLL } from './group-hosts.js';
import { readPage } from './machine.js';
import { Writer } from './writer.js';

const LIST = '10.0.0.1 10.0.0.2 10.0.0.3';
const CONF = '/etc/respd/respd.conf';
const opened = new Opened();

const groupPortOf = (host: Host) => host.port + 1000;

async function writeTo(host: Host, port = groupPortOf(host)): Promise<Writer> {
  const writer = opened.keep(new Writer(new Redis(`redis://:${PASSWORD}@${host.ip}:${port}`)));
  await writer.progress();
  return writer;
}

function sendToGroup(host: Host, command: string): Promise<string> {
  return host.send(`-h ${host.ip} -p ${groupPortOf(host)} ${command}`);
}

async function threeHosts(): Promise<Host[]> {
  const port = await freePort(2);
  return [1, 2, 3].map((number) => new Host(opened, number, port));
}

async function inService(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await expect.poll(() => host.field('group_in_service'), POLL).toBe('1');
}

/** @returns the master, and then the others */
async function byRole(hosts: readonly Host[]): Promise<Host[]> {
  await inService(hosts);
  const roles = await Promise.all(hosts.map((host) => host.field('role')));
  const master = hosts[roles.indexOf('master')];
  return [master, ...hosts.filter((host) => host !== master)];
}

async function formGroup(changes: Record<string, string> = {}): Promise<Host[]> {
  const hosts = await threeHosts();
  for (const host of hosts.toReversed()) await host.follow('join', changes);
  return byRole(hosts);
}

/** Also shows that each file has what its member needs, and no role. */
async function restartEach(hosts: readonly Host[]): Promise<void> {
  await inService(hosts);
  for (const host of hosts) {
    expect(await host.run(`cat ${CONF}`)).not.toMatch(/^(replicaof|slaveof)/m);
    await host.follow('restart a member');
  }
}

async function convert(host: Host, changes: Record<string, string> = {}): Promise<void> {
  expect(await host.follow('convert', changes)).toBe('OK\n');
}

describe.skipIf(lacks(LOOPBACK))('the guide to groups that elect', () => {
  test('sets up a group, rewrites its files, restarts each member, and moves the master', async () => {
    const hosts = await formGroup();
    const doctor = () => hosts[1].run('respd doctor || true');
    await expect.poll(doctor, POLL).toMatch(/^OK.* survives one lost member, and a power cut/);
    const writer = await writeTo(hosts[1]);
    for (const host of hosts) expect(await host.send('CONFIG REWRITE')).toBe('OK');
    await restartEach(hosts);
    const [master, other] = await byRole(hosts);
    expect(await sendToGroup(other, 'FAILOVER')).toBe('OK');
    await expect.poll(() => master.field('role'), POLL).toBe('slave');
    await writer.expectAllKept();
  });

  test.each([
    ['a single server', false],
    ['a master with two replicas', true],
  ])('converts %s', async (_, hasReplicas) => {
    const [first, ...others] = await threeHosts();
    await first.startServer();
    const writer = await writeTo(first, first.port);
    for (const host of hasReplicas ? others : []) {
      await host.startServer();
      await host.follow('replicate');
    }
    for (const host of others) await (hasReplicas ? convert(host) : host.follow('join'));
    await convert(first);
    await writer.expectAllKept();
    const count = await sendToGroup(others[0], 'SCARD numbers');
    expect(count).toBe(await first.send('SCARD numbers'));
    await restartEach([first, ...others]);
    expect(await sendToGroup(first, 'SCARD numbers')).toBe(count);
  });

  test.each([
    ['the master first', [0, 1, 2]],
    ['the master last', [2, 1, 0]],
  ])('converts a group under Sentinel, %s', async (_, order) => {
    const hosts = await deployGroup(opened);
    const writer = await writeTo(hosts[0], hosts[0].port);
    for (const at of order) {
      await convert(hosts[at]);
      await writer.progress();
    }
    for (const host of hosts) await host.sentinel.kill();
    await writer.expectAllKept();
    const count = await hosts[0].send('SCARD numbers');
    await restartEach(hosts);
    await hosts[2].destroy();
    const fresh = new Host(opened, 3, hosts[2].port);
    await fresh.follow('join');
    await inService([fresh]);
    expect(await fresh.field('group_name')).toBe('orders');
    expect(await sendToGroup(fresh, 'SCARD numbers')).toBe(count);
  });

  test('replaces the master by a machine with another address', async () => {
    const [old, ...hosts] = await formGroup();
    const writer = await writeTo(hosts[0]);
    await old.destroy();
    const list = LIST.replace(`10.0.0.${old.ip.at(-1)}`, '10.0.0.4');
    const fresh = new Host(opened, 4, old.port);
    await fresh.follow('join', { [LIST]: list });
    for (const host of hosts) {
      const changes = { '10.0.0.1 10.0.0.2 10.0.0.4': list };
      expect(await host.follow('change the list', changes)).toBe('OK\nOK\n');
    }
    await restartEach([...hosts, fresh]);
    await hosts[1].destroy();
    await writer.expectAllKept();
  });

  test.each([
    ['the master', 0],
    ['a replica', 1],
  ])('continues with %s alone, and forms a new group', async (_, kept) => {
    const hosts = await formGroup();
    const [survivor] = hosts.splice(kept, 1);
    const before = await writeTo(survivor);
    await before.expectAllKept();
    const count = await sendToGroup(survivor, 'SCARD numbers');
    await sendToGroup(survivor, 'RENAME numbers old');
    await expect.poll(() => survivor.send('EXISTS old'), POLL).toBe('1');
    await Promise.all(hosts.map((host) => host.destroy()));
    expect(await survivor.follow('leave')).toBe('OK\nOK\n');
    const writer = await writeTo(survivor);
    await survivor.run('systemctl restart respd');
    await writer.progress();
    expect(await survivor.field('aof_enabled', 'persistence')).toBe('1');
    const changes = { [LIST]: `10.0.0.4 10.0.0.5 ${survivor.ip}` };
    const fresh = [4, 5].map((number) => new Host(opened, number, survivor.port));
    for (const host of fresh) await host.follow('join', changes);
    await convert(survivor, changes);
    await restartEach([survivor, ...fresh]);
    await writer.expectAllKept();
    expect(await sendToGroup(fresh[0], 'SCARD old')).toBe(count);
  });

  test('dissolves a group, whose other members then never serve by themselves', async () => {
    const [master, ...others] = await formGroup();
    await sendToGroup(master, 'SET a kept');
    for (const host of others) await host.follow('retire');
    expect(await master.follow('leave')).toBe('OK\nOK\n');
    for (const host of others) await host.run('systemctl start respd');
    for (const host of others) {
      await expect.poll(() => host.field('master_link_status'), POLL).toBe('up');
      expect(await host.field('master_host')).toBe(master.ip);
    }
    expect(await sendToGroup(master, 'GET a')).toBe('kept');
  });

  test("keeps a replica outside the group on the group's port through a failover", async () => {
    const [master, entry, third] = await formGroup();
    const writer = await writeTo(third);
    const outsider = new Host(opened, 4, master.port);
    await outsider.startServer();
    await outsider.follow('replicate', { '10.0.0.1 6379': `${entry.ip} ${groupPortOf(entry)}` });
    await master.destroy();
    await writer.progress();
    await writer.expectAllKept();
    const count = await sendToGroup(third, 'SCARD numbers');
    await expect.poll(() => outsider.send('SCARD numbers'), POLL).toBe(count);
    expect(await outsider.field('group_name')).toBeUndefined();
  });

  test('lets members log in as a user with only the rights that it names', async () => {
    const [, rights] = /That user needs `(.*?)`/.exec(readPage('synchronous-groups'));
    const lines = [
      `user default on >${PASSWORD} ~* &* +@all`,
      `user member on >other-password ${rights}`,
      'masteruser member',
      'masterauth other-password',
    ];
    const hosts = await formGroup({ [`requirepass ${PASSWORD}`]: lines.join("' '") });
    const writer = await writeTo(hosts[1]);
    expect(await sendToGroup(hosts[1], 'FAILOVER')).toBe('OK');
    await expect.poll(() => hosts[0].field('role'), POLL).toBe('slave');
    const [master, ...others] = await byRole(hosts);
    for (const host of hosts) expect(await host.send('ACL LOG')).toBe('');
    await master.follow('restart a member');
    for (const host of others) expect(await host.send('ACL LOG')).toBe('');
    await writer.expectAllKept();
  });

  test.each([
    ['an address twice', '10.0.0.1 10.0.0.2 10.0.0.2', /has the address \S+ twice/],
    ['replicaof', `${LIST}' 'replicaof 10.0.0.2 6379`, /replicaof cannot be used with .* Remove/],
    ['a taken port', LIST, /is in use .* --synchronous-port/],
  ])('refuses to start with %s, and keeps the data', async (mistake, list, error) => {
    const [host] = await threeHosts();
    await host.startServer();
    await host.send('SET a kept');
    await host.run(`cp ${CONF} /backup/conf`);
    if (mistake === 'a taken port') {
      const taken = opened.keep(createServer().listen(groupPortOf(host), host.ip));
      await once(taken, 'listening');
    }
    const failure = await host.follow('join', { [LIST]: list }).catch((thrown) => thrown);
    expect(failure).toBeInstanceOf(Error);
    expect(failure.stdout + failure.stderr + host.log).toMatch(error);
    await host.run(`cp /backup/conf ${CONF}; systemctl start respd`);
    expect(await host.send('GET a')).toBe('kept');
  });

  test('refuses a conversion with an address twice or a taken port, and keeps serving', async () => {
    const [first, ...others] = await threeHosts();
    await first.startServer();
    const writer = await writeTo(first, first.port);
    for (const host of others) await host.follow('join');
    const set = (hosts: Host[]) =>
      first.send(
        `CONFIG SET synchronous-members "${hosts.map(({ ip }) => ip).join(' ')}" 2>&1 || true`,
      );
    expect(await set([first, others[0], others[0]])).toMatch(/has the address \S+ twice/);
    const taken = opened.keep(createServer().listen(groupPortOf(first), first.ip));
    await once(taken, 'listening');
    for (const host of others)
      await expect.poll(() => host.field('master_link_status'), POLL).toBe('up');
    expect(await set([first, ...others])).toMatch(/^ERR .*synchronous-port.*Unable to listen/);
    expect(await first.field('group_name')).toBeUndefined();
    await writer.progress();
    await once(taken.close(), 'close');
    await convert(first);
    await writer.expectAllKept();
  });
});
