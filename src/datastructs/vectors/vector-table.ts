/**
 * The vectors of a set or an index by ID, and the comparison of one with others.
 *
 * A SIMD kernel is seven times as fast as its scalar twin, but only for vectors in its own memory. So the full
 * pages of a table are allocated in slabs (slab-rows.ts). A small table has no slab: its rows are copied to one
 * that all tables share.
 */
import { type Kernel, TWINS } from './kernels.js';
import { MAX_BATCH } from './nearest.js';
import { RowMap } from './row-map.js';
import type { Cells, PageType } from './rows.js';
import { RESIDENT_ADDRESS, SIMD_KERNELS, type Slab } from './slab.js';
import { COPY_ADDRESS, SlabRows, sharedSlab } from './slab-rows.js';

export type KernelName = keyof typeof TWINS;

/** Shorter vectors are compared faster than WebAssembly is called. */
const MIN_SIMD_BYTES = 64;

const batchRows = new Int32Array(MAX_BATCH);
/** For each row of a batch, the index of its result in its slab. */
const slots = new Int32Array(MAX_BATCH);
let lastVersion = 0;

export class VectorTable<Page extends Cells> {
  private readonly rows: SlabRows<Page>;
  private readonly map = new RowMap();
  private readonly twin: Kernel<Page>;
  /** An index of SIMD_KERNELS; -1 if only the twin is used. */
  private readonly kernel: number;
  /** Changes with each addition and deletion, and is unique among all tables. */
  private version = 0;

  constructor(
    type: PageType<Page>,
    private readonly width: number,
    kernel: KernelName,
  ) {
    this.twin = TWINS[kernel] as Kernel<Page>;
    this.kernel =
      width * type.BYTES_PER_ELEMENT < MIN_SIMD_BYTES ? -1 : SIMD_KERNELS.indexOf(kernel);
    this.rows = new SlabRows(type, width, this.kernel >= 0);
  }

  get memoryBytes(): number {
    return this.rows.memoryBytes + this.map.memoryBytes;
  }

  /** @param id must have no vector. All other methods take IDs that have one. */
  add(id: number, cells: ArrayLike<number>): void {
    this.rows.write(this.map.size, cells);
    this.map.add(id);
    this.version = ++lastVersion;
  }

  delete(id: number): void {
    const row = this.map.delete(id);
    this.version = ++lastVersion;
    this.rows.remove(row, this.map.size);
  }

  /** The view is invalid after a change. */
  view(id: number): Page {
    return this.rows.view(this.map.rowOf(id));
  }

  /**
   * Applies the kernel to two vectors.
   * @param from another ID, or a query that is never changed. It should be the same in consecutive calls.
   */
  compare(from: Page | number, id: number): number {
    const { map, rows } = this;
    const vector = typeof from === 'number' ? map.rowOf(from) : from;
    const row = map.rowOf(id);
    const slab = rows.slabOf(row);
    if (slab === undefined) return this.compareOutside(vector, row);
    slab.enqueue(rows.addressOf(row));
    this.run(slab, vector);
    return slab.results[0];
  }

  /** Like `compare`, for the first `count` of `ids`, at most MAX_BATCH. */
  compareAll(from: Page | number, ids: Int32Array, count: number, out: Float64Array): void {
    const { map, rows } = this;
    const vector = typeof from === 'number' ? map.rowOf(from) : from;
    for (let i = 0; i < count; i++) {
      const row = map.rowOf(ids[i]);
      batchRows[i] = row;
      const slab = rows.slabOf(row);
      if (slab !== undefined) slots[i] = slab.enqueue(rows.addressOf(row));
    }
    for (let i = 0; i < count; i++) {
      const slab = rows.slabOf(batchRows[i]);
      if (slab === undefined) {
        out[i] = this.compareOutside(vector, batchRows[i]);
        continue;
      }
      if (slab.queued > 0) this.run(slab, vector);
      out[i] = slab.results[slots[i]];
    }
  }

  /** @param vector a query, or a row */
  private run(slab: Slab, vector: Page | number): void {
    const { rows } = this;
    if (typeof vector === 'number' && rows.slabOf(vector) === slab) {
      slab.run(this.kernel, rows.addressOf(vector), this.width);
      return;
    }
    if (slab.resident !== vector || slab.version !== this.version) {
      slab.write(RESIDENT_ADDRESS, typeof vector === 'number' ? rows.view(vector) : vector);
      slab.resident = vector;
      slab.version = this.version;
    }
    slab.run(this.kernel, RESIDENT_ADDRESS, this.width);
  }

  private compareOutside(vector: Page | number, row: number): number {
    const { rows, width } = this;
    const slab = this.kernel < 0 ? undefined : sharedSlab();
    if (slab === undefined) {
      const page = rows.page(row);
      if (typeof vector !== 'number') return this.twin(vector, 0, page, rows.start(row), width);
      return this.twin(rows.page(vector), rows.start(vector), page, rows.start(row), width);
    }
    slab.write(COPY_ADDRESS, rows.view(row));
    slab.enqueue(COPY_ADDRESS);
    this.run(slab, vector);
    return slab.results[0];
  }
}
