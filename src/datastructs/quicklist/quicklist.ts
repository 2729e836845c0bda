/**
 * Quicklist: the encoding of a long list, as a doubly linked list of listpacks.
 *
 *     [ a b c … ] <-> [ … ] <-> [ one large element (plain) ] <-> [ … x y z ]
 *      head            interior: may be compressed                  tail
 *
 * A node holds as many elements as the fill limit allows (limits.ts), so the overhead per element
 * is a few bytes and a change touches only one or two small nodes. An element that reaches the
 * packed threshold is stored raw, in a plain node. With a compress depth of d, all nodes except the
 * d at each end are compressed with LZ4.
 *
 * An insertion at the edge of a full node goes to the neighbouring node. An insertion in the middle
 * splits the node, and the parts merge with their neighbours if they fit. The rules are Redis's, so
 * a list has the same nodes in both servers.
 *
 * Invariants:
 * - No node is empty.
 * - `count` is the sum of the nodes' counts.
 * - The nodes within the compress depth are not compressed.
 *
 * Source: Redis's quicklist, as seen by DEBUG OBJECT and described in
 * https://matt.sh/redis-quicklist
 */

import { DOUBLE_FIELD } from '../double-field.js';
import {
  EMPTY_LISTPACK_BYTES,
  elementBytes,
  elementBytesBefore,
  LISTPACK_HEADER_BYTES,
  Listpack,
  writeHeader,
} from '../listpack.js';
import type { Arena } from '../memory/arena.js';
import { copyBytes } from '../memory/move-bytes.js';
import { scratch } from '../memory/scratch.js';
import {
  clampDepth,
  clampFill,
  ELEMENT_OVERHEAD,
  exceedsNode,
  maxNodeCount,
  maxSharedBytes,
  type QuicklistSettings,
} from './limits.js';
import { ListEnd, NodeView, QuicklistNodes } from './nodes.js';

export { ListEnd } from './nodes.js';

const LISTPACK_END = 0xff;
/** More elements than any node can hold. */
const COUNT_MAX = 0x7fffffff;

// Scratch view of the current node's listpack, valid within one call.
const view = scratch(new NodeView());
const lp = scratch(new Listpack(view));

export class Quicklist {
  /** The number of elements. */
  count = 0;
  readonly fill: number;
  /** Nodes at each end that stay uncompressed; 0 disables compression. */
  readonly depth: number;
  /** The `memoryBytes` that the database last accounted for. Written only by the database. */
  accountedBytes = DOUBLE_FIELD;

  /** The limits that decide whether a node can take another element. */
  private readonly maxBytes: number;
  private readonly maxCount: number;

  // The index within its node of the element that `seek` found.
  offset = 0;

  /**
   * @param arena the arena of the list's database
   * @param fill `list-max-listpack-size`, fixed for the life of the list
   * @param depth `list-compress-depth`, also fixed
   */
  constructor(
    arena: Arena,
    fill: number,
    depth: number,
    private readonly settings: QuicklistSettings,
    readonly nodes = new QuicklistNodes(arena, maxSharedBytes(clampFill(fill))),
  ) {
    this.accountedBytes = 0;
    this.fill = clampFill(fill);
    this.depth = clampDepth(depth);
    this.maxBytes = maxSharedBytes(this.fill);
    this.maxCount = Math.min(maxNodeCount(this.fill), COUNT_MAX);
  }

  // ---- memory management: see OwnedObject

  get memoryBytes(): number {
    return this.nodes.memoryBytes;
  }

  get sharedBytes(): number {
    return this.nodes.sharedBytes;
  }

  get arena(): Arena {
    return this.nodes.arena;
  }

  evacuate(count: number): Iterator<void> {
    return this.nodes.evacuate(count);
  }

  copy(arena: Arena): Quicklist {
    const nodes = this.nodes.copy(arena);
    const copy = new Quicklist(arena, this.fill, this.depth, this.settings, nodes);
    copy.count = this.count;
    return copy;
  }

  moveTo(arena: Arena): void {
    this.nodes.moveTo(arena);
  }

  dispose(): [] {
    this.nodes.dispose();
    return [];
  }

  // ---- operations at the ends

  /** Adds an element at one end. Allocates only nodes; guarded by `npm run bench -- lists`. */
  push(end: ListEnd, bytes: Uint8Array, off: number, len: number): void {
    if (end === ListEnd.Head) this.pushHead(bytes, off, len);
    else this.pushTail(bytes, off, len);
  }

