/**
 * An index of named items: a stream's groups, or a group's consumers. A radix tree maps names, in
 * sorted order, to positions in a table of the items. An item's position is stable, so other
 * structures can use it as a reference.
 */

import type { Arena } from '../../datastructs/memory/arena.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { NOT_FOUND, Rax } from '../../datastructs/rax/rax.js';
import {
  RECORD_MAX_BYTES,
  type RecordReader,
  type RecordWriter,
} from '../../datastructs/record.js';
import type { StreamHome } from './home.js';

export interface Named {
  readonly name: Uint8Array;
  /** The item's position in the table. Written only by the NameIndex. */
  index: number;
}

export class NameIndex<T extends Named> {
  private readonly freed: number[] = [];

  constructor(
    arena: Arena,
    readonly rax = new Rax(arena),
    private readonly things: (T | undefined)[] = [],
  ) {}

  get size(): number {
    return this.rax.size;
  }

  /** Looks up an item by name. */
  find(name: Uint8Array, off: number, len: number): T | undefined {
    const index = this.rax.find(name, off, len);
    return index === NOT_FOUND ? undefined : this.things[index];
  }

  at(index: number): T {
    return this.things[index]!;
  }

  /** Iterates in table order. Items may be added or removed during iteration. */
  *inAnyOrder(): Generator<T> {
    for (let i = 0; i < this.things.length; i++) {
      const thing = this.things[i];
      if (thing !== undefined) yield thing;
    }
  }

  some(test: (thing: T) => boolean): boolean {
    return this.findFrom(0, test) !== undefined;
  }

  /** Searches in table order from position `start`, and wraps around. */
  findFrom(start: number, test: (thing: T) => boolean): T | undefined {
    const { things } = this;
    for (let i = start; i < start + things.length; i++) {
      const thing = things[i < things.length ? i : i - things.length];
      if (thing !== undefined && test(thing)) return thing;
    }
    return undefined;
  }

  /** Adds an item. Its name must not exist yet. */
  add(thing: T): void {
    const index = this.freed.pop() ?? this.things.length;
    this.things[index] = thing;
    thing.index = index;
    this.rax.set(thing.name, 0, thing.name.length, index);
  }

  remove(thing: T): void {
    this.rax.remove(thing.name, 0, thing.name.length);
    this.things[thing.index] = undefined;
    this.freed.push(thing.index);
  }

  /** Iterates in name order. */
  *[Symbol.iterator](): Generator<T> {
    const it = new RaxIterator().attach(this.rax);
    for (let ok = it.first(); ok; ok = it.next()) yield this.things[it.value]!;
  }

  /** @returns false if an item cannot be packed, or they are too many */
  pack(out: RecordWriter, packThing: (thing: T, out: RecordWriter) => boolean): boolean {
    this.rax.pack(out);
    out.int(this.things.length);
    for (const thing of this.things) {
      out.int(thing === undefined ? 0 : 1);
      if (out.length > RECORD_MAX_BYTES || (thing && !packThing(thing, out))) return false;
    }
    return true;
  }

  static unpack<T extends Named>(
    input: RecordReader,
    home: StreamHome,
    unpackThing: (input: RecordReader, home: StreamHome) => T,
  ): NameIndex<T> {
    const rax = Rax.unpack(input, home.arena);
    const things = new Array<T | undefined>(input.int());
    const names = new NameIndex(home.arena, rax, things);
    for (let i = 0; i < things.length; i++) {
      if (input.int() === 0) names.freed.push(i);
      else (things[i] = unpackThing(input, home)).index = i;
    }
    return names;
  }

  /** Returns a deep copy in which the items keep their positions. */
  copy(arena: Arena, copyOf: (thing: T) => T): NameIndex<T> {
    const copy = new NameIndex<T>(
      arena,
      this.rax.copy(arena, (value) => value),
    );
    for (const thing of this.things)
      copy.things.push(thing === undefined ? undefined : copyOf(thing));
    for (const index of this.freed) copy.freed.push(index);
    return copy;
  }
}
