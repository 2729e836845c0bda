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
export const MAX_NIL_NAMES = 30;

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
   */
  stepOverNils(step: Step, nils: number): Shape {
    const { key, mainSlot } = step;
    step.overNils ??= new Map();
    let shape = step.overNils.get(nils);
    if (shape !== undefined) return shape;
    if (mainSlot >= 0 && ((nils >> mainSlot) & 1) === 1) {
      const hashes = this.hashes.with(mainSlot, hashOfString(key));
      shape = this.make(this.keys.with(mainSlot, key), hashes, this.nodes);
    } else shape = this.rehashed(key, (slot) => ((nils >> slot) & 1) === 0);
    if (step.overNils.size < MAX_STEPS) step.overNils.set(nils, shape);
    return shape;
  }

  private makeStep(key: string): Step {
    const hashes = [...this.hashes, hashOfString(key)];
    const slot = this.keys.length;
    const nodes = this.nodes.copy();
    const main = nodes.mainPosition(hashes[slot]);
    const mainSlot = nodes.size > 0 ? nodes.slotAt(main) : -1;
    const isRehash = !nodes.place(slot, main, hashes);
    const shape = isRehash
      ? this.rehashed(key, () => true)
      : this.make([...this.keys, key], hashes, nodes);
    return { key, shape, mainSlot, isRehash, overNils: undefined };
  }

  /** The names of the slots that stay, and a new one, in a hash part that is made for them. */
  private rehashed(key: string, stays: (slot: number) => boolean): Shape {
    const slots = [...this.keys.keys()].filter(stays);
    const keys = [...slots.map((slot) => this.keys[slot]), key];
    const hashes = [...slots.map((slot) => this.hashes[slot]), hashOfString(key)];
    const nodes = new Nodes(2 ** ceilLog2(keys.length));
    const place = (slot: number) => nodes.place(slot, nodes.mainPosition(hashes[slot]), hashes);
    for (let node = this.nodes.size - 1; node >= 0; node--) {
      const moved = slots.indexOf(this.nodes.slotAt(node));
      if (moved >= 0) place(moved);
    }
    place(slots.length);
    return this.make(keys, hashes, nodes);
  }

  private make(keys: string[], hashes: number[], nodes: Nodes): Shape {
    if (++this.forest.tree.count > MAX_SHAPES) this.forest.tree = new Tree();
    return new Shape(this.forest, this.forest.tree, keys, hashes, nodes);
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
