/**
 * A set as a hash table: what a set becomes when it is too big for a listpack or intset.
 *
 * The dict's entries have no value. They are removed so that their numbers stay dense, 1 … size: a
 * random member is a random number, and each is exactly as likely as the others.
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

/** This object, its dict and their typed arrays on V8's heap (measured). */
const OBJECT_BYTES = 720;

/** The table shrinks when it has more than so many buckets for a member (as Redis's does). */
const MIN_FILL = 10;

export class DictSet implements OwnedObject, TableOwner {
  accountedBytes = 0;
  ledger: Ledger = NO_LEDGER;
  /** Whether the blocks are in an arena of the set's own. */
  private ownsArena = false;
  /** Made by the first pop from a big set. */
  private draws: Draws | undefined = undefined;

  constructor(
    readonly dict: Dict,
    private readonly hasher: SipHasher,
  ) {
    dict.owner = this;
  }

  /** An empty set. @param arena of the database @param count members to be expected */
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

  /** @param hash of the member, 0 if it is not known */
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

  /** @returns false if it was no member */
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
 * The entries of the next pops, drawn ahead so that their cache misses overlap. Each is drawn for the size
 * that the set will have, and used only at that size: so it is as fair as one drawn then.
 */
class Draws {
  /** Pairs of a drawn entry and the last one, which will get its number. */
  private readonly entries = new Int32Array(2 * POPS_AHEAD);
  private at = 0;
  private end = 0;
  private expectedSize = 0;

  next(dict: Dict, random: () => number): number {
    const { entries } = this;
    const isRun = dict.size === this.expectedSize;
    if (!isRun || this.at === this.end) {
      // The longer a run has been, the further it is trusted.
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
