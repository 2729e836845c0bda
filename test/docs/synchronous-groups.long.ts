/**
 * Follows docs/synchronous-groups.md, and makes the mistakes that it lists. The machine 10.0.0.N has the
 * address 127.0.3.N here. A client writes through the Sentinels all the while.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { describe, expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { infoField } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { lacks } from '../support/requirements.js';
import { ServerProcess } from '../support/server-process.js';
import { blocksOf, Machine } from './machine.js';

const BLOCKS = blocksOf('production', 'synchronous-groups');
const PASSWORD = /REDISCLI_AUTH=(\S+)/.exec(BLOCKS.get('configure'))[1];
const SENTINEL_PASSWORD = /sentinel_password=(\S+)/.exec(BLOCKS.get('add a Sentinel'))[1];
const LOOPBACK = { isMet: process.platform === 'linux', needs: 'several loopback addresses' };
const POLL = { interval: 200 };
const opened = new Opened();

class Host {
  readonly machine = new Machine(opened, {
    REDISCLI_AUTH: PASSWORD,
    sentinel_password: SENTINEL_PASSWORD,
  });
  readonly ip: string;
  sentinel: ServerProcess;

  /** @param port of its server. The Sentinel has the next. */
  constructor(
    number: number,
    readonly port: number,
  ) {
    this.ip = `127.0.3.${number}`;
    const lines = [`port ${port}`, `bind-source-addr ${this.ip}`, 'repl-diskless-sync-delay 0'];
    this.machine.configureProduction(...lines);
  }

  /** @param changes the values that a reader would put into the blocks */
  follow(name: string, changes: Record<string, string> = {}): Promise<string> {
    return this.run(this.localize(BLOCKS.get(name), changes));
  }

  run(commands: string): Promise<string> {
    return this.machine.runAsync(`${this.localize(BLOCKS.get('define'))}${commands}`);
  }

  async send(command: string): Promise<string> {
    return (await this.run(`respd cli ${command}`)).trim();
  }

  async field(name: string): Promise<string | undefined> {
    return infoField(await this.send('INFO replication'), name);
  }

  get log(): string {
    return readFileSync(join(this.machine.root, 'var/log/respd/respd.log'), 'utf8');
  }

  get dataDir(): string {
    return join(this.machine.root, 'var/lib/respd');
  }

  /** The doctor may warn meanwhile, as of a replica that syncs. */
  startServer(): Promise<string> {
    return this.follow('configure', { 'respd doctor   #': '#', 'http-port 8080': '' });
  }

  async startSentinel(master: Host): Promise<void> {
    const dir = opened.folder();
    const block = this.localize(BLOCKS.get('add a Sentinel'));
    const lines = /<<EOF\n(.*)EOF/s
      .exec(block)[1]
      .replace('127.0.3.1', master.ip)
      .replace('$address', this.ip)
      .replace('$sentinel_password', SENTINEL_PASSWORD)
      .replace('$REDISCLI_AUTH', PASSWORD);
    writeFileSync(join(dir, 'sentinel.conf'), lines);
    const command = [process.execPath, distFile('main.js'), 'sentinel.conf', '--sentinel'];
    const own = ['--port', `${this.port + 1}`, '--bind-source-addr', this.ip];
    const sentinel = ServerProcess.other(command, dir, ...own);
    opened.keep({ close: () => sentinel.kill() });
    this.sentinel = sentinel;
    await sentinel.logs(/\+monitor/);
  }

  async destroy(): Promise<void> {
    await this.run(`kill -9 $(cat ${this.machine.root}/pid); rm ${this.machine.root}/pid`);
    await this.sentinel.kill();
  }

  private localize(text: string, changes: Record<string, string> = {}): string {
    return Object.entries(changes)
      .reduce((changed, [from, to]) => changed.replace(from, to), text)
      .replace('address=10.0.0.1', `address=${this.ip}`)
      .replace(/(bind.*) 127\.0\.0\.1/, '$1')
      .replaceAll('10.0.0.', '127.0.3.')
      .replace('-p 26379', `-h ${this.ip} -p ${this.port + 1}`)
      .replace('-h "$(master)"', '$& -p 6379')
      .replaceAll(' 6379', ` ${this.port}`);
  }
}

/** Adds numbers to a set, and notes the longest time between two acknowledgments. */
class Writer {
  longestGapMs = 0;
  private readonly acknowledged: string[] = [];
  private readonly redis: Redis;
  private readonly done: Promise<void>;
  private isStopped = false;

  constructor(hosts: readonly Host[]) {
    this.redis = new Redis({
      sentinels: hosts.map(({ ip, port }) => ({ host: ip, port: port + 1 })),
      name: 'mymaster',
      password: PASSWORD,
      sentinelPassword: SENTINEL_PASSWORD,
    }).on('error', () => {});
    this.done = this.write();
    opened.keep(this);
  }

