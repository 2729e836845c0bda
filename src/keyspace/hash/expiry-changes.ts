/**
 * Gives several fields the same expiry time, in a listpack of (field, value, time) that is sorted
 * by time. The fields are collected first, and then move together.
 *
 * The order is the one that Redis gets by moving them one by one: a field goes before the others
 * with its time, or to the end if it loses its TTL. Where Redis has a hash table, fields with one
 * time expire in the order in which they got it, so there a field goes after the others.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import {
  EMPTY_LISTPACK_BYTES,
  elementBytes,
  LISTPACK_HEADER_BYTES,
  LISTPACK_INTEGER_BYTES,
  Listpack,
} from '../../datastructs/listpack.js';
import { type ByteStore, HeapBytes } from '../../datastructs/memory/byte-store.js';
import { copyBytes, moveBytes } from '../../datastructs/memory/move-bytes.js';
import { invariant } from '../../platform/invariant.js';

export class ExpiryChanges {
  /** The positions of the fields, in the order of their last change. */
  private places: number[] = [];
  /** Bounds on these positions. They save searching them if the fields are named in order. */
  private lowest = 0;
  private highest = 0;
  /** Their new time in Unix ms; 0 for no TTL. */
  private atMs = DOUBLE_FIELD;

  constructor(private readonly pack: Listpack) {}

  get isEmpty(): boolean {
    return this.places.length === 0;
  }

  clear(): void {
    if (!this.isEmpty) this.places = [];
  }

  /** Records a new time for the field at `p`. */
  add(p: number, atMs: number): void {
    const { places } = this;
    invariant(this.isEmpty || atMs === this.atMs, 'fields that move together have one expiry time');
    if (this.has(p)) places.splice(places.indexOf(p), 1);
    if (this.isEmpty || p < this.lowest) this.lowest = p;
    if (this.isEmpty || p > this.highest) this.highest = p;
    places.push(p);
    this.atMs = atMs;
  }

  /** The time of the field at `p`, including a recorded change. @param t its time's position */
  timeOf(p: number, t: number): number {
    return this.has(p) ? this.atMs : this.pack.integer(t);
  }

  /** Reports that the fields after `p` have moved by `bytes`. */
  shift(p: number, bytes: number): void {
    if (this.isEmpty) return;
    const { places } = this;
    for (let i = 0; i < places.length; i++) if (places[i]! > p) places[i]! += bytes;
    if (this.lowest > p) this.lowest += bytes;
    if (this.highest > p) this.highest += bytes;
  }

  /**
   * Carries out the changes.
   * @param store the listpack's
   * @param isWide whether Redis would have a hash table
   */
  apply(store: ByteStore, isWide: boolean): void {
    const { pack } = this;
    const { count, byteLength: before } = pack;
    const kept = before - this.encodeMoved(!isWide && this.atMs !== 0);
    const moved = MOVED.byteLength - EMPTY_LISTPACK_BYTES;
    // Grow before anything is changed, because that may fail.
    store.resize(Math.max(before, kept + moved));
    this.closeGaps(before, kept);
    const { buf, off } = pack.range;
    const at = off + this.destination(kept - 1, isWide);
    moveBytes(buf, at + moved, at, off + kept);
    copyBytes(MOVED.range.buf, LISTPACK_HEADER_BYTES, moved, buf, at);
    store.resize(kept + moved);
    pack.writeHeader(count);
    this.clear();
  }

  private has(p: number): boolean {
    return !this.isEmpty && p >= this.lowest && p <= this.highest && this.places.includes(p);
  }

  /** Fills MOVED with the changed fields in their new order. @returns their former size */
  private encodeMoved(isReversed: boolean): number {
    const { atMs, places } = this;
    const { buf, off, len } = this.pack.range;
    let former = 0;
    Listpack.init(MOVED_BYTES);
    MOVED.beginAppend(len + places.length * LISTPACK_INTEGER_BYTES);
    for (let i = 0; i < places.length; i++) {
      const at = off + places[isReversed ? places.length - 1 - i : i]!;
      const size = pairBytes(buf, at);
      MOVED.putEncoded(buf, at, size, 2);
      MOVED.putInteger(atMs);
      former += size + elementBytes(buf, at + size);
    }
    MOVED.endAppend();
    return former;
  }

  /** Takes the changed fields out of the listpack's first `before` bytes, which leaves `kept`. */
  private closeGaps(before: number, kept: number): void {
    const { places } = this;
    const { buf, off } = this.pack.range;
    if (kept === EMPTY_LISTPACK_BYTES) {
      buf[off + kept - 1] = buf[off + before - 1]!;
      return;
    }
    if (places.length > 1) places.sort((a, b) => a - b);
    let to = off + places[0]!;
    for (let i = 0; i < places.length; i++) {
      let from = off + places[i]!;
      from += pairBytes(buf, from);
      from += elementBytes(buf, from);
      const end = off + (i + 1 < places.length ? places[i + 1]! : before);
      moveBytes(buf, to, from, end);
      to += end - from;
    }
  }

  /** The position of the first field that is to follow the changed ones, or `end`. */
  private destination(end: number, isWide: boolean): number {
    const { atMs, pack } = this;
    if (atMs === 0) return end;
    for (let p = pack.first(); p !== 0;) {
      const t = pack.skip(p, 2);
      const time = pack.integer(t);
      if (time === 0 || time > atMs || (time === atMs && !isWide)) return p;
      p = pack.next(t);
    }
    return end;
  }
}

/** The size of the field at `at` together with its value. */
export function pairBytes(buf: Uint8Array, at: number): number {
  const field = elementBytes(buf, at);
  return field + elementBytes(buf, at + field);
}

// Scratch state; its content is meaningless between calls.
const MOVED_BYTES = new HeapBytes();
const MOVED = new Listpack(MOVED_BYTES);
