/**
 * Shapes: which names a table's hash part has, in which slots and nodes, shared by all tables that got
 * the same names in the same order (V8 calls its own kind hidden classes or maps).
 *
 *     root(0) --x--> (x: 0) --y--> (x: 0, y: 1)         {x = .., y = ..} and t.x = ..; t.y = ..
 *                         \--z--> (x: 0, z: 1)
 *
 * Shapes are values that never change, and the tree of them only saves work: it is built anew when it
 * has grown too large, so that scripts that make up names don't fill the memory.
 */
import { hashOfString } from './key-hash.js';
import { ceilLog2, NO_NODES, Nodes } from './nodes.js';

/** A shape with more names would be worth less than it costs. */
const MAX_NAMES = 64;
/** How many shapes may follow one; more say that the names are data. */
const MAX_STEPS = 64;
const MAX_SHAPES = 20_000;

/** Of a shape with more names, a number has too few bits to say which are nil. */
const MAX_NIL_NAMES = 30;
/** More steps over nils say that names come and go: they are data. */
const MAX_NIL_STEPS = 8;

/** What adding a name to a table of a shape leads to. */
export interface Step {
  readonly key: string;
  /** … where no value is nil. */
  readonly shape: Shape;
  /** Slot at the new name's main position: if its value is nil, the name takes it. -1: none. */
  readonly mainSlot: number;
  /** Whether the hash part is full, so that the table would have to be measured. */
  readonly isRehash: boolean;
  /** See `stepOverNils`. */
  overNils: Map<number, Shape> | undefined;
}

type Layout = Pick<Shape, 'keys' | 'hashes' | 'nodes'>;

/** The steps and roots there are, and how many: the part of a tree that is thrown away as one. */
class Tree {
  count = 0;
  readonly roots: Shape[] = [];
}

export class Shape {
  private steps: Map<string, Step> | undefined = undefined;
  private index: Map<string, number> | undefined = undefined;

  constructor(
    private readonly forest: { tree: Tree },
    private tree: Tree,
    readonly keys: readonly string[],
    /** By slot. */
    readonly hashes: readonly number[],
    readonly nodes: Nodes,
    /** Steps over nils that have led here. */
    private readonly nilSteps = 0,
  ) {}

  slotOf(key: string): number | undefined {
    if (this.keys.length === 0) return undefined;
    this.index ??= new Map(this.keys.map((name, slot) => [name, slot]));
    return this.index.get(key);
  }

  /** Shape of an empty table whose hash part has room for 2^log keys. */
  root(log: number): Shape {
    const { roots } = this.forest.tree;
    return (roots[log] ??= new Shape(this.forest, this.forest.tree, [], [], new Nodes(2 ** log)));
  }

  /** What adding a name leads to, which the shape must not have; undefined: a table needs a dict. */
  step(key: string): Step | undefined {
    if (this.tree !== this.forest.tree) {
      this.tree = this.forest.tree;
      this.steps = undefined;
    }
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
   * What a step leads to where values are nil. If that of its main slot is, the name takes that slot.
   * Else it must be a rehash: that leaves their names out, and the other slots close up.
   * @param nils a bit for each such slot
   * @returns undefined: a table needs a dict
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

  /** The names of the slots that are not nil, and a new one, in a hash part that is made for them. */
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

/** The one tree of the process: it is a memo, and nothing shows whose tables it was grown by. */
const forest = { tree: new Tree() };

/** Shape of a table that has no hash part. */
export const EMPTY_SHAPE = new Shape(forest, forest.tree, [], [], NO_NODES);

/** Stands for no shape at all: the table has a dict. */
export const NO_SHAPE = new Shape(forest, forest.tree, [], [], NO_NODES);

/** No table has it: what a place in the code begins with that remembers no shape yet. */
export const UNKNOWN_SHAPE = new Shape(forest, forest.tree, [], [], NO_NODES);
