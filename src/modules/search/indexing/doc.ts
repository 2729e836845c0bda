/**
 * A document that a query has found. The index itself has no object per document. This one keeps the key,
 * and reads the rest from the index for as long as the document exists.
 */
import { Fact } from '../storage/documents.js';
import { termsIn } from '../storage/term-batch.js';
import { Space } from '../storage/terms.js';
import type { Value } from '../value.js';
import type { Field } from './fields.js';
import type { SearchIndex } from './search-index.js';

/** Breaks ties: a sequence number that increases with each write, or in a cluster the key. */
export type TieBreaker = number | string;

export function compareTieBreakers(a: TieBreaker, b: TieBreaker): number {
  return a < b ? -1 : Number(a > b);
}

export class Doc {
  readonly key: string;
  readonly order: TieBreaker;

  /** @param order how ties are broken, or an earlier version whose place this one takes */
  constructor(
    private readonly index: SearchIndex,
    readonly id: number,
    order: 'by write' | 'by key' | Pick<Doc, 'order'> = 'by write',
    /** The index's version when the document was found. */
    private readonly version = index.version,
  ) {
    const { docs } = index;
    this.key = docs.keyOf(id);
    if (typeof order === 'object') this.order = order.order;
    else this.order = order === 'by key' ? this.key : docs.records.get(id, Fact.Order);
  }

  /** Whether the document has been deleted since. Its ID may belong to another key then. */
  get isGone(): boolean {
    return this.isNewer(Fact.Created);
  }

  /** Whether the document has been written or deleted since. */
  get isStale(): boolean {
    return this.isNewer(Fact.Updated);
  }

  /** The index's version when the document was last written. */
  get updatedAt(): number {
    return this.fact(Fact.Updated);
  }

  get score(): number {
    return this.fact(Fact.Score);
  }

  get length(): number {
    return this.fact(Fact.Length);
  }

  get payload(): string | undefined {
    return this.isGone ? undefined : this.index.payloads.get(this.id);
  }

  /** The value that the index holds for sorting by a field, if any. */
  sortKey(field: Field): Value | undefined {
    return this.isGone ? undefined : field.sortKey(this.id);
  }

  /** The distinct terms of one space, in text order. */
  terms(space: number): string[] {
    const { terms } = this.index;
    const forward = this.fact(Fact.Forward);
    let ids: number[] = [];
    if (space >= Space.Tags && !this.isGone)
      ids = this.index.statesOf(this.id)[space - Space.Tags]?.terms ?? [];
    else if (forward !== 0)
      ids = termsIn(terms, forward).filter((term) => terms.spaceOf(term) === space);
    return ids.map((term) => terms.textOf(term));
  }

  private isNewer(field: number): boolean {
    if (this.index.version === this.version) return false;
    const version = this.index.docs.records.get(this.id, field);
    return version === 0 || version > this.version;
  }

  private fact(field: number): number {
    return this.isGone ? 0 : this.index.docs.records.get(this.id, field);
  }
}
