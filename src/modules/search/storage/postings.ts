/**
 * Posting lists: for each term, the documents that contain it, sorted by ID and compressed in arena blocks.
 *
 *     directory   [ first ID | address ] [ first ID | address ] …      the skip data, searched by bisection
 *     block       size | last ID | posting | posting | …               about 256 bytes
 *     posting     ID minus the previous ID | payload length | payload  varints; the first ID is absolute
 *
 * The payload has the term's positions and fields (occurrences.ts). A list is edited in place: blocks are
 * small enough to be rewritten for one posting. So a deleted document leaves nothing behind, its ID can be
 * reused, and there is no merging of segments and no garbage collector.
 *
 * Source: Manning, Raghavan and Schütze, "Introduction to Information Retrieval", chapters 2 and 5.
 */
import { lengthBytes, readLength, writeLength } from '../../../datastructs/block-lengths.js';
import { type Arena, SEGMENT_SHIFT, sameClass } from '../../../datastructs/memory/arena.js';
import { copyBytes, moveBytes } from '../../../datastructs/memory/move-bytes.js';
import { offsetOf, segmentOf } from './blobs.js';
import type { Records } from './records.js';

/**
 * The fields of a term's record that belong to its posting list. Field 0 is the owner's. The last three repeat
 * the address and the header of the last block, so that an append reads nothing but the record.
 */
export const List = { Count: 1, Directory: 2, Blocks: 3, Tail: 4, TailSize: 5, LastId: 6 } as const;
export const HEADER_BYTES = 8;
const BLOCK_BYTES = 256;
const ENTRY_BYTES = 8;
// Words of a block's header, and of a directory entry.
const SIZE = 0;
const LAST_ID = 1;
const FIRST_ID = 0;
const ADDRESS = 1;

/** Blocks grow in steps, so that most appends need no new allocation. */
function capacityOf(size: number): number {
  return size <= 32 ? (size + 15) & ~15 : (size + 63) & ~63;
}

function directoryBytes(blocks: number): number {
  return ENTRY_BYTES << (32 - Math.clz32(blocks - 1));
}

export class Postings {
  /** The size of all blocks. */
  bytes = 0;
  blockCount = 0;
  /** Never read. It keeps V8 from optimizing away the loads in `prefetch`. */
  prefetched = 0;
  // The result of `locate`: the posting's offset in its block, its ID, and the ID before it.
  private foundAt = 0;
  private foundId = 0;
  private previousId = 0;

  constructor(
    readonly arena: Arena,
    private readonly terms: Records,
  ) {}

  // ---- reading

  count(term: number): number {
    return this.terms.get(term, List.Count);
  }

  blocks(term: number): number {
    return this.terms.get(term, List.Blocks);
  }

  /** The address of a term's nth block. */
  block(term: number, n: number): number {
    return this.word(this.terms.get(term, List.Directory), 2 * n + ADDRESS);
  }

  sizeOf(block: number): number {
    return this.word(block, SIZE);
  }

  lastIdOf(block: number): number {
    return this.word(block, LAST_ID);
  }

