/**
 * The server as commands see it, with each component behind its own small interface. Commands
 * import only src/server/api, nothing else from src/server.
 */

import type { Keyspace } from '../../keyspace/keyspace.js';
import type { AclApi } from './acl.js';
import type { AppendOnlyApi } from './append-only.js';
import type { BackupApi } from './backup.js';
import type { BlockingApi } from './blocking.js';
import type { ClientApi, ClientRegistry } from './client.js';
import type { Clock } from './clock.js';
import type { ClusterApi } from './cluster/cluster.js';
import type { ClusterCompatibilityApi } from './cluster/compatibility.js';
import type { SlotRoutes } from './cluster/slot-routes.js';
import type { CommandTableApi } from './command-table.js';
import type { Config } from './config.js';
import type { EmulationApi } from './emulation.js';
import type { HotKeysApi } from './hot-keys.js';
import type { LatencyApi } from './latency.js';
import type { LoadingApi } from './loading.js';
import type { Log } from './log.js';
import type { LongReadsApi } from './long-reads.js';
import type { MigrationApi } from './migration.js';
import type { ModulesApi } from './module.js';
import type { MonitorsApi } from './monitors.js';
import type { PausesApi } from './pauses.js';
import type { DumpPayloadsApi, PersistenceApi } from './persistence.js';
import type { PropagationApi } from './propagation.js';
import type { PubsubApi } from './pubsub.js';
import type { ReplicationApi } from './replication/replication.js';
import type { ScriptingApi } from './scripting.js';
import type { SlowLogApi } from './slowlog.js';
import type { StreamReadersApi } from './stream-readers.js';
import type { TrackingApi } from './tracking.js';
import type { TrafficApi } from './traffic.js';
import type { TransactionsApi } from './transactions.js';

export type ServerMode = 'standalone' | 'cluster' | 'sentinel';

export interface ServerApi {
  readonly mode: ServerMode;
  readonly keyspace: Keyspace;
  readonly config: Config;
  readonly clients: ClientRegistry;
  readonly commands: CommandTableApi;
  /** Undefined without `emulate`. */
  readonly emulation: EmulationApi | undefined;
  readonly clock: Clock;
  /** Undefined without test controls. */
  readonly streamReaders: StreamReadersApi | undefined;
  readonly log: Log;
  readonly stats: ServerStats;
  readonly info: InfoApi;
  readonly lifecycle: Lifecycle;
  readonly debug: DebugSwitches;
  readonly memory: MemoryApi;
  readonly blocking: BlockingApi;
  readonly longReads: LongReadsApi;
  readonly modules: ModulesApi;
  readonly pauses: PausesApi;
  readonly transactions: TransactionsApi;
  readonly scripting: ScriptingApi;
  readonly tracking: TrackingApi;
  readonly slowLog: SlowLogApi;
  readonly traffic: TrafficApi;
  readonly latency: LatencyApi;
  readonly hotKeys: HotKeysApi;
  readonly clusterCompatibility: ClusterCompatibilityApi;
  readonly monitors: MonitorsApi;
  readonly pubsub: PubsubApi;
  readonly migration: MigrationApi;
  readonly persistence: PersistenceApi;
  readonly payloads: DumpPayloadsApi;
  readonly loading: LoadingApi;
  readonly propagation: PropagationApi;
  readonly replication: ReplicationApi;
  /** Undefined outside cluster mode. */
  readonly cluster: ClusterApi | undefined;
  readonly routes: SlotRoutes | undefined;
  readonly appendOnly: AppendOnlyApi;
  readonly backup: BackupApi;
  readonly acl: AclApi;
  /** A random number in [0, 1). */
  readonly random: () => number;
  /** Random bytes as hexadecimal digits. */
  randomHex(bytes: number): string;
}

/** The counters of INFO stats and other sections, which CONFIG RESETSTAT resets. */
export interface ServerStats {
  /** CONFIG RESETSTAT. */
  reset(): void;
  dirty(): number;
}

