/**
 * The cluster interface for commands. Methods that change state are named after their CLUSTER
 * subcommands.
 */
import type { ClientApi } from '../client.js';
import type { DefinitionsApi } from './definitions.js';
import type { FanOutApi } from './fan-out.js';
import type { SlotMovesApi, SlotRange } from './slot-moves.js';

/** The default offset of the cluster bus port from the client port. */
export const BUS_PORT_OFFSET = 10_000;

/** The address of a node. */
export interface NodeAddress {
  readonly id: string;
  /** The endpoint announced to clients; undefined if they should use the host they connected to. */
  readonly endpoint: string | undefined;
  readonly ip: string;
  /** Empty if there is none. */
  readonly hostname: string;
}

/** A contiguous slot range and the nodes that serve it. */
export interface ServedRange extends SlotRange {
  /** The master comes first. Ports are TLS or plain TCP, matching the client's connection. */
  readonly nodes: readonly (NodeAddress & { readonly port: number })[];
}

/** A master and its replicas. */
export interface Shard {
  readonly slots: readonly SlotRange[];
  readonly nodes: readonly ShardNode[];
}

export interface ShardNode extends NodeAddress {
  /** 0 if there is none. */
  readonly port: number;
  readonly tlsPort: number;
  readonly role: 'master' | 'replica';
  readonly offset: number;
  readonly health: 'online' | 'loading' | 'fail';
}

/** A cluster bus link to another node. */
export interface LinkFacts {
  readonly isInbound: boolean;
  readonly nodeId: string;
  readonly createdUnixMs: number;
  /** The size of the send buffer. */
  readonly queuedBytes: number;
}

/** The figures of CLUSTER INFO. */
export interface ClusterSummary {
  readonly isUp: boolean;
  readonly slotsAssigned: number;
  /** The assigned slots by the state of their owner: OK, PFAIL, FAIL. */
  readonly slotsOk: number;
  readonly slotsPfail: number;
  readonly slotsFail: number;
  readonly knownNodes: number;
  /** The number of masters that serve slots. */
  readonly size: number;
  readonly currentEpoch: number;
  readonly myEpoch: number;
  /** Message counts by type, named as in CLUSTER INFO. */
  readonly sent: Readonly<Record<string, number>>;
  readonly received: Readonly<Record<string, number>>;
  /** The number of links closed for exceeding the send buffer limit. */
  readonly linksOverLimit: number;
}

/** Methods that take a node ID throw a ReplyError if the node is unknown. */
export interface ClusterReports {
  readonly myId: string;
  readonly myShardId: string;
  /** The memory held by cluster bus links. */
  readonly linkBytes: number;
  readonly linkCount: number;

  summary(): ClusterSummary;
  /** The output of CLUSTER NODES. */
  nodes(client: ClientApi): string;
  /** The CLUSTER NODES lines of a master's replicas. */
  replicas(id: string, client: ClientApi): readonly string[];
  slots(client: ClientApi): readonly ServedRange[];
  shards(client: ClientApi): readonly Shard[];
  links(): readonly LinkFacts[];
  countFailureReports(id: string): number;
  hasOwner(slot: number): boolean;
  /** Whether this node owns the slot, or is importing it key by key. */
  serves(slot: number): boolean;
}

export type SetslotAction = 'IMPORTING' | 'MIGRATING' | 'NODE' | 'STABLE';

/** Methods throw a ReplyError if the operation is not possible. */
export interface ClusterAdmin {
  meet(ip: string, port: number, busPort: number): void;
  forget(id: string): void;
  replicate(id: string): void;
  /** CLUSTER REPLICATE NO ONE. */
  detach(): void;
  failover(how: 'plain' | 'force' | 'takeover'): void;
  reset(isHard: boolean): void;

  /** Adds all of these slots or none. */
  addSlots(slots: readonly number[]): void;
  deleteSlots(slots: readonly number[]): void;
  flushSlots(): void;
  /** CLUSTER SETSLOT MIGRATING. The next three methods are IMPORTING, STABLE and NODE. */
  migrate(slot: number, id: string): void;
  import(slot: number, id: string): void;
  stabilize(slot: number): void;
  assign(slot: number, id: string): void;
  /** Applies a CLUSTER SETSLOT that this replica's master has propagated. Never throws. */
  mirrorSetslot(slot: number, action: SetslotAction, id: string): void;

  /** @returns whether this node's config epoch changed */
  bumpEpoch(): boolean;
  setConfigEpoch(epoch: number): void;
}

export type LinkDirection = 'to' | 'from' | 'all';

export interface ClusterApi {
  readonly reports: ClusterReports;
  readonly moves: SlotMovesApi;
  readonly fanOut: FanOutApi;
  /** Loaded on first use. */
  readonly definitions: DefinitionsApi;
  /** Runs the rest of a command that gives this node slots, once it has the other masters' definitions. */
  beforeTakingSlots(run: () => void): void;
  /** CLUSTER RESET. */
  reset(isHard: boolean): void;
  /** Applies changes, then saves and broadcasts the configuration. */
  change(run: (admin: ClusterAdmin) => void): void;
  /** Like `change`, for CLUSTER SETSLOT. It has saved the change when it returns. */
  changeSlot(run: (admin: ClusterAdmin) => void): void;
  /** @throws ReplyError */
  saveConfig(): void;
  /** Describes the cluster's problems and how to fix them, in sentences. */
  explain(): readonly string[];
  /** The same problems, for programs. */
  problems(): readonly ClusterProblem[];
  /** Forwards a Pub/Sub message over the bus: to all nodes, or only to this shard. */
  publish(channel: Uint8Array, message: Uint8Array, kind: 'channel' | 'shard'): void;
  /** For tests: the CRC16 of the internal secret. */
  readonly secretChecksum: number;
  /** For tests: drops the bus packets with this type number. */
  dropPackets(type: number): void;
  /** For tests: closes the links to a node. @throws ReplyError */
  killLinks(id: string, direction: LinkDirection): void;
}

/** These names are part of the reply of CLUSTER EXPLAIN PROBLEMS. */
export type ClusterProblemKind =
  | 'claim-dropped'
  | 'claims-conflict'
  | 'config-unwritable'
  | 'import-missed'
  | 'keys-unreachable'
  | 'no-quorum'
  | 'no-replica'
  | 'node-down'
  | 'node-suspected'
  | 'replica-diverged'
  | 'slots-disputed'
  | 'slots-open'
  | 'slots-uncovered'
  | 'states-differ';

export interface ClusterProblem {
  readonly kind: ClusterProblemKind;
  readonly description: string;
  /** May be empty. */
  readonly cure: string;
}
