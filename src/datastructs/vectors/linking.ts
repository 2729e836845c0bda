/**
 * Neighbour selection for HNSW: chooses the links of a new node, and repairs the graph after a
 * removal.
 *
 * A full node drops a link only if another path leads to that neighbour. An insertion therefore
 * never disconnects the graph, even if thousands of vectors are identical.
 */
import type { Layer, Space } from './layer.js';
import type { Neighbour } from './nearest.js';

export class Linker {
  /** @param maxDistances the maximum number of distance computations per call */
  constructor(
    private readonly space: Space,
    private readonly m: number,
    private readonly maxDistances: number,
  ) {}

  /** Links a node that has no links in this layer yet. @param candidates nearest first */
  connect(layer: Layer, id: number, candidates: readonly Neighbour[]): void {
    const { space, m } = this;
    const chosen: number[] = [];
    const passed: Neighbour[] = [];
    let left = this.maxDistances;
    // The diversity heuristic: a candidate that is nearer to an already chosen neighbour can be
    // reached through that neighbour.
    for (const candidate of candidates) {
      if (chosen.length === m) break;
      let isBehind = false;
      for (let i = 0; i < chosen.length && !isBehind && left > 0; i++, left--)
        isBehind = space.distance(candidate.id, chosen[i]) < candidate.distance;
      if (isBehind) passed.push(candidate);
      else if (tryLink(layer, id, candidate)) chosen.push(candidate.id);
    }
    if (chosen.length === 0 && candidates.length > 0) splice(layer, id, candidates[0]);
    for (const candidate of passed) {
      if (2 * layer.degree(id) >= m) break;
      tryLink(layer, id, candidate);
    }
  }

  /** Links the former neighbours of a removed node, each to the nearest one it has no link to. */
  repair(layer: Layer, orphans: Int32Array): void {
    const served = new Set<number>();
    const tries = Math.min(orphans.length - 1, Math.ceil(this.maxDistances / orphans.length));
    for (const [i, id] of orphans.entries()) {
      const links = layer.links(id);
      if (served.has(id) && links.length >= this.m) continue;
      let best: Neighbour | undefined;
      for (let step = 1; step <= tries; step++) {
        const other = orphans[(i + step) % orphans.length];
        if (!layer.hasRoom(other) || links.includes(other)) continue;
        const distance = this.space.distance(id, other);
        if (best === undefined || distance < best.distance) best = { id: other, distance };
      }
      if (best === undefined) continue;
      layer.link(id, best.id, best.distance);
      served.add(best.id);
    }
  }
}

function tryLink(layer: Layer, id: number, to: Neighbour): boolean {
  if (!layer.hasRoom(to.id) && !dropLink(layer, to.id, to.distance)) return false;
  layer.link(id, to.id, to.distance);
  return true;
}

/** How many of its longest links a full node considers dropping. */
const DROP_TRIES = 8;

/** Drops a link that is longer than `distance` and whose ends are joined by another short path. */
function dropLink(layer: Layer, id: number, distance: number): boolean {
  const links = layer.links(id);
  const lengths = layer.distances(id);
  // Links are tried from the longest down, and equal ones in order.
  let tried = -1;
  for (let tries = 0, limit = Infinity; tries < DROP_TRIES; tries++) {
    let longest = -1;
    let length = distance;
    for (let i = 0; i < links.length; i++) {
      const own = lengths[i];
      if (own <= length || own > limit || (own === limit && i <= tried)) continue;
      longest = i;
      length = own;
    }
    if (longest < 0) break;
    if (4 * layer.degree(links[longest]) > links.length && hasDetour(layer, id, links[longest])) {
      layer.unlink(id, links[longest]);
      return true;
    }
    tried = longest;
    limit = length;
  }
  return false;
}

/** A Bloom filter with one hash function. It is all zeros between calls. */
const hints = new Uint8Array(4096);
const HINT_MASK = hints.length - 1;

/**
 * Whether two or three other links lead from `from` to its neighbour `to`. A link between clusters rarely has a
 * detour of two, and such links would otherwise crowd out a node's near neighbours.
 */
function hasDetour(layer: Layer, from: number, to: number): boolean {
  const near = layer.links(from);
  const beyond = layer.links(to);
  for (let i = 0; i < near.length; i++) hints[near[i] & HINT_MASK] = 1;
  let found = meets(beyond, near, to);
  for (let i = 0; i < beyond.length && !found; i++)
    found = beyond[i] !== from && meets(layer.links(beyond[i]), near, to);
  for (let i = 0; i < near.length; i++) hints[near[i] & HINT_MASK] = 0;
  return found;
}

/** Whether `ids` and `hinted`, which is in `hints`, share an ID other than `except`. */
function meets(ids: Int32Array, hinted: Int32Array, except: number): boolean {
  for (let i = 0; i < ids.length; i++) {
    const id = ids[i];
    if (hints[id & HINT_MASK] === 1 && id !== except && hinted.includes(id)) return true;
  }
  return false;
}

/** Splices a node into the longest link of the full node `to`. */
function splice(layer: Layer, id: number, to: Neighbour): void {
  const lengths = layer.distances(to.id);
  const far = layer.links(to.id)[lengths.indexOf(Math.max(...lengths))];
  layer.unlink(to.id, far);
  layer.link(id, to.id, to.distance);
  layer.link(id, far);
}
