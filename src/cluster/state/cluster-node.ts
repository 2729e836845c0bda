/** The local view of one cluster node (`clusterNode` in Redis), and of a link to it. */

import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import { NO_CLIENT_ADDRESS, NO_IMPORT, NodeFlag } from '../bus/packet.js';

/** A bus connection. Each pair of nodes has two, one opened by each side. */
export interface BusLink {
  /** The peer. Undefined for an inbound link until a packet identifies it. */
  node: ClusterNode | undefined;
  readonly isInbound: boolean;
  /** Monotonic time. */
  readonly createdMs: number;
  /** Both IPs are '' until the link is connected. */
  readonly remoteIp: string;
  readonly localIp: string;
  /** Whether packets can be sent. False while an outbound link is connecting. */
  readonly isOpen: boolean;
}

/** All times are monotonic, in ms; 0 means never. */
export class ClusterNode {
  /** Defaults to the node ID until the node announces a shard ID, which Redis 7.0 never does. */
  shardId: string;
  /** Whether the node's packets carry respd's marker. */
  isRespd = false;
  /** Whether it is Valkey or respd, which have the `cluster-announce-client-…` extensions. */
  knowsClientAddresses = false;
  ip = '';
  /** Client ports, 0 if absent. */
  port = 0;
  tlsPort = 0;
  busPort = 0;
  hostname = '';
  nodeName = '';
  clientAddress = NO_CLIENT_ADDRESS;
  /** A replica's master, once it is known. */
  master: ClusterNode | undefined = undefined;
  readonly replicas = new Set<ClusterNode>();
  /** The node's own config epoch. For a replica, `epoch` gives its master's. */
  configEpoch = 0;
  /** Of a master: the last atomic slot import into its shard (last-import.ts). */
  lastImport = NO_IMPORT;
  /** Replication offset, and when the node last reported it. */
  offset = 0;
  offsetMs = 0;
  /** Slot bitmap in wire format: slot j is bit `j & 7` of byte `j >> 3`. */
  slots = new Uint8Array(SLOT_COUNT / 8);
  slotCount = 0;
  /** When the unanswered PING was sent; 0 if none is pending. */
  pingSentMs = 0;
  pongReceivedMs = 0;
  /** When any packet was last received from the node. */
  dataReceivedMs = 0;
  failedMs = 0;
  /**
   * Whether the node had slots when it was marked FAIL. If it gained them afterwards, it was alive
   * afterwards.
   */
  failedWithSlots = true;
  /**
   * The last vote that `myself` gave to a replica of this master, with the config epoch in that
   * request.
   */
  vote:
    | { readonly candidate: ClusterNode; readonly atMs: number; readonly epoch: number }
    | undefined = undefined;
  /** Since when this master has been orphaned (replica-migration.ts). */
  orphanedMs = 0;
  /** The outbound and inbound links. */
  link: BusLink | undefined = undefined;
  inbound: BusLink | undefined = undefined;
  /** The last outbound link on which a PONG with this node's ID arrived. */
  answeredLink: BusLink | undefined = undefined;
  /** Whether the last outbound link was dialed by host name, and when the name was last tried. */
  isDialedByName = false;
  nameDialedMs = 0;
  /** When its present address was last dialed. */
  dialedMs = 0;
  /**
   * Failure reports: the masters that see this node as PFAIL or FAIL, with the time of their last
   * report.
   */
  readonly reports = new Map<ClusterNode, number>();

  constructor(
    public id: string,
    /** Bits of NodeFlag. */
    public flags: number,
    readonly createdMs: number,
  ) {
    this.shardId = id;
  }

  /** Whether the node has any of the given NodeFlag bits. */
  is(flags: number): boolean {
    return (this.flags & flags) !== 0;
  }

  get isMaster(): boolean {
    return this.is(NodeFlag.Master);
  }

  /** A master with slots. Only those vote and count toward the quorum. */
  get isVoter(): boolean {
    return this.isMaster && this.slotCount > 0;
  }

  /** Neither PFAIL nor FAIL. */
  get isWorking(): boolean {
    return !this.is(NodeFlag.Pfail | NodeFlag.Fail);
  }

  /**
   * Whether the bus currently shows that this node, and no other process, is at its address: it has
   * answered on the outbound link, which is still open. Always false for `myself`.
   */
  get isAddressConfirmed(): boolean {
    const { link } = this;
    if (!this.isWorking || this.is(NodeFlag.NoAddress | NodeFlag.Handshake)) return false;
    return link?.isOpen === true && link === this.answeredLink;
  }

  /** The config epoch of the node's shard: its own for a master, its master's for a replica. */
  get epoch(): number {
    return this.isMaster || this.master === undefined ? this.configEpoch : this.master.configEpoch;
  }

  get workingReplicas(): number {
    let count = 0;
    for (const replica of this.replicas) if (replica.isWorking) count++;
    return count;
  }

  /**
   * How long a PING has been unanswered. Any packet restarts the count, because the PONG may be
   * late under load.
   */
  silentMs(nowMs: number): number {
    return this.pingSentMs === 0 ? 0 : nowMs - Math.max(this.pingSentMs, this.dataReceivedMs);
  }

  isInShardOf(other: ClusterNode): boolean {
    return this.shardId === other.shardId;
  }

  /** `id (name)`, for the server log. */
  toString(): string {
    return `${this.id} (${this.nodeName})`;
  }
}
