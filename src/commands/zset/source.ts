/**
 * An input of ZUNION, ZINTER or ZDIFF: a sorted set, a plain set (every score is 1), or a missing
 * key (empty).
 */
import { scratch } from '../../datastructs/memory/scratch.js';
import type { Database } from '../../keyspace/database.js';
import { KindSet } from '../../keyspace/kinds.js';
import { KeySet } from '../../keyspace/set/key-set.js';
import { ZsetReader } from '../../keyspace/zset/open.js';
import type { Zset } from '../../keyspace/zset/zset.js';

const SET_SCORE = 1;
/** Readers for the first inputs. Creating one costs more than reading a small set. */
const READERS = Array.from({ length: 4 }, () => scratch(new ZsetReader()));

export class Source {
  weight = 1;
  readonly size: number;

  // The current member: `next` sets it.
  buf: Uint8Array = EMPTY;
  off = 0;
  len = 0;
  /** 0: not known. */
  hash = 0;
  /** Score of the current member, or of what `find` found. */
  score = 0;

  private readonly zset: Zset | undefined;
  private readonly set: KeySet | undefined;
  private place = 0;

  /**
   * @param e the entry of a set or sorted set, or 0 for a missing key
   * @param index its position among the command's inputs
   */
  constructor(db: Database, e: number, index: number) {
    const isSet = e !== 0 && ((KindSet.Set >>> db.kind(e)) & 1) !== 0;
    this.set = isSet ? new KeySet().attach(db, e) : undefined;
    this.zset = e !== 0 && !isSet ? (READERS[index] ?? new ZsetReader()).open(db, e) : undefined;
    this.size = this.set?.size ?? this.zset?.size ?? 0;
  }

  rewind(): void {
    this.set?.rewind();
    this.place = this.zset?.first() ?? 0;
  }

  /** Goes to the next member. @returns false at the end */
  next(): boolean {
    const { set, zset } = this;
    if (set !== undefined) {
      if (!set.next()) return false;
      this.buf = set.buf;
      this.off = set.off;
      this.len = set.len;
      this.hash = set.hash;
      this.score = SET_SCORE;
      return true;
    }
    const p = this.place;
    if (zset === undefined || p === 0) return false;
    this.score = zset.score(p);
    zset.read(p);
    this.buf = zset.buf;
    this.off = zset.off;
    this.len = zset.len;
    this.hash = zset.hash(p);
    this.place = zset.next(p);
    return true;
  }

  /** Whether this source contains the current member of another. */
  has({ buf, off, len, hash }: Source): boolean {
    const { set, zset } = this;
    if (set !== undefined) return set.has(buf, off, len, hash);
    return zset?.has(buf, off, len, hash) ?? false;
  }

  /** Like `has`, and sets `score` to the member's score. */
  find(other: Source): boolean {
    const { zset } = this;
    this.score = SET_SCORE;
    if (zset === undefined) return this.has(other);
    const p = zset.find(other.buf, other.off, other.len, other.hash);
    if (p !== 0) this.score = zset.score(p);
    return p !== 0;
  }
}

const EMPTY = new Uint8Array(0);
