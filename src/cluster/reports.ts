/** Builds the data behind CLUSTER INFO, NODES, SLOTS, SHARDS and LINKS. */
import { ReplyError } from '../resp/reply-error.js';
import type { ClientApi } from '../server/api/client.js';
import type {
  ClusterReports,
  ClusterSummary,
  LinkFacts,
  NodeAddress,
  ServedRange,
  Shard,
  ShardNode,
} from '../server/api/cluster/cluster.js';
import type { Config } from '../server/config/config.js';
import type { Bus } from './bus/bus.js';
import type { BusConnection } from './bus/bus-connection.js';
import { NodeFlag } from './bus/packet.js';
import { announcedTo, endpointOf, factsFor, portFor } from './endpoints.js';
import { type NodeFacts, nodeFacts, nodeLine } from './node-line.js';
import { unknownNode } from './state/admin.js';
import type { ClusterNode } from './state/cluster-node.js';
import type { ClusterState } from './state/cluster-state.js';
import { slotRanges } from './state/slot-map.js';
import type { ClusterView } from './state/view.js';

const NO_MASTER = new ReplyError('ERR The specified node is not a master');

export class Reports implements ClusterReports {
  private readonly view: ClusterView;

  constructor(
    private readonly state: ClusterState,
    private readonly bus: Bus,
    private readonly config: Config,
  ) {
    this.view = state.view;
  }

  get myId(): string {
    return this.view.myself.id;
  }

  get myShardId(): string {
    return this.view.myself.shardId;
  }

  get linkBytes(): number {
    return this.bus.bytes;
  }

  get linkCount(): number {
    return 2 * (this.view.nodes.size - 1);
  }

  /** @throws ReplyError */
  node(id: string): ClusterNode {
    const node = this.view.nodes.get(id);
    if (node === undefined) throw unknownNode(id);
    return node;
  }

  hasOwner(slot: number): boolean {
    return this.view.slots.owners[slot] !== undefined;
  }

  serves(slot: number): boolean {
    return this.view.serves(slot);
  }

  summary(): ClusterSummary {
    const { bus, view } = this;
    let slotsFail = 0;
    let slotsPfail = 0;
    for (const node of view.nodes.values()) {
      if (node.is(NodeFlag.Fail)) slotsFail += node.slotCount;
      else if (node.is(NodeFlag.Pfail)) slotsPfail += node.slotCount;
    }
    return {
      isUp: view.isUp,
      slotsAssigned: view.slots.assigned,
      slotsOk: view.slots.assigned - slotsFail - slotsPfail,
      slotsPfail,
      slotsFail,
      knownNodes: view.nodes.size,
      size: view.size,
      currentEpoch: view.currentEpoch,
      myEpoch: view.myself.epoch,
      sent: bus.sent,
      received: bus.received,
      linksOverLimit: bus.overLimit,
    };
  }

  nodes(client: ClientApi): string {
    return Array.from(this.view.nodes.values(), (node) => `${this.line(node, client)}\n`).join('');
  }

  replicas(id: string, client: ClientApi): string[] {
    const master = this.node(id);
    if (master.is(NodeFlag.Replica)) throw NO_MASTER;
    return replicasOf(master).map((node) => this.line(node, client));
  }

  slots(client: ClientApi): ServedRange[] {
    const masters = [...this.view.nodes.values()].filter(({ slotCount }) => slotCount > 0);
    const ranges = masters.flatMap((master) => {
      const replicas = replicasOf(master).filter((node) => this.healthOf(node) === 'online');
      const nodes = [master, ...replicas].map((node) => {
        const facts = factsFor(client, node, this.view, this.config);
        return { ...this.addressOf(node, facts), port: portFor(client, facts) };
      });
      return slotRanges(master.slots).map((range) => ({ ...range, nodes }));
    });
    return ranges.sort((a, b) => a.from - b.from);
  }

  shards(client: ClientApi): Shard[] {
    const shards = new Map<string, ClusterNode[]>();
    for (const node of this.view.nodes.values()) {
      if (node.is(NodeFlag.Handshake)) continue;
      shards.set(node.shardId, [...(shards.get(node.shardId) ?? []), node]);
    }
    return Array.from(shards.values(), (nodes) => ({
      slots: nodes.flatMap(({ slots }) => slotRanges(slots)),
      nodes: nodes
        .sort((a, b) => b.slotCount - a.slotCount)
        .map((node) => this.shardNode(node, client)),
    }));
  }

  /** A node's outbound link is followed by its inbound link. redis-py relies on that order. */
  links(): LinkFacts[] {
    return this.view.all.flatMap(({ id, inbound, link }) =>
      ([link, inbound] as (BusConnection | undefined)[]).flatMap((connection) => {
        if (connection === undefined) return [];
        const { createdUnixMs, isInbound, sendBytes } = connection;
        return { isInbound, nodeId: id, createdUnixMs, queuedBytes: sendBytes };
      }),
    );
  }

  countFailureReports(id: string): number {
    return this.state.failures.countReports(this.node(id));
  }

  private line(node: ClusterNode, client: ClientApi): string {
    const { config, view } = this;
    // As in Redis, a node that has met no other reports an empty IP here.
    const facts = config.values['cluster-one-host']
      ? factsFor(client, node, view, config)
      : announcedTo(client, nodeFacts(view, node));
    const { busPort, hostname, ip } = facts;
    const address = `${ip}:${portFor(client, facts)}@${busPort}${hostname && `,${hostname}`}`;
    return nodeLine(this.view, node, address);
  }

  private addressOf({ id }: ClusterNode, facts: NodeFacts): NodeAddress {
    return { id, endpoint: endpointOf(facts, this.config), ip: facts.ip, hostname: facts.hostname };
  }

  private shardNode(node: ClusterNode, client: ClientApi): ShardNode {
    const facts = factsFor(client, node, this.view, this.config);
    return {
      ...this.addressOf(node, facts),
      port: facts.port,
      tlsPort: facts.tlsPort,
      role: node.is(NodeFlag.Replica) ? 'replica' : 'master',
      offset: this.offsetOf(node),
      health: this.healthOf(node),
    };
  }

  private offsetOf(node: ClusterNode): number {
    return node === this.view.myself ? this.view.facts.offset : node.offset;
  }

  private healthOf(node: ClusterNode): ShardNode['health'] {
    if (node.is(NodeFlag.Fail)) return 'fail';
    return node.is(NodeFlag.Replica) && this.offsetOf(node) === 0 ? 'loading' : 'online';
  }
}

/** Sorted by node ID, so that all nodes give the same reply. */
function replicasOf(master: ClusterNode): ClusterNode[] {
  return [...master.replicas].sort((a, b) => (a.id < b.id ? -1 : 1));
}
