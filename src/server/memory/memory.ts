/**
 * Memory accounting for INFO memory and MEMORY STATS: current usage, peak and breakdown.
 *
 * `used` is the memory of data, tables and client buffers, as counted by their owners. The arenas
 * count their blocks exactly, and objects on V8's heap are charged a measured size. The memory of
 * Node.js itself is excluded, so that `maxmemory` limits the data as it does in Redis; it shows
 * only in the resident size.
 */

import { BUCKET_BYTES } from '../../datastructs/dict.js';
import { release } from '../../datastructs/memory/release.js';
import { clearScratch } from '../../datastructs/memory/scratch.js';
import { atOnce } from '../../datastructs/work.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { DatabaseMemory, MemoryApi, MemoryReport } from '../api/server.js';
import type { ClientTotals } from '../clients/client-totals.js';
import { machineMemory } from '../config/machine-memory.js';
import { recent } from '../recent.js';

/** Limits recounting: the buffers of at most this many clients are summed per millisecond. */
const CLIENTS_PER_MS = 100;

/** The server's memory other than data and clients, in bytes. */
export interface MemoryOverheads {
  /** How many scripts are cached. */
  scripts(): number;
  /** The source and compiled code of cached scripts. `functionBytes` is the same for libraries. */
  scriptBytes(): number;
  functionBytes(): number;
  /** Channels, patterns, ACL users, and the state of compression, adaptive eviction and the hit ratio estimate. */
  tableBytes(): number;
  /** The size of the AOF buffer. */
  aofBufferBytes(): number;
  /**
   * The replication backlog, and the part of it beyond `repl-backlog-size` that is held for
   * replicas.
   */
  readonly backlog: { readonly memoryBytes: number; readonly excessBytes: number };
}

export interface CountedClients {
  readonly count: number;
  readonly totals: ClientTotals;
}

export class MemoryTracker implements MemoryApi {
  private peakBytes = 0;
  private peakMs = 0;
  /**
   * The last computed total of the memory outside the meter (clients, scripts, tables, backlog).
   */
  private sampledBytes = 0;
  private sampledAtMs = 0;
  /** Read on first use. */
  private usableBytes = 0;
  private residentBytes = 0;
  private readonly recentResident = recent(() => this.resident());
  private readonly startupBytes: number;

  constructor(
    private readonly keyspace: Keyspace,
    private readonly registry: CountedClients,
    private readonly overheads: MemoryOverheads,
    private readonly now: () => number,
  ) {
    this.startupBytes = this.used();
  }

  used(clientBytes = this.clients()): number {
    const { backlog, functionBytes, aofBufferBytes, scriptBytes, tableBytes } = this.overheads;
    const others =
      scriptBytes() + functionBytes() + tableBytes() + aofBufferBytes() + backlog.memoryBytes;
    return this.keyspace.meter.usedBytes + clientBytes + others;
  }

  /**
   * The last computed total of client buffers and scripts, which eviction adds to the meter. The
   * AOF buffer, the output of slow replicas and the output that waits for a synchronous group are
   * excluded, because evicting would make them grow.
   */
  recentClientBytes(): number {
    return this.sampledBytes;
  }

  /**
   * Recounts client buffers and scripts, unless that was done very recently.
   * @param now in ms
   * @param minPauseMs the shortest time between recounts; it is longer with many clients
   */
  refresh(now: number, minPauseMs = 1): void {
    const pauseMs = Math.max(minPauseMs, this.registry.count / CLIENTS_PER_MS);
    if (Math.abs(now - this.sampledAtMs) < pauseMs) return;
    this.sampledAtMs = now;
    this.sampledBytes = this.bytesToSample(this.clients());
  }

  /** An approximation of `used` that is cheap enough for every command. @param now in ms */
  recentUsed(now: number): number {
    this.refresh(now);
    return this.keyspace.meter.usedBytes + this.sampledBytes;
  }

  /** Recounts and updates the peak. Called by the cron. */
  sample(clientBytes = this.clients()): void {
    this.sampledBytes = this.bytesToSample(clientBytes);
    const { backlog, aofBufferBytes } = this.overheads;
    const waiting = aofBufferBytes() + backlog.excessBytes + this.registry.totals.heldBytes;
    const used = this.keyspace.meter.usedBytes + this.sampledBytes + waiting;
    if (used <= this.peakBytes) return;
    this.peakBytes = used;
    this.peakMs = this.now();
  }

