/** What all searches for vectors share: the nearest so far, and the exact scan. */
import type { Work } from '../work.js';

export interface Neighbour {
  readonly id: number;
  readonly distance: number;
}

/** How far a stored vector is from a query. Never NaN. */
export type DistanceTo = (id: number) => number;

export type Accepts = (id: number) => boolean;

/** Work is counted in products of two coordinates, about a nanosecond each. A search yields after so much. */
export const SLICE_WORK = 100_000;
/** What it takes to look at a vector, besides its coordinates. */
export const VISIT_WORK = 100;

/** A binary heap with the greatest distance on top; of equal ones, the greatest id. */
export class Nearest {
  private readonly ids: number[] = [];
  private readonly distances: number[] = [];

  /** @param room how many it keeps, at least 1 */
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
    if (this.isFull) this.pop();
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
    if (ids.length === 0) return top;
    let at = 0;
    for (let child = 1; child < ids.length; child = 2 * at + 1) {
      if (child + 1 < ids.length && this.isAbove(child + 1, ids[child], distances[child])) child++;
      if (!this.isAbove(child, id, distance)) break;
      ids[at] = ids[child];
      distances[at] = distances[child];
      at = child;
    }
    ids[at] = id;
    distances[at] = distance;
    return top;
  }

  /** Empties it. @returns nearest first */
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

/** Visits the numbers below `end`. @param work of one visit, besides VISIT_WORK */
export function* scan(end: number, work: number, visit: (n: number) => void): Work {
  const step = Math.ceil(SLICE_WORK / (work + VISIT_WORK));
  for (let from = 0; from < end; from += step) {
    if (from > 0) yield;
    for (let n = from, to = Math.min(end, from + step); n < to; n++) visit(n);
  }
}
