/**
 * MOVE takes constant time, because a large collection keeps its blocks in the arena of the database
 * that it leaves. That database lends them to the one that holds the key.
 *
 * The lender's defragmentation moves lent blocks like its own. A flush discards an arena whole, so it
 * first ends all loans of its database, and only then is a value copied.
 */
import type { OwnedObject } from './object-table.js';

/** A smaller collection is copied at once. */
export const LENT_MIN_BYTES = 16 * 1024;

export interface Loan<Db> {
  readonly lender: Db;
  readonly holder: Db;
  /** Entry numbers change, so the value is found by its key. */
  readonly key: Uint8Array;
}

interface Party<Db> {
  /** Both what it lends and what it holds. */
  readonly loans: Map<OwnedObject, Loan<Db>>;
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