  /** Whether `push` would add `count` elements, encoded in `bytes`, all to the last node. */
  tailHasRoom(bytes: number, count: number): boolean {
    const { nodes } = this;
    if (this.isLarge(bytes) || !this.hasRoom(nodes.tail, bytes)) return false;
    return nodes.count(nodes.tail) + count <= this.maxCount;
  }

  /** Counts elements that the caller has appended to the last node's listpack. */
  countAppended(count: number): void {
    const { nodes } = this;
    nodes.setCount(nodes.tail, nodes.count(nodes.tail) + count);
    this.count += count;
  }

  /** Removes the element at one end. */
  drop(end: ListEnd): void {
    const { nodes } = this;
    const n = end === ListEnd.Head ? nodes.head : nodes.tail;
    this.count--;
    const left = nodes.count(n) - 1;
    if (left === 0) {
      nodes.remove(n);
      this.recompress(0);
      return;
    }
    nodes.locate(n);
    const { buf, off } = nodes;
    if (end === ListEnd.Head) {
      const size = elementBytes(buf, off + LISTPACK_HEADER_BYTES);
      nodes.shrinkFront(n, size);
      writeHeader(buf, off + size, nodes.bytes(n), left);
    } else {
      const last = off + nodes.bytes(n) - 1;
      const size = elementBytesBefore(buf, last);
      buf[last - size] = LISTPACK_END;
      nodes.resize(n, last - off - size + 1);
      writeHeader(buf, off, nodes.bytes(n), left);
    }
    nodes.setCount(n, left);
  }

  /** Appends a whole listpack as a new tail node. */
  appendListpack(bytes: Uint8Array, off: number, len: number, count: number): void {
    const { nodes } = this;
    const before = nodes.tail;
    const n = nodes.create(len);
    nodes.linkAfter(n, before);
    nodes.locate(n);
    copyBytes(bytes, off, len, nodes.buf, nodes.off);
    nodes.setCount(n, count);
    this.count += count;
    this.recompressEnds(before);
  }

  /** Appends an element as a plain node, whatever its length. */
  appendPlain(bytes: Uint8Array, off: number, len: number): void {
    const { nodes } = this;
    this.count++;
    this.linkBeside(nodes.createPlain(bytes, off, len), nodes.tail, ListEnd.Tail);
  }

  // ---- operations at any position

  /**
   * Finds the node that holds element `index` (0 … count - 1), starting from the nearer end. Sets
   * `offset` to the element's index within that node.
   */
  seek(index: number): number {
    const { nodes } = this;
    if (index <= (this.count - 1) / 2) {
      let n = nodes.head;
      let before = 0;
      for (let c = nodes.count(n); before + c <= index; c = nodes.count(n)) {
        before += c;
        n = nodes.next(n);
      }
      this.offset = index - before;
      return n;
    }
    let n = nodes.tail;
    let from = this.count - nodes.count(n);
    while (from > index) {
      n = nodes.prev(n);
      from -= nodes.count(n);
    }
    this.offset = index - from;
    return n;
  }

  /**
   * Inserts an element next to the one at position `p` of node `n`. A plain node ignores `p`.
   * @param side Head to insert before it, Tail to insert after it
   */
  insert(n: number, p: number, side: ListEnd, bytes: Uint8Array, off: number, len: number): void {
    const { nodes } = this;
    nodes.decompress(n);
    const isEdge = this.isEdge(n, p, side);
    const neighbour = side === ListEnd.Head ? nodes.prev(n) : nodes.next(n);
    this.count++;
    if (this.isLarge(len)) {
      this.insertPlain(n, isEdge ? 0 : p, side, bytes, off, len);
    } else if (this.hasRoom(n, len)) {
      lp.attach(view.attach(nodes, n));
      if (side === ListEnd.Head) lp.insertBefore(p, bytes, off, len);
      else lp.insertAfter(p, bytes, off, len);
      nodes.setCount(n, nodes.count(n) + 1);
      this.recompress(n);
    } else if (isEdge && this.hasRoom(neighbour, len)) {
      this.extend(neighbour, side === ListEnd.Head ? ListEnd.Tail : ListEnd.Head, bytes, off, len);
      this.recompress(neighbour);
      this.recompress(n);
    } else if (isEdge) {
      this.linkBeside(this.createOne(bytes, off, len), n, side);
    } else {
      this.insertSplitting(n, p, side, bytes, off, len);
    }
  }

