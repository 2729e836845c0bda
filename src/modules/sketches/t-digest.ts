/**
 * The value of a t-digest key.
 *
 * In Redis, reading or saving a digest compresses its nodes, which slightly changes later results.
 * Here a read creates a compressed `view` and leaves `nodes` unchanged. The next write continues
 * from the view, and propagates that fact to the replicas.
 *
 * RedisBloom's format holds only compressed nodes. The uncompressed ones are saved as extra state,
 * so that a copy that was loaded from a snapshot reacts to the replication stream or the AOF
 * exactly as the original does.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Work } from '../../datastructs/work.js';
import {
  type ModuleLoad,
  ModuleValue,
  type ModuleWriter,
} from '../../keyspace/module/module-value.js';
import { Centroids } from './centroids.js';
import { isCount, OBJECT_BYTES, sumOf } from './sizes.js';

export class TDigest extends ModuleValue {
  view: Centroids | undefined = undefined;

  constructor(public nodes: Centroids) {
    super();
  }

  get typeName(): string {
    return 'TDIS-TYPE';
  }

  get version(): number {
    return 0;
  }

  /** Includes spare capacity of the arrays, and a view. */
  get memoryBytes(): number {
    return 2 * OBJECT_BYTES + 24 * this.nodes.means.length;
  }

  /** The nodes, compressed. */
  read(): Centroids {
    if (this.nodes.unmerged > 0) this.view ??= this.nodes.compressed();
    return this.view ?? this.nodes;
  }

  /** Replaces the nodes, and drops the view. */
  become(nodes: Centroids): void {
    this.nodes = nodes;
    this.view = undefined;
  }

  copy(): TDigest {
    const copy = new TDigest(this.nodes.copy());
    copy.view = this.view?.copy();
    return copy;
  }

  save(out: ModuleWriter): Work {
    return saveNodes(this.read(), out);
  }

  override digest(out: ModuleWriter): Work {
    return saveNodes(this.nodes.compressed(), out);
  }

  /** Doubles: merged nodes, compressions, all means, all weights. */
  override extraState(): Uint8Array | undefined {
    const { compressions, means, merged, unmerged, weights } = this.nodes;
    if (unmerged === 0) return undefined;
    return new Uint8Array(new Float64Array([merged, compressions].concat(means, weights)).buffer);
  }

  override restoreExtraState(state: Buffer): void {
    if (state.length % 16 !== 0) return;
    const numbers = new Float64Array(new Uint8Array(state).buffer);
    const saved = this.nodes;
    const nodes = saved.copy();
    const count = numbers.length / 2 - 1;
    [nodes.merged = 0, nodes.compressions = 0] = numbers;
    nodes.means = Array.from(numbers.subarray(2, 2 + count));
    nodes.weights = Array.from(numbers.subarray(2 + count));
    nodes.mergedWeight = sumOf(nodes.weights.slice(0, nodes.merged), Number);
    const isSound =
      count < nodes.capacity &&
      isCount(nodes.merged, 0, count - 1) &&
      nodes.weights.every((weight) => isCount(weight, 1)) &&
      nodes.means.every(Number.isFinite) &&
      isDeepStrictEqual(nodes.compressed(), saved);
    if (!isSound) return;
    this.nodes = nodes;
    this.view = saved;
  }
}

function* saveNodes(nodes: Centroids, out: ModuleWriter): Work {
  for (const n of [nodes.compression, nodes.min, nodes.max]) out.double(n);
  for (const n of [nodes.capacity, nodes.merged, 0, nodes.compressions]) out.signed(n);
  for (const n of [nodes.weight, 0].concat(nodes.means, nodes.weights)) {
    out.double(n);
    if (out.isFull) yield;
  }
}

export const loadTDigest: ModuleLoad = (input, version) => {
  if (version !== 0) return undefined;
  const nodes = new Centroids(input.double());
  const { means, weights } = nodes;
  nodes.min = input.double();
  nodes.max = input.double();
  const capacity = input.unsigned();
  nodes.merged = input.unsigned();
  const unmerged = input.unsigned();
  nodes.compressions = input.unsigned();
  nodes.mergedWeight = input.double();
  nodes.weight = nodes.mergedWeight;
  const unmergedWeight = input.double();
  for (const numbers of [means, weights])
    while (numbers.length < nodes.merged) numbers.push(input.double());
  // Redis does not compress a single observation, and saves no node for it.
  if (nodes.merged === 0 && unmerged === 1 && unmergedWeight === 1) nodes.add(nodes.min, 1);
  const isSound =
    isCount(nodes.compression, 1, 2 ** 31) &&
    capacity === nodes.capacity &&
    unmerged === nodes.unmerged &&
    isCount(nodes.compressions) &&
    isCount(nodes.weight) &&
    weights.every((weight) => isCount(weight, 1)) &&
    nodes.weight === sumOf(weights, Number) &&
    [nodes.min, nodes.max].every(Number.isFinite);
  if (!isSound) throw input.fault('inconsistent t-digest header');
  return new TDigest(nodes);
};
