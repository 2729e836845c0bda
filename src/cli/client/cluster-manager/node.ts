/** A cluster node as `--cluster` sees it: a connection, and the node's own line of CLUSTER NODES. */
import { lookup } from 'node:dns/promises';
import {
  type Address,
  type NodeEntry,
  parseNodes,
  rangesText,
} from '../../../cluster/nodes-table.js';
import type { Argument, CommandError, Link, Reply } from '../../../server/network/link.js';
import { infoField, parseInfo } from '../../../text/info-text.js';
import { UsageError } from '../../usage-error.js';
import { openConnection } from '../connection.js';
import { ClusterFailure, type Manager } from './manager.js';

/** A node has replied with an error, or its connection has ended. */
export class NodeError extends ClusterFailure {
  constructor(
    node: ManagedNode,
    readonly reason: string,
  ) {
    super(`Node ${node.address} replied with error:\n${reason}`);
  }
}

export class ManagedNode {
  /** The node's description of itself, and of all nodes, at the last `refresh`. */
  self!: NodeEntry;
  entries: readonly NodeEntry[] = [];

  private constructor(
    readonly host: string,
    readonly port: number,
    readonly link: Link,
  ) {}

  /** @throws CommandError if there is no connection; ClusterFailure if it is not a cluster node */
  static async connect(manager: Manager, { host, port }: Address): Promise<ManagedNode> {
    const options = { ...manager.options, host, port, path: '', db: 0, protocol: 2 as const };
    const { link } = await openConnection(options);
    manager.closeAtEnd(link);
    const node = new ManagedNode(host, port, link);
    const info = await link.text('INFO', 'cluster').catch(({ message }) => {
      throw new ClusterFailure(`[ERR] Node ${node.address} ${message}`);
    });
    if (infoField(parseInfo(info), 'cluster_enabled') !== '1')
      throw new ClusterFailure(`[ERR] Node ${node.address} is not configured as a cluster node.`);
    await node.refresh();
    return node;
  }

  get address(): string {
    return `${this.host}:${this.port}`;
  }

  get id(): string {
    return this.self.id;
  }

  get isMaster(): boolean {
    return !this.self.flags.includes('slave');
  }

  /** In ascending order. */
  get slots(): readonly number[] {
    return this.self.slots;
  }

  /** @throws NodeError */
  command(...args: Argument[]): Promise<Reply> {
    return this.link.command(...args).catch((error: CommandError) => {
      throw new NodeError(this, error.message);
    });
  }

  async refresh(): Promise<void> {
    this.entries = parseNodes(String(await this.command('CLUSTER', 'NODES')));
    this.self = this.entries.find(({ flags }) => flags.includes('myself'))!;
  }

  /** Selects each database that has keys in turn. With `cluster-databases`, a slot spans several. */
  async inEachDatabase(visit: (db: number) => Promise<void>): Promise<void> {
    const keyspace = String(await this.command('INFO', 'keyspace'));
    const others = [...keyspace.matchAll(/^db([1-9]\d*):/gm)].map(([, db]) => Number(db));
    await visit(0);
    for (const db of others) {
      await this.command('SELECT', db);
      await visit(db);
      await this.command('SELECT', 0);
    }
  }

  async keyCounts(slots: readonly number[]): Promise<number[]> {
    const totals = slots.map(() => 0);
    await this.inEachDatabase(async () => {
      const counts = slots.map((slot) => this.command('CLUSTER', 'COUNTKEYSINSLOT', slot));
      for (const [i, count] of (await Promise.all(counts)).entries()) totals[i]! += Number(count);
    });
    return totals;
  }

  /** @throws ClusterFailure if the node has keys or knows other nodes */
  async requireEmpty(): Promise<void> {
    const keyspace = String(await this.command('INFO', 'keyspace'));
    if (this.entries.length === 1 && !/^db\d+:/m.test(keyspace)) return;
    throw new ClusterFailure(
      `[ERR] Node ${this.address} is not empty. Either the node already knows other nodes ` +
        '(check with CLUSTER NODES) or contains some key in database 0.',
    );
  }

  async meet(other: ManagedNode): Promise<void> {
    // CLUSTER MEET does not accept a host name.
    const { address } = await lookup(other.host, 4)
      .catch(() => lookup(other.host))
      .catch(() => {
        throw new UsageError(`Invalid IP address or hostname specified: ${other.host}`);
      });
    await this.command('CLUSTER', 'MEET', address, other.port, other.self.busPort);
  }

  /** The node's paragraph in the output of `check`. */
  describe(replicaCount: number, indent = ''): string {
    const { flags, masterId, slots } = this.self;
    const lines = [
      `${this.isMaster ? 'M' : 'S'}: ${this.id} ${this.address}`,
      `   slots:${rangesText(slots)} (${slots.length} slots) ${flags.filter((flag) => flag !== 'myself')}`,
    ];
    if (masterId !== undefined) lines.push(`   replicates ${masterId}`);
    else if (replicaCount > 0) lines.push(`   ${replicaCount} additional replica(s)`);
    return lines.map((line) => indent + line).join('\n');
  }
}