  /** Replaces the element at `index`. */
  replace(index: number, bytes: Uint8Array, off: number, len: number): void {
    const { nodes } = this;
    const n = this.seek(index);
    if (nodes.isPlain(n)) this.replacePlain(n, bytes, off, len);
    else if (this.isLarge(len)) this.replaceByPlain(n, this.offset, bytes, off, len);
    else {
      nodes.decompress(n);
      lp.attach(view.attach(nodes, n));
      lp.replace(lp.seek(this.offset), bytes, off, len);
      this.recompress(n);
    }
  }

  /** Removes `extent` elements, which must exist, starting at `index`. */
  removeRange(index: number, extent: number): void {
    if (extent === 0) return;
    const { nodes } = this;
    let n = this.seek(index);
    let { offset } = this;
    let touched = 0;
    this.count -= extent;
    for (let left = extent; left > 0; offset = 0) {
      const next = nodes.next(n);
      const count = nodes.count(n);
      const removed = Math.min(left, count - offset);
      if (removed === count) nodes.remove(n);
      else {
        this.removeFrom(n, offset, removed);
        this.recompress(touched);
        touched = n;
      }
      left -= removed;
      n = next;
    }
    this.recompress(touched);
  }

  /**
   * Removes the element at position `p` of node `n`. Call `recompress` when done with that node.
   * @returns whether the node was removed too
   */
  removeAt(n: number, p: number): boolean {
    const { nodes } = this;
    this.count--;
    const left = nodes.count(n) - 1;
    if (left === 0) {
      nodes.remove(n);
      this.recompress(0);
      return true;
    }
    nodes.decompress(n);
    lp.attach(view.attach(nodes, n));
    lp.remove(p);
    nodes.setCount(n, left);
    return false;
  }

  /**
   * Restores the compression invariant. Decompresses the nodes within the compress depth, and
   * compresses the first node beyond it at each end, as well as `touched` if that is an interior
   * node.
   * @param touched a modified node, or 0
   */
  recompress(touched: number): void {
    const { depth, nodes } = this;
    if (depth === 0) return;
    let front = nodes.head;
    let back = nodes.tail;
    let isInner = touched !== 0;
    for (let i = 0; i < depth && front !== 0; i++) {
      nodes.decompress(front);
      nodes.decompress(back);
      if (front === touched || back === touched) isInner = false;
      front = nodes.next(front);
      back = nodes.prev(back);
    }
    if (nodes.length <= 2 * depth) return;
    if (isInner) nodes.compress(touched);
    nodes.compress(front);
    nodes.compress(back);
  }

  private pushHead(bytes: Uint8Array, off: number, len: number): void {
    const { nodes } = this;
    const { head } = nodes;
    this.count++;
    if (this.isLarge(len)) {
      this.linkBeside(nodes.createPlain(bytes, off, len), head, ListEnd.Head);
    } else if (this.hasRoom(head, len)) {
      this.extend(head, ListEnd.Head, bytes, off, len);
    } else {
      this.linkBeside(this.createEnd(ListEnd.Head, bytes, off, len), head, ListEnd.Head);
    }
  }

  private pushTail(bytes: Uint8Array, off: number, len: number): void {
    const { nodes } = this;
    const { tail } = nodes;
    this.count++;
    if (this.isLarge(len)) {
      this.linkBeside(nodes.createPlain(bytes, off, len), tail, ListEnd.Tail);
    } else if (this.hasRoom(tail, len)) {
      this.extend(tail, ListEnd.Tail, bytes, off, len);
    } else {
      this.linkBeside(this.createEnd(ListEnd.Tail, bytes, off, len), tail, ListEnd.Tail);
    }
  }

  private isLarge(len: number): boolean {
    return len >= this.settings.listPackedThreshold;
  }

  /** Whether node `n`, which may be 0, can take another element of this length. */
  private hasRoom(n: number, len: number): boolean {
    const { nodes } = this;
    if (n === 0 || nodes.isPlain(n)) return false;
    return (
      nodes.bytes(n) + len + ELEMENT_OVERHEAD <= this.maxBytes && nodes.count(n) < this.maxCount
    );
  }

