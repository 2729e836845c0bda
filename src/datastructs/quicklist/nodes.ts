/**
 * The nodes of a quicklist: a doubly linked list of byte strings, each with an element count.
 *
 * A node is eight words in one Int32Array, and is identified by its number (0 means none). Its
 * bytes are stored in an arena block, possibly compressed with LZ4. The block may have spare
 * capacity at either end:
 *
 *     block   |<- start ->|<----- bytes ----->|         |
 *             |           | listpack          |         |
 *             |<--------------- capacity -------------->|
 *
 * Pushing and popping at either end therefore moves no elements; a push to the front rewrites the
 * header a few bytes earlier. Only the first and last nodes have spare capacity.
 *
 * Elements and size limits are handled by quicklist.ts.
 */

import { DOUBLE_FIELD } from '../double-field.js';
import { type Arena, blockBytes, SEGMENT_MASK, SEGMENT_SHIFT, sameClass } from '../memory/arena.js';
import { bytesInArena, bytesOutsideArena } from '../memory/arena-tables.js';
import { ByteRange, type ByteStore } from '../memory/byte-store.js';
import { FREED_AT_ONCE } from '../memory/lazy-free.js';
import { copyBytes, moveBytes } from '../memory/move-bytes.js';
import type { Work } from '../work.js';
import { pack, packed, unpack } from './lz4.js';

/** log2 of the words per node. */
const NODE_SHIFT = 3;
const PREV = 0;
const NEXT = 1;
/** The address of the node's block; NO_BLOCK if the node is free. */
const BLOCK = 2;
const NO_BLOCK = 0;
/** The uncompressed size. */
const BYTES = 3;
const COUNT = 4;
const FLAGS = 5;
/** The offset of the content within the block. */
const START = 6;
/** The size of the block or, for a compressed node, of the compressed data. */
const CAPACITY = 7;

const PLAIN = 1;
const COMPRESSED = 2;

const FIRST_NODES = 4;
/** An end node doubles, but by at most this share of the whole list. */
const HEADROOM_SHARE = 1 / 16;
/** The approximate V8 heap size of one list's objects. */
const OBJECT_BYTES = 340;

/** An end of a list, and the direction towards it. */
export const ListEnd = { Head: 0, Tail: 1 } as const;
export type ListEnd = (typeof ListEnd)[keyof typeof ListEnd];

export class QuicklistNodes {
  /** The first node, 0 when there is none. */
  head = 0;
  tail = 0;
  /** The number of nodes. */
  length = 0;

  /** Whether `memoryBytes` may have changed since the owner last cleared this flag. */
  hasResized = true;

  // The result of `locate`.
  buf: Uint8Array = EMPTY;
  off = 0;

  private table: Int32Array;
  /** The lowest node number never used. */
  private top = 1;
  /** Head of the free list of nodes, linked by NEXT. */
  private freed = 0;
  /** Bytes of all blocks. */
  private blockSum = DOUBLE_FIELD;

  constructor(
    public arena: Arena,
    /** The size in bytes up to which an end node's block is over-allocated. */
    private readonly headroomMaxBytes: number,
  ) {
    this.table = arena.tables.zeroed(FIRST_NODES << NODE_SHIFT);
    this.blockSum = 0;
  }

  // ---- memory management: see OwnedObject

  get memoryBytes(): number {
    return OBJECT_BYTES + bytesOutsideArena(this.table);
  }

  get sharedBytes(): number {
    return this.blockSum + bytesInArena(this.table);
  }

  copy(arena: Arena): QuicklistNodes {
    const copy = new QuicklistNodes(arena, this.headroomMaxBytes);
    arena.tables.free(copy.table);
    copy.table = arena.tables.copyOf(this.table);
    copy.top = this.top;
    copy.freed = this.freed;
    copy.head = this.head;
    copy.tail = this.tail;
    copy.length = this.length;
    copy.blockSum = this.blockSum;
    for (let n = this.head; n !== 0; n = this.next(n)) copy.adoptBlock(n, this.arena);
    return copy;
  }

  moveTo(arena: Arena): void {
    const from = this.arena;
    this.arena = arena;
    this.table = arena.tables.adopt(this.table, from.tables);
    this.buf = EMPTY;
    const { table } = this;
    for (let n = this.head; n !== 0; n = this.next(n)) {
      const block = table[(n << NODE_SHIFT) + BLOCK]!;
      this.adoptBlock(n, from);
      from.free(block, table[(n << NODE_SHIFT) + CAPACITY]!);
    }
  }

