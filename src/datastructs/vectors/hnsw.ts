/**
 * HNSW, the hierarchical navigable small world graph (Malkov and Yashunin, 2016): an index for
 * approximate nearest neighbour search, in which nearby vectors are linked.
 *
 *     level 2   a-----------------------g
 *     level 1   a-------c-------e-------g        Few nodes, long links.
 *     level 0   a---b---c---d---e---f---g        All nodes.
 *
 * A search moves greedily towards its query on each level, from the top down. Unlike in the paper,
 * all links are bidirectional, as the RDB format of Redis's vector sets requires. A node therefore
 * knows its incoming links, and can be removed without a tombstone.
 *
 * Levels are derived from a counter, so the same sequence of changes always builds the same graph.
 */

import type { Work } from '../work.js';
import { atOnce } from '../work.js';
import { Layer, type Space } from './layer.js';
import { Linker } from './linking.js';
import {
  type Accepts,
  type DistanceTo,
  Nearest,
  type Neighbour,
  SLICE_WORK,
  VISIT_WORK,
} from './nearest.js';
import { Rows } from './rows.js';

export const MAX_LEVEL = 16;
const MIN_M = 4;
const MAX_M = 64;
/**
 * The work limit for finding a node's neighbours on one level. It applies regardless of `ef`,
 * because that search cannot be interrupted.
 */
const MAX_LINK_WORK = 1_500_000;
const MIN_LINK_VISITS = 64;
/**
 * Candidates kept on the upper levels. With one, as in the paper, a search often ends in the wrong
 * cluster.
 */
const DESCENT_EF = 8;
const GOLDEN_RATIO = 0x9e3779b9;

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

export class Hnsw {
  readonly layers: Layer[] = [];
  /** The maximum number of links per node and level. */
  readonly maxLinks: number;
  private readonly m: number;
  /** Each ID's level plus 1; 0 if the ID is not in the graph. */
  private readonly heights = new Rows(Int8Array, 1);
  private readonly linker: Linker;
  private readonly linkVisits: number;
  private entry = -1;
  private idEnd = 0;
  private draws = 0;

  /** @param m the number of links that a new node tries to get; clamped to [MIN_M, MAX_M] */
  constructor(
    private readonly space: Space,
    m: number,
  ) {
    this.m = Math.min(Math.max(m, MIN_M), MAX_M);
    this.maxLinks = 2 * this.m;
    this.linkVisits = Math.max(
      MIN_LINK_VISITS,
      Math.floor(MAX_LINK_WORK / (space.work + VISIT_WORK)),
    );
    this.linker = new Linker(space, this.m, this.linkVisits >> 2);
  }

  get memoryBytes(): number {
    return this.layers.reduce((sum, layer) => sum + layer.memoryBytes, this.heights.memoryBytes);
  }

  /** @returns -1 if `id` is not in the graph */
  levelOf(id: number): number {
    return this.heights.get(id) - 1;
  }

  insert(id: number, ef: number): void {
    // Multiples of the golden ratio spread evenly over 0 to 1.
    const share = (Math.imul(++this.draws, GOLDEN_RATIO) >>> 0) / 2 ** 32;
    const level = Math.min(MAX_LEVEL, Math.floor(-Math.log(share) / Math.log(this.m)));
    const distanceTo = (other: number) => this.space.distance(id, other);
    const search = { distanceTo, ef: Math.max(ef, this.m), maxVisits: this.linkVisits };
    const upperSearch = { ...search, ef: Math.min(search.ef, 2 * this.maxLinks) };
    const top = Math.min(level, this.layers.length - 1);
    let found = atOnce(this.descend(distanceTo, level));
    this.place(id, level);
    for (let at = top; at >= 0; at--) {
      found = atOnce(this.searchLayer(at, found, at > 0 ? upperSearch : search));
      this.linker.connect(this.layers[at], id, found);
    }
  }

  /** Adds a node without links, for a caller that adds the links itself. */
  place(id: number, level: number): void {
    if (level >= this.layers.length) this.entry = id;
    this.heights.set(id, level + 1);
    this.idEnd = Math.max(this.idEnd, id + 1);
    for (let at = 0; at <= level; at++) {
      this.layers[at] ??= new Layer(this.space, at, this.maxLinks);
      this.layers[at].add(id);
    }
  }

