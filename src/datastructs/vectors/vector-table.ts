/**
 * The vectors of a set or an index, and the comparison of one with another.
 *
 * A SIMD kernel is seven times as fast as its scalar twin, but only for vectors in its own memory. So the full
 * pages of a table are allocated in slabs, each of which is the memory of one WebAssembly instance. A search
 * compares one vector with thousands of others, and that vector is copied to each slab once.
 *
 *     slab   [ the resident vector | page | page | … ]
 *
 * A small table has no slab. Its rows are copied to a memory that all tables share.
 */
import { embeddedFile } from '../../platform/embedded.js';
import { type Instance, Program } from '../simd/program.js';
import { type Kernel, TWINS } from './kernels.js';
import { type Cells, type PageType, Rows } from './rows.js';

export type KernelName = keyof typeof TWINS;
type Compare = (a: number, b: number, n: number) => number;
type Kernels = Record<KernelName, Compare>;

/** Also the size of the largest vector. */
const PAGE_BYTES = 256 * 1024;
/** Each slab is as large as the table before it, within these limits. */
const MIN_SLAB_BYTES = 4 << 20;
const MAX_SLAB_BYTES = 256 << 20;
/** Shorter vectors are compared faster than WebAssembly is called. */
const MIN_SIMD_BYTES = 64;
const CACHE_LINE = 64;

const program = new Program<Kernels>(() => embeddedFile('build/kernels/vectors.txt'));

/** A vector that a memory has at address 0: a query, or the number of a row. */
type Resident = Cells | number | undefined;

class Slab<Page extends Cells> {
  resident: Resident = undefined;
  /** The table's `writes` when `resident` was copied. */
  writes = 0;

  constructor(
    readonly compare: Compare,
    readonly cells: Page,
  ) {}
}

/** The memory for tables without slabs. */
class SharedMemory {
  readonly kernels: Kernels;
  private readonly views = new Map<unknown, Cells>();

  constructor(private readonly instance: Instance<Kernels>) {
    this.kernels = instance.kernels;
  }

  cellsAs<Page extends Cells>(type: PageType<Page>): Page {
    if (!this.views.has(type)) this.views.set(type, new type(this.instance.buffer));
    return this.views.get(type) as Page;
  }
}

let shared: SharedMemory | null | undefined;

function sharedMemory(): SharedMemory | undefined {
  if (shared === undefined) {
    const instance = program.start(2 * PAGE_BYTES);
    shared = instance ? new SharedMemory(instance) : null;
  }
  return shared ?? undefined;
}

export class VectorTable<Page extends Cells> extends Rows<Page> {
  private readonly rowBytes: number;
  private readonly twin: Kernel<Page>;
  /** By page. */
  private readonly slabs: (Slab<Page> | undefined)[] = [];
  /** The address of each page in its slab. */
  private readonly addresses: number[] = [];
  private lastSlab: Slab<Page> | undefined = undefined;
  private usedBytes = 0;
  private writes = 0;

  constructor(
    type: PageType<Page>,
    width: number,
    private readonly kernel: KernelName,
  ) {
    super(type, width, PAGE_BYTES / type.BYTES_PER_ELEMENT);
    this.rowBytes = width * type.BYTES_PER_ELEMENT;
    this.twin = TWINS[kernel] as Kernel<Page>;
  }

  override write(row: number, cells: ArrayLike<number>): void {
    super.write(row, cells);
    this.writes++;
  }

  /**
   * Applies the kernel to a vector and a row.
   * @param vector another row, or a query that is never changed. It should be the same in consecutive calls.
   */
  compare(vector: Page | number, row: number): number {
    const page = row >> this.shift;
    const slab = this.slabs[page];
    if (slab === undefined) return this.compareOutside(vector, row);
    if (slab.resident !== vector || slab.writes !== this.writes) {
      slab.cells.set(this.cellsOf(vector));
      slab.resident = vector;
      slab.writes = this.writes;
    }
    return slab.compare(0, this.addresses[page] + (row & this.mask) * this.rowBytes, this.width);
  }

  private compareOutside(vector: Page | number, row: number): number {
    const { kernel, rowBytes, width } = this;
    const memory = rowBytes < MIN_SIMD_BYTES ? undefined : sharedMemory();
    if (memory === undefined) {
      const [page, start] = [this.page(row), this.start(row)];
      if (typeof vector !== 'number') return this.twin(vector, 0, page, start, width);
      return this.twin(this.page(vector), this.start(vector), page, start, width);
    }
    const cells = memory.cellsAs(this.type);
    cells.set(this.cellsOf(vector));
    cells.set(this.view(row), width);
    return memory.kernels[kernel](0, rowBytes, width);
  }

  private cellsOf(vector: Page | number): Page {
    return typeof vector === 'number' ? this.view(vector) : vector;
  }

  protected override allocate(page: number, rows: number): Page {
    const bytes = rows * this.rowBytes;
    if (rows <= this.mask || this.rowBytes < MIN_SIMD_BYTES) return super.allocate(page, rows);
    if (this.lastSlab === undefined || this.usedBytes + bytes > this.lastSlab.cells.byteLength) {
      const instance = program.start(
        Math.min(Math.max(this.memoryBytes, MIN_SLAB_BYTES), MAX_SLAB_BYTES),
      );
      if (instance === undefined) return super.allocate(page, rows);
      this.lastSlab = new Slab(instance.kernels[this.kernel], new this.type(instance.buffer));
      this.usedBytes = aligned(this.rowBytes);
    }
    const start = this.usedBytes / this.type.BYTES_PER_ELEMENT;
    this.slabs[page] = this.lastSlab;
    this.addresses[page] = this.usedBytes;
    this.usedBytes += aligned(bytes);
    return this.lastSlab.cells.subarray(start, start + rows * this.width) as Page;
  }
}

function aligned(bytes: number): number {
  return Math.ceil(bytes / CACHE_LINE) * CACHE_LINE;
}