  /** Relocates blocks out of segments that are being emptied, examining `count` nodes per step. */
  *evacuate(count: number): Work {
    const { tables } = this.arena;
    if (tables.isLeaving(this.table)) this.table = tables.adopt(this.table, tables);
    for (let n = 1; n < this.top; n++) {
      const at = n << NODE_SHIFT;
      const block = this.table[at + BLOCK]!;
      if (block !== NO_BLOCK && this.arena.isLeaving(block)) {
        this.adoptBlock(n, this.arena);
        this.arena.free(block, this.table[at + CAPACITY]!);
      }
      if (n % count === 0) yield;
    }
    this.buf = EMPTY; // it would keep an emptied segment alive
  }

  dispose(): void {
    this.arena.lazyFree.add(freeNodes(this.arena, this.table, this.head), this.sharedBytes);
  }

  // ---- node accessors

  next(n: number): number {
    return this.table[(n << NODE_SHIFT) + NEXT]!;
  }

  prev(n: number): number {
    return this.table[(n << NODE_SHIFT) + PREV]!;
  }

  /** The uncompressed size. */
  bytes(n: number): number {
    return this.table[(n << NODE_SHIFT) + BYTES]!;
  }

  count(n: number): number {
    return this.table[(n << NODE_SHIFT) + COUNT]!;
  }

  setCount(n: number, count: number): void {
    this.table[(n << NODE_SHIFT) + COUNT] = count;
  }

  /** Whether the node holds the raw bytes of a single element instead of a listpack. */
  isPlain(n: number): boolean {
    return (this.table[(n << NODE_SHIFT) + FLAGS]! & PLAIN) !== 0;
  }

  isCompressed(n: number): boolean {
    return (this.table[(n << NODE_SHIFT) + FLAGS]! & COMPRESSED) !== 0;
  }

  /** Points `buf` and `off` at the node's content. They are valid until the next allocation. */
  locate(n: number): void {
    const { table } = this;
    const at = n << NODE_SHIFT;
    const block = table[at + BLOCK]!;
    this.buf = this.arena.bytes[block >>> SEGMENT_SHIFT]!;
    this.off = ((block & SEGMENT_MASK) << 3) + table[at + START]!;
  }

  /** Decompresses a node into `to`. The node itself stays compressed. */
  unpackTo(n: number, to: Uint8Array): void {
    this.locate(n);
    unpack(this.buf, this.off, this.table[(n << NODE_SHIFT) + CAPACITY]!, to, 0);
  }

  // ---- creation and linking

  /**
   * Creates an unlinked, uninitialized node of `bytes` bytes, with an element count of 0.
   * @param end the end at which to leave spare capacity
   */
  createGrowing(bytes: number, end: ListEnd): number {
    const capacity = blockBytes(this.withHeadroom(bytes));
    const n = this.createOf(bytes, capacity, 0);
    if (end === ListEnd.Head) this.table[(n << NODE_SHIFT) + START] = capacity - bytes;
    return n;
  }

  /** Like `createGrowing`, without spare capacity. */
  create(bytes: number): number {
    return this.createOf(bytes, blockBytes(bytes), 0);
  }

  /** Creates a plain node for one element. */
  createPlain(bytes: Uint8Array, off: number, len: number): number {
    const n = this.createOf(len, blockBytes(len), PLAIN);
    this.setCount(n, 1);
    this.locate(n);
    copyBytes(bytes, off, len, this.buf, this.off);
    return n;
  }

  /** Links `n` before `other`, which is 0 if the list is empty. */
  linkBefore(n: number, other: number): void {
    this.link(n, other === 0 ? 0 : this.prev(other), other);
  }

  /** Links `n` after `other`, which is 0 if the list is empty. */
  linkAfter(n: number, other: number): void {
    this.link(n, other, other === 0 ? 0 : this.next(other));
  }

  /** Unlinks and frees a node. */
  remove(n: number): void {
    const { table } = this;
    const at = n << NODE_SHIFT;
    const prev = table[at + PREV]!;
    const next = table[at + NEXT]!;
    if (prev !== 0) table[(prev << NODE_SHIFT) + NEXT] = next;
    else this.head = next;
    if (next !== 0) table[(next << NODE_SHIFT) + PREV] = prev;
    else this.tail = prev;
    this.length--;
    this.freeBlock(table[at + BLOCK]!, table[at + CAPACITY]!);
    table[at + BLOCK] = NO_BLOCK;
    table[at + NEXT] = this.freed;
    this.freed = n;
  }

  // ---- resizing a node

  /** Adds `by` uninitialized bytes at the front. The caller must rewrite the listpack header. */
  growFront(n: number, by: number): void {
    const at = n << NODE_SHIFT;
    if (this.table[at + START]! < by) this.reserve(n, by, ListEnd.Head);
    const { table } = this;
    table[at + START] = table[at + START]! - by;
    table[at + BYTES] = table[at + BYTES]! + by;
  }

