/**
 * The interface of a sorted set in either encoding. Members are ordered by score, and members with
 * equal scores by their bytes. Redis: t_zset.c.
 *
 *     small   listpack     [ a | 1 | b | 2 | c | 2 ]            inside the key's block
 *     large   skiplist     a dict (member -> position) and a skip list (order, ranks)
 *
 * A position is a number that identifies a member, or 0 for none, and is valid until the set
 * changes. Ranks start at 0 with the lowest score.
 *
 * To avoid allocation, results are returned in fields: `read` sets `buf`, `off` and `len`, and the
 * `select` methods set `from` and `count`.
 */
import { compareBytes } from '../../datastructs/memory/move-bytes.js';

export interface Zset {
  readonly size: number;

  // The result of `read`; valid until the next `read` or change.
  readonly buf: Uint8Array;
  readonly off: number;
  readonly len: number;

  /** The position of the first member selected by `select…`; 0 if the range is empty. */
  readonly from: number;
  /** The number of members selected. */
  readonly count: number;

  first(): number;
  last(): number;
  next(p: number): number;
  prev(p: number): number;
  /** The position of the member with this rank; 0 if the rank is out of range. */
  at(rank: number): number;
  rank(p: number): number;
  /** The position of a member; 0 if it does not exist. @param hash the member's hash, if known */
  find(buf: Uint8Array, off: number, len: number, hash?: number): number;
  /** Announces this many calls of `find` or `has`, which may make them faster. */
  expectLookups?(count: number): void;
  /** Tests membership. Cheaper than `find`. */
  has(buf: Uint8Array, off: number, len: number, hash: number): boolean;

  score(p: number): number;
  /** The member's hash; 0 if the set does not keep it. */
  hash(p: number): number;
  /** Sets `buf`, `off`, `len` to the member's bytes. */
  read(p: number): void;

  /** Selects the members whose scores are in the range. If `reversed`, `from` is the last one. */
  selectScores(range: ScoreRange, reversed: boolean): void;
  /** Like `selectScores`, for a lexicographic range. All scores should be equal. */
  selectMembers(range: MemberRange, reversed: boolean): void;

  /**
   * Adds a member that does not exist yet. The bytes must not be stored in this set.
   * @param hash the member's hash, if known
   */
  add(buf: Uint8Array, off: number, len: number, score: number, hash?: number): void;
  /** Changes the score of the member at `p`, whose bytes are also passed. */
  setScore(p: number, buf: Uint8Array, off: number, len: number, score: number): void;
  remove(p: number): void;
  /** Removes `count` members, which must exist, starting at `rank`. */
  removeRange(rank: number, count: number): void;
}

/**
 * Whether the members may be out of lexicographic order. The result of `selectMembers` then depends
 * on the encoding and on the skip list's random levels, so a write must be propagated to replicas
 * and the AOF by rank.
 */
export function hasSeveralScores(zset: Zset): boolean {
  return zset.score(zset.first()) !== zset.score(zset.last());
}

/** A range of scores. Each bound is inclusive or exclusive. */
export class ScoreRange {
  constructor(
    readonly min: number,
    readonly max: number,
    readonly minExclusive = false,
    readonly maxExclusive = false,
  ) {}

  /** Whether no score can lie in it. */
  get isEmpty(): boolean {
    const { min, max } = this;
    return min > max || (min === max && (this.minExclusive || this.maxExclusive));
  }

  isAboveMin(score: number): boolean {
    return this.minExclusive ? score > this.min : score >= this.min;
  }

  isBelowMax(score: number): boolean {
    return this.maxExclusive ? score < this.max : score <= this.max;
  }
}

/** One bound of a lexicographic range: a string, or `-` or `+`. */
export interface MemberBound {
  /** -1 for `-` (before all members), 1 for `+` (after all members), 0 to use `bytes`. */
  readonly infinite: -1 | 0 | 1;
  readonly bytes: Uint8Array;
  readonly exclusive: boolean;
}

/** A lexicographic range of members. */
export class MemberRange {
  constructor(
    readonly min: MemberBound,
    readonly max: MemberBound,
  ) {}

  /** Whether no member can lie in it. */
  get isEmpty(): boolean {
    const { min, max } = this;
    if (min.infinite !== 0 || max.infinite !== 0) return min.infinite >= max.infinite;
    const order = compareBytes(min.bytes, 0, min.bytes.length, max.bytes, 0, max.bytes.length);
    return order > 0 || (order === 0 && (min.exclusive || max.exclusive));
  }

  isAboveMin(buf: Uint8Array, off: number, len: number): boolean {
    const { infinite, bytes, exclusive } = this.min;
    if (infinite !== 0) return infinite < 0;
    const order = compareBytes(buf, off, len, bytes, 0, bytes.length);
    return exclusive ? order > 0 : order >= 0;
  }

  isBelowMax(buf: Uint8Array, off: number, len: number): boolean {
    const { infinite, bytes, exclusive } = this.max;
    if (infinite !== 0) return infinite > 0;
    const order = compareBytes(buf, off, len, bytes, 0, bytes.length);
    return exclusive ? order < 0 : order <= 0;
  }
}
