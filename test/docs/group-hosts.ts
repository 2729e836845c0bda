/** Machines that follow docs/synchronous-groups.md. The machine 10.0.0.N has the address 127.0.3.N here. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { distFile } from '../support/dist.js';
import { infoField } from '../support/info.js';
import type { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { ServerProcess } from '../support/server-process.js';
import { blocksOf, Machine } from './machine.js';

const BLOCKS = blocksOf('production', 'synchronous-groups');
export const PASSWORD = /REDISCLI_AUTH=(\S+)/.exec(BLOCKS.get('configure'))[1];
export const SENTINEL_PASSWORD = /sentinel_password=(\S+)/.exec(BLOCKS.get('add a Sentinel'))[1];
export const LOOPBACK = {
  isMet: process.platform === 'linux',
  needs: 'several loopback addresses',
};
export const POLL = { interval: 200 };

export class Host {
  readonly machine: Machine;
  readonly ip: string;
  sentinel: ServerProcess | undefined;

  /** @param port of its server. The Sentinel has the next. */
  constructor(
    private readonly opened: Opened,
    number: number,
    readonly port: number,
  ) {
    this.machine = new Machine(opened, {
      REDISCLI_AUTH: PASSWORD,
      sentinel_password: SENTINEL_PASSWORD,
    });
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

  async field(name: string, section = 'replication'): Promise<string | undefined> {
    return infoField(await this.send(`INFO ${section}`), name);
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
    const dir = this.opened.folder();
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
    this.opened.keep({ close: () => sentinel.kill() });
    this.sentinel = sentinel;
    await sentinel.logs(/\+monitor/);
  }

  async destroy(): Promise<void> {
    await this.run(`kill -9 $(cat ${this.machine.root}/pid); rm ${this.machine.root}/pid`);
    await this.sentinel?.kill();
  }

  private localize(text: string, changes: Record<string, string> = {}): string {
    return Object.entries(changes)
      .reduce((changed, [from, to]) => changed.replace(from, to), text)
      .replace('address=10.0.0.1', `address=${this.ip}`)
      .replace(/(bind.*) 127\.0\.0\.1/, '$1')
      .replace('bind * -::*', `bind ${this.ip}`)
      .replaceAll('10.0.0.', '127.0.3.')
      .replace('-p 26379', `-h ${this.ip} -p ${this.port + 1}`)
      .replace('-h "$(master)"', '$& -p 6379')
      .replaceAll(' 6379', ` ${this.port}`);
  }
}

/** A master with two replicas, and a Sentinel beside each. @returns the master, and then its replicas */
export async function deploy(opened: Opened): Promise<Host[]> {
  const port = await freePort(2);
  const hosts = [1, 2, 3].map((number) => new Host(opened, number, port));
  await Promise.all(hosts.map((host) => host.startServer()));
  await Promise.all(hosts.slice(1).map((host) => host.follow('replicate')));
  await Promise.all(hosts.map((host) => host.startSentinel(hosts[0])));
  await acquainted(hosts);
  return hosts;
}

export async function acquainted(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    const known = async () =>
      (await host.run('sentinel MASTER mymaster')).match(/(?<=num-(slaves|other-\w+)\n)\d/g);
    await expect.poll(known, POLL).toEqual(['2', '2']);
  }
}

/** @param hosts the master comes first */
export async function switchOn(hosts: readonly Host[], name = 'orders'): Promise<void> {
  for (const [i, host] of [...hosts.entries()].reverse()) {
    const changes = { 'seat=1': `seat=${i + 1}`, 'name=orders': `name=${name}` };
    expect(await host.follow('switch on', changes)).toBe('OK\nOK\nOK\n');
  }
  await hosts[0].run('wait_for_group');
}

export async function deployGroup(opened: Opened): Promise<Host[]> {
  const hosts = await deploy(opened);
  await switchOn(hosts);
  return hosts;
}
