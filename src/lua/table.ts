/**
 * Lua's table, with an array part and a hash part (PUC Lua's ltable.c). `pairs` yields keys in the
 * same order as PUC Lua 5.1.
 *
 *     array   the array part, indexes 1 .. arraySize; `array` ends at the last one that is set
 *     slots   the values of the hash part. Keys map to slots through a Shape, shared by tables
 *             that received the same keys in the same order, or through the table's own Dict
 *
 *     {10, 20, x = 1}    array: [10, 20]    shape: x -> 0    slots: [1]
 *
 * A table starts with a shape, so that an inline cache can remember "x is slot 0 of this shape" and
 * skip the lookup. It switches to a dict (dictionary mode) when its hash part gets a non-string
 * key, when it has many keys, or when keys are often added and removed.
 *
 * Both representations maintain Nodes (nodes.ts), the positions that the keys would have in PUC
 * Lua's hash part. The nodes determine when the hash part is full. That triggers a rehash, which
 * resizes the array part and so determines the result of # for an array with holes.
 *
 * Sources: lua.org's "The Implementation of Lua 5.0" (section 4), and the behaviour of lua5.1.
 */
import { countInteger, Dict } from './dict.js';
import { hashOf } from './key-hash.js';
import { ceilLog2, NO_NODES, Nodes, zeroCounts } from './nodes.js';
import { EMPTY_SHAPE, NO_SHAPE, type Shape, type Step } from './shape.js';

/** A hash part with at least this many nodes is rehashed incrementally. */
const LARGE = 1 << 13;

/** The shared initial value of `array` and `slots`. Never modified. */
const NOTHING: never[] = [];

/** A table with values and keys of type V. A key cannot be nil or NaN. */
export class Table<V> {
  /** The values at indexes 1, 2, ... Those from its end up to arraySize are nil. */
  array: V[] = NOTHING;
  /** The values of the hash part. */
  slots: V[] = NOTHING;
  /** NO_SHAPE in dictionary mode: see `dict`. */
  shape: Shape = EMPTY_SHAPE;
  /** The size that the array part would have in PUC Lua (sizearray). */
  arraySize = 0;
  /** Whether `array` may contain nil. */
  private mayHaveHoles = false;
  /** Incremented whenever keys move to other iteration positions. */
  version = 0;
  private dict: Dict | undefined = undefined;

  /** rawget. */
  get(key: V): V {
    if (typeof key === 'string') return this.getString(key);
    if (typeof key === 'number') return this.getIndex(key);
    if (this.dict === undefined) return undefined as V;
    const slot = this.dict.index.get(key);
    return slot === undefined ? (undefined as V) : this.slots[slot];
  }

  /** `get` for a string key. */
  getString(key: string & V): V {
    const slot = this.slotOf(key);
    return slot === undefined ? (undefined as V) : this.slots[slot];
  }

  /** The slot of a string key, if it has one. */
  slotOf(key: string): number | undefined {
    return this.dict === undefined ? this.shape.slotOf(key) : this.dict.index.get(key);
  }

  /** `get` for a numeric key. */
  getIndex(n: number): V {
    const value = this.array[n - 1];
    if (value !== undefined || this.dict === undefined) return value;
    const slot = this.dict.index.get(n);
    return slot === undefined ? (undefined as V) : this.slots[slot];
  }

  /** rawset. The key must be neither nil nor NaN. */
  set(key: V, value: V): void {
    if (typeof key === 'string') this.setString(key, value);
    else if (typeof key === 'number') this.setIndex(key, value);
    else this.setInHash(key, value);
  }

  /** `set` for a string key. */
  setString(key: string & V, value: V): void {
    const slot = this.shape.expects(key) ? undefined : this.slotOf(key);
    if (slot !== undefined) this.setSlot(slot, value);
    else if (this.dict !== undefined || !this.addToShape(key, value)) this.setInHash(key, value);
  }

  /** Replaces the value of an existing key. */
  setSlot(slot: number, value: V): void {
    if (value === undefined) this.dict?.finishRehash();
    this.slots[slot] = value;
  }

  /** `set` for a numeric key. */
  setIndex(n: number, value: V): void {
    const array = this.array;
    const count = array.length;
    if (n >= 1 && n <= count && Number.isInteger(n)) {
      if (value === undefined) this.clearIndex(n);
      else array[n - 1] = value;
      return;
    }
    if (n > count && n <= this.arraySize && Number.isInteger(n)) this.setBehind(n, value);
    else this.setInHash(n as V, value);
  }

