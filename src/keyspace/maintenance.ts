/**
 * Housekeeping of the databases, a little at every call of the cron:
 *
 *  - bucket tables that are mostly empty begin to shrink;
 *  - a table that is growing or shrinking is moved on, so that an idle database does not keep two
 *    (Redis: activerehashing, 1 ms of every 100);
 *  - memory that flushing, deleting or expiring has left goes back to the operating system: by the
 *    garbage collector, or, where that can't do it, through a thread that is started when it is needed.
 *
 * No call takes much longer than its limit. Databases have their turns one after the
 * other.
 */
import { CollectorRelease } from '../datastructs/memory/collector-release.js';
import type { BigArray } from '../datastructs/memory/release.js';
import { ReleaseThread } from '../datastructs/memory/release-thread.js';
import { SLICE_US } from '../datastructs/slice-lengths.js';
import type { Keyspace } from './keyspace.js';

/** The part of the rehash slice that may go to releasing memory: a few pieces handed to the thread, or one of up to 8 MiB. */
const TRIM_MICROS = 250;
/** The thread goes when there are fewer bytes of data, and it has had nothing to do for so many calls. */
const THREAD_UNTIL_BYTES = 64 * 1024 * 1024;
const THREAD_IDLE_CALLS = 100;
/** Databases looked at per call for shrinking and trimming (Redis: CRON_DBS_PER_CALL). */
const DATABASES_PER_CALL = 16;

export interface MaintenanceOptions {
  /** Microseconds of a clock that never goes back. */
  micros: () => number;
  /** `activerehashing`. */
  rehashes: () => boolean;
}

export class Maintenance {
  private at = 0;
  private rehashAt = 0;
  private readonly release = (array: BigArray) => this.thread.release(array);
  private readonly give = (array: BigArray) => {
    if (!this.collector.takes(array)) this.release(array);
  };
  /** Calls since there was much data, or something to give back. */
  private idleCalls = 0;

  constructor(
    private readonly keyspace: Keyspace,
    private readonly options: MaintenanceOptions,
    private readonly thread = new ReleaseThread(),
    private readonly collector = new CollectorRelease(),
  ) {}

  /** To be called by the cron. */
  run(): void {
    const { databases } = this.keyspace;
    const count = Math.min(DATABASES_PER_CALL, databases.length);
    this.releaseThreadCron();
    const start = this.options.micros();
    const end = start + TRIM_MICROS;
    let isLate = false;
    for (let i = 0; i < count; i++) {
      const db = databases[this.at++ % databases.length]!;
      db.dict.shrinkIfSparse();
      db.spareStrings.age();
      while (!isLate && !this.thread.isAwaited && db.trim(this.give)) {
        this.idleCalls = 0;
        isLate = this.options.micros() >= end;
      }
    }
    if (this.options.rehashes()) this.rehash(start + SLICE_US.rehash);
  }

  /** To be called ten times a second, whatever `hz` is. */
  collectorCron(): void {
    this.collector.tick(this.release);
  }

  /** Ends its thread, if it has one. `run` may start another. */
  stop(): void {
    this.thread.stop();
  }

  private releaseThreadCron(): void {
    if (this.keyspace.capacityBytes >= THREAD_UNTIL_BYTES) this.idleCalls = 0;
    else if (++this.idleCalls > THREAD_IDLE_CALLS) this.thread.stop();
  }

  /** Moves one database's table on: the first that needs it. @param end when to stop, in microseconds */
  private rehash(end: number): void {
    const { micros } = this.options;
    const { databases } = this.keyspace;
    for (let i = 0; i < databases.length; i++) {
      const { dict } = databases[this.rehashAt % databases.length]!;
      if (dict.rehashAt >= 0) {
        dict.rehashFor(end - micros(), micros);
        return;
      }
      this.rehashAt++;
    }
  }
}
