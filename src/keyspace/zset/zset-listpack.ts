/**
 * The `listpack` encoding of a small sorted set: alternating members and scores, in sorted order.
 *
 *     [ header | member | score | member | score | … | end ]
 *       position  ^                ^
 *
 * An integer score is stored as a listpack integer, and any other as a decimal string. This is
 * Redis's format, and RDB files contain it verbatim. Everything except the two ends is found by
 * linear scan, which for a hundred members is cheaper than a stored index.
 */

import { LISTPACK_MAX_BYTES, Listpack } from '../../datastructs/listpack.js';
import { ListpackFinder } from '../../datastructs/listpack-finder.js';
import type { ByteStore } from '../../datastructs/memory/byte-store.js';
import { compareBytes } from '../../datastructs/memory/move-bytes.js';
import { DOUBLE_TEXT, parseDouble, printDouble } from '../../text/double.js';
import type { EncodingLimits } from '../encoding-limits.js';
import type { MemberRange, ScoreRange, Zset } from './zset.js';

/** A search parses only one score in this many, because skipping a member costs much less. */
const STRIDE = 8;

export class ZsetListpack implements Zset {
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;
  from = 0;
  count = 0;
  /** Whether it stands in for a skip list (Kind.ZsetWide). */
  isWide = false;

  readonly lp: Listpack;
  private readonly finder: ListpackFinder;

  constructor(store: ByteStore) {
    this.lp = new Listpack(store);
    this.finder = new ListpackFinder(this.lp);
  }

  /** Attaches to another set. */
  attach(store: ByteStore, isWide: boolean): this {
    this.isWide = isWide;
    this.lp.attach(store);
    this.finder.reset();
    return this;
  }

  get size(): number {
    return this.lp.count >>> 1;
  }

  get byteLength(): number {
    return this.lp.byteLength;
  }

  /** Whether one more member of this length fits within the listpack limits. */
  takes(len: number, limits: EncodingLimits): boolean {
    return (
      !this.isWide &&
      this.size < limits.zsetMaxListpackEntries &&
      len <= limits.zsetMaxListpackValue &&
      this.lp.byteLength + len <= LISTPACK_MAX_BYTES
    );
  }

  first(): number {
    return this.lp.first();
  }

  last(): number {
    const score = this.lp.last();
    return score === 0 ? 0 : this.lp.prev(score);
  }

  next(p: number): number {
    return this.lp.skip(p, 2);
  }

  prev(p: number): number {
    const score = this.lp.prev(p);
    return score === 0 ? 0 : this.lp.prev(score);
  }

  at(rank: number): number {
    return rank < 0 ? 0 : this.lp.seek(2 * rank);
  }

  rank(p: number): number {
    let rank = 0;
    for (let q = this.lp.first(); q !== p; q = this.next(q)) rank++;
    return rank;
  }

  find(buf: Uint8Array, off: number, len: number): number {
    return this.finder.find(buf, off, len, 2);
  }

  expectLookups(count: number): void {
    this.finder.expect(count);
  }

  has(buf: Uint8Array, off: number, len: number): boolean {
    return this.find(buf, off, len) !== 0;
  }

  hash(): number {
    return 0;
  }

  score(p: number): number {
    const { lp } = this;
    const at = lp.next(p);
    if (lp.isInteger(at)) return lp.integer(at);
    lp.read(at);
    return parseDouble(lp.buf, lp.off, lp.len);
  }

  read(p: number): void {
    const { lp } = this;
    lp.read(p);
    this.buf = lp.buf;
    this.off = lp.off;
    this.len = lp.len;
  }

  selectScores(range: ScoreRange, reversed: boolean): void {
    this.count = 0;
    this.from = range.isEmpty ? 0 : reversed ? this.lastUpTo(range) : this.firstFrom(range);
    let p = this.from;
    // If the range includes the far end of the set, no score on the way has to be parsed.
    const isOpen =
      p !== 0 && this.isInScores(reversed ? this.first() : this.last(), range, reversed);
    while (p !== 0 && (isOpen || this.isInScores(p, range, reversed))) {
      this.count++;
      p = reversed ? this.prev(p) : this.next(p);
    }
    if (this.count === 0) this.from = 0;
  }

