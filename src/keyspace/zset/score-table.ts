/**
 * The members and scores that ZUNION, ZINTER or ZDIFF has collected, numbered from 0.
 *
 * The table refers to the members where they are stored, so no input may change before `clear`. A
 * union finds them through open addressing, by the hashes that its inputs already have.
 */
import { compareBytes, copyBytes, sameBytes } from '../../datastructs/memory/move-bytes.js';
import { sortByWeight } from '../../datastructs/weight-sort.js';
import { isInt64 } from '../../text/int64.js';

/** The words of a member. */
const OFF = 0;
const LEN = 1;
const HASH = 2;
const MEMBER_WORDS = 3;
const FIRST_CAPACITY = 16;
/** Larger arrays are not kept for the next command. */
const KEPT_CAPACITY = 4096;
const DIGITS_BYTES = 8192;

export class ScoreTable {
  size = 0;
  /** Length of the longest member, in bytes. */
  longest = 0;
  scores = new Float64Array(0);

  /** A power of two. The arrays may be longer. */
  private capacity = 0;
  private buffers: Uint8Array[] = [];
  private members = new Int32Array(0);
  /** Two for each unit of capacity: a member's number plus one, or 0 if the slot is free. */
  private slots = new Int32Array(0);
  /** Copies of integer members, which the inputs format in buffers that they reuse. */
  private digits = new Uint8Array(0);
  private digitsEnd = 0;

  buf(n: number): Uint8Array {
    return this.buffers[n]!;
  }

  off(n: number): number {
    return this.members[n * MEMBER_WORDS + OFF]!;
  }

  len(n: number): number {
    return this.members[n * MEMBER_WORDS + LEN]!;
  }

  /** The member's hash; 0 if it is not known. */
  hash(n: number): number {
    return this.members[n * MEMBER_WORDS + HASH]!;
  }

  /** The number of a member that was added with its hash, or -1. */
  find(buf: Uint8Array, off: number, len: number, hash: number): number {
    if (this.size === 0) return -1;
    const mask = 2 * this.capacity - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const n = this.slots[slot]! - 1;
      if (n < 0) return n;
      if (this.hash(n) !== hash || this.len(n) !== len) continue;
      if (sameBytes(this.buf(n), this.off(n), buf, off, len)) return n;
    }
  }

  /** Adds a member that does not exist yet. @param hash 0 if it is not known */
  add(buf: Uint8Array, off: number, len: number, score: number, hash: number): void {
    if (this.size === this.capacity) this.reserve(this.size + 1);
    const n = this.size++;
    const at = n * MEMBER_WORDS;
    const isCopied = isInt64(buf, off, len);
    this.members[at + OFF] = isCopied ? this.copyDigits(buf, off, len) : off;
    this.members[at + LEN] = len;
    this.members[at + HASH] = hash;
    this.buffers.push(isCopied ? this.digits : buf);
    this.scores[n] = score;
    if (len > this.longest) this.longest = len;
    this.enter(n);
  }

  /** Makes room for this many members in all. */
  reserve(count: number): void {
    if (count <= this.capacity) return;
    this.capacity = 1 << (32 - Math.clz32(Math.max(count, FIRST_CAPACITY) - 1));
    const { capacity, members, scores } = this;
    if (capacity > scores.length) {
      this.allocate(capacity);
      this.members.set(members);
      this.scores.set(scores);
    } else this.slots.fill(0, 0, 2 * capacity);
    for (let n = 0; n < this.size; n++) this.enter(n);
  }

  /** The members' numbers in the order of a sorted set; see `sortByWeight`. */
  sorted(): Int32Array {
    return sortByWeight(this.scores, this.size, (a, b) =>
      compareBytes(this.buf(a), this.off(a), this.len(a), this.buf(b), this.off(b), this.len(b)),
    );
  }

  /** Empties the table, and drops its references to the inputs. */
  clear(): void {
    if (this.capacity > KEPT_CAPACITY) this.allocate(0);
    this.size = 0;
    this.longest = 0;
    this.capacity = 0;
    this.buffers = [];
    this.digitsEnd = 0;
  }

  private allocate(capacity: number): void {
    this.members = new Int32Array(capacity * MEMBER_WORDS);
    this.scores = new Float64Array(capacity);
    this.slots = new Int32Array(2 * capacity);
  }

  private enter(n: number): void {
    const hash = this.hash(n);
    if (hash === 0) return;
    const mask = 2 * this.capacity - 1;
    let slot = hash & mask;
    while (this.slots[slot] !== 0) slot = (slot + 1) & mask;
    this.slots[slot] = n + 1;
  }

  /** @returns the offset of the copy in `digits` */
  private copyDigits(buf: Uint8Array, off: number, len: number): number {
    if (this.digitsEnd + len > this.digits.length) {
      this.digits = new Uint8Array(DIGITS_BYTES);
      this.digitsEnd = 0;
    }
    copyBytes(buf, off, len, this.digits, this.digitsEnd);
    this.digitsEnd += len;
    return this.digitsEnd - len;
  }
}
