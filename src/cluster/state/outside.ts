/**
 * What surrounds the state of a cluster: links that it sends over, decisions that others carry out, and facts
 * that it asks for. The state itself has no sockets, clock, disk or randomness: a simulation hands in its own.
 */
import type { Packet } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';

/** What the state asks of the world, to be done in this order and at once. */
export interface ClusterOutputs {
  /**
   * Begins to connect; `ClusterState.opened` or `closed` tells what comes of it.
   * @param host the node's address, or the name that it has announced
   */
  connect(node: ClusterNode, host: string): BusLink;
  /** Ends a link. `ClusterState.closed` is not called for it. */
  disconnect(link: BusLink): void;
  send(link: BusLink, packet: Packet): void;
  /**
   * Writes the file of nodes: at once and onto the disk if what follows depends on it (a vote), else with the next
   * tick, or before an admin is answered.
   * @returns false: it can't be written, and what depends on it must not happen
   */
  save(isUrgent: boolean): boolean;
  /** The server becomes a replica of a node, or follows it to a new address; undefined: a master. */
  follow(master: ClusterNode | undefined): void;
  /** Slots of this node, or of its master, are another's now: their keys have to go. */
  dropSlots(slots: readonly number[]): void;
  /** All data go. */
  dropAll(): void;
  /** Has all that writes wait, for a replica that takes over by hand. */
  pauseWrites(untilMs: number): void;
  resumeWrites(): void;
  /** Whose slots are whose has changed, or whether the cluster is up. */
  changed(): void;
  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void;
}

/** What the state asks of the server around it. */
export interface ServerFacts {
  /** Of the replication stream: sent as a master, applied as a replica; 0 while it loads a master's data. */
  readonly offset: number;
  /** Whether its data are of its master's history, as after a synchronization or a restart. */
  readonly hasMastersData: boolean;
  /** Whether it has failed to apply a command of its master, and has not resynchronized yet. */
  readonly isDiverged?: boolean;
  /** When something came last from its master, by the monotonic clock; undefined: never. */
  readonly masterSeenMs: number | undefined;
  hasKeys(): boolean;
  keysIn(slot: number): number;
  /** In [0, 1). */
  random(): number;
  /** 40 hexadecimal digits. */
  newId(): string;
  /** Unix ms at a time of the monotonic clock, for packets and texts: everything else goes by the latter. */
  unixMs(monotonicMs: number): number;
}

/** Directives that the state follows; asked anew each time. */
export interface ClusterSettings {
  readonly nodeTimeoutMs: number;
  readonly pingIntervalMs: number;
  readonly replicaPingPeriodMs: number;
  readonly validityFactor: number;
  readonly migrationBarrier: number;
  readonly allowsMigration: boolean;
  readonly needsFullCoverage: boolean;
  readonly neverFailsOver: boolean;
  readonly usesTls: boolean;
  /** What this node tells of itself; ports are those in use where none are announced. */
  readonly announced: {
    /** Empty: the address of its connections. */
    readonly ip: string;
    readonly port: number;
    readonly tlsPort: number;
    readonly busPort: number;
    readonly hostname: string;
    readonly nodeName: string;
  };
}
