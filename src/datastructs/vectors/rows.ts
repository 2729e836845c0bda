/** A table of numbers with fixed-width rows. It is stored in pages, so resizing copies little. */
import { leaveToCollector } from '../memory/collector-release.js';

export type Floats = Float32Array | Float64Array;
export type Cells = Floats | Int32Array | Int8Array;

export interface PageType<Page extends Cells> {
  new (length: number): Page;
  new (buffer: ArrayBuffer, byteOffset?: number, length?: number): Page;
  readonly BYTES_PER_ELEMENT: number;
}

const PAGE_CELLS = 1 << 16;

export class Rows<Page extends Cells> {
  memoryBytes = 0;
  protected pages: Page[] = [];
  protected readonly shift: number;
  protected readonly mask: number;

  constructor(
    protected readonly type: PageType<Page>,
    readonly width: number,
    pageCells = PAGE_CELLS,
  ) {
    this.shift = Math.max(0, Math.floor(Math.log2(pageCells / width)));
    this.mask = (1 << this.shift) - 1;
  }

  /** The row must have been allocated. The result is invalid once the table is resized. */
  page(row: number): Page {
    return this.pages[row >> this.shift];
  }

  /** Where the row begins in its page. */
  start(row: number): number {
    return (row & this.mask) * this.width;
  }

  /** The row must have been allocated. The result is invalid once the table is resized. */
  view(row: number, length = this.width): Page {
    const start = this.start(row);
    return this.page(row).subarray(start, start + length) as Page;
  }

  /** The first cell of a row; 0 if the row was never allocated. */
  get(row: number): number {
    return this.page(row)?.[this.start(row)] ?? 0;
  }

  set(row: number, first: number): void {
    this.make(row);
    this.page(row)[this.start(row)] = first;
  }

  write(row: number, cells: ArrayLike<number>): void {
    this.make(row);
    this.page(row).set(cells, this.start(row));
  }

  /** Allocates a row. The first page grows by doubling, because most tables are small. */
  make(row: number): void {
    const old: Page | undefined = this.page(row);
    if (old !== undefined && this.start(row) < old.length) return;
    const rows = row > this.mask ? this.mask + 1 : 1 << (32 - Math.clz32(row));
    const page = this.allocate(row >> this.shift, rows);
    if (old !== undefined) page.set(old);
    this.memoryBytes += page.byteLength - (old?.byteLength ?? 0);
    // Appending to an empty array reserves 17 slots, and most tables have one page.
    if (row <= this.mask && this.pages.length === 0) this.pages = [page];
    else this.pages[row >> this.shift] = page;
  }

  /** Removes a row of a table without holes, by moving the last row into its place. */
  remove(row: number, last: number): void {
    if (row !== last) this.page(row).set(this.view(last), this.start(row));
    this.truncate(last);
  }

  /**
   * Frees the last page, or halves the only one, if the first `count` rows are well short of needing it. Call it
   * for each row that the table loses.
   */
  truncate(count: number): void {
    const { pages, width } = this;
    const last = pages.length - 1;
    const old: Page | undefined = pages[last];
    if (last > 0) {
      if (count + (this.mask >> 2) >= last << this.shift) return;
      if (old !== undefined) this.release(last);
      this.memoryBytes -= pages.pop()?.byteLength ?? 0;
    } else if (old !== undefined && old.length > width && 3 * count * width <= old.length) {
      const half = old.slice(0, old.length / 2) as Page;
      this.release(0);
      pages[0] = half;
      this.memoryBytes -= half.byteLength;
    }
  }

  /** Called before the last page is dropped or halved. */
  protected release(page: number): void {
    leaveToCollector(this.pages[page].byteLength);
  }

  protected allocate(_page: number, rows: number): Page {
    return new this.type(rows * this.width);
  }
}
