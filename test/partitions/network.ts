/**
 * A private network namespace, in which each server has its own loopback address. nftables discards
 * packets as they arrive, so the sender gets neither an error nor a reset. The machine's own
 * interfaces and firewall are out of reach from there.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Requirement } from '../support/requirements.js';
import { execFileSync, spawnSync } from '../support/run-sync.js';
import { until } from '../support/wait.js';

const UNSHARE = ['--user', '--map-root-user', '--net', 'sh', '-c'];
/** `fired` is a flag that a packet can set: it is either empty or contains TCP. */
const TABLE = `table ip faults {
  set fired { type inet_proto; flags dynamic; }
  chain arriving { type filter hook input priority 0; }
}`;
const SETUP = `ip link set lo up && nft '${TABLE}'`;
const FIRE = 'add @fired { ip protocol }';

export const PRIVATE_NETWORK: Requirement = {
  isMet: spawnSync('unshare', [...UNSHARE, SETUP]).status === 0,
  needs: 'a network namespace: allow `unshare --user --net`, and put `ip` and `nft` in PATH',
};

export type Hosts = readonly { readonly ip: string }[];

/** An nftables expression for the packets in one direction. */
export function packets(from: Hosts, to: Hosts): string {
  return `ip saddr { ${from.map(({ ip }) => ip)} } ip daddr { ${to.map(({ ip }) => ip)} }`;
}

export function between(some: Hosts, others: Hosts): string[] {
  return [packets(some, others), packets(others, some)];
}

export class Network {
  /** Keeps the namespace alive until its input ends, so it cannot outlive the test process. */
  private readonly holder = spawn('unshare', [...UNSHARE, `${SETUP} && echo && exec cat`]);
  /** The prefix of a command that runs in the namespace. */
  readonly enter = `nsenter -t ${this.holder.pid} --user --net --preserve-credentials`.split(' ');

  private constructor() {}

  static async open(): Promise<Network> {
    const network = new Network();
    await once(network.holder.stdout, 'data');
    return network;
  }

  /** Gives the namespace addresses that servers do not regard as local. */
  addAddresses(hosts: Hosts): void {
    for (const { ip } of hosts) this.run('ip', 'address', 'add', `${ip}/32`, 'dev', 'lo');
  }

  drop(matches: readonly string[]): void {
    this.addRules(matches.map((match) => `${match} drop`));
  }

  /**
   * Starts to drop at the first packet that matches `trigger`. The kernel decides, so the cut hits
   * the same step of a protocol however slow the test is.
   */
  dropAt(trigger: string, fate: 'lost' | 'delivered', matches: readonly string[]): void {
    const drops = matches.map((match) => `ip protocol @fired ${match} drop`);
    const fire = `${trigger} ${FIRE}`;
    this.addRules(fate === 'lost' ? [fire, ...drops] : [...drops, fire]);
  }

  triggered(): Promise<void> {
    const hasFired = () => this.run('nft', 'list set ip faults fired').includes('elements');
    return until(hasFired, { intervalMs: 200 });
  }

  /** Matches both directions of the connections that an address has now, and no later ones. */
  connectionsOf(ip: string): string[] {
    const sockets = this.run('ss', '-Htn', `src ${ip} or dst ${ip}`);
    return [...sockets.matchAll(/(\S+):(\d+) +(\S+):(\d+)/g)].map(
      ([, from, fromPort, to, toPort]) =>
        `ip saddr ${from} tcp sport ${fromPort} ip daddr ${to} tcp dport ${toPort}`,
    );
  }

  heal(): void {
    this.run('nft', 'flush chain ip faults arriving; flush set ip faults fired');
  }

  close(): void {
    this.holder.stdin.end();
  }

  private addRules(rules: readonly string[]): void {
    this.run('nft', rules.map((rule) => `add rule ip faults arriving ${rule}`).join(';'));
  }

  private run(...command: string[]): string {
    const [program, ...args] = [...this.enter, ...command];
    return execFileSync(program, args, { encoding: 'utf8' });
  }
}
