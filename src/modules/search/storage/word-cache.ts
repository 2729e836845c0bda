/**
 * A cache from a packed word (../text/word-list.ts) to its term ID, for indexing. A lookup in the radix tree
 * takes one CPU cache miss per level, and a lookup here takes one in all: a bucket is four entries of 16 bytes,
 * each with the whole word. A full bucket drops its oldest entry.
 */
import { hashOf } from '../text/word-list.js';

export const NOT_CACHED = -1;
const ENTRY_WIDTH = 4;
const TERM = 3;
const BUCKET_WIDTH = 4 * ENTRY_WIDTH;
const TERMS_PER_BUCKET = 2;
const MAX_BUCKETS = 1 << 17;
const EMPTY = new Int32Array(BUCKET_WIDTH);

export class WordCache {
  /** An unused entry is all zeros. No word starts with a zero byte. */
  private entries = EMPTY;

  get bytes(): number {
    return this.entries === EMPTY ? 0 : this.entries.byteLength;
  }

  /** Resizes the cache if it does not suit a dictionary of this size, which empties it. */
  fit(terms: number): void {
    const buckets = this.entries === EMPTY ? 0 : this.entries.length / BUCKET_WIDTH;
    const wanted = Math.min(Math.ceil(terms / TERMS_PER_BUCKET), MAX_BUCKETS);
    if (wanted <= buckets && wanted >= buckets / 8) return;
    this.entries =
      terms === 0 ? EMPTY : new Int32Array(BUCKET_WIDTH << Math.ceil(Math.log2(wanted)));
  }

  /** Loads a word's bucket into the CPU cache. @returns a number that the caller must not discard */
  prefetch(a: number, b: number, c: number): number {
    return this.entries[this.bucketOf(a, b, c)];
  }

  /** @returns the term ID, or NOT_CACHED */
  get(a: number, b: number, c: number): number {
    const at = this.find(a, b, c);
    return at < 0 ? NOT_CACHED : this.entries[at + TERM];
  }

  add(a: number, b: number, c: number, term: number): void {
    const { entries } = this;
    if (entries === EMPTY) return;
    const at = this.bucketOf(a, b, c);
    entries.copyWithin(at + ENTRY_WIDTH, at, at + BUCKET_WIDTH - ENTRY_WIDTH);
    entries[at] = a;
    entries[at + 1] = b;
    entries[at + 2] = c;
    entries[at + TERM] = term;
  }

  delete(a: number, b: number, c: number): void {
    const at = this.find(a, b, c);
    if (at >= 0) this.entries.fill(0, at, at + ENTRY_WIDTH);
  }

  private find(a: number, b: number, c: number): number {
    const { entries } = this;
    const bucket = this.bucketOf(a, b, c);
    for (let at = bucket; at < bucket + BUCKET_WIDTH; at += ENTRY_WIDTH)
      if (entries[at] === a && entries[at + 1] === b && entries[at + 2] === c) return at;
    return -1;
  }

  private bucketOf(a: number, b: number, c: number): number {
    return (hashOf(a, b, c) * BUCKET_WIDTH) & (this.entries.length - 1);
  }
}
