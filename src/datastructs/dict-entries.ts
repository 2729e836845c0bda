/**
 * The entry table of a dict (dict.ts): its segments, and which entry numbers are free. An entry is
 * in use while its BLOCK is not 0.
 */

import { invariant } from '../platform/invariant.js';
import type { EntryMarks } from './entry-marks.js';
import type { TableMemory } from './memory/table-memory.js';
import type { RecordReader, RecordWriter } from './record.js';

/** log2 of the entries per segment: 2^16 entries of 16 bytes are 1 MiB. */
export const ENTRY_SHIFT = 16;
export const ENTRY_MASK = (1 << ENTRY_SHIFT) - 1;
/** A smaller entry table is not worth shortening, nor a smaller bucket table a faster rehash. */
export const SHRUNK_FROM_BYTES = 4096;

/** Word offsets within an entry. */
export const HASH = 0;
export const NEXT = 1;
export const BLOCK = 2;
export const META = 3;
/** Greater than any entry number. */
const MAX_ENTRY = 0x7fffffff;

export class EntryTable {
  /** The size of all segments. */
  bytes: number;
  /** The lowest entry number never used. Entry 0 means "none". */
  top = 1;
  /** Head of the free list of entries. */
  private freeList = 0;
  /** During compaction, freed entries with at least this number stay off the free list. */
  private reusedBelow = MAX_ENTRY;
  /** The entries that the current `beginWalk` iteration must skip; undefined if there is none. */
  private marks: EntryMarks | undefined = undefined;

  /** @param stride words per entry */
  constructor(
    readonly segments: Int32Array[],
    private readonly stride: number,
  ) {
    this.bytes = segments[0]!.byteLength;
  }

  /** @returns a free number, or 0 if the table must `extend` first */
  take(): number {
    const e = this.freeList;
    if (e === 0) return this.top * this.stride * 4 < this.bytes ? this.top++ : 0;
    this.freeList = this.segments[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + NEXT]!;
    this.marks?.add(e);
    return e;
  }

  extend(tables: TableMemory): void {
    this.bytes += tables.extend(this.segments, this.stride << ENTRY_SHIFT, this.stride);
  }

  free(e: number): void {
    const words = this.segments[e >>> ENTRY_SHIFT]!;
    const at = (e & ENTRY_MASK) * this.stride;
    words[at + BLOCK] = 0;
    if (this.stride > META) words[at + META] = 0;
    if (e >= this.reusedBelow) return;
    words[at + NEXT] = this.freeList;
    this.freeList = e;
  }

  /** Gives up the highest number, which must not be on the free list. */
  pop(): void {
    const e = --this.top;
    this.segments[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + BLOCK] = 0;
  }

  /** Restarts the numbers of an empty dict. Their memory stays allocated until `trim`. */
  reset(): void {
    if (this.marks !== undefined) return;
    this.reusedBelow = MAX_ENTRY;
    this.top = 1;
    this.freeList = 0;
  }

  /**
   * Frees an unused segment, or shortens the only one if at most a quarter of it is needed.
   * @param spare the number of unused entries to keep beside a freed segment
   * @returns whether it did
   */
  trim(tables: TableMemory, spare: number): boolean {
    const { segments, stride, top } = this;
    const last = segments.length - 1;
    if (last === 0 && this.bytes >= Math.max(16 * top * stride, SHRUNK_FROM_BYTES)) {
      segments[0] = tables.resized(segments[0]!, stride << (32 - Math.clz32(top)));
      this.bytes = segments[0].byteLength;
    } else if (top + spare <= last << ENTRY_SHIFT) {
      this.bytes -= segments[last]!.byteLength;
      tables.free(segments.pop()!);
    } else return false;
    return true;
  }

  /** Takes the state of another table, and shares its segments until they are mapped. */
  assign(other: EntryTable): void {
    Object.assign(this.segments, other.segments);
    this.bytes = other.bytes;
    this.top = other.top;
    this.freeList = other.freeList;
  }

  pack(out: RecordWriter): void {
    out.int(this.top);
    out.int(this.freeList);
  }

  unpack(input: RecordReader): void {
    this.top = input.int();
    this.freeList = input.int();
  }

  /**
   * Starts an iteration by entry number, from 1 to `top`, during which the dict may be
   * modified. Numbers that are reused in the meantime are marked, so that the iteration can tell
   * which entries existed at its start. Not for dicts that use `removeDense`.
   */
  beginWalk(marks: EntryMarks): void {
    this.marks = marks;
  }

  endWalk(isEmpty: boolean): void {
    this.marks = undefined;
    if (isEmpty) this.reset();
  }

  /** Starts compacting the entry table: the highest entries are renumbered into the gaps. */
  beginCompaction(): void {
    this.freeList = 0;
    this.reusedBelow = 1;
  }

  /** Stops compacting. The remaining gaps stay until the next `beginCompaction`. */
  endCompaction(): void {
    this.reusedBelow = MAX_ENTRY;
  }

  /**
   * Examines `count` numbers.
   * @param move must call `Dict.renumber`, and update the numbers that are stored elsewhere
   * @returns whether there is more to do
   */
  compact(count: number, move: (from: number, to: number) => void): boolean {
    invariant(this.marks === undefined, 'entries keep their numbers during a walk');
    for (let i = 0; i < count; i++) {
      const last = this.top - 1;
      if (last < this.reusedBelow) {
        this.endCompaction();
        return false;
      }
      if (this.isUsed(this.reusedBelow)) this.reusedBelow++;
      else {
        if (this.isUsed(last)) move(last, this.reusedBelow);
        this.pop();
      }
    }
    return true;
  }

  private isUsed(e: number): boolean {
    return this.segments[e >>> ENTRY_SHIFT]![(e & ENTRY_MASK) * this.stride + BLOCK] !== 0;
  }
}
