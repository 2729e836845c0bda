/**
 * The packet types of the cluster bus, in decoded form. codec.ts has the wire format.
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/
 */

/** Length of a node ID or shard ID. */
export const ID_LENGTH = 40;

const MAX_NAME_LENGTH = 255;

/**
 * Sanitizes a node name for the server log and for nodes.conf, where spaces and commas are
 * separators.
 */
export function printableName(name: string): string {
  return name.slice(0, MAX_NAME_LENGTH).replace(/[^\w./-]/g, '_');
}

/** Node flags, with their values on the wire (`CLUSTER_NODE_*` in Redis). */
export const NodeFlag = {
  Master: 1,
  Replica: 2,
  /** PFAIL: unreachable from this node. */
  Pfail: 4,
  /** FAIL: unreachable from a majority of masters. */
  Fail: 8,
  Myself: 16,
  /** The node's real ID is not known yet. */
  Handshake: 32,
  NoAddress: 64,
  /** Send the node MEET instead of PING. */
  Meet: 128,
  /** A master that is a valid target for replica migration. */
  MigrateTo: 256,
  /** A replica that never starts an automatic failover. */
  NoFailover: 512,
  /** The node supports ping extensions. */
  Extensions: 1024,
  /** Set by Valkey 8 and later, which accept a short PUBLISH header. respd never sets it. */
  LightPublish: 2048,
} as const;

/** Bits of `Header.messageFlags`. */
export const MessageFlag = {
  /** The master has paused its clients for a manual failover. */
  Paused: 1,
  /** respd only: the sender is a replica that has diverged from its master. */
  Diverged: 0x80,
  /** respd only: the sender has definitions to share (../definitions). */
  Definitions: 0x40,
  /** respd only, in a PONG: an election may be replacing a master that the poll is about. */
  VotePending: 0x20,
  /** Vote even though the master is not FAIL (Redis's FORCEACK, for manual failovers). */
  ForceVote: 2,
  /** The packet has extensions, or the sender supports them. */
  Extensions: 4,
} as const;

/** respd only: where a shard's last atomic slot import ends (../state/last-import.ts). */
export interface LastImport {
  /** The config epoch under which the slots were claimed. */
  readonly epoch: number;
  /** The first HISTORY_DIGITS of the target's replication ID at the time. */
  readonly history: string;
  /** A replica with that ID has all imported keys from this replication offset on. */
  readonly offset: number;
}

export const HISTORY_DIGITS = 14;
export const NO_IMPORT: LastImport = { epoch: 0, history: '0'.repeat(HISTORY_DIGITS), offset: 0 };

/** The header of every packet: the sender's description of itself. */
export interface Header {
  readonly sender: string;
  readonly currentEpoch: number;
  /** A replica sends its master's config epoch and slots. */
  readonly configEpoch: number;
  /** Slot j is bit `j & 7` of byte `j >> 3`. */
  readonly slots: Uint8Array;
  /** Replication offset. */
  readonly offset: number;
  /** The master's node ID, or empty if the sender is a master. */
  readonly master: string;
  /** The announced IP. If empty, the receiver uses the connection's remote address. */
  readonly ip: string;
  /**
   * Client ports, 0 if absent. `port` is the TLS port if the bus uses TLS, and `otherPort` the
   * plain one; otherwise the reverse.
   */
  readonly port: number;
  readonly otherPort: number;
  readonly busPort: number;
  /** Bits of NodeFlag. */
  readonly flags: number;
  /**
   * Whether the packet carries respd's marker, in reserved bytes that Redis zeroes and never reads.
   */
  readonly isRespd: boolean;
  /**
   * The last import of the sender's shard, or in an UPDATE of the node that it is about. Undefined
   * if the sender is not respd 0.10.0 or later.
   */
  readonly lastImport?: LastImport | undefined;
  readonly isClusterOk: boolean;
  /** Bits of MessageFlag. */
  readonly messageFlags: number;
}

/** The sender's view of a third node. */
export interface GossipEntry {
  readonly id: string;
  /** Unix time in seconds; 0 if no PING is pending. */
  readonly pingSent: number;
  readonly pongReceived: number;
  readonly ip: string;
  readonly port: number;
  readonly otherPort: number;
  readonly busPort: number;
  readonly flags: number;
}

/** Slots that are MIGRATING or IMPORTING between the sender and one other master. */
export interface OpenSlots {
  readonly partner: string;
  /** False if they are importing. */
  readonly isMigrating: boolean;
  readonly slots: readonly number[];
}

/**
 * Valkey's `cluster-announce-client-…` values: a node's address for clients, where it differs from
 * its address for other nodes. '' and 0 mean that it does not.
 */
export interface ClientAddress {
  readonly ipv4: string;
  readonly ipv6: string;
  readonly port: number;
  readonly tlsPort: number;
}

export const NO_CLIENT_ADDRESS: ClientAddress = { ipv4: '', ipv6: '', port: 0, tlsPort: 0 };

export interface Extensions {
  readonly clientAddress?: ClientAddress | undefined;
  /** Undefined if the sender announces none. */
  readonly hostname?: string | undefined;
  readonly nodeName?: string | undefined;
  readonly shardId?: string | undefined;
  /** respd only: see `ClusterView.secret`. */
  readonly secret?: string | undefined;
  /** Nodes removed by CLUSTER FORGET, with the remaining time of their ban. */
  readonly forgotten?: readonly { readonly id: string; readonly seconds: number }[];
  /**
   * respd only: all open slots of a master, sent to its replicas. Undefined if the extension is
   * absent.
   */
  readonly openSlots?: readonly OpenSlots[] | undefined;
}

interface Headed {
  readonly header: Header;
}

export interface PingPacket extends Headed {
  readonly type: 'ping' | 'pong' | 'meet';
  readonly gossip: readonly GossipEntry[];
  readonly extensions: Extensions;
}

/** Announces that the sender has marked `node` as FAIL. */
export interface FailPacket extends Headed {
  readonly type: 'fail';
  readonly node: string;
}

export interface PublishPacket extends Headed {
  readonly type: 'publish' | 'publishshard';
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
}

/** Packets without a body: FAILOVER_AUTH_REQUEST, FAILOVER_AUTH_ACK (a vote) and MFSTART. */
export interface PlainPacket extends Headed {
  readonly type: 'auth-req' | 'auth-ack' | 'mfstart';
}

/** Tells a node with a stale configuration about the slots and config epoch of `node`. */
export interface UpdatePacket extends Headed {
  readonly type: 'update';
  readonly node: string;
  readonly configEpoch: number;
  readonly slots: Uint8Array;
}

/** A message between Redis modules. respd ignores it. */
export interface ModulePacket extends Headed {
  readonly type: 'module';
}

export type Packet =
  PingPacket | FailPacket | PublishPacket | PlainPacket | UpdatePacket | ModulePacket;

export type PacketType = Packet['type'];

/** Indexed by the type number on the wire. The names are those of CLUSTER INFO. */
export const PACKET_TYPES: readonly PacketType[] = [
  'ping',
  'pong',
  'meet',
  'fail',
  'publish',
  'auth-req',
  'auth-ack',
  'update',
  'mfstart',
  'module',
  'publishshard',
];
