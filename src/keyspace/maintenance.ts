/**
 * Database housekeeping, a bounded amount per cron tick (Redis: databasesCron):
 *
 * - Dicts with a low load factor start to shrink.
 * - Incremental rehashing advances, so that an idle database does not keep two bucket tables
 *   (`activerehashing`; in Redis 1 ms of every 100).
 * - The blocks of deleted collections are freed, in a slice after each turn until none is left.
 * - Memory freed by flushing, deletion or expiry is released to the operating system. The garbage
 *   collector does this where it can; otherwise a thread is started on demand.
 *
 * No call runs much longer than its time limit. Databases are served round robin.
 */
import { SEGMENT_BYTES } from '../datastructs/memory/address.js';
import { ALLOWANCE_BYTES, CollectorRelease } from '../datastructs/memory/collector-release.js';
import { type BigArray, release } from '../datastructs/memory/release.js';
import { ReleaseThread } from '../datastructs/memory/release-thread.js';
import { SLICE_US } from '../datastructs/slice-lengths.js';
import { runFor, type Work } from '../datastructs/work.js';
import { IS_NODE } from '../platform/runtime.js';
import { v8Heap } from '../platform/v8-heap.js';
import type { Keyspace } from './keyspace.js';

/**
 * The part of the rehash slice that may be spent on releasing memory: enough to hand a few pieces
 * to the thread, or to release one of up to 8 MiB.
 */
const TRIM_MICROS = 250;
/** The release thread stops after THREAD_IDLE_CALLS idle calls with less data than this. */
const THREAD_UNTIL_BYTES = 64 * 1024 * 1024;
const THREAD_IDLE_CALLS = 100;
/**
 * What writers pay towards a flush with loans. Few pages become free before its last keys, so it must
 * end before they have taken a twentieth of the flushed memory. A large request waits for all of it
 * instead, while other clients are served (ServerGate.FreeingFlush).
 */
const REMAINS_BYTES_PER_US = 32;
const LOAD_GARBAGE_BYTES = 32 * 1024 * 1024;
/** Databases checked per call for shrinking and trimming (Redis: CRON_DBS_PER_CALL). */
const DATABASES_PER_CALL = 16;
const STEPS_PER_CLOCK = 100;

export interface MaintenanceOptions {
  /** Monotonic time in microseconds. */
  micros: () => number;
  /** `activerehashing`. */
  rehashes: () => boolean;
  /** Runs `go` after this turn. */
  defer: (go: () => void) => void;
}

export class Maintenance {
  /** Whether the last run found memory to release. */
  isReleasing = false;
  private at = 0;
  private rehashAt = 0;
  private readonly release = (array: BigArray) => this.thread.release(array);
  private readonly give = (array: BigArray) => {
    if (!this.collector.takes(array)) this.release(array);
  };
  /** What `giveNow` has left to the collector since the last cron or collection. */
  private garbageBytes = 0;
  /** For a load or a writer, which could outrun the thread. A segment takes 1 or 2 ms. */
  private readonly giveNow = (array: BigArray) => {
    if (array.byteLength > SEGMENT_BYTES) this.give(array);
    else if (this.collector.takes(array)) this.garbageBytes += array.byteLength;
    else release(array);
  };
  /** Calls since the dataset was last large or memory was last released. */
  private idleCalls = 0;
  private freeing: Work | undefined = undefined;
  private readonly freeSome = () => {
    if (this.freeing === undefined) return;
    if (runFor(this.freeing, this.options, SLICE_US.lazyFree)) this.freeing = undefined;
    else this.options.defer(this.freeSome);
  };

  constructor(
    private readonly keyspace: Keyspace,
    private readonly options: MaintenanceOptions,
    private readonly thread = new ReleaseThread(),
    private readonly collector = new CollectorRelease(),
  ) {}

