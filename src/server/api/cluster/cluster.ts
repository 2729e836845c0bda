/** The cluster that this server is a node of, as commands see it. Changes are named like the commands that ask. */
import type { ClientApi } from '../client.js';
import type { SlotMovesApi, SlotRange } from './slot-moves.js';

/** The bus has a port of its own, by default so much above that of clients. */
export const BUS_PORT_OFFSET = 10_000;

/** Where a node is found. */
export interface NodeAddress {
  readonly id: string;
  /** How it is to be named to clients; undefined: they are to use the host that they have asked. */
  readonly endpoint: string | undefined;
  readonly ip: string;
  /** Empty: there is none. */
  readonly hostname: string;
}

/** Slots that follow each other, with who serves them. */
export interface ServedRange extends SlotRange {
  /** The master first. Ports are of the kind that the client uses. */
  readonly nodes: readonly (NodeAddress & { readonly port: number })[];
}

/** A master and its replicas. */
export interface Shard {
  readonly slots: readonly SlotRange[];
  readonly nodes: readonly ShardNode[];
}

export interface ShardNode extends NodeAddress {
  /** 0: there is none. */
  readonly port: number;
  readonly tlsPort: number;
  readonly role: 'master' | 'replica';
  readonly offset: number;
  readonly health: 'online' | 'loading' | 'fail';
}

/** A connection with another node. */
export interface LinkFacts {
  readonly isInbound: boolean;
  readonly nodeId: string;
  readonly createdUnixMs: number;
  /** That wait to be sent. */
  readonly queuedBytes: number;
}

/** How the cluster is, in numbers. */
export interface ClusterSummary {
  readonly isUp: boolean;
  readonly slotsAssigned: number;
  /** Of these: whose owner answers, may have failed, has failed. */
  readonly slotsOk: number;
  readonly slotsPfail: number;
  readonly slotsFail: number;
  readonly knownNodes: number;
  /** Masters that have slots. */
  readonly size: number;
  readonly currentEpoch: number;
  readonly myEpoch: number;
  /** Packets by type, with the names that CLUSTER INFO has for them. */
  readonly sent: Readonly<Record<string, number>>;
  readonly received: Readonly<Record<string, number>>;
  /** Connections that were ended since too much waited to be sent. */
  readonly linksOverLimit: number;
}

/** Functions that ask for a node by its id throw a ReplyError if there is none such. */
export interface ClusterReports {
  readonly myId: string;
  readonly myShardId: string;
  /** Bytes that connections with other nodes hold, and how many connections there are. */
  readonly linkBytes: number;
  readonly linkCount: number;

  summary(): ClusterSummary;
  /** A line for each node, as CLUSTER NODES has them. */
  nodes(client: ClientApi): string;
  /** Such lines for the replicas of a master. */
  replicas(id: string, client: ClientApi): readonly string[];
  slots(client: ClientApi): readonly ServedRange[];
  shards(client: ClientApi): readonly Shard[];
  links(): readonly LinkFacts[];
  countFailureReports(id: string): number;
  hasOwner(slot: number): boolean;
}

/** What can't be done throws a ReplyError. */
export interface ClusterAdmin {
  meet(ip: string, port: number, busPort: number): void;
  forget(id: string): void;
  replicate(id: string): void;
  failover(how: 'plain' | 'force' | 'takeover'): void;
  reset(isHard: boolean): void;

  /** All of these slots, or none. */
  addSlots(slots: readonly number[]): void;
  deleteSlots(slots: readonly number[]): void;
  flushSlots(): void;
  /** SETSLOT: the slot is about to go to a node, or to come from it; is not on its way; is a node's. */
  migrate(slot: number, id: string): void;
  import(slot: number, id: string): void;
  stabilize(slot: number): void;
  assign(slot: number, id: string): void;

  /** @returns whether this node has another epoch than before */
  bumpEpoch(): boolean;
  setConfigEpoch(epoch: number): void;
}

export type LinkDirection = 'to' | 'from' | 'all';

export interface ClusterApi {
  readonly reports: ClusterReports;
  readonly moves: SlotMovesApi;
  /** Makes changes, and has them saved and told. */
  change(run: (admin: ClusterAdmin) => void): void;
  /** @throws ReplyError */
  saveConfig(): void;
  /** What is wrong and what to do, in sentences. */
  explain(): readonly string[];
  /** Sends a message to the other nodes: to all, or to those of this shard. */
  publish(channel: Uint8Array, message: Uint8Array, kind: 'channel' | 'shard'): void;
  /** For tests: packets of the type with this number are lost. */
  dropPackets(type: number): void;
  /** For tests: connections with a node end. @throws ReplyError */
  killLinks(id: string, direction: LinkDirection): void;
}
