/**
 * Shapes (hidden classes, which V8 calls maps). A shape describes the string keys in a table's hash
 * part, with their slots and nodes. Tables that received the same keys in the same order share one
 * shape, which is what makes inline caches work (FieldCache in operators.ts).
 *
 *     root(0) --x--> (x: 0) --y--> (x: 0, y: 1)         {x = .., y = ..} and t.x = ..; t.y = ..
 *                         \--z--> (x: 0, z: 1)
 *
 * Shapes are immutable, and the tree of transitions (Step) between them is only a cache. It is
 * discarded when it grows too large, so that scripts that generate key names cannot exhaust memory.
 */
import { ownString } from '../text/own-string.js';
import { hashOfString } from './key-hash.js';
import { ceilLog2, NO_NODES, Nodes } from './nodes.js';

/** Beyond this many keys, a shape costs more than it saves. */
const MAX_NAMES = 64;
/** The most transitions from one shape. More suggest that the keys are data. */
const MAX_STEPS = 64;
/** A longer key is data too. */
const MAX_KEY_LENGTH = 128;
const MAX_TREE_BYTES = 4 * 1024 * 1024;
/** The memory of a shape with its transition and its new key, of each key, and of each node. */
const SHAPE_BYTES = 1000;
const KEY_BYTES = 64;
const NODE_BYTES = 16;

/** The most keys for which a bit mask of the nil slots fits in a small integer. */
const MAX_NIL_NAMES = 30;
/** The most transitions over nil slots on one path. More suggest that the keys are data. */
const MAX_NIL_STEPS = 8;

/** A transition: the effect of adding a key to a table of some shape. */
export interface Step {
  readonly key: string;
  /** The resulting shape, if no value is nil. */
  readonly shape: Shape;
  /** The slot at the new key's main position, or -1. If its value is nil, the key reuses it. */
  readonly mainSlot: number;
  /** Whether the hash part is full, so that adding the key causes a rehash. */
  readonly isRehash: boolean;
  /** See `stepOverNils`. */
  overNils: Map<number, Shape> | undefined;
}

type Layout = Pick<Shape, 'keys' | 'hashes' | 'nodes'>;

/** The process-wide transition tree. It is only a cache, so sharing it is unobservable. */
const tree = { bytes: 0, roots: [] as Shape[], parents: [] as Shape[] };

export class Shape {
  private steps: Map<string, Step> | undefined = undefined;
  /** The most recent transition, which the next table of this shape is likely to take too. */
  private lastStep: Step | undefined = undefined;
  private index: Map<string, number> | undefined = undefined;

  constructor(
    readonly keys: readonly string[],
    /** The hash of each slot's key. */
    readonly hashes: readonly number[],
    readonly nodes: Nodes,
    /** The number of transitions over nil slots on the path to this shape. */
    private readonly nilSteps = 0,
  ) {}

  /**
   * Cuts every transition, so that a shape that is still in use keeps no others alive.
   * @returns whether there was a tree
   */
  static discardTree(): boolean {
    if (tree.bytes === 0) return false;
    for (const shape of tree.parents) shape.steps = shape.lastStep = undefined;
    tree.parents = [];
    tree.roots = [];
    tree.bytes = 0;
    return true;
  }

  slotOf(key: string): number | undefined {
    if (this.keys.length === 0) return undefined;
    this.index ??= new Map(this.keys.map((name, slot) => [name, slot]));
    return this.index.get(key);
  }

  /**
   * Whether the most recent transition added this key, so that this shape lacks it. For a key that
   * was just decoded, comparing is much cheaper than hashing.
   */
  expects(key: string): boolean {
    return this.lastStep !== undefined && this.lastStep.key === key;
  }

  /** The shape of an empty table whose hash part has a capacity of 2^log keys. */
  root(log: number): Shape {
    return (tree.roots[log] ??= this.make({ keys: [], hashes: [], nodes: new Nodes(2 ** log) }, 0));
  }

  /** The transition for adding a new key; undefined if the table must switch to a dict. */
  step(key: string): Step | undefined {
    if (!this.expects(key)) this.lastStep = this.findStep(key);
    return this.lastStep;
  }

