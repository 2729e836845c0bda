/**
 * The vectors of one field of a search index, keyed by document ID. IDs are small and are reused.
 *
 * Inserting a vector into the HNSW graph takes a thousand times as long as storing it, so the
 * insertion is deferred. A search scans the pending vectors linearly.
 */

import type { Work } from '../work.js';
import { Hnsw } from './hnsw.js';
import { exactDot } from './kernels.js';
import {
  type Accepts,
  type DistancesTo,
  type DistanceTo,
  Nearest,
  type Neighbour,
  scan,
} from './nearest.js';
import { type Floats, Rows } from './rows.js';
import { VectorTable } from './vector-table.js';

export type Metric = 'l2' | 'ip' | 'cosine';

export interface VectorIndexOptions {
  readonly dimensions: number;
  readonly metric: Metric;
  /** Whether vectors and distances have 64 bits instead of 32. */
  readonly isDouble?: boolean;
  /** The HNSW parameters. Without a graph, all searches are exact. */
  readonly graph?: { readonly m: number; readonly efConstruction: number };
}

export interface NearestOptions {
  /** The size of the candidate list in a graph search; at least `k`. */
  readonly ef?: number;
  readonly exact?: boolean;
  readonly accepts?: Accepts;
}

interface RangeOptions extends Omit<NearestOptions, 'accepts'> {
  /** A graph search also follows the nodes that are this fraction of the radius beyond it. */
  readonly epsilon?: number;
}

const DEFAULT_EF = 64;
/**
 * Up to this many vectors, in total or per candidate, a scan is about as fast as a graph search.
 */
const SCAN_SIZE = 500;
const SCAN_SIZE_PER_CANDIDATE = 8;

const SINGLE = { type: Float32Array, dot: 'dotOfFloats', squares: 'squaredDistance' } as const;
const DOUBLE = { type: Float64Array, dot: 'dotOfDoubles', squares: 'squaresOfDoubles' } as const;

const PRESENT = 1;
const WAITING = 2;

export class VectorIndex {
  size = 0;
  private readonly vectors: VectorTable<Floats>;
  private readonly flags = new Rows(Int8Array, 1);
  private readonly graph: Hnsw | undefined;
  /** IDs not yet inserted into the graph, without duplicates. Some may have been deleted since. */
  private readonly waiting: number[] = [];
  private idEnd = 0;
  private changes = 0;

  constructor(private readonly options: VectorIndexOptions) {
    const { dimensions, graph, isDouble, metric } = options;
    const distance = (a: number, b: number) => this.measure(a, b);
    const distancesFrom = (a: number) => this.measurer(a);
    const { dot, squares, type } = isDouble ? DOUBLE : SINGLE;
    this.vectors = new VectorTable<Floats>(type, dimensions, metric === 'l2' ? squares : dot);
    this.graph = graph && new Hnsw({ work: dimensions, distance, distancesFrom }, graph.m);
  }

  get memoryBytes(): number {
    const { vectors, flags, graph, waiting } = this;
    return vectors.memoryBytes + flags.memoryBytes + (graph?.memoryBytes ?? 0) + 8 * waiting.length;
  }

  has(id: number): boolean {
    return (this.flags.get(id) & PRESENT) !== 0;
  }

  /** Whether `id` already has exactly this vector. */
  holds(id: number, vector: Floats): boolean {
    const cells = this.prepare(vector);
    return this.has(id) && this.vectors.view(id).every((x, i) => x === cells[i]);
  }

  /** Stores a copy of the vector. */
  set(id: number, vector: Floats): void {
    const cells = this.prepare(vector);
    this.delete(id);
    this.vectors.add(id, cells);
    if (this.graph !== undefined && this.flags.get(id) !== WAITING) this.waiting.push(id);
    this.flags.set(id, PRESENT | WAITING);
    this.idEnd = Math.max(this.idEnd, id + 1);
    this.size++;
  }

