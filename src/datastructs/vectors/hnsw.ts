/**
 * A hierarchical navigable small world (Malkov and Yashunin, 2016): a graph in which near vectors are linked.
 *
 *     level 2   a-----------------------g
 *     level 1   a-------c-------e-------g        Few nodes, long links.
 *     level 0   a---b---c---d---e---f---g        All nodes.
 *
 * A search walks towards its query on each level, from the top down. Unlike in the paper all links go both ways, as
 * the dumps of Redis's vector sets demand. So a node knows who points to it, and can really be removed.
 * The same changes give the same graph: levels come from a counter.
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
/** Of the search for a node's neighbours on one level, whatever `ef` asks for: it can't be interrupted. */
const MAX_LINK_WORK = 1_500_000;
const MIN_LINK_VISITS = 64;
/** Candidates on the way down. With one, as in the paper, a search often ends in the wrong cluster. */
const DESCENT_EF = 8;
const GOLDEN_RATIO = 0x9e3779b9;

export interface GraphSearch {
  readonly distanceTo: DistanceTo;
  /** How many candidates are kept. */
  readonly ef: number;
  /** The walk leads through refused nodes too. */
  readonly accepts?: Accepts;
  /** The work of the latest call of `accepts`, if it can be much. */
  readonly acceptWork?: () => number;
  /** It gives up after so many distances, … */
  readonly maxVisits?: number;
  /** … or when it has followed the links of so many nodes. */
  readonly maxSteps?: number;
}

export class Hnsw {
  readonly layers: Layer[] = [];
  /** For the links of a node on one level. */
  readonly maxLinks: number;
  private readonly m: number;
  /** Level + 1 of each id; 0 for none. */
  private readonly heights = new Rows(Int8Array, 1);
  private readonly linker: Linker;
  private readonly linkVisits: number;
  private entry = -1;
  private idEnd = 0;
  private draws = 0;

  /** @param m how many links a new node looks for; brought between MIN_M and MAX_M */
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

  /** @returns -1 if it is no node */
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

  /** Adds a node without links: for who knows them. */
  place(id: number, level: number): void {
    if (level >= this.layers.length) this.entry = id;
    this.heights.set(id, level + 1);
    this.idEnd = Math.max(this.idEnd, id + 1);
    for (let at = 0; at <= level; at++) {
      this.layers[at] ??= new Layer(this.space, at, this.maxLinks);
      this.layers[at].add(id);
    }
  }

  /** Does nothing if it is no node. */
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

  /** Finds neighbours for a node if it has none. */
  rescue(id: number): void {
    if (this.layers[0].degree(id) > 0 || this.layers[0].size === 1) return;
    this.remove(id);
    this.insert(id, this.maxLinks);
  }

  /** The graph may change between yields; what was found may then be gone. @returns nearest first */
  *search(search: GraphSearch): Work<Neighbour[]> {
    return yield* this.searchLayer(0, yield* this.descend(search.distanceTo, 0), search);
  }

  private findTopNode(): number {
    if (this.layers.length === 0) return -1;
    let id = 0;
    while (this.heights.get(id) < this.layers.length) id++;
    return id;
  }

  /** @returns where to begin on that level */
  private *descend(distanceTo: DistanceTo, level: number): Work<Neighbour[]> {
    if (this.entry < 0) return [];
    const search = { distanceTo, ef: DESCENT_EF, maxVisits: this.linkVisits >> 2 };
    let found: Neighbour[] = [{ id: this.entry, distance: distanceTo(this.entry) }];
    for (let at = this.layers.length - 1; at > level; at--)
      found = yield* this.searchLayer(at, found, search);
    return found;
  }

  /** Follows the links of the nearest node that is still open, until none is nearer than what was found. */
  private *searchLayer(
    level: number,
    starts: readonly Neighbour[],
    search: GraphSearch,
  ): Work<Neighbour[]> {
    const { distanceTo, accepts, acceptWork, maxVisits = Infinity, maxSteps = Infinity } = search;
    const visitWork = this.space.work + VISIT_WORK;
    const found = new Nearest(search.ef);
    // Its distances are negated: the nearest is on top.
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

/** @param seen a bit for each id. Nodes beyond it are younger than the walk, and left out. */
function addUnseen(ids: Int32Array, seen: Int32Array, unseen: number[]): void {
  for (let i = 0; i < ids.length; i++) {
    const id = ids[i];
    const word = id >> 5;
    if (word >= seen.length || (seen[word] & (1 << id)) !== 0) continue;
    seen[word] |= 1 << id;
    unseen.push(id);
  }
}
