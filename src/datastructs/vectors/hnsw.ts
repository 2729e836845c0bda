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
import { type Graph, type GraphSearch, LayerSearch } from './layer-search.js';
import { Linker } from './linking.js';
import { type DistancesTo, type Neighbour, VISIT_WORK } from './nearest.js';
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
 * The search for a node's neighbours ends once its nearest candidates have stopped changing. On embeddings that
 * halves the visits at the same recall. On unstructured vectors, where the rest would matter, it ends later.
 */
const MIN_PATIENCE = 32;
/**
 * Candidates kept on the upper levels. With one, as in the paper, a search often ends in the wrong
 * cluster.
 */
const DESCENT_EF = 8;
const GOLDEN_RATIO = 0x9e3779b9;

const idOf = ({ id }: Neighbour) => id;

export class Hnsw implements Graph {
  readonly layers: Layer[] = [];
  /** The maximum number of links per node and level. */
  readonly maxLinks: number;
  readonly visitWork: number;
  idEnd = 0;
  private readonly m: number;
  /** Each ID's level plus 1; 0 if the ID is not in the graph. */
  private readonly heights = new Rows(Int8Array, 1);
  private readonly linker: Linker;
  private readonly linkVisits: number;
  private entry = -1;
  private draws = 0;

  /** @param m the number of links that a new node tries to get; clamped to [MIN_M, MAX_M] */
  constructor(
    private readonly space: Space,
    m: number,
  ) {
    this.m = Math.min(Math.max(m, MIN_M), MAX_M);
    this.maxLinks = 2 * this.m;
    this.visitWork = space.work + VISIT_WORK;
    this.linkVisits = Math.max(MIN_LINK_VISITS, Math.floor(MAX_LINK_WORK / this.visitWork));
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
    const distancesTo = this.space.distancesFrom(id);
    const patience = Math.max(MIN_PATIENCE, this.maxLinks, ef >> 3);
    const search = { distancesTo, ef: Math.max(ef, this.m), maxVisits: this.linkVisits, patience };
    const upperSearch = { ...search, ef: Math.min(search.ef, 2 * this.maxLinks) };
    const top = Math.min(level, this.layers.length - 1);
    let starts = atOnce(this.descend(distancesTo, level));
    this.place(id, level);
    for (let at = top; at >= 0; at--) {
      const found = atOnce(this.searchLayer(at, starts, at > 0 ? upperSearch : search));
      this.linker.connect(this.layers[at], id, found);
      if (at > 0) starts = found.map(idOf);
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
    return yield* this.searchLayer(0, yield* this.descend(search.distancesTo, 0), search);
  }

  private findTopNode(): number {
    if (this.layers.length === 0) return -1;
    let id = 0;
    while (this.heights.get(id) < this.layers.length) id++;
    return id;
  }

  /** @returns the entry points for `level` */
  private *descend(distancesTo: DistancesTo, level: number): Work<number[]> {
    if (this.entry < 0) return [];
    const search = { distancesTo, ef: DESCENT_EF, maxVisits: this.linkVisits >> 2 };
    let starts = [this.entry];
    for (let at = this.layers.length - 1; at > level; at--)
      starts = (yield* this.searchLayer(at, starts, search)).map(idOf);
    return starts;
  }

  private *searchLayer(
    level: number,
    starts: readonly number[],
    options: GraphSearch,
  ): Work<Neighbour[]> {
    const search = new LayerSearch(this, level, starts, options);
    while (!search.runSlice()) yield;
    return yield* search.found.drain();
  }
}
