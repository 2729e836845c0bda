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
import { hashOfString } from './key-hash.js';
import { ceilLog2, NO_NODES, Nodes } from './nodes.js';

/** Beyond this many keys, a shape costs more than it saves. */
const MAX_NAMES = 64;
/** The most transitions from one shape. More suggest that the keys are data. */
const MAX_STEPS = 64;
const MAX_SHAPES = 20_000;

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

/** The transition tree's roots and its size. It is discarded as a whole. */
class Tree {
  count = 0;
  readonly roots: Shape[] = [];
}

export class Shape {
  private steps: Map<string, Step> | undefined = undefined;
  /** The most recent transition, which the next table of this shape is likely to take too. */
  private lastStep: Step | undefined = undefined;
  private index: Map<string, number> | undefined = undefined;

  constructor(
    private readonly forest: { tree: Tree },
    private tree: Tree,
    readonly keys: readonly string[],
    /** The hash of each slot's key. */
    readonly hashes: readonly number[],
    readonly nodes: Nodes,
    /** The number of transitions over nil slots on the path to this shape. */
    private readonly nilSteps = 0,
  ) {}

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
    const { roots } = this.forest.tree;
    return (roots[log] ??= new Shape(this.forest, this.forest.tree, [], [], new Nodes(2 ** log)));
  }

  /** The transition for adding a new key; undefined if the table must switch to a dict. */
  step(key: string): Step | undefined {
    if (this.tree !== this.forest.tree) {
      this.tree = this.forest.tree;
      this.steps = undefined;
      this.lastStep = undefined;
    }
    if (!this.expects(key)) this.lastStep = this.findStep(key);
    return this.lastStep;
  }

  private findStep(key: string): Step | undefined {
    const steps = (this.steps ??= new Map());
    const known = steps.get(key);
    if (known !== undefined) return known;
    if (this === NO_SHAPE || steps.size >= MAX_STEPS || this.keys.length >= MAX_NAMES) {
      return undefined;
    }
    const step = this.makeStep(key);
    steps.set(key, step);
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
    if (++this.forest.tree.count > MAX_SHAPES) this.forest.tree = new Tree();
    return new Shape(this.forest, this.forest.tree, keys, hashes, nodes, nilSteps);
  }
}

/** The process-wide transition tree. It is only a cache, so sharing it is unobservable. */
const forest = { tree: new Tree() };

/** The shape of a table without a hash part. */
export const EMPTY_SHAPE = new Shape(forest, forest.tree, [], [], NO_NODES);

/** Marks a table in dictionary mode. */
export const NO_SHAPE = new Shape(forest, forest.tree, [], [], NO_NODES);

/** The initial shape of an inline cache. No table has it, so the first access misses. */
export const UNKNOWN_SHAPE = new Shape(forest, forest.tree, [], [], NO_NODES);