  private async write(): Promise<void> {
    for (let n = 0, lastMs = performance.now(); !this.isStopped; n++) {
      if ((await this.redis.sadd('numbers', n).catch(() => undefined)) !== undefined) {
        this.acknowledged.push(`${n}`);
        this.longestGapMs = Math.max(this.longestGapMs, performance.now() - lastMs);
        lastMs = performance.now();
      }
      await sleep(10);
    }
  }

  async expectAllKept(): Promise<void> {
    const { acknowledged } = this;
    const before = acknowledged.length;
    await expect.poll(() => acknowledged.length, POLL).toBeGreaterThan(before);
    this.isStopped = true;
    await this.done;
    const kept = new Set(await this.redis.smembers('numbers'));
    expect(acknowledged.filter((number) => !kept.has(number))).toEqual([]);
  }

  close(): void {
    this.isStopped = true;
    this.redis.disconnect();
  }
}

/** Step 1 of the guide. @returns the master, and then its replicas */
async function deploy(): Promise<Host[]> {
  const port = await freePort(2);
  const hosts = [1, 2, 3].map((number) => new Host(number, port));
  await Promise.all(hosts.map((host) => host.startServer()));
  await Promise.all(hosts.slice(1).map((host) => host.follow('replicate')));
  await Promise.all(hosts.map((host) => host.startSentinel(hosts[0])));
  await acquainted(hosts);
  return hosts;
}

async function acquainted(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    const known = async () =>
      (await host.run('sentinel MASTER mymaster')).match(/(?<=num-(slaves|other-\w+)\n)\d/g);
    await expect.poll(known, POLL).toEqual(['2', '2']);
  }
}

/** @param hosts the master comes first */
async function switchOn(hosts: readonly Host[], name = 'orders'): Promise<void> {
  for (const [i, host] of [...hosts.entries()].reverse()) {
    const changes = { 'seat=1': `seat=${i + 1}`, 'name=orders': `name=${name}` };
    expect(await host.follow('switch on', changes)).toBe('OK\nOK\nOK\n');
  }
  await hosts[0].run('wait_for_group');
}

async function switchOff(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) expect(await host.follow('switch off')).toBe('OK\nOK\n');
}

async function deployGroup(): Promise<Host[]> {
  const hosts = await deploy();
  await switchOn(hosts);
  return hosts;
}

describe.skipIf(lacks(LOOPBACK))('the guide to synchronous groups', () => {
  test('switches the mode on, off and on again under a client', async () => {
    const hosts = await deploy();
    const writer = new Writer(hosts);
    await switchOn(hosts);
    await switchOff(hosts);
    await hosts[2].follow('upgrade');
    expect(await hosts[2].field('group_name')).toBeUndefined();
    await switchOn(hosts, 'orders-2');
    await writer.expectAllKept();
  });

  test('restarts every member, with two planned failovers', async () => {
    const gaps: string[] = [];
    const hosts = await deploy();
    for (const isGroup of [false, true]) {
      const master = await hosts[0].run('master');
      hosts.sort((a, b) => Number(master.includes(b.ip)) - Number(master.includes(a.ip)));
      if (isGroup) await switchOn(hosts);
      const synced =
        'wait_for_group() { until respd cli -h "$(master)" INFO | grep slave1:.*online; do sleep 1; done; }';
      const changes = isGroup ? {} : { wait_for_group: `${synced}\nwait_for_group` };
      const writer = new Writer(hosts);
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
    const hosts = await deployGroup();
    const writer = new Writer(hosts);
    const [old] = hosts.splice(lost, 1);
    await old.destroy();
    await expect.poll(() => hosts[0].run('master'), POLL).not.toContain(old.ip);
    const ip = (await hosts[0].run('master')).trim();
    const fresh = new Host(number, old.port);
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
    const hosts = await deployGroup();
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
    const hosts = await deployGroup();
    const [survivor] = hosts.splice(kept, 1);
    const writer = new Writer([survivor]);
    await expect.poll(() => survivor.send('EXISTS numbers'), POLL).toBe('1');
    await Promise.all(hosts.map((host) => host.destroy()));
    await survivor.follow('continue alone');
    expect(await survivor.run(`respd cli -h $(master) -p ${survivor.port} SET a alone`)).toBe(
      'OK\n',
    );
    writer.close();
    const fresh = [4, 5].map((number) => new Host(number, survivor.port));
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
    const hosts = await deploy();
    for (const host of hosts.toReversed()) await host.follow('switch on');
    await expect.poll(() => hosts[0].field('group_waiting'), POLL).toContain("master's own");
    for (const [i, host] of hosts.entries()) {
      await host.run(`sed -i 's/orders 1 3/orders ${i + 1} 3/' /etc/respd/respd.conf`);
      if (i > 0) await host.run('systemctl restart respd');
    }
    await hosts[0].run('wait_for_group');
  });

  test('refuses a copy of a disk, under another seat and under the same', async () => {
    const [master, second, third] = await deployGroup();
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
