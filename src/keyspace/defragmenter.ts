/**
 * Active defragmentation: returns to the system the memory that deleted keys have left fragmented.
 *
 * An arena segment (32 MiB) can be released only when it is empty. After many scattered deletions,
 * every segment still holds a few blocks. The defragmenter picks the sparsest segments, stops
 * allocation in them, and scans all keys to relocate their blocks to other segments. It then
 * handles the collections that have their own arena (collection-defragmenter.ts). Finally it
 * compacts the dict's entry table, so that the end of that table can be released too.
 *
 *     segments   |#  # |###  |  # #|# ## |   #  |      # in use
 *     measure     keep  keep  empty keep  empty        one segment per step
 *     relocate   |# ## |###  |     |# ## |#     | …    then `trim` releases the empty segments
 *
 * The work runs in short time slices between event-loop turns. Its share of CPU time (`effort`)
 * grows with the fragmentation, from `active-defrag-cycle-min` to `active-defrag-cycle-max`.
 *
 * Redis (defrag.c) asks jemalloc, for each allocation, whether it should move. Here the arena has
 * that information.
 */
import { DOUBLE_FIELD } from '../datastructs/double-field.js';
import { SLICE_US } from '../datastructs/slice-lengths.js';
import { CollectionDefragmenter } from './collection-defragmenter.js';
import type { Database } from './database.js';
import type { Keyspace } from './keyspace.js';
import { chooseSegments, type SparseSegment } from './sparse-segments.js';

export interface DefragSettings {
  /** `activedefrag` */
  readonly isOn: boolean;
  /** `active-defrag-ignore-bytes`: the minimum of wasted bytes at which a run starts. */
  readonly ignoreBytes: number;
  /** Wasted bytes, in percent of used bytes, at which a run starts and reaches full effort. */
  readonly lowerPercent: number;
  readonly upperPercent: number;
  /** The percentage of CPU time used at those two thresholds. */
  readonly minEffort: number;
  readonly maxEffort: number;
}

export interface DefragmenterParts {
  readonly keyspace: Keyspace;
  settings(): DefragSettings;
  micros(): number;
  /** The memory of collections that have their own arena. */
  readonly collections?: { readonly wastedBytes: number; readonly usedBytes: number };
  /** Whether relocation is unsafe now: during a snapshot, while loading, or in a busy script. */
  isHeld(): boolean;
  /** Schedules `go` after `ms` milliseconds; 0 means after this turn. */
  later(go: () => void, ms: number): void;
  /** Called with the duration of each time slice. */
  onSlice?(micros: number): void;
}

/** Keys processed between two reads of the clock. */
const KEYS_AT_ONCE = 32;
/** Entry numbers compacted per step. */
const NUMBERS_AT_ONCE = 256;
/** A dict is compacted only if at least this many entry numbers are unused … */
const GAPS_MIN = 1 << 18;
/** … and they make up at least 1 / GAPS_SHARE of the table. */
const GAPS_SHARE = 4;

/** The phases of defragmenting one database, in order. */
const Phase = {
  Measuring: 0,
  Emptying: 1,
  Moving: 2,
  Reopening: 3,
  Collections: 4,
  Compacting: 5,
} as const;

export class Defragmenter {
  /** Current percentage of CPU time; 0 when idle. Reported by INFO as active_defrag_running. */
  effort = 0;
  /** The number of keys that had blocks relocated, and of keys that had none. */
  hits = DOUBLE_FIELD;
  misses = DOUBLE_FIELD;
  /** Total duration of completed runs, in microseconds. */
  private workedMicros = DOUBLE_FIELD;
  private startedAt = DOUBLE_FIELD;

  private readonly collections = new CollectionDefragmenter();
  private queue: Database[] = [];
  private db: Database | undefined = undefined;
  private phase: number = Phase.Measuring;
  /** The phase's cursor: an entry number, a segment, or an index into `chosen`. */
  private next = 1;
  private sparse: SparseSegment[] = [];
  /** The segments chosen to be emptied. */
  private chosen: number[] = [];
  /** The dict at the start of the pass. A flush replaces the database's dict. */
  private dict: Database['dict'] | undefined = undefined;
  private readonly resume = () => this.slice();

  constructor(private readonly parts: DefragmenterParts) {
    this.hits = 0;
    this.misses = 0;
    this.workedMicros = 0;
    this.startedAt = 0;
  }

  /** Duration of the current run in microseconds; 0 when idle. */
  get currentMicros(): number {
    return this.effort === 0 ? 0 : this.parts.micros() - this.startedAt;
  }

  get totalMicros(): number {
    return this.workedMicros + this.currentMicros;
  }

  resetCounters(): void {
    this.hits = 0;
    this.misses = 0;
    this.workedMicros = 0;
    if (this.effort !== 0) this.startedAt = this.parts.micros();
  }

  /** Starts a run if needed, or adjusts the effort of the current one. Called by the cron. */
  check(): void {
    const { isOn } = this.parts.settings();
    if (!isOn) {
      if (this.effort !== 0) this.end();
      return;
    }
    const effort = this.effortNeeded();
    if (this.effort !== 0) {
      // A run that has started is completed, and its effort can only increase.
      this.effort = Math.max(this.effort, effort);
      return;
    }
    if (effort === 0 || this.parts.isHeld()) return;
    this.queue = this.parts.keyspace.databases.filter((db) => db.size > 0);
    this.effort = effort;
    this.startedAt = this.parts.micros();
    this.parts.later(this.resume, 0);
  }

