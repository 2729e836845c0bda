/**
 * What nodes of a cluster say to each other: one type for each kind of packet. codec.ts has them as bytes.
 *
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/
 */

/** Characters of a node's or a shard's id. */
export const ID_LENGTH = 40;

const MAX_NAME_LENGTH = 255;

/** A node's name as it can stand in a log and in the file of nodes, where blanks and commas part fields. */
export function printableName(name: string): string {
  return name.slice(0, MAX_NAME_LENGTH).replace(/[^\w./-]/g, '_');
}

/** What a node is, and is thought of: bits as the bus has them. */
export const NodeFlag = {
  Master: 1,
  Replica: 2,
  /** It does not answer: this is what one node thinks. */
  Pfail: 4,
  /** … and this what most masters think. */
  Fail: 8,
  Myself: 16,
  /** It has not said yet who it is. */
  Handshake: 32,
  NoAddress: 64,
  /** The next packet to it is a MEET. */
  Meet: 128,
  /** A master that replicas of others may move to. */
  MigrateTo: 256,
  /** A replica that does not take over by itself. */
  NoFailover: 512,
  /** It reads extensions. */
  Extensions: 1024,
} as const;

/** Bits of `Header.messageFlags`. */
export const MessageFlag = {
  /** The master has paused its clients: a replica is taking over by hand. */
  Paused: 1,
  /** respd only: the sender is a replica that has diverged from its master. */
  Diverged: 0x80,
  /** A vote is asked for though the master is up. */
  ForceVote: 2,
  /** Extensions follow, or the sender could read them. */
  Extensions: 4,
} as const;

/** What each packet begins with: the sender as it sees itself. */
export interface Header {
  readonly sender: string;
  readonly currentEpoch: number;
  /** A replica sends its master's, of this and of the slots. */
  readonly configEpoch: number;
  /** Slot j is bit `j & 7` of byte `j >> 3`. */
  readonly slots: Uint8Array;
  /** Of the replication stream. */
  readonly offset: number;
  /** Empty: it is a master. */
  readonly master: string;
  /** Empty: the address that its connection comes from. */
  readonly ip: string;
  /** For clients, of the bus's own kind (TLS or not), and of the other; 0: there is none. */
  readonly port: number;
  readonly otherPort: number;
  readonly busPort: number;
  /** Bits of NodeFlag. */
  readonly flags: number;
  /** Whether it has respd's mark, in bytes that Redis leaves empty and never reads. */
  readonly isRespd: boolean;
  readonly isClusterOk: boolean;
  /** Bits of MessageFlag. */
  readonly messageFlags: number;
}

/** What the sender thinks of another node. */
export interface GossipEntry {
  readonly id: string;
  /** Unix seconds; 0: none is pending. */
  readonly pingSent: number;
  readonly pongReceived: number;
  readonly ip: string;
  readonly port: number;
  readonly otherPort: number;
  readonly busPort: number;
  readonly flags: number;
}

/** Slots on their way between the sender and one other master. */
export interface OpenSlots {
  readonly partner: string;
  /** False: they are importing. */
  readonly isMigrating: boolean;
  readonly slots: readonly number[];
}

export interface Extensions {
  /** Undefined: there is none. */
  readonly hostname?: string | undefined;
  readonly nodeName?: string | undefined;
  readonly shardId?: string | undefined;
  /** Nodes that are to stay away, for so many seconds. */
  readonly forgotten?: readonly { readonly id: string; readonly seconds: number }[];
  /** respd's own, from a master to its replicas: all that are open. Undefined: it doesn't say. */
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

/** The sender has found that a node has failed. */
export interface FailPacket extends Headed {
  readonly type: 'fail';
  readonly node: string;
}

export interface PublishPacket extends Headed {
  readonly type: 'publish' | 'publishshard';
  readonly channel: Uint8Array;
  readonly message: Uint8Array;
}

/** Asks for a vote, gives one, or asks the master to pause its clients. */
export interface PlainPacket extends Headed {
  readonly type: 'auth-req' | 'auth-ack' | 'mfstart';
}

/** Whose slots are whose, for who does not know yet. */
export interface UpdatePacket extends Headed {
  readonly type: 'update';
  readonly node: string;
  readonly configEpoch: number;
  readonly slots: Uint8Array;
}

/** From a module of Redis to its like. */
export interface ModulePacket extends Headed {
  readonly type: 'module';
}

export type Packet =
  | PingPacket
  | FailPacket
  | PublishPacket
  | PlainPacket
  | UpdatePacket
  | ModulePacket;

export type PacketType = Packet['type'];

/** By their number on the bus, with the names that CLUSTER INFO has for them. */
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