  /** The number of the last block that starts at or before `id`, but at least `from`. */
  blockFor(term: number, id: number, from = 0): number {
    const directory = this.terms.get(term, List.Directory);
    const words = this.arena.words[directory >>> SEGMENT_SHIFT];
    const base = (offsetOf(directory) >> 2) + FIRST_ID;
    let low = from;
    let high = this.blocks(term) - 1;
    if (words[base + 2 * high] <= id) return high;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (words[base + 2 * middle] <= id) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  // ---- writing

  /** Loads the end of a list into the CPU cache. A loop that does only this overlaps the misses. */
  prefetch(term: number): void {
    const record = this.terms.pageOf(term);
    const at = this.terms.indexOf(term);
    const tail = record[at + List.Tail];
    if (tail === 0) return;
    const bytes = segmentOf(this.arena, tail);
    this.prefetched ^=
      bytes[offsetOf(tail)] ^ bytes[offsetOf(tail) + record[at + List.TailSize] - 1];
  }

  /** Adds a document that is not in the list. Its payload is the first `length` bytes of `payload`. */
  add(term: number, id: number, payload: Uint8Array, length: number): void {
    const record = this.terms.pageOf(term);
    const at = this.terms.indexOf(term);
    const size = record[at + List.TailSize];
    const delta = id - record[at + List.LastId];
    const newSize = size + lengthBytes(delta) + lengthBytes(length) + length;
    if (delta <= 0 || newSize > Math.min(capacityOf(size), BLOCK_BYTES)) {
      this.insert(term, id, payload, length);
      this.noteTail(term);
      return;
    }
    const tail = record[at + List.Tail];
    const bytes = segmentOf(this.arena, tail);
    const body = writeLength(bytes, offsetOf(tail) + size, delta);
    copyBytes(payload, 0, length, bytes, writeLength(bytes, body, length));
    this.setWord(tail, SIZE, newSize);
    this.setWord(tail, LAST_ID, id);
    record[at + List.TailSize] = newSize;
    record[at + List.LastId] = id;
    record[at + List.Count]++;
    this.bytes += newSize - size;
  }

  /** `add` for a posting that does not fit at the end of the last block. */
  private insert(term: number, id: number, payload: Uint8Array, length: number): void {
    const count = this.count(term);
    let n = count === 0 ? -1 : this.blockFor(term, id);
    const block = n < 0 ? 0 : this.block(term, n);
    const isLast = n < 0 || id > this.lastIdOf(block);
    const bodyBytes = lengthBytes(length) + length;
    let at: number;
    if (n < 0 || (isLast && this.sizeOf(block) + bodyBytes > BLOCK_BYTES)) {
      this.insertBlock(term, ++n, id, HEADER_BYTES + lengthBytes(id) + bodyBytes);
      this.previousId = 0;
      at = HEADER_BYTES;
    } else if (isLast) {
      this.previousId = this.lastIdOf(block);
      at = this.sizeOf(block);
      this.splice(term, n, at, 0, lengthBytes(id - this.previousId) + bodyBytes);
    } else {
      this.locate(block, id);
      const { foundId, previousId } = this;
      at = this.foundAt;
      const added = lengthBytes(id - previousId) + bodyBytes + lengthBytes(foundId - id);
      this.splice(term, n, at, lengthBytes(foundId - previousId), added);
      if (at === HEADER_BYTES) this.setFirstId(term, n, id);
    }
    const address = this.block(term, n);
    const bytes = segmentOf(this.arena, address);
    at = writeLength(bytes, offsetOf(address) + at, id - this.previousId);
    at = writeLength(bytes, at, length);
    copyBytes(payload, 0, length, bytes, at);
    if (isLast) this.setWord(address, LAST_ID, id);
    else writeLength(bytes, at + length, this.foundId - id);
    this.terms.set(term, List.Count, count + 1);
    if (!isLast && this.sizeOf(address) > BLOCK_BYTES + HEADER_BYTES) this.split(term, n);
  }

  /** Removes a document that is in the list. */
  delete(term: number, id: number): void {
    const n = this.blockFor(term, id);
    const block = this.block(term, n);
    this.locate(block, id);
    const { foundAt, previousId } = this;
    const bytes = segmentOf(this.arena, block);
    const base = offsetOf(block);
    const end = endOfPosting(bytes, base + foundAt) - base;
    this.terms.set(term, List.Count, this.count(term) - 1);
    if (end < this.sizeOf(block)) {
      const delta = readLength(bytes, base + end);
      const merged = id - previousId + delta;
      this.splice(term, n, foundAt, end - foundAt + lengthBytes(delta), lengthBytes(merged));
      const moved = this.block(term, n);
      writeLength(segmentOf(this.arena, moved), offsetOf(moved) + foundAt, merged);
      if (foundAt === HEADER_BYTES) this.setFirstId(term, n, merged);
    } else if (foundAt > HEADER_BYTES) {
      this.setWord(block, LAST_ID, previousId);
      this.splice(term, n, foundAt, end - foundAt, 0);
    } else this.removeBlock(term, n);
    this.noteTail(term);
  }

  private noteTail(term: number): void {
    const { terms } = this;
    const blocks = this.blocks(term);
    const tail = blocks && this.block(term, blocks - 1);
    terms.set(term, List.Tail, tail);
    terms.set(term, List.TailSize, tail && this.sizeOf(tail));
    terms.set(term, List.LastId, tail && this.lastIdOf(tail));
  }

  /** Finds the first posting whose ID is at least `id`. The block must have one. */
  private locate(block: number, id: number): void {
    const bytes = segmentOf(this.arena, block);
    let at = offsetOf(block) + HEADER_BYTES;
    let previous = 0;
    let current = readLength(bytes, at);
    while (current < id) {
      at = endOfPosting(bytes, at);
      previous = current;
      current += readLength(bytes, at);
    }
    this.foundAt = at - offsetOf(block);
    this.foundId = current;
    this.previousId = previous;
  }

  /** Moves the second half of a block's IDs to a new block. The block has at least two postings. */
  private split(term: number, n: number): void {
    const block = this.block(term, n);
    const bytes = segmentOf(this.arena, block);
    const [size, lastId] = [this.sizeOf(block), this.lastIdOf(block)];
    const firstId = readLength(bytes, offsetOf(block) + HEADER_BYTES);
    this.locate(block, Math.ceil((firstId + lastId) / 2));
    const { foundAt, foundId, previousId } = this;
    const body = foundAt + lengthBytes(foundId - previousId);
    this.insertBlock(term, n + 1, foundId, HEADER_BYTES + lengthBytes(foundId) + size - body);
    const added = this.block(term, n + 1);
    const target = segmentOf(this.arena, added);
    const at = writeLength(target, offsetOf(added) + HEADER_BYTES, foundId);
    copyBytes(bytes, offsetOf(block) + body, size - body, target, at);
    this.setWord(added, LAST_ID, lastId);
    this.setWord(block, LAST_ID, previousId);
    this.splice(term, n, foundAt, size - foundAt, 0);
  }

  /** Replaces `removed` bytes of a block with `added` bytes for the caller to write. The block may move. */
  private splice(term: number, n: number, at: number, removed: number, added: number): void {
    const { arena } = this;
    const block = this.block(term, n);
    const size = this.sizeOf(block);
    const newSize = size - removed + added;
    const bytes = segmentOf(arena, block);
    const base = offsetOf(block);
    let target = block;
    if (sameClass(capacityOf(size), capacityOf(newSize))) {
      moveBytes(bytes, base + at + added, base + at + removed, base + size);
    } else {
      target = arena.alloc(capacityOf(newSize));
      arena.copyBlock(arena, block, target, at);
      const to = offsetOf(target) + at + added;
      copyBytes(bytes, base + at + removed, size - at - removed, segmentOf(arena, target), to);
      arena.free(block, capacityOf(size));
      this.setWord(this.terms.get(term, List.Directory), 2 * n + ADDRESS, target);
    }
    this.setWord(target, SIZE, newSize);
    this.bytes += newSize - size;
  }

  private insertBlock(term: number, n: number, firstId: number, size: number): void {
    const block = this.arena.alloc(capacityOf(size));
    this.setWord(block, SIZE, size);
    const blocks = this.blocks(term);
    const directory = this.resizeDirectory(term, blocks + 1);
    const at = offsetOf(directory) + n * ENTRY_BYTES;
    const end = offsetOf(directory) + blocks * ENTRY_BYTES;
    moveBytes(segmentOf(this.arena, directory), at + ENTRY_BYTES, at, end);
    this.setWord(directory, 2 * n + ADDRESS, block);
    this.setFirstId(term, n, firstId);
    this.bytes += size;
    this.blockCount++;
  }

  private removeBlock(term: number, n: number): void {
    const block = this.block(term, n);
    const blocks = this.blocks(term);
    const directory = this.terms.get(term, List.Directory);
    this.bytes -= this.sizeOf(block);
    this.blockCount--;
    this.arena.free(block, capacityOf(this.sizeOf(block)));
    const at = offsetOf(directory) + n * ENTRY_BYTES;
    const end = offsetOf(directory) + blocks * ENTRY_BYTES;
    moveBytes(segmentOf(this.arena, directory), at, at + ENTRY_BYTES, end);
    this.resizeDirectory(term, blocks - 1);
  }

  /** @returns the directory's address, or 0 if it has no blocks */
  private resizeDirectory(term: number, blocks: number): number {
    const { arena, terms } = this;
    const before = this.blocks(term);
    const old = terms.get(term, List.Directory);
    let directory = old;
    if (before === 0 || blocks === 0 || directoryBytes(before) !== directoryBytes(blocks)) {
      directory = blocks === 0 ? 0 : arena.alloc(directoryBytes(blocks));
      const kept = Math.min(before, blocks) * ENTRY_BYTES;
      if (kept > 0) arena.copyBlock(arena, old, directory, kept);
      if (before > 0) arena.free(old, directoryBytes(before));
    }
    terms.set(term, List.Directory, directory);
    terms.set(term, List.Blocks, blocks);
    return directory;
  }

  private setFirstId(term: number, n: number, id: number): void {
    this.setWord(this.terms.get(term, List.Directory), 2 * n + FIRST_ID, id);
  }

  private word(address: number, i: number): number {
    return this.arena.words[address >>> SEGMENT_SHIFT][(offsetOf(address) >> 2) + i];
  }

  private setWord(address: number, i: number, value: number): void {
    this.arena.words[address >>> SEGMENT_SHIFT][(offsetOf(address) >> 2) + i] = value;
  }
}

function endOfPosting(bytes: Uint8Array, start: number): number {
  let at = start;
  while (bytes[at++] >= 0x80);
  const length = readLength(bytes, at);
  return at + lengthBytes(length) + length;
}
