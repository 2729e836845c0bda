/**
 * The `skiplist` encoding of a large sorted set: a dict for lookup by member, and a skip list for
 * order and rank.
 *
 *     dict entry  { hash, next, block, meta } ---meta---> run [ entries | scores ]
 *                               |      ^                          |
 *                 arena   [ member ]   +----------entry-----------+
 *
 * Positions are those of the skip list.
 */

import { TextEncoder } from 'node:util';
import { Dict } from '../../datastructs/dict.js';
import { POPS_AHEAD, PREFETCH_SIZE, prefetchEntries } from '../../datastructs/dict-prefetch.js';
import type { SipHasher } from '../../datastructs/hashing/siphash.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import type { TableMap } from '../../datastructs/memory/table-memory.js';
import { SkipList } from '../../datastructs/skiplist/skiplist.js';
import type { Work } from '../../datastructs/work.js';
import { DictCollection } from '../dict-collection.js';
import type { MemberBound, MemberRange, ScoreRange, Zset } from './zset.js';

/** Measured V8 heap size of this object, its dict, its skip list and their typed arrays. */
const OBJECT_BYTES = 1280;

export class ZsetSkiplist extends DictCollection implements Zset {
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;
  from = 0;
  count = 0;
  /** The number of prefetched members at one end that have not been popped yet. */
  private prefetchAtEnd = 0;

  constructor(
    dict: Dict,
    readonly list: SkipList,
    private readonly hasher: SipHasher,
  ) {
    super(dict);
  }

  /**
   * Creates an empty set.
   * @param arena the arena of the database that it will belong to
   * @param members the expected number of members
   */
  static create(arena: Arena, hasher: SipHasher, members: number): ZsetSkiplist {
    const dict = Dict.ofCollection(arena, members);
    // A keyed hash makes the seed unpredictable. It is harmless that all sets share it.
    const seed = hasher.hash(SEED_TEXT, 0, SEED_TEXT.length);
    return new ZsetSkiplist(dict, new SkipList(dict, seed, members), hasher);
  }

  get size(): number {
    return this.list.size;
  }

  first(): number {
    return this.list.first;
  }

  last(): number {
    return this.list.last;
  }

  next(p: number): number {
    return this.list.next(p);
  }

  prev(p: number): number {
    return this.list.prev(p);
  }

  at(rank: number): number {
    return this.list.at(rank);
  }

  rank(p: number): number {
    return this.list.rank(p);
  }

  find(buf: Uint8Array, off: number, len: number, hash = 0): number {
    const h = hash !== 0 ? hash : this.hasher.hash(buf, off, len);
    const e = this.dict.find(buf, off, len, h);
    return e === 0 ? 0 : this.list.positionOf(e);
  }

  has(buf: Uint8Array, off: number, len: number, hash: number): boolean {
    return this.dict.find(buf, off, len, hash !== 0 ? hash : this.hasher.hash(buf, off, len)) !== 0;
  }

  hash(p: number): number {
    return this.dict.hashOf(this.list.entry(p));
  }

  score(p: number): number {
    return this.list.score(p);
  }

  read(p: number): void {
    this.readEntry(this.list.entry(p));
  }

  /** Like `read`, given the member's dict entry. */
  readEntry(e: number): void {
    const { dict } = this;
    dict.locate(e);
    this.buf = dict.buf;
    this.off = dict.keyOff;
    this.len = dict.keyLen;
  }

  selectScores({ min, max, minExclusive, maxExclusive }: ScoreRange, reversed: boolean): void {
    const { list } = this;
    const first = list.countScoresBelow(min, minExclusive);
    this.select(first, list.countScoresBelow(max, !maxExclusive), reversed);
  }

  selectMembers({ min, max }: MemberRange, reversed: boolean): void {
    const first = this.countBelow(min, min.exclusive);
    this.select(first, this.countBelow(max, !max.exclusive), reversed);
  }

  add(buf: Uint8Array, off: number, len: number, score: number, hash = 0): void {
    const { dict, list } = this;
    const h = hash !== 0 ? hash : this.hasher.hash(buf, off, len);
    const e = dict.insert(buf, off, len, h, 0, 0);
    list.insert(score, e);
  }

  setScore(p: number, _buf: Uint8Array, _off: number, _len: number, score: number): void {
    this.list.setScore(p, score);
  }

  remove(p: number): void {
    this.list.remove(p);
    this.dict.shrinkIfSparse();
  }

  removeRange(rank: number, count: number): void {
    const { list } = this;
    list.removeRange(rank, count);
    this.dict.shrinkIfSparse();
    if (list.size < PREFETCH_SIZE || (rank !== 0 && rank !== list.size)) return;
    this.prefetchAtEnd -= count;
    if (this.prefetchAtEnd <= 0) this.prefetchEnd(rank === 0);
  }

  /** Prefetches the dict entries that the next pops from one end will touch. */
  private prefetchEnd(isLow: boolean): void {
    const { list } = this;
    let p = isLow ? list.first : list.last;
    for (let i = 0; i < POPS_AHEAD; i++) {
      ENTRIES[i] = list.entry(p);
      p = isLow ? list.next(p) : list.prev(p);
    }
    prefetchEntries(this.dict, ENTRIES, POPS_AHEAD);
    this.prefetchAtEnd = POPS_AHEAD;
  }

  /** See SkipList.prefetch. The dict entries of these members are already prefetched. */
  prefetch(entries: Int32Array, scores: Float64Array, count: number): void {
    this.list.prefetch(entries, scores, count);
  }

  prefetchScores(entries: Int32Array, count: number): void {
    this.list.prefetchScores(entries, count);
  }

  // ---- OwnedObject

  get memoryBytes(): number {
    return OBJECT_BYTES + this.dict.bytesOutsideArena;
  }

  copy(arena: Arena): ZsetSkiplist {
    const dict = this.dict.copy(arena);
    return new ZsetSkiplist(dict, this.list.copy(dict), this.hasher);
  }

  override *evacuate(count: number): Work {
    yield* super.evacuate(count);
    this.buf = EMPTY; // it would keep an emptied segment alive
  }

  protected override mapTables(map: TableMap): void {
    super.mapTables(map);
    this.list.mapTables(map);
  }

  /** Selects the ranks [first, end). */
  private select(first: number, end: number, reversed: boolean): void {
    this.count = Math.max(end - first, 0);
    this.from = end > first ? this.list.at(reversed ? end - 1 : first) : 0;
  }

  private countBelow({ infinite, bytes }: MemberBound, orEqual: boolean): number {
    if (infinite !== 0) return infinite < 0 ? 0 : this.size;
    return this.list.countMembersBelow(bytes, 0, bytes.length, orEqual);
  }
}

const ENTRIES = new Int32Array(POPS_AHEAD);

const EMPTY = new Uint8Array(0);
const SEED_TEXT = new TextEncoder().encode('skip list');
