/**
 * Keeps small streams, module values and collections off V8's heap, where millions of objects would make each
 * garbage collection take seconds.
 *
 * Such a value has its data in arena blocks, and a few objects that describe them. While no command
 * uses it, the fields of those objects are a record in its key's block:
 *
 *     packed    | ~(packer, RdbNeed, blocks, arena) | record |
 *     open      | object ID                         | outdated record, whose space is reused |
 *
 * `Database.objectOf` opens a value, and open-values.ts packs it again after the command. So a command
 * may keep an object, but work that pauses must look its key up again before it writes.
 */

import type { Dict } from '../../datastructs/dict.js';
import type { ArenaGroup } from '../../datastructs/memory/arena-group.js';
import { readUint32, writeUint32 } from '../../datastructs/memory/uint32.js';
import { isTreeLeaving } from '../../datastructs/rax/node.js';
import { RecordReader, RecordWriter } from '../../datastructs/record.js';
import { isPackable, KIND_MASK, Kind } from '../kinds.js';
import type { ObjectTable, OwnedObject } from '../object-table.js';
import { STREAM_PACKER } from '../stream/packer.js';
import type { ValueOwner } from './busy-values.js';
import { HASH_PACKER, SET_PACKER, ZSET_PACKER } from './collections.js';
import type { OpenValues } from './open-values.js';
import { PACKERS, type Packer } from './packer.js';

/** So many collections keep their objects, which take 10 to 20 MB. */
const OPEN_COLLECTIONS = 16_384;
const HEAD_BYTES = 4;
const PACKER_MASK = 0xff;
const NEED_SHIFT = 8;
const NEED_MASK = 3;
const BLOCKS_SHIFT = 10;
/** The mask of the number of blocks, and its value if the record does not list them all. */
const UNLISTED = 31;
const ARENA_SHIFT = 15;

const reader = new RecordReader();
const writer = new RecordWriter();

/** The part of `Content` that packing needs. */
interface Holder {
  readonly arenas: ArenaGroup;
  readonly dict: Dict;
  readonly objects: ObjectTable;
  locateValue(e: number): number;
  addObject(object: OwnedObject): number;
  accountObjects(bytes: number): void;
}

export class PackedValues implements ValueOwner {
  /** The number of packed values with each RdbNeed. */
  readonly counts = [0, 0, 0, 0];

  /** @param openValues undefined if nothing is ever packed */
  constructor(
    private readonly content: Holder,
    private readonly openValues: OpenValues | undefined,
  ) {}

  /** Builds objects for reading a packed value, which stays packed. */
  peek(e: number): OwnedObject {
    const { content } = this;
    const at = content.locateValue(e);
    const { buf, valLen, valOff } = content.dict;
    reader.open(buf, at, valOff + valLen);
    const head = ~reader.int();
    const object = PACKERS[head & PACKER_MASK]!.unpack(
      reader,
      content.arenas.all[head >>> ARENA_SHIFT]!,
      this.openValues!.hasher,
    );
    reader.close();
    return object;
  }

  /** Whether a value is packed, and known to have no block in a segment that is being emptied. */
  staysInPlace(e: number): boolean {
    const { content } = this;
    const at = content.locateValue(e);
    const { buf, valLen, valOff } = content.dict;
    const head = ~readUint32(buf, at);
    const blocks = (head >>> BLOCKS_SHIFT) & UNLISTED;
    if (head < 0 || blocks === UNLISTED) return false;
    const arena = content.arenas.all[head >>> ARENA_SHIFT]!;
    for (let i = 1; i <= blocks; i++) {
      const address = readUint32(buf, valOff + valLen - 4 * i);
      if (address < 0 ? isTreeLeaving(arena, ~address) : arena.isLeaving(address)) return false;
    }
    return true;
  }

  /** The first integer that a packed value's packer has written. */
  firstField(e: number): number {
    const at = this.content.locateValue(e);
    return readUint32(this.content.dict.buf, at + HEAD_BYTES);
  }

