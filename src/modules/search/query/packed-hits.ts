/**
 * Hits as numbers, for a query that keeps all of them. An object for each would survive several
 * garbage collections, which costs more than the rest of a simple aggregation.
 */
import type { Work } from '../../../datastructs/work.js';
import type { Budget } from '../budget.js';
import { Doc } from '../indexing/doc.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { Fact } from '../storage/documents.js';
import { topK } from '../top-k.js';

/** The numbers of one hit. */
const ID = 0;
const SCORE = 1;
const ORDER = 2;
const VERSION = 3;
const WIDTH = 4;
const PAGE_HITS = 256;

export class PackedHits {
  length = 0;
  private readonly pages: Float64Array[] = [];
  private isSorted = true;
  /** After `sort`, if it was needed: where each hit is stored. */
  private places: number[] | undefined = undefined;

  constructor(private readonly index: SearchIndex) {}

  /** @returns the new length */
  push(id: number, score: number): number {
    const { index, length, pages } = this;
    const order = index.docs.records.get(id, Fact.Order);
    if (length > 0 && order < this.get(length - 1, ORDER)) this.isSorted = false;
    const at = (length % PAGE_HITS) * WIDTH;
    if (at === 0) pages.push(new Float64Array(PAGE_HITS * WIDTH));
    const page = pages[pages.length - 1];
    page[at + ID] = id;
    page[at + SCORE] = score;
    page[at + ORDER] = order;
    page[at + VERSION] = index.version;
    return ++this.length;
  }

  /** Puts them in write order. */
  *sort(budget: Budget): Work {
    if (this.isSorted) return;
    const places: number[] = [];
    while (places.push(places.length) < this.length) if (budget.spend(1 / 8)) yield;
    const compare = (a: number, b: number) => this.get(a, ORDER) - this.get(b, ORDER);
    this.places = yield* topK(places, Infinity, compare, budget);
  }

  /** The hit as it was found; undefined if its document has been deleted since. */
  at(i: number): { doc: Doc; score: number } | undefined {
    const place = this.places?.[i] ?? i;
    const id = this.get(place, ID) | 0;
    if (!this.index.docs.records.has(id)) return undefined;
    const doc = new Doc(
      this.index,
      id,
      { order: this.get(place, ORDER) },
      this.get(place, VERSION),
    );
    return doc.isGone ? undefined : { doc, score: this.get(place, SCORE) };
  }

  private get(place: number, field: number): number {
    return this.pages[(place / PAGE_HITS) | 0][(place % PAGE_HITS) * WIDTH + field];
  }
}
