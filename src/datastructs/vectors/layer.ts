/** One level of an HNSW graph: its nodes and their adjacency lists. Every link is bidirectional. */
import type { DistancesTo } from './nearest.js';
import { RowMap } from './row-map.js';
import { Rows } from './rows.js';

/** The vector space that a graph indexes. */
export interface Space {
  /** The cost of one distance computation, in the units of SLICE_WORK. */
  readonly work: number;
  /** Symmetric, and never NaN. It is faster if `a` is the same as in the previous call. */
  distance(a: number, b: number): number;
  /** The distances from the node `a`. */
  distancesFrom(a: number): DistancesTo;
}

export class Layer {
  private readonly counts = new Rows(Int32Array, 1);
  readonly targets: Rows<Int32Array>;
  /** The cached distance of each link; NaN if it has not been computed yet. */
  private readonly lengths: Rows<Float32Array>;
  private readonly rows: RowMap;

  constructor(
    private readonly space: Space,
    level: number,
    private readonly maxLinks: number,
  ) {
    this.targets = new Rows(Int32Array, maxLinks);
    this.lengths = new Rows(Float32Array, maxLinks);
    this.rows = new RowMap(level > 0);
  }

  get size(): number {
    return this.rows.size;
  }

  get memoryBytes(): number {
    const { counts, targets, rows } = this;
    return counts.memoryBytes + 2 * targets.memoryBytes + rows.memoryBytes;
  }

  add(id: number): void {
    this.counts.set(this.size, 0);
    this.targets.make(this.size);
    this.lengths.make(this.size);
    this.rows.add(id);
  }

  /** @returns the node's former neighbours */
  remove(id: number): Int32Array {
    const neighbours = this.links(id).slice();
    for (const other of neighbours) this.unlink(id, other);
    const row = this.rows.delete(id);
    for (const table of [this.counts, this.targets, this.lengths]) table.remove(row, this.size);
    return neighbours;
  }

  degree(id: number): number {
    return this.counts.get(this.rowOf(id));
  }

  hasRoom(id: number): boolean {
    return this.degree(id) < this.maxLinks;
  }

  /** A node's neighbours. The view is invalid after a change. */
  links(id: number): Int32Array {
    const row = this.rowOf(id);
    return this.targets.view(row, this.counts.get(row));
  }

  /** The distance to each of `links(id)`. The view is invalid after a change. */
  distances(id: number): Float32Array {
    const links = this.links(id);
    const lengths = this.lengths.view(this.rowOf(id), links.length);
    for (let i = 0; i < links.length; i++)
      if (Number.isNaN(lengths[i])) lengths[i] = this.space.distance(id, links[i]);
    return lengths;
  }

  /** Links two nodes, which must not be full or linked already. */
  link(a: number, b: number, distance = NaN): void {
    this.append(this.rowOf(a), b, distance);
    this.append(this.rowOf(b), a, distance);
  }

  unlink(a: number, b: number): void {
    this.drop(a, b);
    this.drop(b, a);
  }

  /** A node's row in `targets`. It can change when another node is removed. */
  rowOf(id: number): number {
    return this.rows.rowOf(id);
  }

  private append(row: number, target: number, distance: number): void {
    const count = this.counts.get(row);
    const at = this.targets.start(row) + count;
    this.targets.page(row)[at] = target;
    this.lengths.page(row)[at] = distance;
    this.counts.set(row, count + 1);
  }

  private drop(id: number, target: number): void {
    const row = this.rowOf(id);
    const links = this.targets.page(row);
    const lengths = this.lengths.page(row);
    const start = this.targets.start(row);
    const count = this.counts.get(row) - 1;
    const last = start + count;
    let at = start;
    while (at < last && links[at] !== target) at++;
    links[at] = links[last];
    lengths[at] = lengths[last];
    this.counts.set(row, count);
  }
}