  /** Removes `by` bytes from the front. The caller must rewrite the listpack header. */
  shrinkFront(n: number, by: number): void {
    const { table } = this;
    const at = n << NODE_SHIFT;
    table[at + START] = table[at + START]! + by;
    table[at + BYTES] = table[at + BYTES]! - by;
  }

  /** Resizes the node to `len` bytes by growing or shrinking at its end. */
  resize(n: number, len: number): void {
    const at = n << NODE_SHIFT;
    const { table } = this;
    const by = len - table[at + BYTES]!;
    if (table[at + START]! + len > table[at + CAPACITY]!) this.reserve(n, by, ListEnd.Tail);
    table[at + BYTES] = len;
    if (by < 0 && n !== this.head && n !== this.tail) this.fit(n);
  }

  /** Shrinks a node's block to fit its content. */
  fit(n: number): void {
    const { table } = this;
    const at = n << NODE_SHIFT;
    if ((table[at + FLAGS]! & COMPRESSED) !== 0) return;
    const bytes = table[at + BYTES]!;
    if (!sameClass(bytes, table[at + CAPACITY]!)) this.relocate(n, blockBytes(bytes), 0);
  }

  // ---- compression

  /** Compresses a node, if that makes it smaller. */
  compress(n: number): void {
    const { table } = this;
    const at = n << NODE_SHIFT;
    if ((table[at + FLAGS]! & COMPRESSED) !== 0) return;
    this.locate(n);
    const size = pack(this.buf, this.off, table[at + BYTES]!);
    if (size === 0) {
      this.fit(n);
      return;
    }
    const target = this.allocBlock(size);
    const block = table[at + BLOCK]!;
    const capacity = table[at + CAPACITY]!;
    table[at + BLOCK] = target;
    table[at + CAPACITY] = size;
    table[at + START] = 0;
    table[at + FLAGS] = table[at + FLAGS]! | COMPRESSED;
    this.locate(n);
    copyBytes(packed, 0, size, this.buf, this.off);
    this.freeBlock(block, capacity);
  }

  decompress(n: number): void {
    const { table } = this;
    const at = n << NODE_SHIFT;
    if ((table[at + FLAGS]! & COMPRESSED) === 0) return;
    const size = table[at + CAPACITY]!;
    const capacity = blockBytes(table[at + BYTES]!);
    const target = this.allocBlock(capacity);
    this.locate(n);
    const { buf, off } = this;
    const source = table[at + BLOCK]!;
    table[at + BLOCK] = target;
    table[at + CAPACITY] = capacity;
    table[at + FLAGS] = table[at + FLAGS]! & ~COMPRESSED;
    this.locate(n);
    unpack(buf, off, size, this.buf, this.off);
    this.freeBlock(source, size);
  }

  private link(n: number, prev: number, next: number): void {
    const { table } = this;
    table[(n << NODE_SHIFT) + PREV] = prev;
    table[(n << NODE_SHIFT) + NEXT] = next;
    if (prev !== 0) table[(prev << NODE_SHIFT) + NEXT] = n;
    else this.head = n;
    if (next !== 0) table[(next << NODE_SHIFT) + PREV] = n;
    else this.tail = n;
    this.length++;
  }

  private createOf(bytes: number, capacity: number, flags: number): number {
    const block = this.allocBlock(capacity);
    let n = this.freed;
    if (n !== 0) this.freed = this.next(n);
    else {
      n = this.top++;
      if (this.top << NODE_SHIFT > this.table.length) this.growTable();
    }
    const { table } = this;
    const at = n << NODE_SHIFT;
    table[at + PREV] = 0;
    table[at + NEXT] = 0;
    table[at + BLOCK] = block;
    table[at + BYTES] = bytes;
    table[at + COUNT] = 0;
    table[at + FLAGS] = flags;
    table[at + START] = 0;
    table[at + CAPACITY] = capacity;
    return n;
  }

  private growTable(): void {
    this.table = this.arena.tables.resized(this.table, this.table.length * 2);
    this.hasResized = true;
  }

  /** The size to allocate when `bytes` are needed and more are expected. */
  private withHeadroom(bytes: number): number {
    if (bytes >= this.headroomMaxBytes) return bytes;
    const headroom = Math.min(bytes, Math.floor(this.blockSum * HEADROOM_SHARE));
    return Math.min(bytes + headroom, this.headroomMaxBytes);
  }

