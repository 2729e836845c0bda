/** A node of a cluster, as this one sees it. */

import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import { NodeFlag } from '../bus/packet.js';

/** A connection with another node. Each of two nodes opens one. */
export interface BusLink {
  /** Whom it leads to; undefined while that is not known, as when somebody has just connected. */
  node: ClusterNode | undefined;
  readonly isInbound: boolean;
  /** By the monotonic clock. */
  readonly createdMs: number;
  /** Addresses of the two ends, '' while it is not connected. */
  readonly remoteIp: string;
  readonly localIp: string;
  /** Whether packets can be sent: an outbound link is connecting at first. */
  readonly isOpen: boolean;
}

/** All times are of the monotonic clock, in ms; 0: never. */
export class ClusterNode {
  /** Its own id stands in until it tells one; Redis 7.0 never does. */
  shardId: string;
  /** Whether its packets have respd's mark. */
  isRespd = false;
  ip = '';
  /** For clients; 0: there is none. */
  port = 0;
  tlsPort = 0;
  busPort = 0;
  hostname = '';
  nodeName = '';
  /** A replica's master, once it is known. */
  master: ClusterNode | undefined = undefined;
  readonly replicas = new Set<ClusterNode>();
  /** Its own; a replica's is its master's. */
  configEpoch = 0;
  /** Of the replication stream, and when it said so. */
  offset = 0;
  offsetMs = 0;
  /** Its slots, as the bus has them: slot j is bit `j & 7` of byte `j >> 3`. */
  slots = new Uint8Array(SLOT_COUNT / 8);
  slotCount = 0;
  /** When the PING that waits for a PONG was sent; 0: none waits. */
  pingSentMs = 0;
  pongReceivedMs = 0;
  /** Any data from it. */
  dataReceivedMs = 0;
  failedMs = 0;
  /** Whether it had slots then. If it got them later, it was alive later. */
  failedWithSlots = true;
  /** This node's last vote for one of its replicas, and its epoch at that time. */
  vote:
    | { readonly candidate: ClusterNode; readonly atMs: number; readonly epoch: number }
    | undefined = undefined;
  /** Since when it is a master without working replicas that used to have one. */
  orphanedMs = 0;
  /** The link to it, and the one that it has opened. */
  link: BusLink | undefined = undefined;
  inbound: BusLink | undefined = undefined;
  /** Whether the last link was begun to its host name, and when one was. */
  isDialedByName = false;
  nameDialedMs = 0;
  /** Masters that take it for failed, and when they last said so. */
  readonly reports = new Map<ClusterNode, number>();

  constructor(
    public id: string,
    /** Bits of NodeFlag. */
    public flags: number,
    readonly createdMs: number,
  ) {
    this.shardId = id;
  }

  /** @param flags some of NodeFlag @returns whether it has one of them */
  is(flags: number): boolean {
    return (this.flags & flags) !== 0;
  }

  get isMaster(): boolean {
    return this.is(NodeFlag.Master);
  }

  /** Whether it may vote, and counts for the quorum. */
  get isVoter(): boolean {
    return this.isMaster && this.slotCount > 0;
  }

  /** Whether it is thought to answer. */
  get isWorking(): boolean {
    return !this.is(NodeFlag.Pfail | NodeFlag.Fail);
  }

  /** The epoch under which its slots are served: a replica's is its master's. */
  get epoch(): number {
    return this.isMaster || this.master === undefined ? this.configEpoch : this.master.configEpoch;
  }

  get workingReplicas(): number {
    let count = 0;
    for (const replica of this.replicas) if (replica.isWorking) count++;
    return count;
  }

  /** For how long it has owed an answer. Any data prove that it lives: under load its PONG may be late. */
  silentMs(nowMs: number): number {
    return this.pingSentMs === 0 ? 0 : nowMs - Math.max(this.pingSentMs, this.dataReceivedMs);
  }

  isInShardOf(other: ClusterNode): boolean {
    return this.shardId === other.shardId;
  }

  /** `id (name)`, for logs. */
  toString(): string {
    return `${this.id} (${this.nodeName})`;
  }
}
