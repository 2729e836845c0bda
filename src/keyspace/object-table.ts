/**
 * The JavaScript objects that keys own: large collections and large strings. A key's block in the
 * arena stores the object's ID. Freed IDs are reused through a free list, so the table stays dense.
 */

import type { Arena } from '../datastructs/memory/arena.js';
import type { BigArray } from '../datastructs/memory/release.js';
import { invariant } from '../platform/invariant.js';

export type { BigArray };

export class ObjectTable {
  private readonly objects: unknown[] = [];
  private readonly freed: number[] = [];

  /** An exclusive upper bound on the IDs in use. */
  get top(): number {
    return this.objects.length;
  }

  /** Objects in the table. */
  get size(): number {
    return this.objects.length - this.freed.length;
  }

  add(object: object): number {
    const id = this.freed.pop();
    if (id === undefined) return this.objects.push(object) - 1;
    this.objects[id] = object;
    return id;
  }

  get(id: number): unknown {
    return this.objects[id];
  }

  remove(id: number): void {
    invariant(this.objects[id] !== undefined, 'an object ID is freed once');
    this.objects[id] = undefined;
    this.freed.push(id);
  }

  /**
   * Removes the highest ID from a discarded table. @returns its object, or undefined if it was free
   */
  pop(): unknown {
    return this.objects.pop();
  }
}

/**
 * The interface of every object in the table. Whatever its size, an object allocates its blocks in
 * the arena of its database.
 */
export interface OwnedObject {
  /** Bytes on the V8 heap and in buffers of its own: everything that the arena does not count. */
  readonly memoryBytes: number;
  /** Bytes of its blocks in the database's arena. */
  readonly sharedBytes: number;
  /** The `memoryBytes` that the database last accounted for. Written only by the database. */
  accountedBytes: number;
  /**
   * Receives size changes that happen without a write, as when a lookup completes a dict's
   * incremental rehash. Undefined for objects that have no such changes. Set by the database.
   */
  ledger?: Ledger;
  /** Whether it holds something that Redis 7's RDB format cannot represent. */
  readonly needsRedis8?: boolean;
  readonly isStream?: boolean;
  /** Returns a deep copy. @param arena the arena of the database that the copy will belong to */
  copy(arena: Arena): OwnedObject;
  /** Moves its blocks to the arena of another database. */
  moveTo(arena: Arena): void;
  /** The arena that has its blocks. */
  readonly arena?: Arena | undefined;
  /**
   * Relocates its blocks out of segments that are being emptied (see Arena.beginEmptying),
   * moving at most `count` per step. Between steps the object may be modified, but not freed.
   */
  evacuate(count: number): Iterator<void>;
  /** Frees its blocks, or leaves that to `Arena.lazyFree`. @returns its own large arrays */
  dispose(): readonly BigArray[];
  /**
   * Replaces `dispose` when the arena has been discarded whole. It drops the views of that arena,
   * because a scratch object may still refer to this one.
   */
  abandon?(): readonly BigArray[];
  /** @param retry to call when the reason may have gone (packing/packed-values.ts) */
  packingRefused?(retry: () => void): void;
}

/** Accounts for the memory of objects. Implemented by Content. */
export interface Ledger {
  /** Updates the accounted size of an object. */
  updateMemory(object: OwnedObject): void;
}

/** The ledger of an object that is in no database yet. */
export const NO_LEDGER: Ledger = { updateMemory() {} };

/** An object with field TTLs, whose earliest expiry time the database tracks. */
export interface FieldOwner extends OwnedObject {
  /** Its slot in the database's `fieldExpires`, or -1. Written only by the database. */
  expirySlot: number;
}
