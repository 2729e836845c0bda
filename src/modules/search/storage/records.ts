/**
 * A table of fixed-size numeric records, addressed by ID. It is stored in pages of typed arrays, so it
 * grows without copying, and a page is freed with its last record. A record that does not exist reads as
 * zeros. Field 0 of an existing record is never 0.
 */

const PAGE_SHIFT = 7;
const PAGE_RECORDS = 1 << PAGE_SHIFT;
const PAGE_MASK = PAGE_RECORDS - 1;
/** The objects behind a typed array. */
const PAGE_OVERHEAD_BYTES = 200;

type Page = Float64Array | Uint32Array;

export class Records {
  size = 0;
  private readonly pages: (Page | undefined)[] = [];
  private readonly counts: number[] = [];
  /** No lower ID is free. */
  private lowestFree = 0;

  /** @param width the number of fields in a record */
  constructor(
    private readonly width: number,
    private readonly type: typeof Float64Array | typeof Uint32Array = Float64Array,
  ) {}

  /**
   * The size without free records. As in an arena, those are fragmentation if new records fill them first,
   * and eviction must see that a deletion has freed something.
   */
  get usedBytes(): number {
    return Math.round(
      this.size * (this.width * this.type.BYTES_PER_ELEMENT + PAGE_OVERHEAD_BYTES / PAGE_RECORDS),
    );
  }

  /** All IDs in use are below this. */
  get end(): number {
    return this.pages.length << PAGE_SHIFT;
  }

  has(id: number): boolean {
    return this.get(id, 0) !== 0;
  }

  get(id: number, field: number): number {
    const number = id >> PAGE_SHIFT;
    const page = number < this.pages.length ? this.pages[number] : undefined;
    return page === undefined ? 0 : page[(id & PAGE_MASK) * this.width + field];
  }

  /** The record must exist. */
  set(id: number, field: number, value: number): void {
    this.pages[id >> PAGE_SHIFT]![(id & PAGE_MASK) * this.width + field] = value;
  }

  /** The page of an existing record, for a hot path that accesses several fields. */
  pageOf(id: number): Page {
    return this.pages[id >> PAGE_SHIFT]!;
  }

  /** The index of a record's field 0 in its page. */
  indexOf(id: number): number {
    return (id & PAGE_MASK) * this.width;
  }

  /** The lowest ID that is not in use. Reusing low IDs keeps the table dense. */
  freeId(): number {
    let id = this.lowestFree;
    while (this.has(id)) {
      id = this.counts[id >> PAGE_SHIFT] === PAGE_RECORDS ? (id | PAGE_MASK) + 1 : id + 1;
    }
    this.lowestFree = id;
    return id;
  }

  /** The lowest ID in use from `id` on, or `limit` if there is none below it. */
  next(id: number, limit: number): number {
    let at = id;
    while (at < limit && !this.has(at))
      at = this.counts[at >> PAGE_SHIFT] ? at + 1 : (at | PAGE_MASK) + 1;
    return Math.min(at, limit);
  }

  /** Creates a record. @param first the value of field 0 */
  add(id: number, first: number): void {
    const { counts, pages } = this;
    const number = id >> PAGE_SHIFT;
    while (pages.length <= number) counts[pages.push(undefined) - 1] = 0;
    if (counts[number]++ === 0) pages[number] = new this.type(PAGE_RECORDS * this.width);
    this.size++;
    this.set(id, 0, first);
  }

  delete(id: number): void {
    const { counts, pages, width } = this;
    const number = id >> PAGE_SHIFT;
    for (let field = 0; field < width; field++) this.set(id, field, 0);
    this.size--;
    this.lowestFree = Math.min(this.lowestFree, id);
    if (--counts[number] > 0) return;
    pages[number] = undefined;
    while (counts.at(-1) === 0) pages.length = --counts.length;
  }
}