  free(): number {
    this.usableBytes ||= machineMemory().usableBytes;
    return this.usableBytes - this.used(this.registry.totals.recent().memoryBytes);
  }

  /**
   * The RSS. Reading it needs a file descriptor; if that fails, the last known value is returned.
   */
  resident(): number {
    try {
      this.residentBytes = process.memoryUsage.rss();
    } catch {
      // No descriptor is free.
    }
    return this.residentBytes;
  }

  startup(): number {
    return this.startupBytes;
  }

  clients(): number {
    return this.registry.totals.recount().memoryBytes;
  }

  /**
   * Releases unused segments and tables, and runs the garbage collector if `--expose-gc` allows.
   */
  purge(): void {
    atOnce(this.keyspace.freeDeleted());
    this.keyspace.pool.setLimit(0, release);
    for (const db of this.keyspace.databases) while (db.trim());
    clearScratch();
    (globalThis as { gc?: () => void }).gc?.();
  }

  report(): MemoryReport {
    const { startupBytes } = this;
    const clientBytes = this.registry.totals.recent().memoryBytes;
    const usedBytes = this.used(clientBytes);
    const databases = this.databases();
    const { backlog, functionBytes, aofBufferBytes, scriptBytes } = this.overheads;
    const waiting = aofBufferBytes();
    const replicaBytes = backlog.excessBytes;
    const backlogBytes = backlog.memoryBytes - replicaBytes;
    const scripts = scriptBytes();
    const functions = functionBytes();
    let overheadBytes = startupBytes + clientBytes + waiting + scripts + functions;
    overheadBytes += backlog.memoryBytes + this.overheads.tableBytes();
    let keys = 0;
    for (const db of databases) {
      overheadBytes += db.mainTableBytes + db.expiresBytes;
      keys += db.keys;
    }
    const addedBytes = Math.max(usedBytes - startupBytes, 1);
    const datasetBytes = Math.max(usedBytes - overheadBytes, 0);
    this.sample(clientBytes);
    const { peakBytes } = this;
    return {
      usedBytes,
      peakBytes,
      peakMs: this.peakMs,
      peakPercent: (usedBytes * 100) / Math.max(peakBytes, 1),
      startupBytes,
      residentBytes: this.recentResident(),
      clientBytes,
      heldBytes: this.registry.totals.heldBytes,
      aofBufferBytes: waiting,
      backlogBytes,
      replicaBytes,
      scripts: this.overheads.scripts(),
      scriptBytes: scripts,
      functionBytes: functions,
      databases,
      buckets: this.buckets(),
      keys,
      overheadBytes,
      datasetBytes,
      datasetPercent: (datasetBytes * 100) / addedBytes,
      bytesPerKey: keys === 0 ? 0 : Math.floor(addedBytes / keys),
      allocatedBytes: usedBytes,
      activeBytes: usedBytes + this.unusedArenaBytes(),
    };
  }

  private bytesToSample(clientBytes: number): number {
    const { backlog, functionBytes, scriptBytes, tableBytes } = this.overheads;
    const backlogBytes = backlog.memoryBytes - backlog.excessBytes;
    const ownBytes = clientBytes - this.registry.totals.heldBytes;
    return ownBytes + scriptBytes() + functionBytes() + tableBytes() + backlogBytes;
  }

  /** The table overhead of each non-empty database. */
  private databases(): DatabaseMemory[] {
    return this.keyspace.databases
      .filter((db) => db.size > 0)
      .map((db) => ({
        index: db.index,
        keys: db.size,
        mainTableBytes: db.dict.tableBytes,
        expiresBytes: db.content.expires.bytes,
      }));
  }

  private buckets(): MemoryReport['buckets'] {
    const total = { bytes: 0, oldBytes: 0, oldTables: 0 };
    for (const { dict } of this.keyspace.databases) {
      if (dict.size === 0) continue;
      const [current, target] = dict.buckets;
      total.bytes += (current + target) * BUCKET_BYTES;
      if (target === 0) continue;
      total.oldBytes += current * BUCKET_BYTES;
      total.oldTables++;
    }
    return total;
  }

  /** Arena bytes that were used once and are now free. */
  private unusedArenaBytes(): number {
    let total = this.keyspace.pool.bytes;
    for (const { content } of this.keyspace.databases) total += content.arenas.sum('wastedBytes');
    return total;
  }
}
