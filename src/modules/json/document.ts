/**
 * The value of a JSON key. A document of up to 16 KB is one packed item (value/item.ts) in an arena
 * block. A larger one is a tree of immutable parts (value/json.ts), each in a block
 * (stored-parts.ts). Blocks are copied and freed in one step, so a document that exceeds
 * ARENA_STRING_MAX keeps its new parts outside the arena.
 */

import {
  type Arena,
  blockBytes,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
  sameClass,
} from '../../datastructs/memory/arena.js';
import { moveBytes } from '../../datastructs/memory/move-bytes.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Work } from '../../datastructs/work.js';
import { ARENA_STRING_MAX } from '../../keyspace/large-string.js';
import { ModuleValue, type ModuleWriter } from '../../keyspace/module/module-value.js';
import type { BigArray } from '../../keyspace/object-table.js';
import { Packer } from '../../keyspace/packing/packer.js';
import { placed, release, relocated, retain } from './stored-parts.js';
import { writeHead } from './value/item.js';
import { type Big, Json, PART_BYTES } from './value/json.js';
import { Budget } from './value/limits.js';
import { Printer } from './value/print.js';
import { detach, itemBytes, writeItem } from './value/rewriter.js';

/** The RDB encoding that is just the JSON text. Every Redis with JSON support loads it. */
export const TEXT_VERSION = 3;
/** The heap size of this object. */
const OBJECT_BYTES = 72;

export interface PinnedVersion {
  readonly root: Json;
  release(): void;
}

export class JsonDocument extends ModuleValue {
  private static readonly packer = new (class extends Packer<JsonDocument> {
    pack({ address, big, length }: JsonDocument, out: RecordWriter): boolean {
      out.address(address);
      out.int(length);
      return big === undefined;
    }

    unpack(input: RecordReader, arena: Arena): JsonDocument {
      const document = new JsonDocument(arena, undefined);
      document.address = input.address();
      document.length = input.int();
      return document;
    }
  })();

  private address = 0;
  private length = 0;
  private big: Big | undefined = undefined;

  /** @param root undefined only within this class */
  constructor(
    public arena: Arena,
    root: Json | undefined,
  ) {
    super();
    if (root !== undefined) this.store(root);
  }

  get typeName(): string {
    return 'ReJSON-RL';
  }

  get version(): number {
    return TEXT_VERSION;
  }

  override get packer(): Packer {
    return JsonDocument.packer;
  }

  get memoryBytes(): number {
    return (
      OBJECT_BYTES + (this.big === undefined ? 0 : this.big.memoryBytes - this.big.placedBytes)
    );
  }

  override get sharedBytes(): number {
    return this.address === 0 ? (this.big?.blockBytes ?? 0) : blockBytes(this.length);
  }

  /**
   * A view that is valid until the document changes or the command ends. Use `pin` to keep it
   * longer.
   */
  get root(): Json {
    return this.big === undefined ? Json.at(this.bytes, this.offset) : Json.of(this.big);
  }

  /** The current version, which stays valid until it is released, whatever happens to the key. */
  pin(): PinnedVersion {
    const { arena, big } = this;
    const root = detach(this.root);
    if (big === undefined || big.blockBytes === 0) return { root, release() {} };
    retain(big);
    arena.addReaders(1);
    return {
      root,
      release() {
        release(big, arena);
        arena.addReaders(-1);
      },
    };
  }

  /** Replaces the content with a copy of `root`, which is unusable afterwards if it is big. */
  store(root: Json): void {
    const { address, length } = this;
    const big = root.size > PART_BYTES ? detach(root).big : root.big;
    if (big === undefined) this.pack(root);
    else this.address = 0;
    this.setBig(big && big.memoryBytes <= ARENA_STRING_MAX ? placed(big, this.arena) : big);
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
    if (this.big === undefined) return new JsonDocument(arena, this.root);
    const copy = new JsonDocument(arena, undefined);
    copy.setBig(relocated(this.big, arena, () => true));
    return copy;
  }

  *save(out: ModuleWriter): Work {
    const printer = new Printer(new Budget());
    yield* out.longString(yield* printer.text(this.root));
    printer.release();
  }

  override moveTo(target: Arena): void {
    const { address, arena, big, root } = this;
    this.setBig(big && relocated(big, target, () => true));
    this.arena = target;
    if (address === 0) return;
    this.pack(root);
    arena.free(address, this.length);
  }

  override *evacuate(): Work {
    const { address, arena, big } = this;
    if (big !== undefined) this.setBig(relocated(big, arena, (block) => arena.isLeaving(block)));
    else if (arena.isLeaving(address)) this.moveTo(arena);
  }

  override dispose(): readonly BigArray[] {
    if (this.address !== 0) this.arena.free(this.address, this.length);
    this.address = 0;
    this.setBig(undefined);
    return [];
  }

  private setBig(big: Big | undefined): void {
    if (big !== undefined) retain(big);
    if (this.big !== undefined) release(this.big, this.arena);
    this.big = big;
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
