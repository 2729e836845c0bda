/**
 * The base of the sketches that consist of byte arrays of fixed sizes. An array starts in a
 * borrowed buffer, so a sketch that is never stored needs no cleanup. It then moves to an arena
 * block, unless it is too large to move in one step.
 *
 * A block can move between two commands, so `arrays` must be read again after a pause.
 */
import { type Arena, blockBytes } from '../../datastructs/memory/arena.js';
import { returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { ModuleValue } from '../../keyspace/module/module-value.js';
import { MAX_BLOCK_BYTES, sumOf } from './sizes.js';

export abstract class ArraySketch extends ModuleValue {
  arena: Arena | undefined = undefined;
  protected arrays: Uint8Array[] = [];
  /** The size of the arrays that are outside the arena. */
  protected outsideBytes = 0;
  /** For each array; 0 outside the arena. */
  private addresses: number[] = [];

  override get sharedBytes(): number {
    const placed = this.arrays.filter((_, i) => this.addresses[i] !== 0);
    return sumOf(placed, ({ length }) => blockBytes(length));
  }

  override stored(db: Database): void {
    if (this.arena !== undefined) return;
    this.moveTo(db.arena);
    db.updateMemory(this);
  }

  override moveTo(target: Arena): void {
    for (let i = 0; i < this.arrays.length; i++) this.place(i, target);
    this.arena = target;
  }

  // biome-ignore lint/correctness/useYield: its blocks move in one step
  override *evacuate(): Work {
    const { addresses, arena } = this;
    for (let i = 0; i < addresses.length; i++)
      if (arena?.isLeaving(addresses[i]!)) this.place(i, arena);
  }

  override dispose(): readonly Uint8Array[] {
    const large = this.arrays.filter(({ length }) => length > MAX_BLOCK_BYTES);
    while (this.arrays.length > 0) this.popArray();
    return large;
  }

  /** Called when an array has moved. */
  protected moved(): void {}

  /** @param array from `allocate` or `copyOf` */
  protected pushArray(array: Uint8Array): void {
    // The first `push` would reserve space for 17 elements.
    if (this.arrays.length === 0) [this.arrays, this.addresses] = [[array], [0]];
    else {
      this.arrays.push(array);
      this.addresses.push(0);
    }
    this.outsideBytes += array.length;
    if (this.arena !== undefined) this.place(this.arrays.length - 1, this.arena);
  }

  /** @returns the size of the array */
  protected popArray(): number {
    const array = this.arrays.pop()!;
    this.free(array, this.addresses.pop()!);
    return array.length;
  }

  private place(i: number, target: Arena): void {
    const array = this.arrays[i]!;
    if (array.length > MAX_BLOCK_BYTES) return;
    const address = target.alloc(array.length);
    this.arrays[i] = target.view(address, array.length);
    this.arrays[i].set(array);
    this.free(array, this.addresses[i]!);
    this.addresses[i] = address;
    this.moved();
  }

  private free(array: Uint8Array, address: number): void {
    if (address !== 0) this.arena!.free(address, array.length);
    else {
      this.outsideBytes -= array.length;
      returnBuffer(array);
    }
  }
}
