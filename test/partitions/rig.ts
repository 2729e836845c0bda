/** The network, servers and writers of one scenario, and the checks that end every scenario. */
import { expect, onTestFailed } from 'vitest';
import type { Opened } from '../support/opened.js';
import { Host } from './host.js';
import { between, Network } from './network.js';
import { Writers } from './writers.js';

export const SERVER_LINES = ['save ""', 'repl-diskless-sync-delay 0', 'enable-debug-command yes'];
export const KEEPS_HISTORY = 'replica-refuse-empty-master history';

export const addressOf = (number: number) => `127.0.1.${number}`;

export class Rig {
  /** Those that should be running. */
  hosts: Host[] = [];
  /** The masters that the scenario's fault may depose, at the cost of their unconfirmed writes. */
  readonly replaced = new Set<Host>();
  readonly writers: Writers;
  private addresses = 0;

  private constructor(
    private readonly opened: Opened,
    readonly network: Network,
    private readonly keys: readonly string[],
    private readonly onFailed: typeof onTestFailed,
  ) {
    // They are closed after the hosts, whose end releases any blocked write.
    this.writers = opened.keep(new Writers());
  }

  /** @param onFailed a concurrent test must pass that of its context */
  static async open(
    opened: Opened,
    keys: readonly string[],
    onFailed = onTestFailed,
  ): Promise<Rig> {
    return new Rig(opened, opened.keep(await Network.open()), keys, onFailed);
  }

  get servers(): Host[] {
    return this.hosts.filter(({ isSentinel }) => !isSentinel);
  }

  /** @param program the server's command, if it is not respd */
  add(lines: readonly string[], program?: readonly string[]): Host {
    const host = new Host(this.network, this.opened.folder(), this.newAddress(), lines, program);
    this.hosts.push(this.opened.keep(host));
    this.onFailed(() => console.log(`The log of ${host.ip}:\n${host.log}`));
    return host;
  }

  /** Three members that elect their master. */
  addMembers(lines: readonly string[]): Host[] {
    const addresses = [1, 2, 3].map((seat) => addressOf(this.addresses + seat));
    return addresses.map(() => this.add([`synchronous-members ${addresses.join(' ')}`, ...lines]));
  }

  async startWriters(): Promise<void> {
    for (const key of this.keys) {
      for (const server of this.servers) this.writers.add(server, key);
      await this.writers.next('confirmed', key, ...this.servers);
    }
  }

  except(...hosts: Host[]): Host[] {
    return this.hosts.filter((host) => !hosts.includes(host));
  }

  /** Matches the packets between these hosts and all others. */
  around(...hosts: Host[]): string[] {
    return between(hosts, this.except(...hosts));
  }

  /** The peers are not told that the host's connections have ended. */
  async powerOff(host: Host): Promise<void> {
    this.network.drop(this.around(host));
    this.hosts = this.except(host);
    await host.close();
  }

  async startAtNewAddress(host: Host): Promise<void> {
    host.ip = this.newAddress();
    this.hosts.push(host);
    await host.start();
  }

  /** @param agreed waits until all hosts have the same view of the masters */
  async verify(agreed: () => Promise<void>): Promise<void> {
    const { keys, servers, writers } = this;
    await agreed();
    for (const key of keys) await writers.next('acknowledged', key, ...servers);
    await writers.close();
    await expect.poll(() => this.differingReplicas(), { interval: 200 }).toEqual([]);
    for (const key of keys) {
      const replies = await Promise.all(servers.map((host) => host.text(`LRANGE ${key} 0 -1`)));
      const lists = [...new Set(replies.filter((reply) => !reply.startsWith('-')))];
      expect(lists, `versions of ${key}`).toHaveLength(1);
      writers.audit(key, (lists[0].match(/\d+/g) ?? []).map(Number), this.replaced);
    }
  }

  private async differingReplicas(): Promise<string[]> {
    const differing: string[] = [];
    for (const server of this.servers) {
      const [role, masterIp, , link] = (await server.text('ROLE')).split(' ');
      if (role === 'master') continue;
      const master = this.servers.find(({ ip }) => ip === masterIp);
      const digest = await server.text('DEBUG DIGEST');
      expect(digest).toMatch(/^\+\w{40}$/);
      const isEqual = digest === (await master?.text('DEBUG DIGEST'));
      if (link !== 'connected' || !isEqual) differing.push(`${server.ip} (${link})`);
    }
    return differing;
  }

  private newAddress(): string {
    return addressOf(++this.addresses);
  }
}
