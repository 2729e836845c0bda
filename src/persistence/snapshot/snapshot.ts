/**
 * All keys as they were at one moment, written down while they go on being changed.
 *
 *     the cut                          the walk, some of it in every turn of the event loop
 *     entries   1 2 3 4 5 6 7          1 2 3 | 4 5 6 7      done: what was walked,
 *     marks     . . . . . . .          x x x | . x . .            and 5, for it was to be written to
 *
 * At the cut, each database's entry numbers are noted up to the highest, and nothing is copied. Then
 * the walk goes from number to number, encodes what is not marked, and marks it. Who is about to change
 * or remove an entry says so before (`beforeChange`), and if it is not marked, it is encoded first. So
 * what is written is what was there at the cut, to the byte; only the order of keys is another. Entries
 * that are added later have numbers beyond the highest, or ones that were given up: those are
 * marked when they are given out again (Dict.beginWalk).
 *
 * A large value takes several steps. A writer that can wait asks for it slice by slice (`encodeAhead`) and
 * runs when it is complete; for one that cannot, the rest is encoded at once. Entries that are encoded
 * while the sink is in the middle of another wait in a queue (early-entries.ts).
 *
 * A big value that is deleted or replaced is not encoded then, but left to the snapshot, in a database
 * that nobody else knows: that is walked after the rest, and deleting takes no longer than without a
 * snapshot. A database that is flushed leaves all its keys so. One that is swapped keeps the number
 * that it had at the cut.
 *
 * The idea, versions of entries against an instant, is that of Dragonfly's snapshots
 * (https://github.com/dragonflydb/dragonfly/blob/main/docs/rdbsave.md).
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { EntryMarks } from '../../datastructs/entry-marks.js';
import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Cut } from '../../keyspace/cut.js';
import type { Database } from '../../keyspace/database.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { isObject } from '../../keyspace/kinds.js';
import type { OwnedObject } from '../../keyspace/object-table.js';
import { ChunkWriter, type Compression } from '../rdb/chunk-writer.js';
import { EarlyEntries, SideEncoder } from './early-entries.js';
import type { EntryWriter, SnapshotFormat } from './format.js';
import type { SnapshotSink } from './sink.js';

/** The sink gets this much at a time. */
const CHUNK_BYTES = 64 * 1024;
/** Of a large value, between two looks at the clock: some milliseconds at worst, while the code is still cold. */
const STEP_BYTES = 8 * 1024;
/** Entries between two looks at the clock. */
const ENTRIES_PER_LOOK = 16;
/** A value up to this size in memory is encoded in well under a millisecond: no writer waits for it. */
const SMALL_BYTES = 64 * 1024;
/** The pause after a slice for a waiting writer. Several writers of one key share it. */
const AHEAD_PAUSE_US = 200;

/** What becomes of a slice: there is more to do, the sink must drain first, or all is written. */
export type SliceEnd = 'more' | 'full' | 'done';

export interface SnapshotOptions {
  readonly keyspace: Keyspace;
  readonly format: SnapshotFormat;
  readonly sink: SnapshotSink;
  readonly compression: Compression;
  /** Entries between two looks at the clock; by default some. */
  readonly entriesPerLook?: number;
  /** Microseconds of a clock that never goes back. */
  micros(): number;
}

/** A large entry whose encoding has begun. */
interface PartialEntry {
  readonly cut: DatabaseCut;
  /** Its number in the cut's database; 0 once it has left that, and no writer can reach it. */
  e: number;
  /** Undefined: the walk encodes it, straight into the sink. */
  readonly side: SideEncoder | undefined;
  pausedUntilUs: number;
}

export class Snapshot {
  /** Keys at the cut, and how many of them have been encoded. */
  readonly total: number;
  processed = 0;
  /** Bytes of entries that were encoded because they were about to change. */
  copiedBytes = DOUBLE_FIELD;
  private readonly out: ChunkWriter;
  private readonly walker: EntryWriter;
  private readonly early: EarlyEntries;
  private readonly spareEncoders: SideEncoder[] = [];
  /** Those that are not walked to their end. */
  private readonly cuts: DatabaseCut[] = [];
  /** The walk's own comes first, if there is one: the walk begins no entry while there are any. */
  private readonly partials: PartialEntry[] = [];
  /** The database that the last entry belongs to. */
  private selected: DatabaseCut | undefined = undefined;
  private isOver = false;