  /** @param n 1 to array.length */
  private clearIndex(n: number): void {
    const array = this.array;
    if (n < array.length) {
      array[n - 1] = undefined as V;
      this.mayHaveHoles = true;
      return;
    }
    array.pop();
    if (!this.mayHaveHoles) return;
    while (array.length > 0 && array[array.length - 1] === undefined) array.pop();
    if (array.length === 0) this.mayHaveHoles = false;
  }

  /** Sets an index that is within the array part but past the end of `array`. */
  private setBehind(n: number, value: V): void {
    if (value === undefined) return;
    // All tables' arrays must have the same V8 elements kind: see `elements`.
    if (this.array === (NOTHING as V[])) this.array = elements();
    const array = this.array;
    if (n > array.length + 1) this.mayHaveHoles = true;
    while (array.length < n - 1) array.push(undefined as V);
    array.push(value);
  }

  /** The # operator: a border of the table (luaH_getn). */
  get length(): number {
    const size = this.arraySize;
    const count = this.array.length;
    if (size > 0 && count < size) return this.mayHaveHoles ? this.borderInArray() : count;
    if (this.dict === undefined || this.dict.nodes.size === 0) return size;
    return this.borderInHash(size);
  }

  private borderInArray(): number {
    let present = 0;
    let absent = this.arraySize;
    while (absent - present > 1) {
      const middle = Math.floor((present + absent) / 2);
      if (this.array[middle - 1] === undefined) absent = middle;
      else present = middle;
    }
    return present;
  }

  private borderInHash(from: number): number {
    let present = from;
    let absent = from + 1;
    while (this.getIndex(absent) !== undefined) {
      present = absent;
      absent *= 2;
      if (absent > 0x7ffffffd) {
        present = 1;
        while (this.getIndex(present) !== undefined) present++;
        return present - 1;
      }
    }
    while (absent - present > 1) {
      const middle = Math.floor((present + absent) / 2);
      if (this.getIndex(middle) === undefined) absent = middle;
      else present = middle;
    }
    return present;
  }

  /**
   * Iteration: the position of the first entry at or after `position` (start with 0), or -1.
   * Entries may be changed or removed during an iteration, but not added.
   */
  seek(position: number): number {
    const size = this.arraySize;
    let at = position;
    if (at < size) {
      const array = this.array;
      while (at < array.length && array[at] === undefined) at++;
      if (at < array.length) return at;
      at = size;
    }
    const nodes = this.nodes;
    for (let node = at - size; node < nodes.size; node++) {
      const slot = nodes.slotAt(node);
      if (slot >= 0 && this.slots[slot] !== undefined) return size + node;
    }
    return -1;
  }

  /** The key, and below the value, at a position that `seek` returned. */
  keyAt(position: number): V {
    if (position < this.arraySize) return (position + 1) as V;
    const slot = this.nodes.slotAt(position - this.arraySize);
    return (this.dict === undefined ? this.shape.keys : this.dict.keys)[slot] as V;
  }

  valueAt(position: number): V {
    if (position < this.arraySize) return this.array[position];
    return this.slots[this.nodes.slotAt(position - this.arraySize)];
  }

  /** The iteration position of a key, for `next`; -1 if the table has no such key. */
  positionOf(key: V): number {
    if (typeof key === 'number' && key >= 1 && key <= this.arraySize && Number.isInteger(key)) {
      return key - 1;
    }
    const slot =
      typeof key === 'string'
        ? this.slotOf(key)
        : this.dict === undefined
          ? undefined
          : this.dict.index.get(key);
    if (slot === undefined) return -1;
    const hashes = this.dict === undefined ? this.shape.hashes : this.dict.hashes;
    return this.arraySize + this.nodes.find(slot, hashes[slot]);
  }

  private get nodes(): Nodes {
    if (this.dict === undefined) return this.shape.nodes;
    this.dict.finishRehash();
    return this.dict.nodes;
  }

  /** Preallocates both parts, as a constructor does. The table must be empty. */
  presize(arraySize: number, hashSize: number): void {
    this.arraySize = arraySize;
    if (hashSize > 0) this.shape = EMPTY_SHAPE.root(ceilLog2(hashSize));
  }

  /** Grows the array part to at least this size, for a constructor that ends with f() or `...`. */
  growArray(arraySize: number): void {
    if (arraySize <= this.arraySize) return;
    if (this.nodes.size > 0) this.resize(arraySize, this.nodes.size);
    else this.arraySize = arraySize;
  }

