/**
 * The interfaces between the cluster state machine and its environment: outputs, facts about the
 * server, and settings. The server implements them with real sockets, clocks and files, and the
 * simulation with its own.
 */
import type { ClientAddress, Packet } from '../bus/packet.js';
import type { BusLink, ClusterNode } from './cluster-node.js';

/** Side effects of the state machine. They must be carried out immediately and in call order. */
export interface ClusterOutputs {
  /**
   * Starts connecting. The result is reported through `ClusterState.opened` or `closed`.
   * @param host the node's IP, or its announced host name
   */
  connect(node: ClusterNode, host: string): BusLink;
  /** Closes a link, without a call to `ClusterState.closed`. */
  disconnect(link: BusLink): void;
  send(link: BusLink, packet: Packet): void;
  /**
   * Saves nodes.conf.
   * @param isUrgent write and fsync now, because the next action (such as a vote) depends on it.
   *   Otherwise the file is written on the next tick, or before the reply to a CLUSTER command.
   * @returns false if the file cannot be written. The dependent action must then be skipped.
   */
  save(isUrgent: boolean): boolean;
  /**
   * Replicates from `master`, also after a change of its address. Undefined makes the server a
   * master.
   */
  follow(master: ClusterNode | undefined): void;
  /** This shard has lost these slots, and their keys must be deleted. */
  dropSlots(slots: readonly number[]): void;
  /** Flushes the data set. */
  dropAll(): void;
  /** Pauses writes for a manual failover. */
  pauseWrites(untilMs: number): void;
  resumeWrites(): void;
  /** Slot ownership or the cluster state may have changed. */
  changed(): void;
  log(level: 'debug' | 'verbose' | 'notice' | 'warning', text: string): void;
}

/** Which replication history a data set belongs to, and how far it has got. */
export interface DataPosition {
  /** The replication ID, and the ID that it continues. */
  readonly id: string;
  readonly previousId: string;
  readonly offset: number;
  /**
   * The config epoch of the master that the latest data came from, at that time. That may be this node.
   * For data from disk, it is the shard's epoch in nodes.conf, which is never lower.
   */
  readonly masterEpoch: number;
}

/** What the state machine reads from the server. */
export interface ServerFacts {
  /**
   * Replication offset: produced on a master, applied on a replica, and 0 while a full sync is
   * loading.
   */
  readonly offset: number;
  readonly data?: DataPosition;
  /** Whether the data set came from this shard's master, by a sync or from disk after a restart. */
  readonly hasMastersData: boolean;
  /**
   * Whether this replica has failed to apply a command from its master, and has not resynchronized
   * yet.
   */
  readonly isDiverged?: boolean;
  /** Whether the master has restarted without this replica's data, and waits to be replaced. */
  readonly isMasterYielding?: boolean;
  /** Whether this replica keeps data that its master has lost, and the master continues without it. */
  readonly isLeftBehind?: boolean;
  /** Whether no file gets this node's writes, although its AOF is on. */
  readonly lacksAof?: boolean;
  /** Whether writes from the master wait for a running script. A promotion must wait too. */
  readonly isHeldByScript?: boolean;
  /** Monotonic time of the last data on the replication link; undefined if there was none. */
  readonly masterSeenMs: number | undefined;
  hasKeys(): boolean;
  keysIn(slot: number): number;
  /** In [0, 1). */
  random(): number;
  /** 40 hexadecimal digits. */
  newId(): string;
  /** Converts monotonic time to Unix ms. Only packets and reports use Unix time. */
  unixMs(monotonicMs: number): number;
}

/** The cluster directives. Values are read on each use, so they may change at run time. */
export interface ClusterSettings {
  readonly nodeTimeoutMs: number;
  readonly manualFailoverTimeoutMs: number;
  readonly pingIntervalMs: number;
  readonly replicaPingPeriodMs: number;
  readonly validityFactor: number;
  readonly migrationBarrier: number;
  readonly allowsMigration: boolean;
  readonly needsFullCoverage: boolean;
  readonly neverFailsOver: boolean;
  readonly usesTls: boolean;
  /** The `cluster-announce-…` values. Ports default to the ones in use. */
  readonly announced: {
    /** If empty, peers use the address of this node's connections. */
    readonly ip: string;
    readonly port: number;
    readonly tlsPort: number;
    readonly busPort: number;
    readonly hostname: string;
    readonly nodeName: string;
    readonly clientAddress?: ClientAddress;
  };
}
