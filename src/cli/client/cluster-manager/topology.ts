/** The reachable nodes of a cluster, discovered through one of them. */

import { type Address, parseAddress, rangesText } from '../../../cluster/nodes-table.js';
import { CommandError } from '../../../server/network/link.js';
import { UsageError } from '../../usage-error.js';
import { reportOf } from '../connection.js';
import { pause } from '../stdio.js';
import { ClusterFailure, type Manager } from './manager.js';
import { ManagedNode } from './node.js';

const POLL_MS = 100;
const POLLS_PER_DOT = 10;
const POLLS_PER_WARNING = 200;

/** @param args `host:port`, or the host and the port @throws UsageError */
export function addressArgument(args: readonly string[]): Address {
  const address = args.length > 2 ? undefined : parseAddress(args.join(':'));
  if (address !== undefined) return address;
  throw new UsageError(
    '[ERR] Invalid arguments: you need to pass either a valid address (ie. 120.0.0.1:7000) ' +
      'or space separated IP and port (ie. 120.0.0.1 7000)',
  );
}

export class Topology {
  /** @param nodes the first is the entry point */
  constructor(
    readonly manager: Manager,
    readonly nodes: ManagedNode[],
  ) {}

  /** Reports the nodes that cannot be reached, and leaves them out. */
  static async load(manager: Manager, address: Address): Promise<Topology> {
    const first = await ManagedNode.connect(manager, address);
    const others = first.entries.filter(
      ({ flags, host }) =>
        host !== '' && !flags.some((flag) => /^(myself|noaddr|handshake)$/.test(flag)),
    );
    const connect = (entry: Address) =>
      ManagedNode.connect(manager, entry).catch((error: unknown) => {
        if (error instanceof CommandError) manager.stdio.stderr.write(`${reportOf(error)}\n`);
        else if (error instanceof ClusterFailure)
          manager.print(`[ERR] Unable to load info for node ${entry.host}:${entry.port}`);
        else throw error;
        return [];
      });
    const topology = new Topology(manager, [
      first,
      ...(await Promise.all(others.map(connect))).flat(),
    ]);
    for (const { address, self } of topology.nodes) {
      if (self.masterId !== undefined && topology.find(self.masterId) === undefined)
        manager.print(
          `*** WARNING: ${address} claims to be slave of unknown node ID ${self.masterId}.`,
        );
    }
    return topology;
  }

  get masters(): ManagedNode[] {
    return this.nodes.filter((node) => node.isMaster);
  }

  find(id: string): ManagedNode | undefined {
    return this.nodes.find((node) => node.id === id.toLowerCase());
  }

  replicasOf({ id }: { readonly id: string }): ManagedNode[] {
    return this.nodes.filter(({ self }) => self.masterId === id);
  }

  describe(node: ManagedNode, indent = ''): string {
    return node.describe(this.replicasOf(node).length, indent);
  }

  masterWithFewestReplicas(except?: ManagedNode): ManagedNode {
    const count = (node: ManagedNode) => this.replicasOf(node).length;
    const [master] = this.masters
      .filter((node) => node !== except)
      .sort((a, b) => count(a) - count(b));
    if (master === undefined)
      throw new ClusterFailure('[ERR] No master is available for a replica.');
    return master;
  }

  /** Whether all nodes assigned each slot to the same master when they were last refreshed. */
  get isConsistent(): boolean {
    const views = this.nodes.map(({ entries }) =>
      entries
        .filter(({ slots }) => slots.length > 0)
        .map(({ id, slots }) => `${id}:${rangesText(slots)}`)
        .sort()
        .join(),
    );
    return new Set(views).size === 1;
  }

  async refresh(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.refresh()));
  }

  /** Waits until the nodes agree about the slots, and `isReady` holds. */
  async waitForAgreement(isReady = () => true): Promise<void> {
    const { manager } = this;
    manager.print('Waiting for the cluster to join');
    for (let polls = 1; ; polls++) {
      await this.refresh();
      if (this.isConsistent && isReady()) break;
      if (polls % POLLS_PER_DOT === 0) manager.write('.');
      if (polls % POLLS_PER_WARNING === 0) this.warnOfMissingLinks();
      await pause(manager.stdio, POLL_MS);
    }
    manager.print('');
  }

  private warnOfMissingLinks(): void {
    const { manager, nodes } = this;
    manager.print('\nWarning: some nodes may be unreachable on their cluster bus port');
    for (const node of nodes) {
      const sees = ({ entries }: ManagedNode) =>
        entries.some(({ id, isConnected }) => id === node.id && isConnected);
      const others = nodes.filter((other) => !sees(other)).map(({ address }) => `   ${address}`);
      if (others.length > 0)
        manager.print(
          ` - The port ${node.self.busPort} of node ${node.host} may be unreachable from:\n${others.join('\n')}`,
        );
    }
  }
}