  /** Adds a new key by a shape transition. Returns false if the table must switch to a dict. */
  addToShape(key: string, value: V): boolean {
    const step = this.shape.step(key);
    if (step === undefined) return false;
    const slots = this.slots;
    if (step.mainSlot >= 0 && slots[step.mainSlot] === undefined) {
      const shape = this.shape.stepOverNils(step, 1 << step.mainSlot);
      if (shape === undefined) return false;
      this.shape = shape;
      slots[step.mainSlot] = value;
      return true;
    }
    if (step.isRehash) {
      if (this.arraySize !== 0) return false;
      this.version++;
      if (slots.includes(undefined as V)) return this.dropNils(step, value);
    }
    this.shape = step.shape;
    if (slots === (NOTHING as V[])) this.slots = elementsOf(value);
    else slots.push(value);
    return true;
  }

  /** `addToShape` for a full hash part in which some values are nil. */
  private dropNils(step: Step, value: V): boolean {
    const { slots } = this;
    let nils = 0;
    for (let i = 0; i < slots.length; i++) if (slots[i] === undefined) nils |= 1 << i;
    const shape = this.shape.stepOverNils(step, nils);
    if (shape === undefined) return false;
    this.shape = shape;
    this.slots = slots.filter((held) => held !== undefined);
    this.slots.push(value);
    return true;
  }

  /** Initializes an empty table as a record with a known shape. */
  fill(shape: Shape, slots: V[]): void {
    this.shape = shape;
    this.slots = slots;
  }

  /**
   * Initializes an empty table as a sequence, with the array part that it would have grown by
   * itself.
   * @param values from `nilArray`, with every nil replaced
   */
  fillArray(values: V[]): void {
    this.array = values;
    this.arraySize = grownSize(values.length);
  }

  private makeDict(): Dict {
    const shape = this.shape;
    const dict = new Dict(shape.nodes.copy());
    for (let slot = 0; slot < shape.keys.length; slot++) {
      dict.add(shape.keys[slot], shape.hashes[slot]);
    }
    this.dict = dict;
    this.shape = NO_SHAPE;
    if (this.slots === (NOTHING as V[])) this.slots = elements();
    return dict;
  }

  private setInHash(key: V, value: V): void {
    const dict = this.dict;
    if (dict !== undefined) {
      const slot = dict.index.get(key);
      if (slot !== undefined) {
        this.setSlot(slot, value);
        return;
      }
    } else if (this.shape.nodes.size === 0) {
      // Without a hash part, any new key causes a rehash, so array indexes never need a dict.
      this.rehash(key);
      this.set(key, value);
      return;
    }
    this.insert(dict ?? this.makeDict(), key, value);
  }

  /** Inserts a new key into the hash part: PUC Lua's newkey, with Brent's variation. */
  private insert(dict: Dict, key: V, value: V): void {
    const hash = hashOf(key, dict.keys.length);
    if (dict.isGrowing) {
      if (value !== undefined && dict.count < dict.nodes.size) {
        const slot = dict.add(key, hash);
        this.slots[slot] = value;
        dict.placeLater(slot);
        return;
      }
      dict.finishRehash();
    }
    const nodes = dict.nodes;
    const main = nodes.mainPosition(hash);
    const held = nodes.slotAt(main);
    if (held >= 0 && this.slots[held] === undefined) {
      // Reuse the node of a dead key (its value is nil). The node keeps its place in the chain.
      dict.remove(held);
      const slot = dict.add(key, hash);
      nodes.replace(main, slot);
      this.slots[slot] = value;
      return;
    }
    const slot = dict.add(key, hash);
    this.slots[slot] = value;
    if (nodes.place(slot, main, dict.hashes)) return;
    // The hash part is full. Remove the key again, so that the rehash does not count it twice.
    this.slots[slot] = undefined as V;
    dict.remove(slot);
    this.rehash(key);
    this.set(key, value);
  }

  /** Recomputes the sizes of both parts, allowing for the new `key`. */
  private rehash(key: V): void {
    const next = this.array.length + 1;
    const isFull = next > this.arraySize && !this.mayHaveHoles;
    if (key === next && isFull && this.dict === undefined && this.slots.length === 0) {
      // Fast path for appending to a pure array. The general case below gives the same result.
      this.resize(1 << ceilLog2(next), 0);
      return;
    }
    if (this.dict !== undefined && this.growsByAndBy(this.dict, key)) return;
    const counts = zeroCounts();
    let integers = this.countArray(counts);
    let total = integers;
    if (this.dict !== undefined) {
      const { nodes, keys } = this.dict;
      for (let node = nodes.size - 1; node >= 0; node--) {
        const slot = nodes.slotAt(node);
        if (slot < 0 || this.slots[slot] === undefined) continue;
        integers += countInteger(keys[slot], counts);
        total++;
      }
    } else {
      for (let i = 0; i < this.slots.length; i++) if (this.slots[i] !== undefined) total++;
    }
    integers += countInteger(key, counts);
    total++;
    const { size, used } = bestArraySize(counts, integers);
    this.resize(size, total - used);
  }