  /**
   * Frees at least `by` bytes at one end. The content slides within its block if there is enough
   * spare capacity to make that rare; otherwise it moves to a larger block.
   */
  private reserve(n: number, by: number, end: ListEnd): void {
    const { table } = this;
    const at = n << NODE_SHIFT;
    const bytes = table[at + BYTES]!;
    const capacity = table[at + CAPACITY]!;
    const isEnd = n === this.head || n === this.tail;
    const wanted = blockBytes(isEnd ? this.withHeadroom(bytes + by) : bytes + by);
    const spare = capacity - bytes - by;
    if (spare >= 0 && (wanted <= capacity || spare > bytes >>> 2)) this.slide(n, spare, by, end);
    else this.relocate(n, wanted, end === ListEnd.Head ? wanted - bytes : 0);
  }

  /** Slides the content within its block, leaving `by` plus half of `spare` free at one end. */
  private slide(n: number, spare: number, by: number, end: ListEnd): void {
    const { table } = this;
    const at = n << NODE_SHIFT;
    this.locate(n);
    const bytes = table[at + BYTES]!;
    const start = end === ListEnd.Head ? by + ((spare + 1) >>> 1) : spare >>> 1;
    const from = this.off;
    moveBytes(this.buf, from - table[at + START]! + start, from, from + bytes);
    table[at + START] = start;
  }

  /** Moves a node to a new block, with its content at offset `start`. */
  private relocate(n: number, capacity: number, start: number): void {
    const target = this.allocBlock(capacity);
    const { table } = this;
    const at = n << NODE_SHIFT;
    this.locate(n);
    const { buf, off } = this;
    const block = table[at + BLOCK]!;
    const oldCapacity = table[at + CAPACITY]!;
    table[at + BLOCK] = target;
    table[at + CAPACITY] = capacity;
    table[at + START] = start;
    this.locate(n);
    copyBytes(buf, off, table[at + BYTES]!, this.buf, this.off);
    this.freeBlock(block, oldCapacity);
  }

  private allocBlock(size: number): number {
    const block = this.arena.alloc(size);
    this.blockSum += blockBytes(size);
    return block;
  }

  private freeBlock(block: number, size: number): void {
    this.blockSum -= blockBytes(size);
    this.arena.free(block, size);
  }

  /** Copies a node's block, including its spare capacity, from the arena `from`. */
  private adoptBlock(n: number, from: Arena): void {
    const { table, arena } = this;
    const at = n << NODE_SHIFT;
    const block = table[at + BLOCK]!;
    const capacity = table[at + CAPACITY]!;
    const target = arena.alloc(capacity);
    const source = from.bytes[block >>> SEGMENT_SHIFT]!;
    const off = (block & SEGMENT_MASK) << 3;
    copyBytes(
      source,
      off,
      capacity,
      arena.bytes[target >>> SEGMENT_SHIFT]!,
      (target & SEGMENT_MASK) << 3,
    );
    table[at + BLOCK] = target;
  }
}

const EMPTY = new Uint8Array(0);

function* freeNodes(arena: Arena, table: Int32Array, head: number): Work {
  for (let n = head, freed = 1; n !== 0; freed++) {
    const at = n << NODE_SHIFT;
    arena.free(table[at + BLOCK]!, table[at + CAPACITY]!);
    n = table[at + NEXT]!;
    if (freed % FREED_AT_ONCE === 0) yield;
  }
  arena.tables.free(table);
}

/**
 * A ByteStore over a node's listpack. A compressed node is decompressed into the view's own buffer,
 * for reading only. The view is valid until anything else in the list or its arena changes.
 */
export class NodeView implements ByteStore {
  readonly range = new ByteRange();
  private nodes: QuicklistNodes = undefined!;
  private node = 0;
  private unpacked = EMPTY;

  /** Attaches to a node, which may be compressed. */
  attach(nodes: QuicklistNodes, n: number): this {
    this.nodes = nodes;
    this.node = n;
    if (nodes.isCompressed(n)) this.takeUnpacked();
    else this.take();
    return this;
  }

  /** The node must not be compressed. */
  resize(len: number): void {
    this.nodes.resize(this.node, len);
    this.take();
  }

  private take(): void {
    const { node, nodes, range } = this;
    nodes.locate(node);
    range.buf = nodes.buf;
    range.off = nodes.off;
    range.len = nodes.bytes(node);
  }

  private takeUnpacked(): void {
    const { node, nodes, range } = this;
    const len = nodes.bytes(node);
    if (this.unpacked.length < len) this.unpacked = new Uint8Array(Math.max(len, UNPACKED_MIN));
    nodes.unpackTo(node, this.unpacked);
    range.buf = this.unpacked;
    range.off = 0;
    range.len = len;
  }
}

const UNPACKED_MIN = 8192;
