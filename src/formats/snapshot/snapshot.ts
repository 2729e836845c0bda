/**
 * A point-in-time snapshot without fork: all keys as of one instant (the cut), serialized in slices
 * while clients keep modifying them.
 *
 *     the cut                          the walk, a slice in each turn
 *     entries   1 2 3 4 5 6 7          1 2 3 | 4 5 6 7      done: 1 to 3 by the walk,
 *     marks     . . . . . . .          x x x | . x . .            and 5 because it was about to change
 *
 * The cut copies nothing. It only records each database's highest entry number. The walk then
 * visits the entries in order, and encodes and marks each unmarked one. A writer calls
 * `beforeChange` before it modifies or removes an entry, which encodes the entry first if it is
 * unmarked. The output is therefore exactly the data at the cut; only the order of keys differs. A
 * new entry either has a number above the recorded one, or reuses a freed number, which is marked
 * on reuse (`EntryTable.beginWalk`).
 *
 * A large value takes several steps. A writer that can wait has it encoded slice by slice
 * (`encodeAhead`), and runs when it is complete. For a writer that cannot wait, the rest is encoded
 * at once. Entries that are encoded while the sink is in the middle of another entry are queued
 * (early-entries.ts).
 *
 * A large value that is deleted or replaced is not encoded at that moment. It moves to a private
 * database, so deleting it is as fast as without a snapshot. That database is walked next and then
 * freed: its memory is outside `maxmemory`, and a full cache evicts all the time. A flushed
 * database hands over all of its keys in a similar way. A swapped database keeps the index that it
 * had at the cut.
 *
 * The idea of versioning entries against an instant comes from Dragonfly's snapshots
 * (https://github.com/dragonflydb/dragonfly/blob/main/docs/rdbsave.md).
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { EntryMarks } from '../../datastructs/entry-marks.js';
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Cut } from '../../keyspace/cut.js';
import type { Database } from '../../keyspace/database.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { isObject, Kind } from '../../keyspace/kinds.js';
import type { OwnedObject } from '../../keyspace/object-table.js';
import { ChunkWriter, type Compression } from '../rdb/chunk-writer.js';
import { EarlyEntries, SideEncoder } from './early-entries.js';
import type { EntryWriter, SnapshotFormat } from './format.js';
import { RemovedValues } from './removed-values.js';
import type { SnapshotSink } from './sink.js';

/** Output is passed to the sink in chunks of about this size. */
const CHUNK_BYTES = 64 * 1024;
/**
 * Bytes of a large value between two checks of the clock: a few milliseconds at worst, before the
 * code is optimized.
 */
const STEP_BYTES = 8 * 1024;
/** Entries between two checks of the clock. */
const ENTRIES_PER_LOOK = 16;
/**
 * A value up to this size in memory is encoded in well under a millisecond, so its writer is not
 * blocked.
 */
const SMALL_BYTES = 64 * 1024;
/** The pause after a slice for a waiting writer. Several writers of one key share it. */
const AHEAD_PAUSE_US = 200;

/**
 * The result of a slice: there is more to do, the sink must drain first, or the snapshot is
 * complete.
 */
export type SliceEnd = 'more' | 'full' | 'done';

export interface SnapshotOptions {
  readonly keyspace: Keyspace;
  readonly format: SnapshotFormat;
  readonly sink: SnapshotSink;
  readonly compression: Compression;
  /** Entries between two checks of the clock. Defaults to ENTRIES_PER_LOOK. */
  readonly entriesPerLook?: number;
  /** Monotonic time in microseconds. */
  micros(): number;
}

/** A large entry whose encoding has begun. */
interface PartialEntry {
  readonly cut: DatabaseCut;
  /**
   * Its entry number in the cut's database; 0 once it has been removed from there and no writer can
   * reach it.
   */
  e: number;
  /** Undefined if the walk is encoding it, directly into the sink. */
  readonly side: SideEncoder | undefined;
  pausedUntilUs: number;
}

export class Snapshot {
  /** Number of keys at the cut, and how many of them have been encoded. */
  readonly total: number;
  processed = 0;
  /** Bytes of entries that were encoded because they were about to change. */
  copiedBytes = DOUBLE_FIELD;
  private readonly out: ChunkWriter;
  private readonly walker: EntryWriter;
  private readonly early: EarlyEntries;
  private readonly spareEncoders: SideEncoder[] = [];
  /** The databases that have not been walked completely. */
  private readonly cuts: DatabaseCut[] = [];
  /** Those of them that hold removed values. */
  readonly cutsWithRemoved: DatabaseCut[] = [];
  /**
   * Partly encoded entries. The walk's own, if any, is first, because the walk starts no entry
   * while there are others.
   */
  private readonly partials: PartialEntry[] = [];
  /** The database of the last entry written. */
  private selected: DatabaseCut | undefined = undefined;
  private isOver = false;