  /** Called by the cron. */
  run(): void {
    const { databases } = this.keyspace;
    const count = Math.min(DATABASES_PER_CALL, databases.length);
    this.releaseThreadCron();
    if (this.freeing === undefined) {
      this.freeing = this.keyspace.freeDeleted();
      this.freeSome();
    }
    const start = this.options.micros();
    const end = start + TRIM_MICROS;
    let isLate = false;
    this.isReleasing = this.thread.hasQueued || this.freeing !== undefined;
    for (let i = 0; i < count; i++) {
      const db = databases[this.at++ % databases.length]!;
      db.dict.shrinkIfSparse();
      while (!isLate && !this.thread.hasQueued && db.trim(this.give)) {
        this.idleCalls = 0;
        this.isReleasing = true;
        isLate = this.options.micros() >= end;
      }
    }
    if (this.options.rehashes()) this.rehash(start + SLICE_US.rehash);
  }

  /** Frees deleted collections and releases unused memory. A load outruns `run`, or precedes it. */
  releaseForLoad(): void {
    const { keyspace, options } = this;
    runFor(keyspace.freeDeleted(), options, SLICE_US.loading);
    const end = options.micros() + SLICE_US.loading;
    const arrays: BigArray[] = [];
    for (const db of keyspace.withSpares)
      while (db.trim((array) => arrays.push(array)) && options.micros() < end);
    // If the collector cannot take them all, waiting for it saves nothing.
    const bytes = arrays.reduce((sum, { byteLength }) => sum + byteLength, 0);
    arrays.forEach(bytes > ALLOWANCE_BYTES ? this.release : this.giveNow);
    // An incremental collection takes dozens of turns, and each loads more data.
    if (this.garbageBytes < LOAD_GARBAGE_BYTES || this.garbageBytes < v8Heap.usedBytes()) return;
    this.garbageBytes = 0;
    arrays.length = 0;
    if (IS_NODE) v8Heap.collect('major');
  }

  /**
   * Releases discarded memory on behalf of a writer under `maxmemory`, who could outrun `run`.
   * @param bytes about how much @param garbageBytes how much may wait for the collector
   */
  releaseForWriter(bytes: number, garbageBytes: number): void {
    const { collector, keyspace } = this;
    this.freeRemains(Math.min(bytes / REMAINS_BYTES_PER_US, SLICE_US.flushForWriters));
    let left = bytes;
    const give = (array: BigArray) => {
      left -= array.byteLength;
      this.giveNow(array);
    };
    for (const db of keyspace.withSpares)
      while (left > 0 && db.discarded.arrays.length > 0) db.trim(give);
    collector.collectAbove(garbageBytes);
  }

  /** Frees what flushes with loans have left, for about this long. @returns whether some is left */
  freeRemains(forMicros: number): boolean {
    const { keyspace, options } = this;
    if (!keyspace.hasRemains) return false;
    const end = options.micros() + forMicros;
    for (const { discarded } of keyspace.databases)
      while (options.micros() < end && discarded.freeRemains());
    return keyspace.hasRemains;
  }

  /** Must be called ten times a second, regardless of `hz`, unless the server is idle. */
  collectorCron(): void {
    this.garbageBytes = 0;
    this.collector.tick(this.release);
  }

  /** Stops the release thread, if any. A later `run` may start another. */
  stop(): void {
    this.freeing = undefined;
    this.thread.stop();
  }

  private releaseThreadCron(): void {
    if (this.keyspace.capacityBytes >= THREAD_UNTIL_BYTES) this.idleCalls = 0;
    else if (++this.idleCalls > THREAD_IDLE_CALLS) this.thread.stop();
  }

  /**
   * Advances incremental rehashing in the first database that needs it.
   * @param end when to stop, in microseconds
   */
  private rehash(end: number): void {
    const { micros } = this.options;
    const { databases } = this.keyspace;
    for (let i = 0; i < databases.length; i++) {
      const { dict } = databases[this.rehashAt % databases.length]!;
      if (dict.rehashAt >= 0) {
        do for (let n = 0; n < STEPS_PER_CLOCK && dict.rehashAt >= 0; n++) dict.rehashStep();
        while (dict.rehashAt >= 0 && micros() < end);
        return;
      }
      this.rehashAt++;
    }
  }
}
