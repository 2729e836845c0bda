/**
 * The tables of collections (table-memory.ts), as views of an arena's blocks. A table with a buffer
 * of its own would stay resident until the next full garbage collection, and could not be
 * compacted. Only a table above MAX_BYTES gets one, because zeroing or moving it would take too long.
 */
import type { RecordReader, RecordWriter } from '../record.js';
import { SEGMENT_MASK, SEGMENT_SHIFT } from './address.js';
import { blockBytes } from './size-classes.js';
import { zeroWords } from './slab.js';
import type { TableMemory } from './table-memory.js';

const MAX_BYTES = 1024 * 1024;
const WORD_BYTES = Int32Array.BYTES_PER_ELEMENT;
/** A table grows by this share. Doubling would make some sizes cost more than in Redis. */
const GROWTH = 0.25;

/** The part of Arena that tables need. */
interface Blocks {
  readonly words: readonly Int32Array[];
  alloc(size: number): number;
  free(address: number, size: number): void;
  isLeaving(address: number): boolean;
  discard(array: Int32Array): void;
}

/** The number that each segment has in its arena, from the time that a table is put into it. */
const SEGMENT_NUMBERS = new WeakMap<ArrayBufferLike, number>();

/** The size of a table's block; 0 if it has none. */
export function bytesInArena({ byteLength }: Int32Array): number {
  return byteLength > MAX_BYTES ? 0 : blockBytes(byteLength);
}

/** The size of a table's own buffer; 0 if it has none. */
export function bytesOutsideArena({ length }: Int32Array): number {
  return length > MAX_BYTES / WORD_BYTES ? length * WORD_BYTES : 0;
}

function addressOf(table: Int32Array): number {
  return (SEGMENT_NUMBERS.get(table.buffer)! << SEGMENT_SHIFT) + (table.byteOffset >>> 3);
}

/** Writes where a table is, which must be in an arena. */
export function packTable(table: Int32Array, out: RecordWriter): void {
  out.hasOtherBlocks = true;
  out.int(addressOf(table));
  out.int(table.length);
}

export class ArenaTables implements TableMemory {
  constructor(private readonly arena: Blocks) {}

  zeroed(words: number): Int32Array {
    const table = this.alloc(words);
    return this.hasOwnBuffer(table) ? table : table.fill(0);
  }

  resized(table: Int32Array, words: number): Int32Array {
    const resized = this.alloc(words);
    resized.set(words < table.length ? table.subarray(0, words) : table);
    this.free(table);
    return resized;
  }

  extend(segments: Int32Array[], segmentWords: number, recordWords: number): number {
    const last = segments.at(-1)!;
    const totalWords = (segments.length - 1) * segmentWords + last.length;
    const keptWords = last.length % segmentWords;
    const wanted = keptWords + Math.ceil((GROWTH * totalWords) / recordWords) * recordWords;
    const fitting = blockBytes(Math.min(wanted, segmentWords) * WORD_BYTES) / WORD_BYTES;
    const words = Math.min(fitting - (fitting % recordWords), segmentWords);
    if (keptWords === 0) segments.push(this.alloc(words));
    else segments[segments.length - 1] = this.resized(last, words);
    return (words - keptWords) * WORD_BYTES;
  }

  free(table: Int32Array): void {
    if (this.hasOwnBuffer(table)) this.arena.discard(table);
    else this.arena.free(addressOf(table), table.byteLength);
  }

  hasOwnBuffer(table: Int32Array): boolean {
    return bytesOutsideArena(table) > 0;
  }

  copyOf(table: Int32Array): Int32Array {
    const copy = this.alloc(table.length);
    copy.set(table);
    return copy;
  }

  unpack(input: RecordReader): Int32Array {
    const address = input.int();
    const { buffer } = this.arena.words[address >>> SEGMENT_SHIFT]!;
    return new Int32Array(buffer, (address & SEGMENT_MASK) << 3, input.int());
  }

  /** Moves a table here, from another arena or from elsewhere in this one. */
  adopt(table: Int32Array, from: ArenaTables): Int32Array {
    if (this.hasOwnBuffer(table)) return table;
    const copy = this.copyOf(table);
    from.free(table);
    return copy;
  }

  /** Whether a table is in a segment that is being emptied. */
  isLeaving(table: Int32Array): boolean {
    return !this.hasOwnBuffer(table) && this.arena.isLeaving(addressOf(table));
  }

  private alloc(words: number): Int32Array {
    if (words * WORD_BYTES > MAX_BYTES) return zeroWords(words);
    const address = this.arena.alloc(words * WORD_BYTES);
    const { buffer } = this.arena.words[address >>> SEGMENT_SHIFT]!;
    SEGMENT_NUMBERS.set(buffer, address >>> SEGMENT_SHIFT);
    return new Int32Array(buffer, (address & SEGMENT_MASK) << 3, words);
  }
}
