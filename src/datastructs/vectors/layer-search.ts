/**
 * Best-first search on one level of an HNSW graph (SEARCH-LAYER in the paper). It expands the nearest open node
 * until no open node is nearer than the farthest result. This is the inner loop of all graph operations, so it
 * is a resumable object instead of a generator, and it measures the new neighbours of a node in one batch.
 */
import type { Layer } from './layer.js';
import {
  type Accepts,
  type DistancesTo,
  MAX_BATCH,
  Nearest,
  SLICE_WORK,
  VISIT_WORK,
} from './nearest.js';

export interface GraphSearch {
  readonly distancesTo: DistancesTo;
  /** The size of the candidate list. */
  readonly ef: number;
  /** Filters the results. The search still traverses rejected nodes. */
  readonly accepts?: Accepts;
  /** Returns the cost of the last `accepts` call, for filters that can be expensive. */
  readonly acceptWork?: () => number;
  /** The search stops after this many distance computations … */
  readonly maxVisits?: number;
  /** … or after expanding the links of this many nodes … */
  readonly maxSteps?: number;
  /** … or when this many expansions in a row have not changed the `patience` nearest nodes. */
  readonly patience?: number;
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
const MAX_MARK = 255;

/** The arrays of a search, which the next search reuses. */
class Scratch {
  /** Equal to `mark` for each ID that has been queued. IDs beyond it were added after the search began. */
  readonly marks: Uint8Array;
  mark = 0;
  readonly ids = new Int32Array(MAX_BATCH);
  readonly distances = new Float64Array(MAX_BATCH);

  constructor(idEnd: number) {
    this.marks = new Uint8Array(2 * idEnd);
  }

  clearMarks(): void {
    if (this.mark === MAX_MARK) this.marks.fill(0);
    this.mark = (this.mark % MAX_MARK) + 1;
  }
}

let spare: Scratch | undefined;

export class LayerSearch {
  readonly found: Nearest;
  /** Negated distances turn this into a min-heap. */
  private readonly open = new Nearest();
  private readonly scratch: Scratch;
  /** The number of `scratch.ids` that wait for their visit. */
  private queued = 0;
  private visitsLeft: number;
  private stepsLeft: number;
  /** The nearest nodes, for `patience`, and the expansions since they last changed. */
  private readonly best: Nearest | undefined;
  private idleSteps = 0;

  /** @param starts at most MAX_BATCH */
  constructor(
    private readonly graph: Graph,
    private readonly level: number,
    starts: readonly number[],
    private readonly search: GraphSearch,
  ) {
    const { idEnd } = graph;
    const scratch = spare !== undefined && spare.marks.length >= idEnd ? spare : new Scratch(idEnd);
    spare = undefined;
    scratch.clearMarks();
    this.scratch = scratch;
    this.found = new Nearest(search.ef);
    this.best = search.patience === undefined ? undefined : new Nearest(search.patience);
    this.visitsLeft = Math.min(search.maxVisits ?? NO_LIMIT, NO_LIMIT);
    this.stepsLeft = Math.min(search.maxSteps ?? NO_LIMIT, NO_LIMIT);
    for (const id of starts) {
      scratch.marks[id] = scratch.mark;
      scratch.ids[this.queued++] = id;
    }
  }

  /** @returns whether the search has ended */
  runSlice(): boolean {
    this.dropRemoved();
    for (let work = 0; work < SLICE_WORK; work += VISIT_WORK) {
      if (this.visitsLeft <= 0 || (this.queued === 0 && !this.expand())) {
        spare = this.scratch;
        return true;
      }
      work += this.visitQueued();
    }
    return false;
  }

  /** Nodes that were queued in an earlier slice may have been removed since. */
  private dropRemoved(): void {
    const { ids } = this.scratch;
    let kept = 0;
    for (let i = 0; i < this.queued; i++)
      if (this.graph.levelOf(ids[i]) >= this.level) ids[kept++] = ids[i];
    this.queued = kept;
  }

  /** Visits the queued nodes, or as many as an expensive filter allows. @returns the work done */
  private visitQueued(): number {
    const { best, found, open } = this;
    const { ids, distances } = this.scratch;
    const { acceptWork, accepts, distancesTo } = this.search;
    const count = Math.min(this.queued, this.visitsLeft);
    distancesTo(ids, count, distances);
    let filterWork = 0;
    let visited = 0;
    for (; visited < count && filterWork < SLICE_WORK; visited++) {
      const distance = distances[visited];
      if (!found.wants(distance)) continue;
      const id = ids[visited];
      open.add(id, -distance);
      if (best?.wants(distance)) {
        best.add(id, distance);
        this.idleSteps = 0;
      }
      if (accepts === undefined || accepts(id)) found.add(id, distance);
      if (acceptWork !== undefined) filterWork += acceptWork();
    }
    if (visited < this.queued) ids.copyWithin(0, visited, this.queued);
    this.queued -= visited;
    this.visitsLeft -= visited;
    return count * this.graph.visitWork + filterWork;
  }

  /** Queues the neighbours of the nearest open node. @returns false if no node is worth it */
  private expand(): boolean {
    const { found, graph, level, open } = this;
    if (open.size === 0 || this.stepsLeft-- <= 0) return false;
    if (found.isFull && -open.topDistance > found.topDistance) return false;
    if (this.best !== undefined && this.idleSteps++ >= this.search.patience!) return false;
    const from = open.pop();
    if (graph.levelOf(from) < level) return true;
    const { ids, mark, marks } = this.scratch;
    const layer = graph.layers[level];
    const row = layer.rowOf(from);
    const links = layer.targets.page(row);
    const start = layer.targets.start(row);
    let queued = 0;
    for (let at = start + layer.degree(from) - 1; at >= start; at--) {
      const id = links[at];
      if (id >= marks.length) continue;
      // Whether a neighbour is new is unpredictable, so there is no branch on it.
      ids[queued] = id;
      queued += +(marks[id] !== mark);
      marks[id] = mark;
    }
    this.queued = queued;
    return true;
  }
}
