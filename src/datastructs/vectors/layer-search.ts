/**
 * Best-first search on one level of an HNSW graph (SEARCH-LAYER in the paper). It expands the nearest open node
 * until no open node is nearer than the farthest result. This is the inner loop of all graph operations, so it
 * is a resumable object instead of a generator.
 */
import type { Layer } from './layer.js';
import {
  type Accepts,
  type DistanceTo,
  Nearest,
  type Neighbour,
  SLICE_WORK,
  VISIT_WORK,
} from './nearest.js';

export interface GraphSearch {
  readonly distanceTo: DistanceTo;
  /** The size of the candidate list. */
  readonly ef: number;
  /** Filters the results. The search still traverses rejected nodes. */
  readonly accepts?: Accepts;
  /** Returns the cost of the last `accepts` call, for filters that can be expensive. */
  readonly acceptWork?: () => number;
  /** The search stops after this many distance computations … */
  readonly maxVisits?: number;
  /** … or after expanding the links of this many nodes. */
  readonly maxSteps?: number;
}

/** The graph may change between two slices. */
export interface Graph {
  readonly layers: readonly Layer[];
  /** All IDs are below this. */
  readonly idEnd: number;
  /** The cost of visiting a node, in the units of SLICE_WORK. */
  readonly visitWork: number;
  levelOf(id: number): number;
}

const NO_LIMIT = 0x3fffffff;
/** The cleared bitset of the last search that has ended. */
let spareBits: Int32Array | undefined;

export class LayerSearch {
  readonly found: Nearest;
  /** Negated distances turn this into a min-heap. */
  private readonly open = new Nearest();
  /** A bitset of the IDs that have been queued. IDs beyond it were added after the search began. */
  private readonly seen: Int32Array;
  /** The IDs that have been queued. Those from `visited` on have not been measured yet. */
  private readonly queue: number[] = [];
  private visited = 0;
  private visitsLeft: number;
  private stepsLeft: number;

  constructor(
    private readonly graph: Graph,
    private readonly level: number,
    starts: readonly Neighbour[],
    private readonly search: GraphSearch,
  ) {
    const words = (graph.idEnd >> 5) + 1;
    this.seen =
      spareBits !== undefined && spareBits.length >= words ? spareBits : new Int32Array(2 * words);
    spareBits = undefined;
    this.found = new Nearest(search.ef);
    this.visitsLeft = Math.min(search.maxVisits ?? NO_LIMIT, NO_LIMIT);
    this.stepsLeft = Math.min(search.maxSteps ?? NO_LIMIT, NO_LIMIT);
    for (const { id } of starts) this.enqueue(id);
  }

  /** @returns whether the search has ended */
  runSlice(): boolean {
    const { found, graph, level, open, queue } = this;
    const { acceptWork, accepts, distanceTo } = this.search;
    // Nodes that were queued in an earlier slice may have been removed since.
    const staleEnd = queue.length;
    for (let work = 0; work < SLICE_WORK; ) {
      if (this.visitsLeft <= 0) return this.end();
      if (this.visited === queue.length) {
        if (!this.expand()) return this.end();
        work += VISIT_WORK;
        continue;
      }
      const id = queue[this.visited++];
      if (this.visited <= staleEnd && graph.levelOf(id) < level) continue;
      const distance = distanceTo(id);
      this.visitsLeft--;
      work += graph.visitWork;
      if (!found.wants(distance)) continue;
      open.add(id, -distance);
      if (accepts === undefined || accepts(id)) found.add(id, distance);
      if (acceptWork !== undefined) work += acceptWork();
    }
    return false;
  }

  /** Queues the neighbours of the nearest open node. @returns false if no node is worth it */
  private expand(): boolean {
    const { found, graph, level, open } = this;
    if (open.size === 0 || this.stepsLeft-- <= 0) return false;
    if (found.isFull && -open.topDistance > found.topDistance) return false;
    const from = open.pop();
    if (graph.levelOf(from) < level) return true;
    const layer = graph.layers[level];
    const row = layer.rowOf(from);
    const links = layer.targets.page(row);
    const start = layer.targets.start(row);
    for (let at = start + layer.degree(from) - 1; at >= start; at--) this.enqueue(links[at]);
    return true;
  }

  private enqueue(id: number): void {
    const { seen } = this;
    const word = id >> 5;
    if (word >= seen.length || (seen[word] & (1 << id)) !== 0) return;
    seen[word] |= 1 << id;
    this.queue.push(id);
  }

  private end(): true {
    const { queue, seen } = this;
    if (queue.length > seen.length / 8) seen.fill(0);
    else for (const id of queue) seen[id >> 5] = 0;
    spareBits = seen;
    return true;
  }
}