  selectMembers(range: MemberRange, reversed: boolean): void {
    this.count = 0;
    this.from = this.isOutside(range) ? 0 : reversed ? this.last() : this.first();
    let p = this.from;
    // Skip to the near end of the range, then count up to the far end.
    while (p !== 0 && !this.isInMembers(p, range, !reversed)) {
      p = reversed ? this.prev(p) : this.next(p);
    }
    this.from = p;
    while (p !== 0 && this.isInMembers(p, range, reversed)) {
      this.count++;
      p = reversed ? this.prev(p) : this.next(p);
    }
    if (this.count === 0) this.from = 0;
  }

  add(buf: Uint8Array, off: number, len: number, score: number): void {
    const { lp } = this;
    const textLength = this.writeScore(score);
    const last = this.last();
    // Fast path for appending: members often arrive sorted, by time or from another set.
    if (last === 0 || !this.isAbove(last, buf, off, len, score)) {
      lp.appendPair(buf, off, len, DOUBLE_TEXT, 0, textLength);
      return;
    }
    let p = this.nearScore(score);
    while (!this.isAbove(p, buf, off, len, score)) p = this.next(p);
    lp.insertBefore(p, DOUBLE_TEXT, 0, textLength);
    lp.insertBefore(p, buf, off, len);
    this.finder.reset();
  }

  setScore(p: number, buf: Uint8Array, off: number, len: number, score: number): void {
    const prev = this.prev(p);
    const next = this.next(p);
    const stays =
      (prev === 0 || this.score(prev) < score) && (next === 0 || this.score(next) > score);
    if (stays) {
      const textLength = this.writeScore(score);
      const before = this.byteLength;
      this.lp.replace(this.lp.next(p), DOUBLE_TEXT, 0, textLength);
      this.finder.shift(p, this.byteLength - before);
      return;
    }
    this.remove(p);
    this.add(buf, off, len, score);
  }

  remove(p: number): void {
    this.lp.remove(p, 2);
    this.finder.reset();
  }

  removeRange(rank: number, count: number): void {
    this.lp.removeRange(2 * rank, 2 * count);
    this.finder.reset();
  }

  /** Skips all but the last few members with a lower score. */
  private nearScore(score: number): number {
    let p = this.first();
    for (let left = this.size; left > STRIDE; left -= STRIDE) {
      const ahead = this.lp.skip(p, 2 * STRIDE);
      if (!(this.score(ahead) < score)) break;
      p = ahead;
    }
    return p;
  }

  private firstFrom(range: ScoreRange): number {
    const last = this.last();
    if (last === 0 || !range.isAboveMin(this.score(last))) return 0;
    let p = this.nearScore(range.min);
    while (p !== 0 && !range.isAboveMin(this.score(p))) p = this.next(p);
    return p;
  }

  private lastUpTo(range: ScoreRange): number {
    let p = this.last();
    while (p !== 0 && !range.isBelowMax(this.score(p))) p = this.prev(p);
    return p;
  }

  /** Whether the score at `p` satisfies the range's upper bound (its lower bound if `lower`). */
  private isInScores(p: number, range: ScoreRange, lower: boolean): boolean {
    const score = this.score(p);
    return lower ? range.isAboveMin(score) : range.isBelowMax(score);
  }

  private isInMembers(p: number, range: MemberRange, lower: boolean): boolean {
    const { lp } = this;
    lp.read(p);
    return lower
      ? range.isAboveMin(lp.buf, lp.off, lp.len)
      : range.isBelowMax(lp.buf, lp.off, lp.len);
  }

  /** Whether the first and last members show that no member is in the range. */
  private isOutside(range: MemberRange): boolean {
    if (range.isEmpty || this.size === 0) return true;
    return (
      !this.isInMembers(this.last(), range, true) || !this.isInMembers(this.first(), range, false)
    );
  }

  /** Whether the member at `p` sorts after this one. */
  private isAbove(p: number, buf: Uint8Array, off: number, len: number, score: number): boolean {
    const other = this.score(p);
    if (other !== score) return other > score;
    const { lp } = this;
    lp.read(p);
    return compareBytes(lp.buf, lp.off, lp.len, buf, off, len) > 0;
  }

  /** Formats the score into DOUBLE_TEXT. @returns its length */
  private writeScore(score: number): number {
    // Redis's listpack stores -0 as the integer 0, but its skip list keeps the sign.
    return printDouble(score === 0 && !this.isWide ? 0 : score);
  }
}

const EMPTY = new Uint8Array(0);
