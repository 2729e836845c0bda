/**
 * The value of a t-digest key.
 *
 * In Redis, reading or saving a digest compresses its nodes, which slightly changes later results.
 * Here a read creates a compressed view and leaves `nodes` unchanged. The next write continues
 * from the view, and propagates that fact to the replicas.
 *
 * RedisBloom's format holds only compressed nodes. The uncompressed ones are saved as extra state,
 * so that a copy that was loaded from a snapshot reacts to the replication stream or the AOF
 * exactly as the original does.
 *
 * The digest has one array of doubles. `isRead` is in it because a save sets that, and cannot change
 * the record of a packed value.
 *
 *     | isRead | nodes | the view's nodes | spare |
 */
import { isDeepStrictEqual } from 'node:util';
import { type Arena, blockBytes } from '../../datastructs/memory/arena.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { ModuleLoad, ModuleWriter } from '../../keyspace/module/module-value.js';
import type { Packer } from '../../keyspace/packing/packer.js';
import { ArraySketch, SketchPacker } from './array-sketch.js';
import { Centroids } from './centroids.js';
import { copyOf, isCount, MAX_BLOCK_BYTES, OBJECT_BYTES, zeroed } from './sizes.js';

const HEAD_BYTES = 8;
const NODE_BYTES = 16;
const SPARE_NODES = 4;

const bytesFor = (nodes: number) => HEAD_BYTES + NODE_BYTES * nodes;

export class TDigest extends ArraySketch {
  /** The number of the view's nodes; 0 if there is no view. */
  private viewCount = 0;
  /** Created on demand. */
  private viewNodes: Centroids | undefined = undefined;

  /** @param array undefined only within this class */
  constructor(
    public nodes: Centroids,
    array: Uint8Array | undefined,
  ) {
    super();
    if (array === undefined) return;
    this.pushArray(array);
    this.moved();
  }

  /** @param capacity in nodes */
  static empty(compression: number, capacity = SPARE_NODES): TDigest {
    return new TDigest(new Centroids(compression), zeroed(bytesFor(capacity)));
  }

  /** A faster `empty`, whose result must be stored or disposed of. */
  static emptyIn(arena: Arena, compression: number, capacity = SPARE_NODES): TDigest {
    const digest = new TDigest(new Centroids(compression), undefined);
    digest.startIn(arena, Math.min(bytesFor(capacity), MAX_BLOCK_BYTES));
    digest.isRead = false;
    return digest;
  }

  get typeName(): string {
    return 'TDIS-TYPE';
  }

  get version(): number {
    return 0;
  }

  get memoryBytes(): number {
    return 2 * OBJECT_BYTES + this.outsideBytes;
  }

  override get packer(): Packer {
    return PACKER;
  }

  /** Whether Redis would have compressed the unmerged nodes by now. */
  get isRead(): boolean {
    return this.nodes.numbers[this.nodes.start - 1] === 1;
  }

  set isRead(isRead: boolean) {
    this.nodes.numbers[this.nodes.start - 1] = isRead ? 1 : 0;
  }

  /** The nodes, compressed. It may resize the array. */
  read(): Centroids {
    const { nodes } = this;
    if (nodes.unmerged > 0 && this.viewCount === 0) {
      const view = nodes.compressed();
      this.fit(nodes.count + view.count, 0);
      view.moveInto(nodes.numbers, nodes.start + 2 * nodes.count);
      this.viewCount = view.count;
      this.viewNodes = view;
      this.isRead = true;
    }
    if (this.viewCount === 0) return nodes;
    this.viewNodes ??= this.peek();
    return this.viewNodes;
  }

  /** Compresses the nodes themselves. */
  compress(): void {
    const { nodes } = this;
    if (this.viewCount === 0) nodes.compress();
    else {
      const from = nodes.start + 2 * nodes.count;
      nodes.numbers.copyWithin(nodes.start, from, from + 2 * this.viewCount);
      nodes.setCompressed(this.viewCount);
    }
    this.dropView();
  }

  add(mean: number, weight: number): void {
    const { nodes } = this;
    this.dropView();
    if (nodes.count >= nodes.capacity - 1) nodes.compress();
    if (bytesFor(nodes.count + 1) > this.lengthOf(0)) this.fit(nodes.count + 1);
    nodes.append(mean, weight);
  }

  /** Gives back the room that a compression has freed. Call it after `add` or `compress`. */
  trim(): void {
    this.fit(this.nodes.count + this.viewCount);
  }

  reset(): void {
    this.dropView();
    this.nodes = new Centroids(this.nodes.compression);
    this.moved();
    this.trim();
  }

  copy(): TDigest {
    const copy = new TDigest(this.nodes.alias(), copyOf(this.view(0)));
    copy.viewCount = this.viewCount;
    return copy;
  }

  save(out: ModuleWriter): Work {
    this.isRead = this.nodes.unmerged > 0;
    return this.digest(out);
  }

  /** It copies the nodes at once, because a read or a merge may move them during a pause. */
  override digest(out: ModuleWriter): Work {
    const nodes = this.peek().alias();
    return saveNodes(nodes, nodes.listAfter([nodes.weight, 0]), out);
  }

  /** Doubles: merged nodes, compressions, all means, all weights. */
  override extraState(): Uint8Array | undefined {
    if (this.nodes.unmerged === 0) return undefined;
    return new Uint8Array(new Float64Array(stateOf(this.nodes)).buffer);
  }