  /** Gives a packed value its objects. The caller must overwrite or remove the record. */
  take(e: number, head: number): OwnedObject {
    this.counts[(~head >>> NEED_SHIFT) & NEED_MASK]!--;
    return this.peek(e);
  }

  /** Like `take`, for a value that keeps its key. It moves no block. */
  open(e: number, head: number): OwnedObject {
    const { content } = this;
    const object = this.take(e, head);
    const at = content.locateValue(e);
    writeUint32(content.dict.buf, at, content.addObject(object));
    this.packLater(e);
    return object;
  }

  packLater(e: number): void {
    this.openValues?.add(this, e);
  }

  account(bytes: number): void {
    this.content.accountObjects(bytes);
  }

  /** Must be called when an object has shrunk or left its key, in case it is a busy value's. */
  recount(object: OwnedObject): void {
    const e = this.openValues?.busy.release(object);
    if (e) this.packLater(e);
  }

  /** Packs whatever the entry holds by now, if that is an open value and small enough. */
  pack(e: number, mayStay = false): void {
    const { content } = this;
    const { dict, objects } = content;
    const kind = dict.isUsed(e) ? dict.meta(e) & KIND_MASK : Kind.None;
    if (!isPackable(kind)) return;
    const skip = content.locateValue(e) - dict.valOff;
    const id = readUint32(dict.buf, dict.valOff + skip);
    if (id < 0) return;
    const object = objects.get(id) as OwnedObject;
    const busy = this.openValues?.busy;
    busy?.release(object);
    const wasPacked = dict.valLen > skip + HEAD_BYTES;
    const need = this.write(object, this.packerOf(kind, object));
    const length = skip + (need < 0 ? HEAD_BYTES : writer.length);
    try {
      if (length !== dict.valLen) dict.resizeValue(e, length, skip + HEAD_BYTES);
    } catch (error) {
      // There is no memory for a new segment. The value is as good open, and no command is there to fail.
      if (error instanceof RangeError) return;
      throw error;
    }
    if (need < 0) {
      object.packingRefused?.(this.retryOf(e));
      return;
    }
    if (mayStay && wasPacked && busy!.admit(this, e, object)) return;
    writer.copyTo(dict.buf, dict.valOff + skip);
    this.counts[need]!++;
    content.accountObjects(-object.accountedBytes);
    objects.remove(id);
    if (this.openValues?.isStrict) Object.freeze(object);
  }

  private retryOf(e: number): () => void {
    return () => {
      const isDiscarded = this.content.dict.entries.length === 0;
      if (!isDiscarded) this.packLater(e);
    };
  }

  private packerOf(kind: number, object: OwnedObject & { packer?: Packer }): Packer | undefined {
    if (this.openValues === undefined) return undefined;
    if (kind === Kind.Module) return object.packer;
    if (kind === Kind.Stream) return STREAM_PACKER;
    if (this.content.objects.size <= OPEN_COLLECTIONS && !this.openValues.isStrict)
      return undefined;
    return kind === Kind.HashDict ? HASH_PACKER : kind === Kind.SetDict ? SET_PACKER : ZSET_PACKER;
  }

  /** Fills `writer`. @returns the value's RdbNeed, or -1 if it cannot be packed */
  private write(object: OwnedObject, packer: Packer | undefined): number {
    // A lent value is in another database's arena.
    const arena = object.arena === undefined ? 0 : this.content.arenas.all.indexOf(object.arena);
    writer.begin();
    if (arena < 0 || !packer?.pack(object, writer)) return -1;
    const need = packer.needOf(object);
    const blocks = writer.hasOtherBlocks ? UNLISTED : Math.min(writer.addressCount, UNLISTED);
    const head =
      packer.id | (need << NEED_SHIFT) | (blocks << BLOCKS_SHIFT) | (arena << ARENA_SHIFT);
    return writer.finish(~head) ? need : -1;
  }
}