  /** Stops immediately, for example on shutdown or before a snapshot. */
  end(): void {
    if (this.effort === 0) return;
    this.leave();
    this.queue = [];
    this.workedMicros += this.currentMicros;
    this.effort = 0;
  }

  private effortNeeded(): number {
    const { keyspace, settings } = this.parts;
    const { ignoreBytes, lowerPercent, upperPercent, minEffort, maxEffort } = settings();
    let wasted = this.parts.collections?.wastedBytes ?? 0;
    let used = this.parts.collections?.usedBytes ?? 0;
    for (const { arena, dict } of keyspace.databases) {
      wasted += arena.touchedBytes - arena.usedBytes + dict.unusedEntryBytes;
      used += arena.usedBytes;
    }
    const percent = (wasted * 100) / Math.max(used, 1);
    if (wasted < ignoreBytes || percent < lowerPercent) return 0;
    const range = Math.max(upperPercent - lowerPercent, 1);
    const share = Math.min(1, (percent - lowerPercent) / range);
    return Math.round(minEffort + share * (maxEffort - minEffort));
  }

  private slice(): void {
    if (this.effort === 0) return;
    if (this.parts.isHeld()) {
      this.end();
      return;
    }
    const { micros, later, onSlice } = this.parts;
    const start = micros();
    while (micros() - start < SLICE_US.defrag) {
      if (!this.step()) {
        this.end();
        break;
      }
    }
    const took = micros() - start;
    onSlice?.(took);
    if (this.effort === 0) return;
    later(this.resume, Math.ceil((took * (100 / this.effort - 1)) / 1000));
  }

  /** Performs one step. @returns whether there is more to do */
  private step(): boolean {
    if (this.db === undefined || this.db.dict !== this.dict) {
      const db = this.queue.shift();
      if (db === undefined) return false;
      this.enter(db);
      return true;
    }
    if (this.phase === Phase.Measuring) this.measureOne(this.db);
    else if (this.phase === Phase.Emptying) this.emptyOne(this.db);
    else if (this.phase === Phase.Moving) this.moveSome(this.db);
    else if (this.phase === Phase.Reopening) this.reopenOne(this.db);
    else if (this.phase === Phase.Collections) this.defragCollections(this.db);
    else if (!this.db.compactEntries(NUMBERS_AT_ONCE)) this.leave();
    return true;
  }

  private enter(db: Database): void {
    this.db = db;
    this.dict = db.dict;
    this.sparse = [];
    this.chosen = [];
    // Skip the first segment: it is small and never released.
    this.begin(Phase.Measuring, 1);
  }

  private begin(phase: number, next: number): void {
    this.phase = phase;
    this.next = next;
  }

  private measureOne({ arena }: Database): void {
    if (this.next >= arena.segments) {
      this.chosen = chooseSegments(this.sparse, arena.capacityBytes - arena.usedBytes);
      this.begin(Phase.Emptying, 0);
      return;
    }
    const segment = this.next++;
    const used = arena.sparseBytes(segment);
    if (used >= 0) this.sparse.push({ segment, used });
  }

  private emptyOne(db: Database): void {
    if (this.next < this.chosen.length) db.arena.beginEmptying(this.chosen[this.next++]!);
    else if (this.chosen.length > 0) this.begin(Phase.Moving, 1);
    else this.beginCollections(db);
  }

  private reopenOne(db: Database): void {
    if (this.next < this.chosen.length) db.arena.endEmptying(this.chosen[this.next++]!);
    else this.beginCollections(db);
  }

  private moveSome(db: Database): void {
    const { dict } = db;
    const end = Math.min(this.next + KEYS_AT_ONCE, dict.entryTop);
    for (let e = this.next; e < end; e++) {
      if (!dict.isUsed(e)) continue;
      if (db.moveBlocks(e)) this.hits++;
      else this.misses++;
    }
    this.next = end;
    if (end === dict.entryTop) this.begin(Phase.Reopening, 0);
  }

  private beginCollections(db: Database): void {
    this.begin(Phase.Collections, 0);
    this.chosen = [];
    this.collections.begin(db);
  }

  private defragCollections(db: Database): void {
    const { collections } = this;
    const before = collections.walked;
    const hasMore = collections.step();
    this.hits += collections.walked - before;
    if (hasMore) return;
    collections.end();
    this.beginCompaction(db);
  }

  private beginCompaction(db: Database): void {
    const { dict } = db;
    const gaps = dict.entryTop - 1 - dict.size;
    if (gaps < GAPS_MIN || gaps * GAPS_SHARE < dict.entryTop) {
      this.db = undefined;
      return;
    }
    this.begin(Phase.Compacting, 0);
    dict.beginCompaction();
  }

  /** Ends the work on the current database, even if it is incomplete. */
  private leave(): void {
    const { db } = this;
    this.db = undefined;
    this.collections.end();
    if (db === undefined || db.dict !== this.dict) return;
    if (this.phase === Phase.Compacting) db.dict.endCompaction();
    else for (const segment of this.chosen) db.arena.endEmptying(segment);
  }
}
