/**
 * The `hashtable` encoding of a set, used when it is too large for a listpack or intset.
 *
 * The dict's entries have no value. Removal keeps the entry numbers dense (1 … size), so picking a
 * random member is picking a random number, and the choice is exactly uniform.
 */

import {
  Dict,
  EntryWords,
  POPS_AHEAD,
  PREFETCH_SIZE,
  type TableOwner,
} from '../../datastructs/dict.js';
import type { SipHasher } from '../../datastructs/hashing/siphash.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import { evacuateDict, OWN_ARENA_MEMBERS } from '../collection.js';
import { type BigArray, type Ledger, NO_LEDGER, type OwnedObject } from '../object-table.js';

/** Measured V8 heap size of this object, its dict and their typed arrays. */
const OBJECT_BYTES = 720;

/** As in Redis, the table shrinks when its load factor falls below 1 / MIN_FILL. */
const MIN_FILL = 10;

export class DictSet implements OwnedObject, TableOwner {
  accountedBytes = 0;
  ledger: Ledger = NO_LEDGER;
  /** Whether the set has its own arena. */
  private ownsArena = false;
  /** Created by the first pop from a large set. */
  private draws: Draws | undefined = undefined;

  constructor(
    readonly dict: Dict,
    private readonly hasher: SipHasher,
  ) {
    dict.owner = this;
  }

  /** Creates an empty set. @param arena the database's arena @param count the expected size */
  static create(arena: Arena, hasher: SipHasher, count: number): DictSet {
    const dict = new Dict(arena, undefined, undefined, EntryWords.WithoutMeta);
    const set = new DictSet(dict, hasher);
    if (count > OWN_ARENA_MEMBERS) set.takeArena();
    dict.expand(count);
    return set;
  }

  get size(): number {
    return this.dict.size;
  }

  get memoryBytes(): number {
    const { dict } = this;
    return OBJECT_BYTES + dict.tableBytes + (this.ownsArena ? dict.arena.usedBytes : 0);
  }

  tablesChanged(): void {
    this.ledger.updateMemory(this);
  }

  get ownArena(): Arena | undefined {
    return this.ownsArena ? this.dict.arena : undefined;
  }

  get sharedBytes(): number {
    return this.ownsArena ? 0 : this.dict.blockBytes;
  }

  get arena(): Arena {
    return this.dict.arena;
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
    if (dict.size > OWN_ARENA_MEMBERS && !this.ownsArena) this.takeArena();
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
    const own = this.size > OWN_ARENA_MEMBERS;
    const copy = new DictSet(this.dict.copy(own ? arena.sibling() : arena), this.hasher);
    copy.ownsArena = own;
    return copy;
  }

  moveTo(arena: Arena): void {
    if (!this.ownsArena) this.dict.rehome(arena);
  }

  evacuate(count: number): Iterator<void> {
    return evacuateDict(this.dict, count);
  }

  dispose(): readonly BigArray[] {
    if (this.ownsArena) return [...this.dict.arena.takeMemory(), ...this.dict.takeMemory()];
    this.dict.freeBlocks();
    return this.dict.takeMemory();
  }

  private takeArena(): void {
    this.dict.rehome(this.dict.arena.sibling());
    this.ownsArena = true;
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
      dict.prefetchEntries(entries, this.end);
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
