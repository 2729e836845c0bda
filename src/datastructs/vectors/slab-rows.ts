/**
 * Rows without holes whose full pages lie one after another in slabs (slab.ts), where SIMD kernels can read them.
 *
 * A WebAssembly memory can only be freed as a whole. So once more than half of what the last slab has touched is
 * free, its pages move to the same addresses in a new slab, one page with each change of the table.
 */
import { leaveToCollector } from '../memory/collector-release.js';
import { type Cells, type PageType, Rows } from './rows.js';
import { RESIDENT_ADDRESS, Slab } from './slab.js';

/** Also the size of the largest vector. */
const PAGE_BYTES = 256 * 1024;
/**
 * Each slab is SLAB_GROWTH times as large as the table before it, within these limits. A batch takes one call
 * per slab, and the unused part of a slab takes no RAM. It does bring the next garbage collection nearer.
 */
const MIN_SLAB_BYTES = 1 << 20;
const MAX_SLAB_BYTES = 256 << 20;
const SLAB_GROWTH = 8;
/** Free pages that are less than this share of the table are not worth a new slab. */
const MIN_FREE_SHARE = 1 / 8;
const CACHE_LINE = 64;
/** Where the shared slab takes a copy of a row that is in no slab. */
export const COPY_ADDRESS = RESIDENT_ADDRESS + PAGE_BYTES;

let shared: Slab | undefined;

export function sharedSlab(): Slab | undefined {
  shared ??= Slab.create(COPY_ADDRESS + PAGE_BYTES);
  return shared;
}

export class SlabRows<Page extends Cells> extends Rows<Page> {
  private readonly rowBytes: number;
  /** By page. */
  private readonly slabs: (Slab | undefined)[] = [];
  /** The address of each page in its slab. */
  private readonly addresses: number[] = [];
  /** `page` is the next to move. It counts down. */
  private move: { readonly from: Slab; readonly to: Slab; page: number } | undefined = undefined;
  /** The slab that was last emptied, for a table whose size goes up and down around its start. */
  private spare: WeakRef<Slab> | undefined = undefined;

  constructor(
    type: PageType<Page>,
    width: number,
    private readonly usesSlabs: boolean,
  ) {
    super(type, width, PAGE_BYTES / type.BYTES_PER_ELEMENT);
    this.rowBytes = width * type.BYTES_PER_ELEMENT;
  }

  slabOf(row: number): Slab | undefined {
    return this.slabs[row >> this.shift];
  }

  addressOf(row: number): number {
    return this.addresses[row >> this.shift] + (row & this.mask) * this.rowBytes;
  }

  override write(row: number, cells: ArrayLike<number>): void {
    super.write(row, cells);
    this.movePage();
  }

  override remove(row: number, last: number): void {
    const count = this.pages.length;
    super.remove(row, last);
    if (this.pages.length < count && this.move === undefined) this.beginMoveIfSparse();
    this.movePage();
  }

  protected override allocate(page: number, rows: number): Page {
    // The shared slab comes first, since all tables need it once the instances have run out.
    if (rows <= this.mask || !this.usesSlabs || sharedSlab() === undefined)
      return super.allocate(page, rows);
    const previous = page > 0 ? this.slabs[page - 1] : undefined;
    if (previous && this.endOf(page - 1) + rows * this.rowBytes <= previous.buffer.byteLength)
      return this.place(page, previous, this.endOf(page - 1));
    const wanted = Math.max(SLAB_GROWTH * this.memoryBytes, MIN_SLAB_BYTES);
    const slab = this.spare?.deref() ?? Slab.create(Math.min(wanted, MAX_SLAB_BYTES));
    this.spare = undefined;
    if (slab === undefined) return super.allocate(page, rows);
    return this.place(page, slab, RESIDENT_ADDRESS + aligned(this.rowBytes));
  }

  protected override release(page: number): void {
    const { slabs } = this;
    const slab = slabs[page];
    if (slab === undefined) {
      super.release(page);
      return;
    }
    slabs.length = this.addresses.length = page;
    if (slabs.at(-1) === slab || this.move?.to === slab) return;
    this.spare = new WeakRef(slab);
    leaveToCollector(slab.touchedBytes);
  }

  private endOf(page: number): number {
    return this.addresses[page] + aligned(this.rowBytes << this.shift);
  }

  private place(page: number, slab: Slab, address: number): Page {
    this.slabs[page] = slab;
    this.addresses[page] = address;
    slab.touchedBytes = Math.max(slab.touchedBytes, this.endOf(page));
    return new this.type(slab.buffer, address, this.width << this.shift);
  }

  private beginMoveIfSparse(): void {
    const from = this.slabs.at(-1);
    if (from === undefined) return;
    const page = this.slabs.length - 1;
    const usedBytes = this.endOf(page);
    const keptBytes = Math.max(usedBytes, MIN_SLAB_BYTES, MIN_FREE_SHARE * this.memoryBytes);
    if (from.touchedBytes - usedBytes <= keptBytes) return;
    const to = Slab.create(from.buffer.byteLength);
    if (to !== undefined) this.move = { from, to, page };
  }

  /** A removal releases at most one page, so it never overtakes the move. */
  private movePage(): void {
    const { move, pages } = this;
    if (move === undefined) return;
    const page = move.page--;
    const cells = pages[page];
    pages[page] = this.place(page, move.to, this.addresses[page]);
    pages[page].set(cells);
    if (page > 0 && this.slabs[page - 1] === move.from) return;
    this.move = undefined;
    leaveToCollector(move.from.touchedBytes);
  }
}

function aligned(bytes: number): number {
  return Math.ceil(bytes / CACHE_LINE) * CACHE_LINE;
}
