/**
 * The vectors of a set or an index, and the comparison of one with others.
 *
 * A SIMD kernel is seven times as fast as its scalar twin, but only for vectors in its own memory. So the full
 * pages of a table are allocated in slabs (slab.ts). A small table has no slab: its rows are copied to one that
 * all tables share.
 */
import { type Kernel, TWINS } from './kernels.js';
import { MAX_BATCH } from './nearest.js';
import { type Cells, type PageType, Rows } from './rows.js';
import { RESIDENT_ADDRESS, SIMD_KERNELS, Slab } from './slab.js';

export type KernelName = keyof typeof TWINS;

/** Also the size of the largest vector. */
const PAGE_BYTES = 256 * 1024;
/**
 * Each slab is SLAB_GROWTH times as large as the table before it, within these limits. A batch takes one call
 * per slab, and the unused part of a slab takes no RAM. It does bring the next garbage collection nearer.
 */
const MIN_SLAB_BYTES = 1 << 20;
const MAX_SLAB_BYTES = 256 << 20;
const SLAB_GROWTH = 8;
/** Shorter vectors are compared faster than WebAssembly is called. */
const MIN_SIMD_BYTES = 64;
const CACHE_LINE = 64;
const COPY_ADDRESS = RESIDENT_ADDRESS + PAGE_BYTES;

/** For each row of a batch, the index of its result in its slab. */
const slots = new Int32Array(MAX_BATCH);
let lastVersion = 0;
let shared: Slab | undefined;

function sharedSlab(): Slab | undefined {
  shared ??= Slab.create(COPY_ADDRESS + PAGE_BYTES);
  return shared;
}

export class VectorTable<Page extends Cells> extends Rows<Page> {
  private readonly rowBytes: number;
  private readonly twin: Kernel<Page>;
  /** An index of SIMD_KERNELS; -1 if only the twin is used. */
  private readonly kernel: number;
  /** By page. */
  private readonly slabs: (Slab | undefined)[] = [];
  /** The address of each page in its slab. */
  private readonly addresses: number[] = [];
  private lastSlab: Slab | undefined = undefined;
  private usedBytes = 0;
  /** Changes with each write, and is unique among all tables. */
  private version = 0;

  constructor(type: PageType<Page>, width: number, kernel: KernelName) {
    super(type, width, PAGE_BYTES / type.BYTES_PER_ELEMENT);
    this.rowBytes = width * type.BYTES_PER_ELEMENT;
    this.twin = TWINS[kernel] as Kernel<Page>;
    this.kernel = this.rowBytes < MIN_SIMD_BYTES ? -1 : SIMD_KERNELS.indexOf(kernel);
  }

  override write(row: number, cells: ArrayLike<number>): void {
    super.write(row, cells);
    this.version = ++lastVersion;
  }

  /**
   * Applies the kernel to a vector and a row.
   * @param vector another row, or a query that is never changed. It should be the same in consecutive calls.
   */
  compare(vector: Page | number, row: number): number {
    const slab = this.slabs[row >> this.shift];
    if (slab === undefined) return this.compareOutside(vector, row);
    slab.enqueue(this.addressOf(row));
    this.run(slab, vector);
    return slab.results[0];
  }

  /** Like `compare`, for the first `count` of `rows`, at most MAX_BATCH. */
  compareAll(vector: Page | number, rows: Int32Array, count: number, out: Float64Array): void {
    const { shift, slabs } = this;
    for (let i = 0; i < count; i++) {
      const slab = slabs[rows[i] >> shift];
      if (slab !== undefined) slots[i] = slab.enqueue(this.addressOf(rows[i]));
    }
    for (let i = 0; i < count; i++) {
      const slab = slabs[rows[i] >> shift];
      if (slab === undefined) {
        out[i] = this.compareOutside(vector, rows[i]);
        continue;
      }
      if (slab.queued > 0) this.run(slab, vector);
      out[i] = slab.results[slots[i]];
    }
  }

  private addressOf(row: number): number {
    return this.addresses[row >> this.shift] + (row & this.mask) * this.rowBytes;
  }

  private run(slab: Slab, vector: Page | number): void {
    if (typeof vector === 'number' && this.slabs[vector >> this.shift] === slab) {
      slab.run(this.kernel, this.addressOf(vector), this.width);
      return;
    }
    if (slab.resident !== vector || slab.version !== this.version) {
      slab.write(RESIDENT_ADDRESS, typeof vector === 'number' ? this.view(vector) : vector);
      slab.resident = vector;
      slab.version = this.version;
    }
    slab.run(this.kernel, RESIDENT_ADDRESS, this.width);
  }

  private compareOutside(vector: Page | number, row: number): number {
    const { width } = this;
    const slab = this.kernel < 0 ? undefined : sharedSlab();
    if (slab === undefined) {
      const page = this.page(row);
      if (typeof vector !== 'number') return this.twin(vector, 0, page, this.start(row), width);
      return this.twin(this.page(vector), this.start(vector), page, this.start(row), width);
    }
    slab.write(COPY_ADDRESS, this.view(row));
    slab.enqueue(COPY_ADDRESS);
    this.run(slab, vector);
    return slab.results[0];
  }

  protected override allocate(page: number, rows: number): Page {
    // The shared slab comes first, since all tables need it once the instances have run out.
    if (rows <= this.mask || this.kernel < 0 || sharedSlab() === undefined)
      return super.allocate(page, rows);
    const bytes = rows * this.rowBytes;
    if (this.lastSlab === undefined || this.usedBytes + bytes > this.lastSlab.buffer.byteLength) {
      const slab = Slab.create(
        Math.min(Math.max(SLAB_GROWTH * this.memoryBytes, MIN_SLAB_BYTES), MAX_SLAB_BYTES),
      );
      if (slab === undefined) return super.allocate(page, rows);
      this.lastSlab = slab;
      this.usedBytes = RESIDENT_ADDRESS + aligned(this.rowBytes);
    }
    const address = this.usedBytes;
    this.slabs[page] = this.lastSlab;
    this.addresses[page] = address;
    this.usedBytes += aligned(bytes);
    return new this.type(this.lastSlab.buffer, address, rows * this.width);
  }
}

function aligned(bytes: number): number {
  return Math.ceil(bytes / CACHE_LINE) * CACHE_LINE;
}
