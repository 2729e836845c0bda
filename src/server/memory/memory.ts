/**
 * How much memory the server uses, has used at most, and for what.
 *
 * `used` is what data, tables and client buffers hold, counted by those who hold it; the arenas
 * know their blocks to the byte, and objects on V8's heap are charged their measured size. What Node.js itself takes is apart: it is not the
 * data's, and `maxmemory` shall limit data as it does in Redis. It shows in the resident size.
 */

import { clearScratch } from '../../datastructs/memory/scratch.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { DatabaseMemory, MemoryApi, MemoryReport } from '../api/server.js';
import { recent } from '../recent.js';

/** Of so many clients the buffers may be summed up once in a millisecond. */
const CLIENTS_PER_MS = 100;

/** What a server has in memory beside data and clients, in bytes. */
export interface MemoryOverheads {
  /** What collections with an arena of their own hold there and do not use. */
  readonly collections: { readonly wastedBytes: number };
  /** How many scripts are cached. */
  scripts(): number;
  /** Scripts that are cached, and functions with their libraries: their sources and compiled code. */
  scriptBytes(): number;
  functionBytes(): number;
  /** Channels, patterns and ACL users. */
  tableBytes(): number;
  /** What waits to be written to the append-only file. */
  aofBufferBytes(): number;
  /** What is kept of the replication stream, and what of it beyond `repl-backlog-size`, for replicas. */
  readonly backlog: { readonly memoryBytes: number; readonly excessBytes: number };
}

export class MemoryTracker implements MemoryApi {
  private peakBytes = 0;
  private peakMs = 0;
  /** Of clients and scripts, as they last were. */
  private sampledBytes = 0;
  private sampledAtMs = 0;
  private residentBytes = 0;
  private readonly recentResident = recent(() => this.resident());
  private readonly startupBytes: number;

  constructor(
    private readonly keyspace: Keyspace,
    private readonly clientBytes: () => number,
    private readonly clientCount: () => number,
    private readonly overheads: MemoryOverheads,
    private readonly now: () => number,
  ) {
    this.startupBytes = this.used();
  }

  used(): number {
    const { backlog, functionBytes, aofBufferBytes, scriptBytes, tableBytes } = this.overheads;
    const others =
      scriptBytes() + functionBytes() + tableBytes() + aofBufferBytes() + backlog.memoryBytes;
    return this.keyspace.meter.usedBytes + this.clientBytes() + others;
  }

  /**
   * Clients' buffers and scripts as they were last summed up: what evicting must look at beside the
   * meter. What waits for the append-only file or for slow replicas is left out: evicting makes more
   * of that.
   */
  recentClientBytes(): number {
    return this.sampledBytes;
  }

  /** Sums up clients' buffers and scripts, unless that was a moment ago. @param now in ms */
  refresh(now: number): void {
    const pauseMs = Math.max(1, this.clientCount() / CLIENTS_PER_MS);
    if (Math.abs(now - this.sampledAtMs) < pauseMs) return;
    this.sampledAtMs = now;
    this.sampledBytes = this.bytesToSample();
  }

  /** As `used`, but cheap enough for each command. @param now in ms */
  recentUsed(now: number): number {
    this.refresh(now);
    return this.keyspace.meter.usedBytes + this.sampledBytes;
  }

  peak(): number {
    this.sample();
    return this.peakBytes;
  }

  /** Notes a new peak; called by the cron. */
  sample(): void {
    this.sampledBytes = this.bytesToSample();
    const { backlog, aofBufferBytes } = this.overheads;
    const waiting = aofBufferBytes() + backlog.excessBytes;
    const used = this.keyspace.meter.usedBytes + this.sampledBytes + waiting;
    if (used <= this.peakBytes) return;
    this.peakBytes = used;
    this.peakMs = this.now();
  }

  /** As it was last known, while the system doesn't say: it needs a file for that. */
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
    return this.clientBytes();
  }

  /**
   * Gives segments and tables back that nothing needs, and has the JavaScript engine collect
   * garbage, where it lets itself be asked (`--expose-gc`).
   */
  purge(): void {
    for (const db of this.keyspace.databases) while (db.trim());
    clearScratch();
    (globalThis as { gc?: () => void }).gc?.();
  }

  report(): MemoryReport {
    const { startupBytes } = this;
    const usedBytes = this.used();
    const clientBytes = this.clientBytes();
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
    const peakBytes = this.peak();
    return {
      usedBytes,
      peakBytes,
      peakMs: this.peakMs,
      peakPercent: (usedBytes * 100) / Math.max(peakBytes, 1),
      startupBytes,
      residentBytes: this.recentResident(),
      clientBytes,
      aofBufferBytes: waiting,
      backlogBytes,
      replicaBytes,
      scripts: this.overheads.scripts(),
      scriptBytes: scripts,
      functionBytes: functions,
      databases,
      keys,
      overheadBytes,
      datasetBytes,
      datasetPercent: (datasetBytes * 100) / addedBytes,
      bytesPerKey: keys === 0 ? 0 : Math.floor(addedBytes / keys),
      allocatedBytes: usedBytes,
      activeBytes: usedBytes + this.unusedArenaBytes(),
    };
  }

  private bytesToSample(): number {
    const { backlog, functionBytes, scriptBytes, tableBytes } = this.overheads;
    const backlogBytes = backlog.memoryBytes - backlog.excessBytes;
    return this.clientBytes() + scriptBytes() + functionBytes() + tableBytes() + backlogBytes;
  }

  /** Tables of the databases that have keys. */
  private databases(): DatabaseMemory[] {
    return this.keyspace.databases
      .filter((db) => db.size > 0)
      .map((db) => ({
        index: db.index,
        keys: db.size,
        mainTableBytes: db.dict.tableBytes,
        expiresBytes: db.expires.bytes,
      }));
  }

  /** Bytes of the arenas that were in use once and are no one's now. */
  private unusedArenaBytes(): number {
    let total = this.overheads.collections.wastedBytes;
    for (const { arena } of this.keyspace.databases) {
      total += Math.max(arena.touchedBytes - arena.usedBytes, 0);
    }
    return total;
  }
}
