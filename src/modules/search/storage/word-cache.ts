/**
 * A direct-mapped cache from the hash of a word to its term ID, for indexing. A lookup in the radix tree takes
 * one CPU cache miss per level. An entry here is only a guess, so it needs no invalidation: the caller
 * compares the term's key with the word.
 */

const EMPTY = new Int32Array(1);
const SLOTS_PER_TERM = 4;
const MAX_SLOTS = 1 << 19;

export class WordCache {
  private slots = EMPTY;

  get bytes(): number {
    return this.slots === EMPTY ? 0 : this.slots.byteLength;
  }

  /** Resizes the cache for a dictionary of this size, which empties it. */
  fit(terms: number): void {
    const { length } = this.slots;
    const wanted = Math.min(terms * SLOTS_PER_TERM, MAX_SLOTS);
    if (wanted <= length && wanted > length / 8) return;
    this.slots = terms === 0 ? EMPTY : new Int32Array(2 ** Math.ceil(Math.log2(wanted)));
  }

  guess(hash: number): number {
    return this.slots[hash & (this.slots.length - 1)];
  }

  note(hash: number, term: number): void {
    this.slots[hash & (this.slots.length - 1)] = term;
  }
}

/** FNV-1a, with the high bits folded into the low ones. */
export function hashOf(word: string): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = 0; i < word.length; i++) hash = Math.imul(hash ^ word.charCodeAt(i), 0x01000193);
  return (hash ^ (hash >>> 15)) & (MAX_SLOTS - 1);
}
