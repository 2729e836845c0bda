/** A table of numbers with fixed-width rows. It is stored in pages, so growing copies little. */

export type Cells = Float32Array | Int32Array | Int8Array;

export interface PageType<Page extends Cells> {
  new (length: number): Page;
  new (buffer: ArrayBuffer, byteOffset?: number, length?: number): Page;
  readonly BYTES_PER_ELEMENT: number;
}

const PAGE_CELLS = 1 << 16;

export class Rows<Page extends Cells> {
  memoryBytes = 0;
  private readonly pages: Page[] = [];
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

  /** The row must have been allocated. The result is invalid after the next `make`. */
  page(row: number): Page {
    return this.pages[row >> this.shift];
  }

  /** Where the row begins in its page. */
  start(row: number): number {
    return (row & this.mask) * this.width;
  }

  /** The row must have been allocated. The result is invalid after the next `make`. */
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
    this.pages[row >> this.shift] = page;
  }

  protected allocate(_page: number, rows: number): Page {
    return new this.type(rows * this.width);
  }
}
