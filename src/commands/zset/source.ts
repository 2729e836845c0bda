/**
 * An input of ZUNION, ZINTER or ZDIFF: a sorted set, a plain set (every score is 1), or a missing
 * key (empty).
 */
import { scratch } from '../../datastructs/memory/scratch.js';
import type { Database } from '../../keyspace/database.js';
import { KindSet } from '../../keyspace/kinds.js';
import { KeySet, type StoredSet } from '../../keyspace/set/key-set.js';
import { ZsetReader } from '../../keyspace/zset/open.js';
import type { Zset } from '../../keyspace/zset/zset.js';

const SET_SCORE = 1;

/** Creating views costs more than reading a small set, so many inputs take turns with these. */
class Views {
  readonly zsets = scratch(new ZsetReader());
  readonly sets = scratch(new KeySet());
  /** The index of the input that opened them last. */
  user = 0;
}

/** The first is for the one input that is being traversed. The last inputs share the last. */
const VIEWS: Views[] = [];
const VIEWS_MAX = 8;

function viewsAt(index: number): Views {
  return (VIEWS[Math.min(index, VIEWS_MAX - 1)] ??= new Views());
}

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

  private zset: Zset | undefined = undefined;
  private set: StoredSet | undefined = undefined;
  private views: Views;
  private place = 0;

  /**
   * @param e the entry of a set or sorted set, or 0 for a missing key
   * @param index its position among the command's inputs
   */
  constructor(
    private readonly db: Database,
    private readonly e: number,
    private readonly index: number,
  ) {
    this.views = viewsAt(1 + index);
    this.open();
    this.size = this.set?.size ?? this.zset?.size ?? 0;
  }

  private open(): void {
    const { db, e, views } = this;
    views.user = this.index;
    if (e === 0) return;
    if (((KindSet.Set >>> db.kind(e)) & 1) !== 0) this.set = views.sets.open(db, e);
    else this.zset = views.zsets.open(db, e);
  }

  /** Begins a traversal, and ends that of any other input. */
  rewind(): void {
    this.views = viewsAt(0);
    this.open();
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
    if (this.views.user !== this.index) this.open();
    const { set, zset } = this;
    if (set !== undefined) return set.has(buf, off, len, hash);
    return zset?.has(buf, off, len, hash) ?? false;
  }

  /** Like `has`, and sets `score` to the member's score. */
  find(other: Source): boolean {
    if (this.views.user !== this.index) this.open();
    const { zset } = this;
    this.score = SET_SCORE;
    if (zset === undefined) return this.has(other);
    const p = zset.find(other.buf, other.off, other.len, other.hash);
    if (p !== 0) this.score = zset.score(p);
    return p !== 0;
  }
}

const EMPTY = new Uint8Array(0);
