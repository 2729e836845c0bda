/**
 * The counterpart of ScoreTable for a small result of ZUNION, ZINTER or ZDIFF. Building and freeing
 * a dict and a skip list would cost several times as much as combining a few members.
 *
 * Members are copied into one buffer, found through an open-addressing table, and sorted at the
 * end. All arrays have a fixed size and are reused, and collisions cannot cost much at that size,
 * so the hash function is a cheap one without a seed.
 */
import { compareBytes, copyBytes, sameBytes } from '../../datastructs/memory/move-bytes.js';
import type { Database } from '../../keyspace/database.js';
import type { ZsetWriter } from '../../keyspace/zset/open.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { beginMembers, replyScore } from './reply.js';

export const SMALL_MAX_MEMBERS = 64;
const MAX_BYTES = 8192;
const SLOTS = 2 * SMALL_MAX_MEMBERS;
/** The hash covers this many bytes at the end of a member, where similar members tend to differ. */
const HASHED_BYTES = 16;

export class SmallScores {
  /** Whether a member was left out because the buffer was full. The result is then unusable. */
  hasOverflowed = false;

  private size = 0;
  private longest = 0;
  private readonly bytes = new Uint8Array(MAX_BYTES);
  /** Member `n` lies between `starts[n]` and `starts[n + 1]`. */
  private readonly starts = new Int32Array(SMALL_MAX_MEMBERS + 1);
  private readonly scores = new Float64Array(SMALL_MAX_MEMBERS);
  /** Member numbers plus one, with 0 for a free slot. */
  private readonly slots = new Uint8Array(SLOTS);
  private readonly order = new Uint8Array(SMALL_MAX_MEMBERS);

  clear(): void {
    this.hasOverflowed = false;
    this.size = 0;
    this.longest = 0;
    this.slots.fill(0);
  }

  /** The member's first slot. */
  hash(buf: Uint8Array, off: number, len: number): number {
    const end = off + len;
    let hash = len;
    for (let i = Math.max(off, end - HASHED_BYTES); i < end; i++) hash = (hash * 31 + buf[i]!) | 0;
    return (Math.imul(hash, 0x9e3779b1) >>> 16) % SLOTS;
  }

  /** The member's number, or -1 if it does not exist. */
  find(buf: Uint8Array, off: number, len: number, hash: number): number {
    const { bytes, slots, starts } = this;
    for (let slot = hash; slots[slot] !== 0; slot = (slot + 1) % SLOTS) {
      const n = slots[slot]! - 1;
      if (this.lengthOf(n) === len && sameBytes(bytes, starts[n]!, buf, off, len)) return n;
    }
    return -1;
  }

  score(n: number): number {
    return this.scores[n]!;
  }

  setScore(n: number, score: number): void {
    this.scores[n] = score;
  }

  /** Adds a member that does not exist yet. At most SMALL_MAX_MEMBERS may be added. */
  add(buf: Uint8Array, off: number, len: number, score: number, hash: number): void {
    const { size, slots, starts } = this;
    const start = starts[size]!;
    if (start + len > MAX_BYTES) {
      this.hasOverflowed = true;
      return;
    }
    copyBytes(buf, off, len, this.bytes, start);
    starts[size + 1] = start + len;
    this.scores[size] = score;
    if (len > this.longest) this.longest = len;
    let slot = hash;
    while (slots[slot] !== 0) slot = (slot + 1) % SLOTS;
    slots[slot] = ++this.size;
  }

  /** Writes the members in ascending order. */
  reply(reply: ReplyWriter, withScores: boolean): void {
    this.sortDescending();
    beginMembers(reply, this.size, withScores);
    for (let i = this.size - 1; i >= 0; i--) {
      const n = this.order[i]!;
      if (withScores && reply.resp3) reply.array(2);
      reply.bulk(this.bytes, this.starts[n]!, this.lengthOf(n));
      if (withScores) replyScore(reply, this.score(n));
    }
  }

  /** Builds a new sorted set in `writer`. In descending order, no insertion has to search. */
  build(db: Database, writer: ZsetWriter): void {
    this.sortDescending();
    writer.begin(db, this.size, this.longest);
    for (let i = 0; i < this.size; i++) {
      const n = this.order[i]!;
      writer.add(this.bytes, this.starts[n]!, this.lengthOf(n), this.score(n));
    }
  }

  private lengthOf(n: number): number {
    return this.starts[n + 1]! - this.starts[n]!;
  }

  /** An insertion sort, since each sorted input delivers its members in descending order. */
  private sortDescending(): void {
    const { order } = this;
    for (let n = 0; n < this.size; n++) {
      let at = n;
      for (; at > 0 && this.isBelow(order[at - 1]!, n); at--) order[at] = order[at - 1]!;
      order[at] = n;
    }
  }

  private isBelow(a: number, b: number): boolean {
    const { bytes, scores, starts } = this;
    if (scores[a] !== scores[b]) return scores[a]! < scores[b]!;
    return (
      compareBytes(bytes, starts[a]!, this.lengthOf(a), bytes, starts[b]!, this.lengthOf(b)) < 0
    );
  }
}
