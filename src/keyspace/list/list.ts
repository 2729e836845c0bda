/**
 * A key's list in either encoding: a listpack stored inline in the key's block, or a Quicklist.
 * Redis: t_list.c.
 *
 * A list starts as a listpack and converts to a quicklist before it exceeds
 * `list-max-listpack-size`. It converts back when it has shrunk to a single node of at most half
 * that size. This hysteresis keeps a list near the limit from converting repeatedly.
 *
 * A List is a reusable view. `open` points it at an entry, and it is valid until another key of
 * that database changes. An element that is read is returned in `buf`, `off` and `len`, valid until
 * the next call.
 */

import { EMPTY_LISTPACK_BYTES, elementOverhead, Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import { exceedsNode, maxNodeBytes, maxNodeCount } from '../../datastructs/quicklist/limits.js';
import { NodeView } from '../../datastructs/quicklist/nodes.js';
import { ListEnd, Quicklist } from '../../datastructs/quicklist/quicklist.js';
import type { Database } from '../database.js';
import { InlineValue } from '../inline-value.js';
import { Kind } from '../kinds.js';

export { ListEnd } from '../../datastructs/quicklist/quicklist.js';

/** A push of at least this many elements grows a listpack once for all of them. */
const MANY = 4;

export class List {
  /** Set while the list is a quicklist. */
  quicklist: Quicklist | undefined = undefined;
  db: Database = undefined!;
  entry = 0;

  // The element located by `peek`.
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;

  private readonly inline = new InlineValue();
  /** The list while it is a listpack. */
  private readonly listpack = new Listpack(this.inline);
  private readonly view = new NodeView();
  private readonly node = new Listpack(this.view);

  /** Opens the list stored in entry `e`. */
  open(db: Database, e: number): this {
    this.db = db;
    this.entry = e;
    if (db.kind(e) === Kind.ListQuicklist) this.quicklist = db.objectOf(e) as Quicklist;
    else {
      this.quicklist = undefined;
      this.inline.attach(db, e);
    }
    return this;
  }

  /** The number of elements. */
  get length(): number {
    return this.quicklist !== undefined ? this.quicklist.count : this.listpack.count;
  }

  /**
   * Converts to a quicklist if the new elements would not fit the listpack. Must be called before
   * adding elements.
   * @param bytes the total size of the elements
   */
  reserve(bytes: number, elements: number): void {
    if (this.quicklist !== undefined) return;
    const { inline, listpack } = this;
    const fill = this.db.limits.listMaxListpackSize;
    if (exceedsNode(fill, inline.range.len + bytes, listpack.count + elements)) this.toQuicklist();
  }

  /** Converts back to a listpack if the list is small enough. Call after removing elements. */
  shrink(): void {
    const { quicklist } = this;
    if (quicklist === undefined || quicklist.nodes.length !== 1) return;
    const { nodes } = quicklist;
    if (nodes.isPlain(nodes.head)) return;
    const fill = this.db.limits.listMaxListpackSize;
    if (nodes.bytes(nodes.head) > Math.floor(maxNodeBytes(fill) / 2)) return;
    if (quicklist.count > Math.floor(maxNodeCount(fill) / 2)) return;
    this.toListpack(quicklist);
  }

  /** Adds an element at one end. */
  push(end: ListEnd, bytes: Uint8Array, off: number, len: number): void {
    const { quicklist } = this;
    if (quicklist !== undefined) {
      quicklist.push(end, bytes, off, len);
      this.updateMemory(quicklist);
    } else if (end === ListEnd.Head) {
      this.listpack.prepend(bytes, off, len);
    } else {
      this.listpack.append(bytes, off, len);
    }
  }

  /** Does `reserve` and `push` for the elements that `offs` and `lens` locate in [from, to). */
  pushAll(
    end: ListEnd,
    buf: Uint8Array,
    offs: Int32Array,
    lens: Int32Array,
    from: number,
    to: number,
  ): void {
    const count = to - from;
    let bytes = 0;
    let overhead = 0;
    for (let i = from; i < to; i++) {
      bytes += lens[i]!;
      overhead += elementOverhead(lens[i]!);
    }
    this.reserve(bytes, count);
    const listpack = count < MANY ? undefined : this.listpackFor(end, bytes + overhead, count);
    if (listpack === undefined) {
      for (let i = from; i < to; i++) this.push(end, buf, offs[i]!, lens[i]!);
      return;
    }
    const first = listpack.byteLength - 1;
    listpack.beginAppend(bytes + overhead);
    for (let n = 0; n < count; n++) {
      const i = end === ListEnd.Tail ? from + n : to - 1 - n;
      listpack.put(buf, offs[i]!, lens[i]!);
    }
    listpack.endAppend();
    if (end === ListEnd.Head) listpack.moveToFront(first);
    else this.quicklist?.countAppended(count);
  }

  /** Reads the element at an end of a list that is not empty. */
  peek(end: ListEnd): void {
    const { quicklist } = this;
    let listpack: Listpack;
    if (quicklist === undefined) listpack = this.listpack;
    else {
      const { nodes } = quicklist;
      const n = end === ListEnd.Head ? nodes.head : nodes.tail;
      this.view.attach(nodes, n);
      if (nodes.isPlain(n)) {
        const { buf, off, len } = this.view.range;
        this.found(buf, off, len);
        return;
      }
      listpack = this.node;
    }
    listpack.read(end === ListEnd.Head ? listpack.first() : listpack.last());
    this.found(listpack.buf, listpack.off, listpack.len);
  }

  /** Removes the element at one end of a non-empty list. */
  drop(end: ListEnd): void {
    const { quicklist, listpack } = this;
    if (quicklist !== undefined) {
      quicklist.drop(end);
      this.updateMemory(quicklist);
    } else {
      listpack.remove(end === ListEnd.Head ? listpack.first() : listpack.last());
    }
  }

  /** Replaces the element at `index` (0 … length - 1). */
  replace(index: number, bytes: Uint8Array, off: number, len: number): void {
    const { quicklist, listpack } = this;
    if (quicklist !== undefined) {
      quicklist.replace(index, bytes, off, len);
      this.updateMemory(quicklist);
    } else {
      listpack.replace(listpack.seek(index), bytes, off, len);
    }
  }

  /** Removes `n` elements, which must exist, starting at `index`. */
  removeRange(index: number, n: number): void {
    const { quicklist } = this;
    if (quicklist !== undefined) {
      quicklist.removeRange(index, n);
      this.updateMemory(quicklist);
    } else {
      this.listpack.removeRange(index, n);
    }
  }

  /** The listpack that can take all these elements at once, if there is one. */
  private listpackFor(end: ListEnd, bytes: number, count: number): Listpack | undefined {
    const { quicklist } = this;
    if (quicklist === undefined) return this.listpack;
    if (end === ListEnd.Head || !quicklist.tailHasRoom(bytes, count)) return undefined;
    this.view.attach(quicklist.nodes, quicklist.nodes.tail);
    return this.node;
  }

  private updateMemory(quicklist: Quicklist): void {
    if (!quicklist.nodes.hasResized) return;
    quicklist.nodes.hasResized = false;
    this.db.content.updateMemory(quicklist);
  }

  private found(buf: Uint8Array, off: number, len: number): void {
    this.buf = buf;
    this.off = off;
    this.len = len;
  }

  private toQuicklist(): void {
    const { db, inline, listpack } = this;
    const quicklist = newQuicklist(db);
    const { count } = listpack;
    const { buf, off, len } = inline.range;
    if (count > 0) quicklist.appendListpack(buf, off, len, count);
    db.setObject(this.entry, Kind.ListQuicklist, quicklist, true);
    this.quicklist = quicklist;
  }

  private toListpack(quicklist: Quicklist): void {
    const { db, entry } = this;
    const { nodes } = quicklist;
    // Copy the bytes, because `setRaw` frees the node before it stores them.
    this.view.attach(nodes, nodes.head);
    const { buf, off, len } = this.view.range;
    const bytes = buf.slice(off, off + len);
    db.setRaw(entry, Kind.ListListpack, bytes, 0, len, true);
    this.open(db, entry);
  }
}

/** Creates an empty quicklist with the database's node size and compression settings. */
export function newQuicklist(db: Database): Quicklist {
  const { limits } = db;
  return new Quicklist(db.arena, limits.listMaxListpackSize, limits.listCompressDepth, limits);
}

const EMPTY = new Uint8Array(0);

/** The value of a new list key before the first element is pushed. */
export const EMPTY_LIST: Uint8Array = (() => {
  const bytes = new HeapBytes();
  Listpack.init(bytes);
  return bytes.view().slice(0, EMPTY_LISTPACK_BYTES);
})();