  /** Makes the cut. */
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
    // They are taken from the end.
    this.cuts.reverse();
  }

  /** Goes on until about `until`, in microseconds of the clock. */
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

  /** Ends it before its time; what was written is worth nothing. */
  abort(): void {
    this.isOver = true;
    for (const cut of this.cuts.splice(0)) cut.release();
  }

  // ---- for DatabaseCut

  /** Encodes a small entry that is about to change, and has not been walked. */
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

  /** Begins a large entry that is about to change, and has not been walked. */
  beginEarly(cut: DatabaseCut, e: number): PartialEntry {
    const { compression, format } = this.options;
    const side = this.spareEncoders.pop() ?? new SideEncoder(format, compression);
    const partial = { cut, e, side, pausedUntilUs: 0 };
    side.writer.begin(cut.db, e);
    this.partials.push(partial);
    this.processed++;
    return partial;
  }

  /** The entry's encoding, if that has begun and is not complete. */
  partialOf(cut: DatabaseCut, e: number): PartialEntry | undefined {
    for (const partial of this.partials) if (partial.e === e && partial.cut === cut) return partial;
    return undefined;
  }

  /** Encodes all that is left of an entry. */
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

  // ----

  /** Begins with the next entry. @returns false if there is none left */
  private walkEntry(): boolean {
    const { cuts, out, walker } = this;
    for (;;) {
      const cut = cuts[cuts.length - 1];
      if (cut === undefined) return false;
      const e = cut.next();
      if (e === 0) {
        cuts.pop();
        cut.release();
        continue;
      }
      this.select(out, cut);
      walker.begin(cut.source, e);
      this.processed++;
      if (!walker.isDone) {
        this.partials.push({ cut, e: cut.walksLeft ? 0 : e, side: undefined, pausedUntilUs: 0 });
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

/** One database at the cut. */
class DatabaseCut implements Cut<Database> {
  readonly index: number;
  readonly keys: number;
  readonly volatileKeys: number;
  /** Whether it was named in what was written. */
  isNamed = false;
  /** Where the keys are: the database, or the twin that a flush has left them in. */
  db: Database;
  private readonly home: Database;
  private readonly marks: EntryMarks;
  private at = 1;
  /** What was deleted or replaced since. */
  private left: Database | undefined = undefined;
  private leftAt = 1;
  /** Entries there that were being walked when they were left. */
  private readonly halfWalked = new Set<number>();
  /** Whether these are walked now: the rest is done. */
  walksLeft = false;

  constructor(
    private readonly snapshot: Snapshot,
    db: Database,
  ) {
    this.db = db;
    this.home = db;
    this.index = db.index;
    this.keys = db.size;
    this.volatileKeys = db.expires.size;
    this.marks = new EntryMarks(db.dict.entryTop);
    db.dict.beginWalk(this.marks);
    db.cut = this;
  }

  /** Marks the next entry that is not. @returns its number, 0 if there is none left */
  next(): number {
    const { marks } = this;
    const { dict } = this.db;
    const { top } = marks;
    let e = this.at;
    while (e < top && (marks.has(e) || !dict.isUsed(e))) e++;
    this.at = e + 1;
    if (e >= top) return this.nextLeft();
    marks.add(e);
    return e;
  }

  /** The database of the entry that `next` has named. */
  get source(): Database {
    return this.walksLeft ? this.left! : this.db;
  }

  beforeLoss(e: number): Database | undefined {
    const { db, marks, snapshot } = this;
    if (e >= marks.top) return undefined;
    const isWalked = marks.has(e);
    if (isWalked) {
      const partial = snapshot.partialOf(this, e);
      // Its blocks must stay where they are; if others' are among them, it is small.
      if (partial === undefined || (db.objectOf(e) as OwnedObject).sharedBytes > 0)
        return undefined;
      partial.e = 0;
    }
    marks.add(e);
    this.left ??= db.twin();
    if (isWalked) this.halfWalked.add(this.left.dict.entryTop);
    return this.left;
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

  wouldStall(e: number): boolean {
    const { db, marks } = this;
    if (e >= marks.top || !isObject(db.kind(e))) return false;
    if (marks.has(e)) return this.snapshot.partialOf(this, e) !== undefined;
    return db.memoryBytes(e) > SMALL_BYTES;
  }

  encodeAhead(e: number): boolean {
    return !this.wouldStall(e) || this.snapshot.advance(this.partialOf(e));
  }

  detached(twin: Database): void {
    this.db = twin;
  }

  /** The database is its own again; a twin's memory is its home's to give back. */
  release(): void {
    const { db, home } = this;
    db.cut = undefined;
    db.dict.endWalk();
    if (db !== home) db.discardContent(home);
    this.left?.discardContent(home);
  }

  /** The encoding of an entry that would stall a writer; it begins now if it has not yet. */
  private partialOf(e: number): PartialEntry {
    const { marks, snapshot } = this;
    if (marks.has(e)) return snapshot.partialOf(this, e)!;
    marks.add(e);
    return snapshot.beginEarly(this, e);
  }

  private nextLeft(): number {
    const { left, halfWalked } = this;
    if (left === undefined) return 0;
    this.walksLeft = true;
    while (halfWalked.has(this.leftAt)) this.leftAt++;
    return this.leftAt < left.dict.entryTop ? this.leftAt++ : 0;
  }
}