  /** Adds an element to a node at one of its ends. */
  private extend(n: number, end: ListEnd, bytes: Uint8Array, off: number, len: number): void {
    const { nodes } = this;
    if (this.depth !== 0) nodes.decompress(n);
    const count = nodes.count(n) + 1;
    const size = lp.bytesFor(bytes, off, len);
    const total = nodes.bytes(n) + size;
    let p = LISTPACK_HEADER_BYTES;
    if (end === ListEnd.Head) {
      nodes.growFront(n, size);
      nodes.locate(n);
    } else {
      nodes.resize(n, total);
      nodes.locate(n);
      nodes.buf[nodes.off + total - 1] = LISTPACK_END;
      p = total - 1 - size;
    }
    lp.fillGap(nodes.buf, nodes.off, total, p, bytes, off, count);
    nodes.setCount(n, count);
  }

  /** Creates an unlinked node with one element. */
  private createOne(bytes: Uint8Array, off: number, len: number): number {
    const size = EMPTY_LISTPACK_BYTES + lp.bytesFor(bytes, off, len);
    const n = this.nodes.create(size);
    this.fillOne(n, bytes, off);
    return n;
  }

  /** Like `createOne`, with spare capacity for more pushes at that end of the list. */
  private createEnd(end: ListEnd, bytes: Uint8Array, off: number, len: number): number {
    const size = EMPTY_LISTPACK_BYTES + lp.bytesFor(bytes, off, len);
    const n = this.nodes.createGrowing(size, end);
    this.fillOne(n, bytes, off);
    return n;
  }

  /** Writes the measured element as a node's only one. */
  private fillOne(n: number, bytes: Uint8Array, off: number): void {
    const { nodes } = this;
    const total = nodes.bytes(n);
    nodes.locate(n);
    nodes.buf[nodes.off + total - 1] = LISTPACK_END;
    lp.fillGap(nodes.buf, nodes.off, total, LISTPACK_HEADER_BYTES, bytes, off, 1);
    nodes.setCount(n, 1);
  }

  /** Links a new node on one side of `other`, which is 0 if the list is empty. */
  private linkBeside(n: number, other: number, side: ListEnd): void {
    const { nodes } = this;
    if (side === ListEnd.Head) nodes.linkBefore(n, other);
    else nodes.linkAfter(n, other);
    this.recompressEnds(other);
    if (n !== nodes.head && n !== nodes.tail) this.recompress(n);
  }

  /**
   * Trims and recompresses `n` after a node was linked next to it, since it may have been an end.
   */
  private recompressEnds(n: number): void {
    const { nodes } = this;
    if (n !== 0 && n !== nodes.head && n !== nodes.tail) nodes.fit(n);
    this.recompress(n);
  }

  /** Whether position `p` is the outermost element of node `n` on that side. */
  private isEdge(n: number, p: number, side: ListEnd): boolean {
    if (this.nodes.isPlain(n)) return true;
    if (side === ListEnd.Head) return p === LISTPACK_HEADER_BYTES;
    lp.attach(view.attach(this.nodes, n));
    return lp.next(p) === 0;
  }

  /** @param p the position to insert next to, or 0 at the edge of the node */
  private insertPlain(
    n: number,
    p: number,
    side: ListEnd,
    bytes: Uint8Array,
    off: number,
    len: number,
  ): void {
    let other = n;
    if (p !== 0) {
      const right = this.splitBeside(n, p, side);
      if (side === ListEnd.Head) other = right;
    }
    this.linkBeside(this.nodes.createPlain(bytes, off, len), other, side);
    this.recompressAround(n);
  }

  private insertSplitting(
    n: number,
    p: number,
    side: ListEnd,
    bytes: Uint8Array,
    off: number,
    len: number,
  ): void {
    const right = this.splitBeside(n, p, side);
    if (side === ListEnd.Tail) {
      this.extend(right, ListEnd.Head, bytes, off, len);
      this.recompressAround(this.mergeAround(n));
    } else {
      this.extend(n, ListEnd.Tail, bytes, off, len);
      this.recompressAround(this.mergeAround(right));
    }
  }

  /** Splits a node before (Head) or after (Tail) position `p`. @returns the right part */
  private splitBeside(n: number, p: number, side: ListEnd): number {
    if (side === ListEnd.Head) return this.split(n, p);
    lp.attach(view.attach(this.nodes, n));
    return this.split(n, lp.next(p));
  }