  override restoreExtraState(state: Buffer): void {
    if (state.length === 0 || state.length % 16 !== 0) return;
    const numbers = new Float64Array(new Uint8Array(state).buffer);
    const saved = this.nodes;
    const count = numbers.length / 2 - 1;
    const merged = numbers[0]!;
    if (saved.unmerged > 0 || count >= saved.capacity || !isCount(merged, 0, count - 1)) return;
    const nodes = saved.alias();
    nodes.numbers = new Float64Array(2 * count);
    nodes.start = 0;
    nodes.count = count | 0;
    nodes.merged = merged | 0;
    nodes.mergedWeight = 0;
    nodes.compressions = numbers[1]!;
    for (let i = 0; i < count; i++) {
      nodes.set(i, numbers[2 + i]!, numbers[2 + count + i]!);
      if (!Number.isFinite(nodes.meanAt(i)) || !isCount(nodes.weightAt(i), 1)) return;
      if (i < merged) nodes.mergedWeight += nodes.weightAt(i);
    }
    if (!isDeepStrictEqual(stateOf(nodes.compressed()), stateOf(saved))) return;
    this.fit(count, 0);
    nodes.moveInto(saved.numbers, saved.start);
    this.nodes = nodes;
    this.isRead = true;
  }

  packFields(out: RecordWriter): boolean {
    this.nodes.pack(out);
    out.int(this.viewCount);
    return true;
  }

  static unpackFields(input: RecordReader): TDigest {
    const digest = new TDigest(Centroids.unpack(input), undefined);
    digest.viewCount = input.int();
    return digest;
  }

  protected override moved(): void {
    this.nodes.numbers = this.doublesOf(0);
    this.nodes.start = (this.offsetOf(0) + HEAD_BYTES) >>> 3;
    this.viewNodes = undefined;
  }

  /** Like `read`, but it changes nothing. */
  private peek(): Centroids {
    const { nodes, viewCount } = this;
    if (viewCount === 0) return nodes.compressed();
    const view = nodes.alias();
    view.start += 2 * nodes.count;
    view.setCompressed(viewCount);
    return view;
  }

  private dropView(): void {
    this.viewCount = 0;
    this.viewNodes = undefined;
    this.isRead = false;
  }

  /** Resizes the array for `count` nodes, unless it suits them. Room for another view is kept. */
  private fit(count: number, spare = SPARE_NODES + (count >>> 2)): void {
    const bytes = this.lengthOf(0);
    if (bytes < bytesFor(count) || bytes > bytesFor(2.25 * count + 4 * SPARE_NODES))
      this.resizeArray(0, blockBytes(bytesFor(count + spare)));
  }
}

const PACKER = new SketchPacker(TDigest.unpackFields);

function stateOf(nodes: Centroids): number[] {
  return nodes.listAfter([nodes.merged, nodes.compressions]);
}

function* saveNodes(nodes: Centroids, doubles: readonly number[], out: ModuleWriter): Work {
  for (const n of [nodes.compression, nodes.min, nodes.max]) out.double(n);
  for (const n of [nodes.capacity, nodes.merged, 0, nodes.compressions]) out.signed(n);
  for (const n of doubles) {
    out.double(n);
    if (out.isFull) yield;
  }
}

export const loadTDigest: ModuleLoad = (input, version) => {
  if (version !== 0) return undefined;
  const compression = input.double();
  const min = input.double();
  const max = input.double();
  const capacity = input.unsigned();
  const count = input.unsigned();
  input.unsigned(); // the number of unmerged nodes, which are never saved
  const compressions = input.unsigned();
  const weight = input.double() + input.double();
  const means: number[] = [];
  const weights: number[] = [];
  for (const numbers of [means, weights])
    while (numbers.length < count) numbers.push(input.double());
  const digest = TDigest.empty(compression, count);
  const { nodes } = digest;
  // Redis does not compress a single observation, and saves no node for it. It loads that as a
  // node without weight, and from then on its nodes lack one observation.
  for (const [i, each] of weights.entries()) if (each !== 0) nodes.append(means[i]!, each);
  nodes.setCompressed(nodes.count);
  nodes.min = min;
  nodes.max = max;
  nodes.compressions = compressions;
  const lost = weight - nodes.weight;
  const isSound =
    isCount(nodes.compression, 1, 2 ** 31) &&
    capacity === nodes.capacity &&
    isCount(nodes.compressions) &&
    isCount(weight) &&
    isCount(lost, 0, 1) &&
    weights.every((each) => isCount(each)) &&
    [nodes.min, nodes.max].every(Number.isFinite);
  if (!isSound) throw input.fault('inconsistent t-digest header');
  if (nodes.merged < count || (lost > 0 && count > 0))
    input.repaired('a t-digest that had lost an observation in Redis');
  // A mean can overflow in Redis. That of the node before it keeps the nodes in order.
  let hasOverflowed = false;
  for (let i = 0; i < nodes.count; i++) {
    if (Number.isFinite(nodes.meanAt(i))) continue;
    nodes.set(i, i > 0 ? nodes.meanAt(i - 1) : min, nodes.weightAt(i));
    hasOverflowed = true;
  }
  if (hasOverflowed) input.repaired('a t-digest with a mean that is not finite');
  if (lost > 0) digest.add(lostObservation(nodes), 1);
  return digest;
};

/** The minimum or maximum if no node has it. Otherwise a central value is the best guess. */
function lostObservation(nodes: Centroids): number {
  const { count, max, min } = nodes;
  if (count === 0 || nodes.meanAt(0) !== min) return min;
  return nodes.meanAt(count - 1) !== max ? max : nodes.meanAt(count >> 1);
}