export interface InfoApi {
  /** Renders these INFO sections, or the default ones if none is given. */
  render(sections: readonly string[]): string;
}

export interface ShutdownOptions {
  save?: boolean;
  now: boolean;
  force: boolean;
  /** Refuses to stop a cluster master that has slots. */
  safe?: boolean;
  /** Makes a replica of this cluster master start a failover. */
  failover?: boolean;
}

export interface Lifecycle {
  /**
   * SHUTDOWN: stops the process (or library instance) without replying. If the shutdown fails, the
   * client gets an error reply later.
   */
  shutdown(options: ShutdownOptions, client: ClientApi): void;
  /** SHUTDOWN ABORT: cancels a pending shutdown. The client gets its reply slightly later. */
  abortShutdown(client: ClientApi): void;
}

/** What made a process crash. */
export type CrashCause =
  | { readonly kind: 'signal'; readonly signal: 'SIGSEGV' | 'SIGABRT' }
  | { readonly kind: 'exception'; readonly error: Error }
  | { readonly kind: 'panic'; readonly message: string }
  | { readonly kind: 'assertion'; readonly expression: string }
  | { readonly kind: 'out of memory'; readonly bytes: number };

/** The switches and actions of DEBUG. */
export interface DebugSwitches {
  activeExpire: boolean;
  /** Whether the cron is stopped (DEBUG PAUSE-CRON). */
  cronPaused: boolean;
  /** Blocks the event loop. */
  sleep(ms: number): void;
  /** Writes a bug report to the server log and ends the process, like a real crash. */
  crash(cause: CrashCause): void;
}

/** The allocator name in INFO and reports. */
export const ALLOCATOR = 'arena';

export interface MemoryApi {
  /** Bytes in use, as INFO's used_memory. */
  used(): number;
  /** The memory of the machine or container, less `used`. */
  free(): number;
  resident(): number;
  /** Bytes in use right after startup. */
  startup(): number;
  /** Bytes of client buffers. */
  clients(): number;
  /** A consistent breakdown of memory usage. */
  report(): MemoryReport;
  /** MEMORY PURGE: releases the unused memory that can be released immediately. */
  purge(): void;
}

export interface MemoryReport {
  readonly usedBytes: number;
  readonly peakBytes: number;
  /** The time of the peak, Unix ms. */
  readonly peakMs: number;
  readonly peakPercent: number;
  readonly startupBytes: number;
  readonly residentBytes: number;
  readonly clientBytes: number;
  /** The size of the AOF buffer. */
  /** The part of `clientBytes` that waits for a synchronous group. */
  readonly heldBytes: number;
  readonly aofBufferBytes: number;
  /**
   * The replication backlog up to `repl-backlog-size`. `replicaBytes` is the excess held for slow
   * replicas.
   */
  readonly backlogBytes: number;
  readonly replicaBytes: number;
  /** The number of cached scripts. */
  readonly scripts: number;
  /** The memory of cached scripts. */
  readonly scriptBytes: number;
  readonly functionBytes: number;
  /** The non-empty databases. */
  readonly databases: readonly DatabaseMemory[];
  /** The bucket tables of all databases, and those of them that a rehash is replacing. */
  readonly buckets: {
    readonly bytes: number;
    readonly oldBytes: number;
    readonly oldTables: number;
  };
  readonly keys: number;
  /** Everything except the dataset: startup memory, clients, scripts, hash tables. */
  readonly overheadBytes: number;
  readonly datasetBytes: number;
  /** The dataset's share of the memory added since startup. */
  readonly datasetPercent: number;
  readonly bytesPerKey: number;
  /** The allocated bytes. `activeBytes` also includes the allocator's free blocks. */
  readonly allocatedBytes: number;
  readonly activeBytes: number;
}

export interface DatabaseMemory {
  readonly index: number;
  readonly keys: number;
  readonly mainTableBytes: number;
  readonly expiresBytes: number;
}