  delete(id: number): void {
    if (!this.has(id)) return;
    this.graph?.remove(id);
    this.vectors.delete(id);
    this.flags.set(id, this.flags.get(id) & WAITING);
    this.size--;
    this.changes++;
  }

  /** Inserts one pending vector into the graph. @returns false if none is pending */
  linkSome(): boolean {
    const id = this.waiting.pop();
    if (id === undefined) return false;
    this.flags.set(id, this.flags.get(id) & PRESENT);
    if (this.has(id)) this.graph!.insert(id, this.options.graph!.efConstruction);
    return true;
  }

  /**
   * Returns the distance function for a query: squared L2, 1 - dot product or 1 - cosine, in the
   * precision of the vectors. It gives Infinity instead of NaN, and for an ID without a vector.
   */
  distanceFrom(query: Floats): DistanceTo {
    return this.distanceFromCells(this.prepare(query));
  }

  /** Finds the `k` nearest neighbours, nearest first. The index may change between yields. */
  *nearest(query: Floats, k: number, options: NearestOptions = {}): Work<Neighbour[]> {
    if (k < 1) return [];
    const cells = this.prepare(query);
    const ef = Math.max(k, options.ef ?? DEFAULT_EF);
    if (!options.exact && this.prefersGraph(ef)) {
      const found = yield* this.searchGraph(cells, ef, options.accepts);
      if (found.length >= k) return found.slice(0, k);
    }
    return yield* this.scanAll(this.distanceFromCells(cells), k, Infinity, options.accepts);
  }

  /**
   * Finds the vectors within `radius`, nearest first. The graph is searched for the `ef` nearest nodes outside
   * the range, which takes it through those inside. If they are too many, a scan takes over.
   */
  *within(query: Floats, radius: number, options: RangeOptions = {}): Work<Neighbour[]> {
    const cells = this.prepare(query);
    const distanceTo = this.distanceFromCells(cells);
    const limit = this.rounded(radius);
    const ef = Math.max(DEFAULT_EF, options.ef ?? 0);
    if (options.exact || !this.prefersGraph(ef))
      return yield* this.scanAll(distanceTo, Infinity, limit);
    const pending = new Nearest();
    yield* this.scanWaiting(this.collector(pending, distanceTo, limit));
    const found = yield* pending.drain();
    const reach = limit && limit * (1 + Math.max(0, options.epsilon ?? 0));
    const inside = new Set<number>();
    const maxVisits = this.visitBudget(ef);
    let visits = 0;
    const measureAll = this.measurer(cells);
    const distancesTo: DistancesTo = (ids, count, out) => {
      visits += count;
      measureAll(ids, count, out);
      for (let i = 0; i < count; i++) {
        if (out[i] <= reach) inside.add(ids[i]);
        if (out[i] <= limit) found.push({ id: ids[i], distance: out[i] });
      }
    };
    const accepts: Accepts = (id) => !inside.has(id);
    const nearest = yield* this.graph!.search({ distancesTo, ef, maxVisits, accepts });
    // A search ends short of `ef` nodes if nearly all are inside, or if deletions have cut it off.
    return yield* visits >= maxVisits || nearest.length < ef
      ? this.scanAll(distanceTo, Infinity, limit)
      : this.measureAgain(found, distanceTo, limit);
  }

  private prefersGraph(ef: number): boolean {
    return (this.graph?.layers[0]?.size ?? 0) > Math.max(SCAN_SIZE, ef * SCAN_SIZE_PER_CANDIDATE);
  }

  /** For a search with a filter or a radius: the cost of a plain one, plus a margin. */
  private visitBudget(ef: number): number {
    return ef * this.graph!.maxLinks + Math.max(SCAN_SIZE, this.size >> 3);
  }

  /** Call it before the graph search: a vector that is linked meanwhile is then seen twice, not missed. */
  private scanWaiting(visit: (id: number) => void): Work {
    const { waiting } = this;
    return scan(waiting.length, this.options.dimensions, (i) => {
      if (i < waiting.length) visit(waiting[i]);
    });
  }

