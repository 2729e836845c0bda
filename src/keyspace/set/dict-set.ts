/**
 * The `hashtable` encoding of a set, used when it is too large for a listpack or intset.
 *
 * The dict's entries have no value. Removal keeps the entry numbers dense (1 … size), so picking a
 * random member is picking a random number, and the choice is exactly uniform.
 */

import { Dict, EntryWords } from '../../datastructs/dict.js';
import { POPS_AHEAD, PREFETCH_SIZE, prefetchEntries } from '../../datastructs/dict-prefetch.js';
import type { SipHasher } from '../../datastructs/hashing/siphash.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import { DictCollection } from '../dict-collection.js';

/** Measured V8 heap size of this object, its dict and their typed arrays. */
const OBJECT_BYTES = 540;

/** As in Redis, the table shrinks when its load factor falls below 1 / MIN_FILL. */
const MIN_FILL = 10;

export class DictSet extends DictCollection {
  /** Created by the first pop from a large set. */
  private draws: Draws | undefined = undefined;

  constructor(
    dict: Dict,
    private readonly hasher: SipHasher,
  ) {
    super(dict);
  }

  /** Creates an empty set. @param arena the database's arena @param count the expected size */
  static create(arena: Arena, hasher: SipHasher, count: number): DictSet {
    return new DictSet(Dict.ofCollection(arena, count, EntryWords.WithoutMeta), hasher);
  }

  get size(): number {
    return this.dict.size;
  }

  get memoryBytes(): number {
    return OBJECT_BYTES + this.dict.bytesOutsideArena;
  }

  /** @param hash the member's hash, or 0 if it is not known */
  has(bytes: Uint8Array, off: number, len: number, hash: number): boolean {
    const h = hash !== 0 ? hash : this.hasher.hash(bytes, off, len);
    return this.dict.find(bytes, off, len, h) !== 0;
  }

  /** @returns false if it was a member already */
  add(bytes: Uint8Array, off: number, len: number, hash: number): boolean {
    const h = hash !== 0 ? hash : this.hasher.hash(bytes, off, len);
    const { dict } = this;
    if (dict.find(bytes, off, len, h) !== 0) return false;
    dict.insert(bytes, off, len, h, 0, 0);
    return true;
  }

  /** @returns false if it was not a member */
  remove(bytes: Uint8Array, off: number, len: number, hash: number): boolean {
    const h = hash !== 0 ? hash : this.hasher.hash(bytes, off, len);
    const e = this.dict.find(bytes, off, len, h);
    if (e === 0) return false;
    this.removeEntry(e);
    return true;
  }

  /** A random entry, which the caller removes. @param random numbers in [0, 1) */
  draw(random: () => number): number {
    if (this.size < PREFETCH_SIZE) return anyUpTo(this.size, random);
    this.draws ??= new Draws();
    return this.draws.next(this.dict, random);
  }

  removeEntry(e: number): void {
    const { dict } = this;
    dict.removeDense(e);
    if (dict.size * MIN_FILL < dict.bucketCount) dict.shrinkIfSparse();
  }

  copy(arena: Arena): DictSet {
    return new DictSet(this.dict.copy(arena), this.hasher);
  }
}

/**
 * Prefetches the entries of upcoming pops: they are drawn in advance, so that their cache misses
 * overlap. Each is drawn for the size that the set will then have, and is used only at that size,
 * so the choice stays uniform.
 */
class Draws {
  /** Pairs of a drawn entry and the last entry, which will take over its number. */
  private readonly entries = new Int32Array(2 * POPS_AHEAD);
  private at = 0;
  private end = 0;
  private expectedSize = 0;

  next(dict: Dict, random: () => number): number {
    const { entries } = this;
    const isRun = dict.size === this.expectedSize;
    if (!isRun || this.at === this.end) {
      // The longer a run of consecutive pops, the further ahead to draw.
      this.end = isRun ? Math.min(2 * this.end, entries.length) : 2;
      for (let i = 0, size = dict.size; i < this.end; i += 2, size--) {
        entries[i] = anyUpTo(size, random);
        entries[i + 1] = size;
      }
      prefetchEntries(dict, entries, this.end);
      this.at = 0;
    }
    this.expectedSize = dict.size - 1;
    this.at += 2;
    return entries[this.at - 2]!;
  }
}

function anyUpTo(size: number, random: () => number): number {
  return 1 + Math.floor(random() * size);
}
