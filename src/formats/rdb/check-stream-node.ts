/**
 * Validates that a well-formed listpack is a stream's macro node (keyspace/stream/macro-node.ts):
 * its counts and entry lengths must match its content.
 */

import { Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import { DELETED, readId, SAME_FIELDS } from '../../keyspace/stream/macro-node.js';
import { StreamId } from '../../keyspace/stream/stream-id.js';

/** Elements of an entry besides fields and values: the flags and the two halves of the ID. */
const FIXED_ELEMENTS = 3;

export class StreamNodeCheck {
  /** Number of entries that are not deleted. */
  live = 0;
  /** The last live entry's ID, or else the node's. XSETID may go below a deleted entry. */
  readonly lastId = new StreamId();

  private readonly store = new HeapBytes();
  private readonly lp = new Listpack(this.store);
  /** Position of the next element, 0 at the end. */
  private at = 0;

  /** @param key the node's 16-byte key @returns whether the node is valid */
  check(key: Uint8Array, bytes: Uint8Array, off: number, len: number): boolean {
    const { lp, store } = this;
    store.range.buf = bytes;
    store.range.off = off;
    store.range.len = len;
    const base = new StreamId().readKey(key, 0);
    this.lastId.copyFrom(base);
    this.at = lp.first();
    this.live = this.number();
    const deleted = this.number();
    const fields = this.number();
    if (!(this.live >= 0 && deleted >= 0 && fields >= 0 && this.skip(fields))) return false;
    if (this.number() !== 0) return false;
    let live = 0;
    let entries = 0;
    for (; this.at !== 0; entries++) {
      const flags = this.entry(fields, base);
      if (flags < 0) return false;
      if ((flags & DELETED) === 0) live++;
    }
    return live === this.live && entries === live + deleted && entries > 0;
  }

  /** Validates and skips an entry. @returns its flags, or -1 if it is malformed */
  private entry(masterFields: number, base: StreamId): number {
    const flags = this.number();
    if (!(flags >= 0)) return -1;
    const idAt = this.at;
    if (Number.isNaN(this.number()) || Number.isNaN(this.number())) return -1;
    if ((flags & DELETED) === 0) readId(this.lp, idAt, base, this.lastId);
    let elements = FIXED_ELEMENTS + masterFields;
    let toSkip = masterFields;
    if ((flags & SAME_FIELDS) === 0) {
      const fields = this.number();
      if (!(fields >= 0)) return -1;
      elements = FIXED_ELEMENTS + 1 + 2 * fields;
      toSkip = 2 * fields;
    }
    if (!this.skip(toSkip)) return -1;
    return this.number() === elements ? flags : -1;
  }

  /** Reads the next element as an integer. NaN if it is missing or not an integer. */
  private number(): number {
    const { at, lp } = this;
    if (at === 0 || !lp.isInteger(at)) return Number.NaN;
    this.at = lp.next(at);
    return lp.integer(at);
  }

  /** Skips `n` elements. @returns whether there were that many */
  private skip(n: number): boolean {
    for (let i = 0; i < n; i++) {
      if (this.at === 0) return false;
      this.at = this.lp.next(this.at);
    }
    return true;
  }
}