  /** Takes the cut. */
  constructor(private readonly options: SnapshotOptions) {
    this.copiedBytes = 0;
    const { compression, format, keyspace } = options;
    this.out = new ChunkWriter(compression);
    this.walker = format.entries(this.out);
    this.early = new EarlyEntries(format, compression);
    format.begin(this.out);
    let total = 0;
    for (const db of keyspace.databases) {
      if (db.size === 0) continue;
      total += db.size;
      this.cuts.push(new DatabaseCut(this, db));
    }
    this.total = total;
    // Reversed, because they are popped from the end.
    this.cuts.reverse();
  }

  /** Runs one slice, until about the time `until` in microseconds. */
  step(until: number): SliceEnd {
    const { early, out, partials } = this;
    const { sink, entriesPerLook = ENTRIES_PER_LOOK } = this.options;
    let walked = 0;
    while (!this.isOver) {
      if (sink.isFull) return 'full';
      if (partials.length > 0) this.stepPartial(partials[0]!);
      else if (!early.isEmpty) {
        if (out.length > 0) sink.write(out);
        early.drainChunk(sink);
      } else if (this.walkEntry()) {
        this.flushIfFull();
        if (++walked % entriesPerLook !== 0 && partials.length === 0) continue;
      } else {
        this.finish();
        break;
      }
      if (this.options.micros() >= until) return 'more';
    }
    return 'done';
  }

  /** Cancels the snapshot. Its output so far is unusable. */
  abort(): void {
    this.isOver = true;
    for (const cut of this.cuts.splice(0)) cut.release();
  }

  // ---- for DatabaseCut

  /** Encodes a small, unvisited entry that is about to change. */
  encodeNow(cut: DatabaseCut, e: number): void {
    const { early } = this;
    const isInTurn = this.walker.isDone && early.isEmpty;
    const out = isInTurn ? this.out : early.tail;
    const writer = isInTurn ? this.walker : early.writer;
    this.select(out, cut);
    const before = out.length;
    writer.begin(cut.db, e);
    writer.finish();
    this.copiedBytes += out.length - before;
    this.processed++;
    if (isInTurn) this.flushIfFull();
    else early.endEntry();
  }

  /** Starts encoding a large, unvisited entry that is about to change. */
  beginEarly(cut: DatabaseCut, e: number): PartialEntry {
    const { compression, format } = this.options;
    const side = this.spareEncoders.pop() ?? new SideEncoder(format, compression);
    const partial = { cut, e, side, pausedUntilUs: 0 };
    side.writer.begin(cut.db, e);
    this.partials.push(partial);
    this.processed++;
    return partial;
  }

  /** The entry's encoding state, if it is partly encoded. */
  partialOf(cut: DatabaseCut, e: number): PartialEntry | undefined {
    for (const partial of this.partials) if (partial.e === e && partial.cut === cut) return partial;
    return undefined;
  }

  /** Encodes the rest of an entry at once. */
  complete(partial: PartialEntry): void {
    while (!this.stepPartial(partial));
  }

  /**
   * Encodes a slice of an entry that a writer waits for, even if the sink is full: a slow disk or replica
   * costs memory, and never blocks a writer.
   * @returns whether the entry is complete
   */
  advance(partial: PartialEntry): boolean {
    const { micros } = this.options;
    const begin = micros();
    if (begin < partial.pausedUntilUs) return false;
    while (!this.stepPartial(partial)) {
      const now = micros();
      if (now - begin < SLICE_US.snapshotForWriter) continue;
      partial.pausedUntilUs = now + AHEAD_PAUSE_US;
      return false;
    }
    return true;
  }

  // ---- the walk

  /** Starts the next entry. @returns false if there is none left */
  private walkEntry(): boolean {
    const { cuts, cutsWithRemoved, out, walker } = this;
    for (;;) {
      const hasRemoved = cutsWithRemoved.length > 0;
      const cut = hasRemoved ? cutsWithRemoved.at(-1) : cuts[cuts.length - 1];
      if (cut === undefined) return false;
      const e = hasRemoved ? cut.nextRemoved() : cut.next();
      if (e === 0) {
        if (hasRemoved) cutsWithRemoved.pop();
        else cuts.pop()!.release();
        continue;
      }
      this.select(out, cut);
      walker.begin(cut.source, e);
      this.processed++;
      if (!walker.isDone) {
        this.partials.push({ cut, e: hasRemoved ? 0 : e, side: undefined, pausedUntilUs: 0 });
      }
      return true;
    }
  }

  /** Encodes one step. @returns whether the entry is complete */
  private stepPartial(partial: PartialEntry): boolean {
    const { early, partials } = this;
    const { cut, side } = partial;
    if (side === undefined) {
      const isDone = this.walker.step(STEP_BYTES);
      this.flushIfFull();
      if (!isDone) return false;
    } else {
      this.copiedBytes += side.step(STEP_BYTES);
      if (!side.writer.isDone) return false;
      this.select(early.tail, cut);
      early.append(side.takeChunks());
      this.spareEncoders.push(side);
    }
    partials.splice(partials.indexOf(partial), 1);
    return true;
  }