  /**
   * Starts an incremental rehash of a large hash part, to avoid a long pause. This is possible only
   * if the rehash would do nothing but grow the hash part.
   * @returns whether it was started
   */
  private growsByAndBy(dict: Dict, key: V): boolean {
    if (dict.nodes.size < LARGE || this.mayHaveHoles) return false;
    const counts = dict.counts.slice();
    const integers = dict.integers + this.countArray(counts) + countInteger(key, counts);
    const { size, used } = bestArraySize(counts, integers);
    if (size !== this.arraySize) return false;
    let nils = 0;
    for (let i = 0; i < this.slots.length; i++) if (this.slots[i] === undefined) nils++;
    if (nils !== dict.free.length) return false;
    this.version++;
    dict.grow(2 ** ceilLog2(dict.count + this.array.length + 1 - used));
    return true;
  }

  private countArray(counts: number[]): number {
    const array = this.array;
    let sum = 0;
    let i = 1;
    for (let log = 0, limit = 1; i <= array.length; log++, limit *= 2) {
      const end = Math.min(limit, array.length);
      let n = 0;
      if (this.mayHaveHoles) {
        for (; i <= end; i++) if (array[i - 1] !== undefined) n++;
      } else {
        n = end - i + 1;
        i = end + 1;
      }
      counts[log] += n;
      sum += n;
    }
    return sum;
  }

  private resize(arraySize: number, hashSize: number): void {
    this.version++;
    const hasKeys = this.slots.length > 0 || this.array.length > arraySize;
    if (this.dict === undefined && !hasKeys) {
      this.arraySize = arraySize;
      this.shape = hashSize === 0 ? EMPTY_SHAPE : EMPTY_SHAPE.root(ceilLog2(hashSize));
      return;
    }
    const nodes = hashSize === 0 ? NO_NODES : new Nodes(1 << ceilLog2(hashSize));
    const dict = this.dict ?? this.makeDict();
    const old = dict.nodes;
    dict.nodes = nodes;
    const vanishing = this.array.length > arraySize ? this.array.splice(arraySize) : [];
    this.arraySize = arraySize;
    for (let i = 0; i < vanishing.length; i++) {
      const value = vanishing[i];
      if (value !== undefined) this.insert(dict, (arraySize + i + 1) as V, value);
    }
    while (this.array.length > 0 && this.array[this.array.length - 1] === undefined) {
      this.array.pop();
    }
    for (let node = old.size - 1; node >= 0; node--) {
      const slot = old.slotAt(node);
      if (slot >= 0) this.insertAgain(dict, slot);
    }
  }

  /** Reinserts a slot's key into the resized hash part or the array part, or drops it if dead. */
  private insertAgain(dict: Dict, slot: number): void {
    const value = this.slots[slot];
    const key = dict.keys[slot];
    const isIndex =
      typeof key === 'number' && key >= 1 && key <= this.arraySize && Number.isInteger(key);
    if (value === undefined || isIndex) {
      this.slots[slot] = undefined as V;
      dict.remove(slot);
      if (isIndex) this.setIndex(key, value);
      return;
    }
    dict.nodes.place(slot, dict.nodes.mainPosition(dict.hashes[slot]), dict.hashes);
  }
}

/**
 * An empty array with V8's generic elements kind. If some tables had arrays of small integers and
 * others arrays of doubles, every table access would be polymorphic.
 */
function elements<V>(): V[] {
  const array: unknown[] = [undefined];
  array.pop();
  return array as V[];
}

/** Like `elements`, with one value and no spare capacity. */
function elementsOf<V>(value: V): V[] {
  const array: unknown[] = [undefined];
  array[0] = value;
  return array as V[];
}

const NILS: unknown[] = elements();
while (NILS.length < 64) NILS.push(undefined);

/** An array of `length` nils, of the same kind as `elements`. */
export function nilArray<V>(length: number): V[] {
  const array = NILS.slice(0, length);
  while (array.length < length) array.push(undefined);
  return array as V[];
}

/** The size of the array part after appending `count` values: a power of two. */
export function grownSize(count: number): number {
  return count === 0 ? 0 : 1 << ceilLog2(count);
}

/** The largest power of two that would be more than half full (PUC Lua's computesizes). */
function bestArraySize(counts: number[], integers: number): { size: number; used: number } {
  let sum = 0;
  let used = 0;
  let size = 0;
  for (let log = 0, power = 1; power / 2 < integers; log++, power *= 2) {
    if (counts[log] > 0) {
      sum += counts[log];
      if (sum > power / 2) {
        size = power;
        used = sum;
      }
    }
    if (sum === integers) break;
  }
  return { size, used };
}
