/**
 * MOVE takes constant time, because a large collection keeps its blocks in the arena of the database
 * that it leaves. That database lends them to the one that holds the key.
 *
 * The lender's defragmentation moves lent blocks like its own. No flush copies a value. It usually
 * discards the database's arenas whole, but with loans it leaves `Remains`, which are freed in steps:
 *
 * - A lender keeps its arenas, and its old keys are removed one by one.
 * - A holder's borrowed values are removed, and keep their arenas alive until then.
 */

import type { Dict } from '../datastructs/dict.js';
import type { ArenaGroup } from '../datastructs/memory/arena-group.js';
import type { Work } from '../datastructs/work.js';
import { invariant } from '../platform/invariant.js';
import type { OwnedObject } from './object-table.js';

/** A smaller collection is copied at once. */
export const LENT_MIN_BYTES = 16 * 1024;

const REMOVED_AT_ONCE = 32;

export interface Loan<Db> {
  readonly lender: Db;
  readonly holder: Db;
  /** Entry numbers change, so the value is found by its key. */
  readonly key: Uint8Array;
}

interface Party<Db> {
  /** Both what it lends and what it holds. */
  readonly loans: Map<OwnedObject, Loan<Db>>;
  readonly content: { readonly arenas: ArenaGroup; remains: Remains | undefined; discard(): void };
  readonly dict: Dict;
  find(key: Uint8Array, off: number, len: number, hash: number): number;
  objectOf(e: number): unknown;
  remove(e: number): void;
}

/** The blocks of flushed content that wait to be freed. They are held, so they do not count as used. */
export interface Remains {
  readonly borrowed: { object: OwnedObject; key: Uint8Array; arenas: ArenaGroup; bytes: number }[];
  /** For each of its own arenas, if the database has kept them. */
  heldBytes: number[];
}

export function beginLoan<Db extends Party<Db>>(object: OwnedObject, loan: Loan<Db>): void {
  loan.lender.loans.set(object, loan);
  loan.holder.loans.set(object, loan);
}

/** Forgets the loan of an object. @returns the database whose arena has its blocks */
export function endLoan<Db extends Party<Db>>(object: OwnedObject, holder: Db): Db {
  const loan = holder.loans.size > 0 ? holder.loans.get(object) : undefined;
  if (loan === undefined) return holder;
  loan.lender.loans.delete(object);
  holder.loans.delete(object);
  return loan.lender;
}

function remainsOf<Db>({ content }: Party<Db>): Remains {
  content.remains ??= { borrowed: [], heldBytes: [] };
  return content.remains;
}

/** Before a flush: ends the loans that `db` holds. */
export function setAsideBorrowed<Db extends Party<Db>>(db: Db): void {
  for (const [object, { holder, key }] of db.loans) {
    if (holder !== db) continue;
    const { arenas } = endLoan(object, db).content;
    const bytes = object.sharedBytes;
    arenas.retain();
    object.arena!.hold(bytes);
    remainsOf(db).borrowed.push({ object, key, arenas, bytes });
  }
}

/** Before the flush of a lender, after `setAsideBorrowed`: only the lent blocks stay in use. */
export function setAsideOwn<Db extends Party<Db>>(db: Db): void {
  remainsOf(db).heldBytes = db.content.arenas.all.map((arena) => {
    let bytes = arena.usedBytes;
    for (const object of db.loans.keys()) if (object.arena === arena) bytes -= object.sharedBytes;
    arena.hold(bytes);
    return bytes;
  });
}

/** Frees the remains of flushed content, and then discards it. @param db a twin with that content */
export function* freeRemains<Db extends Party<Db>>(db: Db): Work {
  const { arenas } = db.content;
  const { borrowed, heldBytes } = remainsOf(db);
  const remove = (from: number, to: number) => {
    const before = heldBytes.map((_, i) => arenas.all[i]!.usedBytes);
    for (let e = from; e < to; e++) if (db.dict.isUsed(e)) db.remove(e);
    for (const [i, usedBytes] of before.entries()) {
      const freed = usedBytes - arenas.all[i]!.usedBytes;
      arenas.all[i]!.hold(-freed);
      heldBytes[i]! -= freed;
    }
  };
  for (const { object, key, arenas: lent, bytes } of borrowed) {
    const e = db.find(key, 0, key.length, 0);
    invariant(e !== 0 && db.objectOf(e) === object, 'a lent value keeps its key');
    object.arena!.hold(-bytes);
    remove(e, e + 1);
    lent.release();
    yield;
  }
  for (
    let e = 1;
    heldBytes.length > 0 && arenas.isShared && db.dict.size > 0;
    e += REMOVED_AT_ONCE
  ) {
    remove(e, e + REMOVED_AT_ONCE);
    for (const { lazyFree } of arenas.all) yield* lazyFree.catchUp();
    yield;
  }
  // What is left belongs to long reads, which free it themselves.
  for (const [i, bytes] of heldBytes.entries()) arenas.all[i]!.hold(-bytes);
  db.content.discard();
}
