/**
 * The view of the server that INFO's sections read. Each section is a function from this context to
 * lines. Fields about something absent (replicas, files, scripts) report zero or none.
 */

import type { Defragmenter } from '../../keyspace/defrag/defragmenter.js';
import type { ExpireCycle } from '../../keyspace/expire-cycle.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { AppendOnly } from '../../persistence/aof/append-only.js';
import type { DiskCopies } from '../../persistence/own-copies.js';
import type { RdbSaves } from '../../persistence/rdb/saves.js';
import type { Snapshots } from '../../persistence/snapshots.js';
import type { Replication } from '../../replication/replication.js';
import type { Sentinel } from '../../sentinel/sentinel.js';
import type { Acl } from '../../server/acl/acl.js';
import type { ClientRegistry } from '../../server/api/client.js';
import type { Clock } from '../../server/api/clock.js';
import type { ClusterReports } from '../../server/api/cluster/cluster.js';
import type { ClusterCompatibilityApi } from '../../server/api/cluster/compatibility.js';
import type { CommandTableApi } from '../../server/api/command-table.js';
import type { Config } from '../../server/api/config.js';
import type { HotKeysApi } from '../../server/api/hot-keys.js';
import type { MigrationApi } from '../../server/api/migration.js';
import type { ModulesApi } from '../../server/api/module.js';
import type { PausesApi } from '../../server/api/pauses.js';
import type { PubsubApi } from '../../server/api/pubsub.js';
import type { MemoryApi, ServerMode } from '../../server/api/server.js';
import type { TrackingCounts } from '../../server/api/tracking.js';
import type { ClientTotals } from '../../server/clients/client-totals.js';
import type { Compression } from '../../server/memory/compression.js';
import type { MemoryLimit } from '../../server/memory/memory-limit.js';
import type { ListenerFacts } from '../../server/network/listeners.js';
import type { CertificateExpiries } from '../../server/network/tls/certificate-expiry.js';
import type { Stats } from '../../server/stats.js';
import type { ClientPeaks } from './client-peaks.js';

export interface InfoContext {
  readonly blocking: AwaitedKeys;
  readonly acl: Pick<Acl, 'user'>;
  readonly clients: ClientRegistry & { readonly totals: ClientTotals };
  readonly clientPeaks: ClientPeaks;
  readonly clock: Clock;
  readonly cluster: ClusterReports | undefined;
  readonly commands: CommandTableApi;
  /** The modules that MODULE LIST reports. */
  readonly moduleNames: CommandTableApi['modules'];
  readonly config: Config;
  readonly copies: DiskCopies;
  readonly hotKeys: HotKeysApi;
  readonly clusterCompatibility: ClusterCompatibilityApi;
  readonly keyspace: Keyspace;
  readonly loading: LoadProgress;
  readonly migration: MigrationApi;
  readonly snapshots: Snapshots;
  readonly rdbSaves: RdbSaves;
  readonly appendOnly: AppendOnly;
  readonly memory: MemoryApi;
  readonly modules: ModulesApi;
  readonly pubsub: Pick<PubsubApi, 'topics'> & { readonly clientCount: number };
  readonly replication: Replication;
  readonly mode: ServerMode;
  readonly sentinel: Sentinel | undefined;
  readonly tracking: TrackingCounts;
  readonly watches: { readonly clientCount: number; readonly keyCount: number };
  isBackingUp(): boolean;
  keepFailures(): number;
  scripting(): ScriptCounts;
  readonly stats: Stats;
  readonly expireCycle: ExpireCycle;
  readonly memoryLimit: MemoryLimit;
  readonly pauses: PausesApi;
  readonly heap: { readonly writeRefusal: string | undefined };
  compression(): Compression | undefined;
  readonly defragmenter: Defragmenter;
  readonly identity: ServerIdentity;
  /** The addresses that the server listens on now. */
  listeners(): readonly ListenerFacts[];
  /** Undefined without TLS. */
  certificates(): CertificateExpiries | undefined;
  /** When a pending shutdown times out, by the monotonic clock; undefined if none is pending. */
  shutdownAtMs(): number | undefined;
}

/** The progress of the current load, and the results of the last one. */
export interface LoadProgress {
  readonly isActive: boolean;
  /** Whether clients are served from the old data meanwhile (async loading). */
  readonly isAsync: boolean;
  /** The start of the load, in Unix ms. */
  readonly startedMs: number;
  /** Its duration so far, in whole seconds. */
  readonly seconds: number;
  /** 0 if unknown. */
  readonly totalBytes: number;
  readonly bytesRead: number;
  /** `used_memory` of the server that saved the data; 0 if unknown. */
  readonly usedMemory: number;
  readonly keysLoaded: number;
  readonly keysExpired: number;
}

/** Scripts and functions; memory in bytes. */
export interface ScriptCounts {
  readonly cachedScripts: number;
  readonly cachedScriptBytes: number;
  readonly evictedScripts: number;
  readonly recompiledScripts: number;
  readonly functions: number;
  readonly libraries: number;
  readonly functionBytes: number;
  /** The memory of the Lua VM for EVAL, and of that for functions. */
  readonly scriptVmBytes: number;
  readonly functionVmBytes: number;
}

/** The keys that clients are blocked on. */
export interface AwaitedKeys {
  readonly keyCount: number;
  /** The number of keys whose deletion also unblocks a client. */
  readonly onDeletionKeyCount: number;
}

/** The facts that stay the same while a server runs. */
export interface ServerIdentity {
  /** By the monotonic clock. */
  readonly startedMs: number;
  /** 40 hexadecimal digits, new at every start. */
  readonly runId: string;
  /** The path of the program; empty for an embedded server. */
  readonly executable: string;
  /** An absolute path; empty if there is no file. */
  readonly configFile: string;
  /** The process supervisor: `no`, `systemd`, `upstart` or `unknown`. */
  readonly supervised: string;
}

export interface InfoLines {
  /** Adds one `name:value` line. @param format is called only if the value has changed */
  add<Value extends string | number>(
    name: string,
    value: Value,
    format?: (value: Value) => string,
  ): void;
}

/** The most characters of a message in INFO, which may contain a key. */
const TEXT_MAX = 1000;

/** A message as the value of a line. Clients parse a value with `=` as a list of fields. */
export function asInfoText(message: string): string {
  return message.slice(0, TEXT_MAX).replace(/[\r\n=]/g, ' ');
}

export interface InfoSection {
  /** As in INFO's arguments. */
  readonly name: string;
  /** Its heading; by default the capitalized name. */
  readonly title?: string;
  /** Other names that INFO accepts for it. */
  readonly aliases?: readonly string[];
  /** `asked`: only when named; `all`: with ALL and EVERYTHING too; `default`: always. */
  readonly shown: 'default' | 'all' | 'asked';
  /** If this returns false, the section is shown only when named. */
  applies?(context: InfoContext): boolean;
  write(out: InfoLines, context: InfoContext): void;
}
