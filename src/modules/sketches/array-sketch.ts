/**
 * The base of the sketches, which consist of byte arrays and a few numbers. An array starts in a
 * borrowed buffer, so a sketch that is never stored needs no cleanup. It then moves to an arena
 * block, unless it is too large to move in one step.
 *
 * A block can move between two commands, so a view is valid only until a pause. No views are kept
 * of blocks, because creating one costs more than unpacking a sketch.
 */
import {
  type Arena,
  blockBytes,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
} from '../../datastructs/memory/arena.js';
import { returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { viewOf } from '../../datastructs/memory/views.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { ModuleValue } from '../../keyspace/module/module-value.js';
import { PACKED_MAX_BYTES, Packer } from '../../keyspace/packing/packer.js';
import { MAX_BLOCK_BYTES, zeroed } from './sizes.js';

/** The segments as doubles. */
const DOUBLES = new WeakMap<Uint8Array, Float64Array>();

export class SketchPacker extends Packer<ArraySketch> {
  /** @param unpackFields reads what `packFields` has written, into a sketch without arrays */
  constructor(private readonly unpackFields: (input: RecordReader) => ArraySketch) {
    super();
  }

  pack(sketch: ArraySketch, out: RecordWriter): boolean {
    return sketch.packFields(out) && sketch.packArrays(out);
  }

  unpack(input: RecordReader, arena: Arena): ArraySketch {
    const sketch = this.unpackFields(input);
    sketch.unpackArrays(input, arena);
    return sketch;
  }
}

export abstract class ArraySketch extends ModuleValue {
  arena: Arena | undefined = undefined;
  /** The size of the arrays that are outside the arena. */
  protected outsideBytes = 0;
  /** Two items for each array: its address, or the array itself outside the arena; its length. */
  private blocks: (Uint8Array | number)[] = [];
  private retryPacking: (() => void) | undefined = undefined;

  /** Writes everything but the arrays. @returns false if the sketch cannot be packed */
  abstract packFields(out: RecordWriter): boolean;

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
    this.moved();
  }

  // biome-ignore lint/correctness/useYield: its blocks move in one step
  override *evacuate(): Work {
    const { arena } = this;
    for (let i = 0; i < this.arrayCount; i++) {
      if (!arena?.isLeaving(this.addressOf(i))) continue;
      this.place(i, arena);
      this.moved();
    }
  }

  override dispose(): readonly Uint8Array[] {
    const large: Uint8Array[] = [];
    for (let i = this.arrayCount - 1; i >= 0; i--) {
      if (this.lengthOf(i) > MAX_BLOCK_BYTES) large.push(this.view(i));
      this.popArray();
    }
    return large;
  }

  packingRefused(retry: () => void): void {
    this.retryPacking = retry;
  }

  packArrays(out: RecordWriter): boolean {
    const { arrayCount } = this;
    let bytes = 0;
    out.int(arrayCount);
    for (let i = 0; i < arrayCount; i++) {
      out.address(this.addressOf(i));
      out.int(this.lengthOf(i));
      bytes += this.lengthOf(i);
    }
    return bytes <= PACKED_MAX_BYTES && this.outsideBytes === 0;
  }

  unpackArrays(input: RecordReader, arena: Arena): void {
    const blocks = new Array<number>(2 * input.int());
    for (let i = 0; i < blocks.length; i += 2) {
      blocks[i] = input.address();
      blocks[i + 1] = input.int();
    }
    this.arena = arena;
    this.blocks = blocks;
    this.moved();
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

  /** `bufferOf` as another type. These three allocate only for an array outside the arena. */
  protected dataOf(i: number): DataView {
    const bytes = this.bufferOf(i);
    if (this.addressOf(i) !== 0) return viewOf(bytes)!;
    return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  protected wordsOf(i: number): Int32Array {
    const block = this.blocks[2 * i]!;
    if (typeof block === 'number') return this.arena!.words[block >>> SEGMENT_SHIFT]!;
    return new Int32Array(block.buffer, block.byteOffset, block.length >>> 2);
  }

  protected doublesOf(i: number): Float64Array {
    const bytes = this.bufferOf(i);
    let doubles = DOUBLES.get(bytes);
    if (doubles === undefined) {
      doubles = new Float64Array(bytes.buffer, bytes.byteOffset, bytes.length >>> 3);
      if (this.addressOf(i) !== 0) DOUBLES.set(bytes, doubles);
    }
    return doubles;
  }

  protected offsetOf(i: number): number {
    return (this.addressOf(i) & SEGMENT_MASK) << 3;
  }

  protected lengthOf(i: number): number {
    return this.blocks[2 * i + 1] as number;
  }

  /** Called when arrays have been moved, resized or unpacked. */
  protected moved(): void {}

  /** Call it when a sketch that could not be packed may have become small enough. */
  protected offerPacking(): void {
    this.retryPacking?.();
    this.retryPacking = undefined;
  }

  /** Keeps the start of the array. Added bytes are not initialized. */
  protected resizeArray(i: number, length: number): void {
    const { arena } = this;
    if (length < this.lengthOf(i)) this.offerPacking();
    if (arena !== undefined && length <= MAX_BLOCK_BYTES) this.place(i, arena, length);
    else {
      const array = zeroed(length);
      this.copyAndFree(i, length, array, 0);
      this.blocks[2 * i] = array;
      this.outsideBytes += length;
    }
    this.moved();
  }

  /** Gives a new sketch one uninitialized block. The sketch must then be stored or disposed of. */
  protected startIn(arena: Arena, length: number): void {
    this.blocks = [arena.alloc(length), length];
    this.arena = arena;
    this.moved();
  }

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

  private place(i: number, target: Arena, length = this.lengthOf(i)): void {
    if (length > MAX_BLOCK_BYTES) return;
    const address = target.alloc(length);
    const segment = target.bytes[address >>> SEGMENT_SHIFT]!;
    this.copyAndFree(i, length, segment, (address & SEGMENT_MASK) << 3);
    this.blocks[2 * i] = address;
  }

  private copyAndFree(i: number, length: number, to: Uint8Array, at: number): void {
    copyBytes(this.bufferOf(i), this.offsetOf(i), Math.min(length, this.lengthOf(i)), to, at);
    this.free(i);
    this.blocks[2 * i + 1] = length;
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