  /** Moves the elements from `p` onwards to a new node after `n`. @returns the new node */
  private split(n: number, p: number): number {
    const { nodes } = this;
    lp.attach(view.attach(nodes, n));
    let kept = 0;
    for (let q = LISTPACK_HEADER_BYTES; q !== p; q = lp.next(q)) kept++;
    const moved = nodes.count(n) - kept;
    const movedBytes = nodes.bytes(n) - p;
    const right = nodes.create(LISTPACK_HEADER_BYTES + movedBytes);
    nodes.linkAfter(right, n);
    nodes.locate(n);
    const { buf, off } = nodes;
    nodes.locate(right);
    copyBytes(buf, off + p, movedBytes, nodes.buf, nodes.off + LISTPACK_HEADER_BYTES);
    this.writeCount(right, moved);
    nodes.resize(n, p + 1);
    this.writeCount(n, kept);
    view.range.buf[view.range.off + p] = LISTPACK_END;
    return right;
  }

  /** Sets a node's element count and rewrites its listpack header. */
  private writeCount(n: number, count: number): void {
    lp.attach(view.attach(this.nodes, n));
    lp.writeHeader(count);
    this.nodes.setCount(n, count);
  }

  private canMerge(a: number, b: number): boolean {
    const { nodes } = this;
    if (a === 0 || b === 0 || nodes.isPlain(a) || nodes.isPlain(b)) return false;
    const bytes = nodes.bytes(a) + nodes.bytes(b) - EMPTY_LISTPACK_BYTES;
    return !exceedsNode(this.fill, bytes, nodes.count(a) + nodes.count(b));
  }

  /** Merges `b` into its predecessor `a`. */
  private merge(a: number, b: number): void {
    const { nodes } = this;
    nodes.decompress(a);
    nodes.decompress(b);
    const bytes = nodes.bytes(a);
    const added = nodes.bytes(b) - LISTPACK_HEADER_BYTES;
    nodes.resize(a, bytes + added - 1);
    nodes.locate(b);
    const { buf, off } = nodes;
    nodes.locate(a);
    copyBytes(buf, off + LISTPACK_HEADER_BYTES, added, nodes.buf, nodes.off + bytes - 1);
    this.writeCount(a, nodes.count(a) + nodes.count(b));
    nodes.remove(b);
  }

  /**
   * Merges the two nodes before `n`, then the two after it, then `n` with its neighbours, wherever
   * the fill limit allows.
   * @returns the node that now holds the elements of `n`
   */
  private mergeAround(n: number): number {
    const { nodes } = this;
    const prev = nodes.prev(n);
    const next = nodes.next(n);
    if (prev !== 0 && this.canMerge(nodes.prev(prev), prev)) this.merge(nodes.prev(prev), prev);
    if (next !== 0 && this.canMerge(next, nodes.next(next))) this.merge(next, nodes.next(next));
    let target = n;
    if (this.canMerge(nodes.prev(n), n)) {
      target = nodes.prev(n);
      this.merge(target, n);
    }
    if (this.canMerge(target, nodes.next(target))) this.merge(target, nodes.next(target));
    return target;
  }

  /** Calls `recompress` for a node and two neighbours on each side. */
  private recompressAround(n: number): void {
    const { nodes } = this;
    if (this.depth === 0) return;
    let from = n;
    for (let i = 0; i < 2 && nodes.prev(from) !== 0; i++) from = nodes.prev(from);
    for (let i = 0; i < 5 && from !== 0; i++) {
      this.recompress(from);
      from = nodes.next(from);
    }
  }

  private removeFrom(n: number, offset: number, removed: number): void {
    const { nodes } = this;
    nodes.decompress(n);
    lp.attach(view.attach(nodes, n));
    lp.removeRange(offset, removed);
    nodes.setCount(n, nodes.count(n) - removed);
  }

  /** Replaces the element of a plain node. */
  private replacePlain(n: number, bytes: Uint8Array, off: number, len: number): void {
    const { nodes } = this;
    if (this.isLarge(len)) {
      this.linkBeside(nodes.createPlain(bytes, off, len), n, ListEnd.Tail);
    } else {
      this.insert(n, 0, ListEnd.Tail, bytes, off, len);
      this.count--;
    }
    nodes.remove(n);
    this.recompress(0);
  }

  /** Replaces a listpack element with one that needs a plain node. */
  private replaceByPlain(
    n: number,
    offset: number,
    bytes: Uint8Array,
    off: number,
    len: number,
  ): void {
    const { nodes } = this;
    nodes.decompress(n);
    lp.attach(view.attach(nodes, n));
    const p = lp.seek(offset);
    const behind = lp.next(p);
    if (behind !== 0) this.split(n, behind);
    const added = nodes.createPlain(bytes, off, len);
    nodes.linkAfter(added, n);
    this.count++;
    if (!this.removeAt(n, p)) this.mergeAround(added);
    this.recompressAround(added);
  }
}
