/**
 * The base of the sketches that consist of byte arrays of fixed sizes. An array starts in a
 * borrowed buffer, so a sketch that is never stored needs no cleanup. It then moves to an arena
 * block, unless it is too large to move in one step.
 *
 * A block can move between two commands, so a view is valid only until a pause. No views are kept
 * here, because one takes as much memory as a small array.
 */
import {
  type Arena,
  blockBytes,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
} from '../../datastructs/memory/arena.js';
import { returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { ModuleValue } from '../../keyspace/module/module-value.js';
import { MAX_BLOCK_BYTES } from './sizes.js';

export abstract class ArraySketch extends ModuleValue {
  arena: Arena | undefined = undefined;
  /** The size of the arrays that are outside the arena. */
  protected outsideBytes = 0;
  /** Two items for each array: its address, or the array itself outside the arena; its length. */
  private blocks: (Uint8Array | number)[] = [];

  get arrayCount(): number {
    return this.blocks.length >> 1;
  }

  override get sharedBytes(): number {
    let bytes = 0;
    for (let i = 0; i < this.arrayCount; i++)
      if (this.addressOf(i) !== 0) bytes += blockBytes(this.lengthOf(i));
    return bytes;
  }

  override stored(db: Database): void {
    if (this.arena !== undefined) return;
    this.moveTo(db.arena);
    db.content.updateMemory(this);
  }

  override moveTo(target: Arena): void {
    for (let i = 0; i < this.arrayCount; i++) this.place(i, target);
    this.arena = target;
  }

  // biome-ignore lint/correctness/useYield: its blocks move in one step
  override *evacuate(): Work {
    const { arena } = this;
    for (let i = 0; i < this.arrayCount; i++)
      if (arena?.isLeaving(this.addressOf(i))) this.place(i, arena);
  }

  override dispose(): readonly Uint8Array[] {
    const large: Uint8Array[] = [];
    for (let i = this.arrayCount - 1; i >= 0; i--) {
      if (this.lengthOf(i) > MAX_BLOCK_BYTES) large.push(this.view(i));
      this.popArray();
    }
    return large;
  }

  view(i: number): Uint8Array {
    const block = this.blocks[2 * i]!;
    return typeof block === 'number' ? this.arena!.view(block, this.lengthOf(i)) : block;
  }

  /** The buffer that has an array at `offsetOf(i)`. Unlike `view`, it allocates nothing. */
  protected bufferOf(i: number): Uint8Array {
    const block = this.blocks[2 * i]!;
    return typeof block === 'number' ? this.arena!.bytes[block >>> SEGMENT_SHIFT]! : block;
  }

  protected offsetOf(i: number): number {
    return (this.addressOf(i) & SEGMENT_MASK) << 3;
  }

  protected lengthOf(i: number): number {
    return this.blocks[2 * i + 1] as number;
  }

  /** Called with the new view when an array has moved. */
  protected moved(_array: Uint8Array, _i: number): void {}

  /** @param array from `allocate` or `copyOf` */
  protected pushArray(array: Uint8Array): void {
    // The first `push` would reserve space for 17 elements.
    if (this.blocks.length === 0) this.blocks = [array, array.length];
    else this.blocks.push(array, array.length);
    this.outsideBytes += array.length;
    if (this.arena !== undefined) this.place(this.arrayCount - 1, this.arena);
  }

  /** @returns the size of the array */
  protected popArray(): number {
    const length = this.lengthOf(this.arrayCount - 1);
    this.free(this.arrayCount - 1);
    this.blocks.length -= 2;
    return length;
  }

  /** 0 outside the arena. */
  private addressOf(i: number): number {
    const block = this.blocks[2 * i]!;
    return typeof block === 'number' ? block : 0;
  }

  private place(i: number, target: Arena): void {
    const length = this.lengthOf(i);
    if (length > MAX_BLOCK_BYTES) return;
    const address = target.alloc(length);
    const array = target.view(address, length);
    array.set(this.view(i));
    this.free(i);
    this.blocks[2 * i] = address;
    this.moved(array, i);
  }

  private free(i: number): void {
    const block = this.blocks[2 * i]!;
    if (typeof block === 'number') this.arena!.free(block, this.lengthOf(i));
    else {
      this.outsideBytes -= block.length;
      returnBuffer(block);
    }
  }
}