  /** Does nothing if `id` is not in the graph. */
  remove(id: number): void {
    const { layers } = this;
    const orphans = layers.slice(0, this.levelOf(id) + 1).map((layer) => layer.remove(id));
    if (orphans.length === 0) return;
    this.heights.set(id, 0);
    for (const [level, ids] of orphans.entries()) this.linker.repair(layers[level], ids);
    while (layers.at(-1)?.size === 0) layers.pop();
    if (id === this.entry) this.entry = orphans[layers.length - 1]?.[0] ?? this.findTopNode();
    for (const orphan of orphans[0]) this.rescue(orphan);
  }

  /** Reinserts a node that has no neighbours. */
  rescue(id: number): void {
    if (this.layers[0].degree(id) > 0 || this.layers[0].size === 1) return;
    this.remove(id);
    this.insert(id, this.maxLinks);
  }

  /**
   * The graph may change between yields, so a result may have been removed by the end.
   * @returns the neighbours, nearest first
   */
  *search(search: GraphSearch): Work<Neighbour[]> {
    return yield* this.searchLayer(0, yield* this.descend(search.distanceTo, 0), search);
  }

  private findTopNode(): number {
    if (this.layers.length === 0) return -1;
    let id = 0;
    while (this.heights.get(id) < this.layers.length) id++;
    return id;
  }

  /** @returns the entry points for `level` */
  private *descend(distanceTo: DistanceTo, level: number): Work<Neighbour[]> {
    if (this.entry < 0) return [];
    const search = { distanceTo, ef: DESCENT_EF, maxVisits: this.linkVisits >> 2 };
    let found: Neighbour[] = [{ id: this.entry, distance: distanceTo(this.entry) }];
    for (let at = this.layers.length - 1; at > level; at--)
      found = yield* this.searchLayer(at, found, search);
    return found;
  }

  /**
   * Best-first search on one level (SEARCH-LAYER in the paper). Expands the nearest open node until
   * no open node is nearer than the farthest result.
   */
  private *searchLayer(
    level: number,
    starts: readonly Neighbour[],
    search: GraphSearch,
  ): Work<Neighbour[]> {
    const { distanceTo, accepts, acceptWork, maxVisits = Infinity, maxSteps = Infinity } = search;
    const visitWork = this.space.work + VISIT_WORK;
    const found = new Nearest(search.ef);
    // Negated distances turn this into a min-heap.
    const open = new Nearest();
    const seen = new Int32Array((this.idEnd >> 5) + 1);
    const next: number[] = [];
    addUnseen(Int32Array.from(starts, ({ id }) => id).reverse(), seen, next);
    for (let visits = 0, steps = 0, work = 0; visits < maxVisits; ) {
      if (work >= SLICE_WORK) {
        yield;
        work = 0;
      }
      const id = next.pop();
      if (id === undefined) {
        if (open.size === 0 || steps++ >= maxSteps) break;
        if (found.isFull && -open.topDistance > found.topDistance) break;
        const from = open.pop();
        if (this.levelOf(from) >= level) addUnseen(this.layers[level].links(from), seen, next);
        work += VISIT_WORK;
      } else if (this.levelOf(id) >= level) {
        const distance = distanceTo(id);
        visits++;
        work += visitWork;
        if (!found.wants(distance)) continue;
        open.add(id, -distance);
        if (accepts === undefined || accepts(id)) found.add(id, distance);
        if (acceptWork !== undefined) work += acceptWork();
      }
    }
    return yield* found.drain();
  }
}

/**
 * @param seen a bitset of IDs. IDs beyond it were added after the search began, and are skipped.
 */
function addUnseen(ids: Int32Array, seen: Int32Array, unseen: number[]): void {
  for (let i = 0; i < ids.length; i++) {
    const id = ids[i];
    const word = id >> 5;
    if (word >= seen.length || (seen[word] & (1 << id)) !== 0) continue;
    seen[word] |= 1 << id;
    unseen.push(id);
  }
}
