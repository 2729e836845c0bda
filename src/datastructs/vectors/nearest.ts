/** The building blocks of all vector searches: a heap of the nearest results, and a linear scan. */
import type { Work } from '../work.js';

export interface Neighbour {
  readonly id: number;
  readonly distance: number;
}

/** The distance from the query to a stored vector. Never NaN. */
export type DistanceTo = (id: number) => number;

/** Like DistanceTo, for the first `count` of `ids`. */
export type DistancesTo = (ids: Int32Array, count: number, out: Float64Array) => void;

/** The greatest `count` for DistancesTo. */
export const MAX_BATCH = 256;

export type Accepts = (id: number) => boolean;

/**
 * A search yields after this much work. The unit is one coordinate product: about 1 ns in the scalar twins, and
 * less with SIMD. Both use the same limits, since they must build the same graph.
 */
export const SLICE_WORK = 100_000;
/** The fixed cost of visiting a vector, in addition to its coordinates. */
export const VISIT_WORK = 100;

/** A bounded binary max-heap, ordered by distance and then by ID. */
export class Nearest {
  private readonly ids: number[] = [];
  private readonly distances: number[] = [];

  /** @param capacity the maximum number of entries, at least 1 */
  constructor(private readonly capacity = Infinity) {}

  get size(): number {
    return this.ids.length;
  }

  get topDistance(): number {
    return this.distances[0];
  }

  get isFull(): boolean {
    return this.ids.length >= this.capacity;
  }

  wants(distance: number): boolean {
    return !this.isFull || distance < this.distances[0];
  }

  add(id: number, distance: number): void {
    if (!this.wants(distance)) return;
    if (this.isFull) {
      this.replaceTop(id, distance);
      return;
    }
    const { ids, distances } = this;
    let at = ids.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (this.isAbove(parent, id, distance)) break;
      ids[at] = ids[parent];
      distances[at] = distances[parent];
      at = parent;
    }
    ids[at] = id;
    distances[at] = distance;
  }

  /** @returns the id that was on top */
  pop(): number {
    const { ids, distances } = this;
    const top = ids[0];
    const id = ids.pop()!;
    const distance = distances.pop()!;
    if (ids.length > 0) this.replaceTop(id, distance);
    return top;
  }

  private replaceTop(id: number, distance: number): void {
    const { ids, distances } = this;
    let at = 0;
    for (let child = 1; child < ids.length; child = 2 * at + 1) {
      if (child + 1 < ids.length) {
        const left = distances[child];
        const right = distances[child + 1];
        // A branch on the greater child would be mispredicted half of the time.
        child += left === right ? +(ids[child + 1] > ids[child]) : +(right > left);
      }
      if (!this.isAbove(child, id, distance)) break;
      ids[at] = ids[child];
      distances[at] = distances[child];
      at = child;
    }
    ids[at] = id;
    distances[at] = distance;
  }

  /** Empties the heap. @returns its entries, nearest first */
  *drain(): Work<Neighbour[]> {
    const all: Neighbour[] = [];
    while (this.size > 0) {
      const distance = this.topDistance;
      if (all.push({ id: this.pop(), distance }) % (SLICE_WORK / VISIT_WORK) === 0) yield;
    }
    return all.reverse();
  }

  private isAbove(at: number, id: number, distance: number): boolean {
    const own = this.distances[at];
    return own > distance || (own === distance && this.ids[at] > id);
  }
}

/** Visits 0 … end - 1, yielding periodically. @param work the cost of a visit beyond VISIT_WORK */
export function* scan(end: number, work: number, visit: (n: number) => void): Work {
  const step = Math.ceil(SLICE_WORK / (work + VISIT_WORK));
  for (let from = 0; from < end; from += step) {
    if (from > 0) yield;
    for (let n = from, to = Math.min(end, from + step); n < to; n++) visit(n);
  }
}