  private flushIfFull(): void {
    if (this.out.length >= CHUNK_BYTES) this.options.sink.write(this.out);
  }

  private select(out: ChunkWriter, cut: DatabaseCut): void {
    if (cut === this.selected) return;
    this.selected = cut;
    const { index, keys, volatileKeys } = cut;
    this.options.format.database(out, index, keys, volatileKeys, !cut.isNamed);
    cut.isNamed = true;
  }

  private finish(): void {
    const { format, sink } = this.options;
    this.isOver = true;
    format.end(this.out);
    sink.write(this.out);
    sink.end(format.header());
  }
}

/** The snapshot's state for one database. */
class DatabaseCut implements Cut<Database> {
  readonly index: number;
  readonly keys: number;
  readonly volatileKeys: number;
  /** Whether the database has been selected in the output before. */
  isNamed = false;
  /** Holds the keys: the original database (`home`), or the twin that took them over in a flush. */
  db: Database;
  private readonly home: Database;
  private readonly marks: EntryMarks;
  private at = 1;
  /** The values that are being removed, and those that the walk has turned to. */
  private removed: RemovedValues | undefined = undefined;
  private walked: RemovedValues | undefined = undefined;

  constructor(
    private readonly snapshot: Snapshot,
    db: Database,
  ) {
    this.db = db;
    this.home = db;
    this.index = db.index;
    this.keys = db.size;
    this.volatileKeys = db.content.expires.size;
    this.marks = new EntryMarks(db.dict.entryTop);
    db.dict.entryTable.beginWalk(this.marks);
    db.cut = this;
  }

  /** Marks the next unmarked entry. @returns its number, or 0 if there is none left */
  next(): number {
    const { marks } = this;
    const { dict } = this.db;
    const { top } = marks;
    let e = this.at;
    while (e < top && (marks.has(e) || !dict.isUsed(e))) e++;
    this.at = e + 1;
    if (e >= top) return 0;
    marks.add(e);
    return e;
  }

  /** Like `next`, for the removed values. It frees those that have been encoded, so none may be partly encoded. */
  nextRemoved(): number {
    for (;;) {
      const e = this.walked?.next() ?? 0;
      if (e !== 0) return e;
      this.walked?.release();
      this.walked = this.removed;
      this.removed = undefined;
      if (this.walked === undefined) return 0;
    }
  }

  /** The database of the entry that `next` or `nextRemoved` has returned. */
  get source(): Database {
    return this.walked?.db ?? this.db;
  }

  beforeLoss(e: number): boolean {
    const { db, marks, snapshot } = this;
    if (e >= marks.top) return false;
    const object = db.objectOf(e) as OwnedObject;
    // Encoding a string in the arena is one short copy, and frees its block at once.
    if (db.kind(e) === Kind.StringLarge && object.arena !== undefined) return false;
    // So is encoding a small value, and its output goes to pooled buffers.
    if (!this.wouldStall(e)) return false;
    const isWalked = marks.has(e);
    if (isWalked) snapshot.partialOf(this, e)!.e = 0;
    marks.add(e);
    if (this.removed === undefined && this.walked === undefined)
      snapshot.cutsWithRemoved.push(this);
    this.removed ??= new RemovedValues(db.twin());
    this.removed.take(db, e, isWalked);
    return true;
  }

  beforeChange(e: number): void {
    const { marks, snapshot } = this;
    if (e >= marks.top) return;
    if (this.wouldStall(e)) snapshot.complete(this.partialOf(e));
    else if (!marks.has(e)) {
      marks.add(e);
      snapshot.encodeNow(this, e);
    }
  }

  isEncoding(e: number): boolean {
    return this.snapshot.partialOf(this, e) !== undefined;
  }

  wouldStall(e: number): boolean {
    const { db, marks } = this;
    if (e >= marks.top || !isObject(db.kind(e))) return false;
    if (marks.has(e)) return this.isEncoding(e);
    return db.hasObject(e) && db.memoryBytes(e) > SMALL_BYTES;
  }

  encodeAhead(e: number): boolean {
    return !this.wouldStall(e) || this.snapshot.advance(this.partialOf(e));
  }

  detached(twin: Database): void {
    this.db = twin;
  }

  /** Detaches the snapshot from the database, and discards the private databases. */
  release(): void {
    const { db, home } = this;
    db.cut = undefined;
    db.dict.entryTable.endWalk(db.size === 0);
    this.removed?.release();
    this.walked?.release();
    if (db !== home) db.discard();
  }

  /** The encoding state of an entry that would stall a writer. Starts encoding it if necessary. */
  private partialOf(e: number): PartialEntry {
    const { marks, snapshot } = this;
    if (marks.has(e)) return snapshot.partialOf(this, e)!;
    marks.add(e);
    return snapshot.beginEarly(this, e);
  }
}
