/**
 * The value of a JSON key. A document of up to 16 KB is one packed item (value/item.ts) in an arena
 * block. A larger one is a tree of immutable parts (value/json.ts).
 */
import {
  type Arena,
  blockBytes,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
  sameClass,
} from '../../datastructs/memory/arena.js';
import { moveBytes } from '../../datastructs/memory/move-bytes.js';
import type { Work } from '../../datastructs/work.js';
import { ModuleValue, type ModuleWriter } from '../../keyspace/module/module-value.js';
import type { BigArray } from '../../keyspace/object-table.js';
import { writeHead } from './value/item.js';
import { type Big, Json, PART_BYTES } from './value/json.js';
import { Budget } from './value/limits.js';
import { Printer } from './value/print.js';
import { detach, itemBytes, writeItem } from './value/rewriter.js';

/** The RDB encoding that is just the JSON text. Every Redis with JSON support loads it. */
export const TEXT_VERSION = 3;
/** The heap size of this object. */
const OBJECT_BYTES = 72;

export class JsonDocument extends ModuleValue {
  private address = 0;
  private length = 0;
  private big: Big | undefined = undefined;

  constructor(
    public arena: Arena,
    root: Json,
  ) {
    super();
    this.store(root);
  }

  get typeName(): string {
    return 'ReJSON-RL';
  }

  get version(): number {
    return TEXT_VERSION;
  }

  get memoryBytes(): number {
    return OBJECT_BYTES + (this.big?.memoryBytes ?? 0);
  }

  override get sharedBytes(): number {
    return this.address === 0 ? 0 : blockBytes(this.length);
  }

  /**
   * A view that is valid until the document changes or the command ends. Use `detach` to keep it
   * longer.
   */
  get root(): Json {
    return this.big === undefined ? Json.at(this.bytes, this.offset) : Json.of(this.big);
  }

  /** Replaces the content with a copy of `root`. */
  store(root: Json): void {
    const { address, length } = this;
    this.big = root.size > PART_BYTES ? detach(root).big : root.big;
    if (this.big === undefined) this.pack(root);
    else this.address = 0;
    if (address !== 0) this.arena.free(address, length);
  }

  /**
   * Replaces a value that was found in `root`, in place, if the result fits the current block.
   * @returns whether it did
   */
  overwrite(old: Json, value: Json): boolean {
    if (this.big !== undefined || value.big !== undefined) return false;
    const { bytes, length } = this;
    const oldBytes = itemBytes(old);
    const growth = itemBytes(value) - oldBytes;
    if (growth !== 0) {
      if (length + growth > PART_BYTES || !sameClass(length, length + growth)) return false;
      moveBytes(bytes, old.end + growth, old.end, this.offset + length);
      for (let outer = old.parent; outer !== undefined; outer = outer.parent)
        writeHead(bytes, outer.end - itemBytes(outer), outer.type, outer.size + growth);
      this.length += growth;
    }
    writeItem(bytes, old.end - oldBytes, value);
    return true;
  }

  copy(arena: Arena): JsonDocument {
    return new JsonDocument(arena, this.root);
  }

  *save(out: ModuleWriter): Work {
    yield* out.longString(yield* new Printer(new Budget()).text(this.root));
  }

  override moveTo(target: Arena): void {
    const { address, arena, root } = this;
    this.arena = target;
    if (address === 0) return;
    this.pack(root);
    arena.free(address, this.length);
  }

  // biome-ignore lint/correctness/useYield: one block is one step
  override *evacuate(): Work {
    if (this.arena.isLeaving(this.address)) this.moveTo(this.arena);
  }

  /** Parts are left to the garbage collector, because a copy or a long read may share them. */
  override dispose(): readonly BigArray[] {
    if (this.address !== 0) this.arena.free(this.address, this.length);
    this.address = 0;
    return [];
  }

  private pack(root: Json): void {
    this.address = this.arena.alloc(itemBytes(root));
    this.length = itemBytes(root);
    writeItem(this.bytes, this.offset, root);
  }

  private get bytes(): Uint8Array {
    return this.arena.bytes[this.address >>> SEGMENT_SHIFT]!;
  }

  private get offset(): number {
    return (this.address & SEGMENT_MASK) << 3;
  }
}