  /** @returns an empty array if the filter rejects so many nodes that a scan is better */
  private *searchGraph(cells: Floats, ef: number, accepts?: Accepts): Work<Neighbour[]> {
    const distanceTo = this.distanceFromCells(cells);
    const { changes } = this;
    const best = new Nearest(ef);
    yield* this.scanWaiting(this.collector(best, distanceTo, Infinity, accepts));
    const maxVisits = accepts && this.visitBudget(ef);
    let visits = 0;
    const measureAll = this.measurer(cells);
    const distancesTo: DistancesTo = (ids, count, out) => {
      visits += count;
      measureAll(ids, count, out);
    };
    const linked = yield* this.graph!.search({ distancesTo, ef, accepts, maxVisits });
    if (maxVisits !== undefined && visits >= maxVisits) return [];
    if (best.size === 0 && changes === this.changes) return linked;
    return yield* this.measureAgain(
      linked.concat(yield* best.drain()),
      distanceTo,
      Infinity,
      accepts,
    );
  }

  private *scanAll(
    distanceTo: DistanceTo,
    k: number,
    radius: number,
    accepts?: Accepts,
  ): Work<Neighbour[]> {
    const { changes } = this;
    const best = new Nearest(k);
    yield* scan(
      this.idEnd,
      this.options.dimensions,
      this.collector(best, distanceTo, radius, accepts),
    );
    const found = yield* best.drain();
    if (changes === this.changes) return found;
    return yield* this.measureAgain(found, distanceTo, radius, accepts);
  }

  /** Rechecks results that may have been deleted, changed or duplicated during a yield. */
  private *measureAgain(
    found: Neighbour[],
    distanceTo: DistanceTo,
    radius: number,
    accepts?: Accepts,
  ): Work<Neighbour[]> {
    const best = new Nearest();
    const collect = this.collector(best, distanceTo, radius, accepts);
    const seen = new Set<number>();
    yield* scan(found.length, this.options.dimensions, (i) => {
      if (!seen.has(found[i].id)) collect(found[i].id);
      seen.add(found[i].id);
    });
    return (yield* best.drain()).filter(({ id }) => this.has(id));
  }

  private collector(best: Nearest, distanceTo: DistanceTo, radius: number, accepts?: Accepts) {
    return (id: number): void => {
      if (!this.has(id) || accepts?.(id) === false) return;
      const distance = distanceTo(id);
      if (distance <= radius) best.add(id, distance);
    };
  }

  /** @returns a copy, normalized to length 1 for the cosine metric */
  private prepare(vector: Floats): Floats {
    const { dimensions, metric } = this.options;
    if (vector.length !== dimensions)
      throw new RangeError(`The vector has ${vector.length} dimensions, the index ${dimensions}`);
    const cells = vector.slice();
    if (metric !== 'cosine') return cells;
    const length = Math.sqrt(exactDot(cells, 0, cells, 0, dimensions)) || 1;
    for (let i = 0; i < dimensions; i++) cells[i] /= length;
    return cells;
  }

  private distanceFromCells(cells: Floats): DistanceTo {
    return (id) => (this.has(id) ? this.measure(cells, id) : Infinity);
  }

  /** @param vector a prepared query, or an ID */
  private measure(vector: Floats | number, id: number): number {
    return this.distanceOf(this.vectors.compare(vector, id));
  }

  private measurer(vector: Floats | number): DistancesTo {
    return (ids, count, out) => {
      this.vectors.compareAll(vector, ids, count, out);
      for (let i = 0; i < count; i++) out[i] = this.distanceOf(out[i]);
    };
  }

  /** @param compared the result of the kernel */
  private distanceOf(compared: number): number {
    const distance = this.options.metric === 'l2' ? compared : 1 - this.rounded(compared);
    return Number.isNaN(distance) ? Infinity : this.rounded(distance);
  }

  private rounded(n: number): number {
    return this.options.isDouble ? n : Math.fround(n);
  }
}