  private findStep(key: string): Step | undefined {
    const known = this.steps?.get(key);
    if (known !== undefined) return known;
    const isFull = this.steps?.size === MAX_STEPS || this.keys.length >= MAX_NAMES;
    if (this === NO_SHAPE || isFull || key.length > MAX_KEY_LENGTH) return undefined;
    const step = this.makeStep(ownString(key));
    if (this.steps === undefined) tree.parents.push(this);
    (this.steps ??= new Map()).set(step.key, step);
    return step;
  }

  /**
   * The result of a transition when some values are nil. If the value in the main slot is nil, the
   * new key reuses that slot. Otherwise the transition must be a rehash, which drops the dead keys
   * and compacts the remaining slots.
   * @param nils a bit mask of the nil slots
   * @returns undefined if the table must switch to a dict
   */
  stepOverNils(step: Step, nils: number): Shape | undefined {
    if (this.keys.length > MAX_NIL_NAMES || this.nilSteps >= MAX_NIL_STEPS) return undefined;
    const { key, mainSlot } = step;
    step.overNils ??= new Map();
    let shape = step.overNils.get(nils);
    if (shape !== undefined || step.overNils.size >= MAX_STEPS) return shape;
    const isNil = (slot: number) => slot >= 0 && ((nils >> slot) & 1) === 1;
    const layout = isNil(mainSlot) ? this.replaced(mainSlot, key) : this.rehashed(key, isNil);
    shape = this.make(layout, this.nilSteps + 1);
    step.overNils.set(nils, shape);
    return shape;
  }

  private makeStep(key: string): Step {
    const hashes = [...this.hashes, hashOfString(key)];
    const slot = this.keys.length;
    const nodes = this.nodes.copy();
    const main = nodes.mainPosition(hashes[slot]);
    const mainSlot = nodes.size > 0 ? nodes.slotAt(main) : -1;
    const isRehash = !nodes.place(slot, main, hashes);
    const layout = isRehash
      ? this.rehashed(key, () => false)
      : { keys: [...this.keys, key], hashes, nodes };
    return {
      key,
      shape: this.make(layout, this.nilSteps),
      mainSlot,
      isRehash,
      overNils: undefined,
    };
  }

  private replaced(slot: number, key: string): Layout {
    const hashes = this.hashes.with(slot, hashOfString(key));
    return { keys: this.keys.with(slot, key), hashes, nodes: this.nodes };
  }

  /** The layout after a rehash: the live keys and the new one, in a hash part sized for them. */
  private rehashed(key: string, isNil: (slot: number) => boolean): Layout {
    const slots = [...this.keys.keys()].filter((slot) => !isNil(slot));
    const keys = [...slots.map((slot) => this.keys[slot]), key];
    const hashes = [...slots.map((slot) => this.hashes[slot]), hashOfString(key)];
    const nodes = new Nodes(2 ** ceilLog2(keys.length));
    const place = (slot: number) => nodes.place(slot, nodes.mainPosition(hashes[slot]), hashes);
    for (let node = this.nodes.size - 1; node >= 0; node--) {
      const moved = slots.indexOf(this.nodes.slotAt(node));
      if (moved >= 0) place(moved);
    }
    place(slots.length);
    return { keys, hashes, nodes };
  }

  private make({ keys, hashes, nodes }: Layout, nilSteps: number): Shape {
    if (tree.bytes > MAX_TREE_BYTES) Shape.discardTree();
    tree.bytes += SHAPE_BYTES + KEY_BYTES * keys.length + NODE_BYTES * nodes.size;
    return new Shape(keys, hashes, nodes, nilSteps);
  }
}

/** The shape of a table without a hash part. */
export const EMPTY_SHAPE = new Shape([], [], NO_NODES);

/** Marks a table in dictionary mode. */
export const NO_SHAPE = new Shape([], [], NO_NODES);

/** The initial shape of an inline cache. No table has it, so the first access misses. */
export const UNKNOWN_SHAPE = new Shape([], [], NO_NODES);
