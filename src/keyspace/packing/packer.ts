/** What a type provides so that its small values need no objects on the heap (packed-values.ts). */
import type { SipHasher } from '../../datastructs/hashing/siphash.js';
import type { Arena } from '../../datastructs/memory/arena.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { OwnedObject } from '../object-table.js';

/** A value with more bytes in blocks keeps its objects. Smaller ones are moved and saved in one step. */
export const PACKED_MAX_BYTES = 64 * 1024;

/** The newest thing in a value that older RDB versions cannot hold. */
export const RdbNeed = { Nothing: 0, StreamCounters: 1, ActiveTimes: 2, Arrays: 3 } as const;

/** By ID. The IDs depend on the order in which the types' code is loaded. */
export const PACKERS: Packer[] = [];

export abstract class Packer<Value extends OwnedObject = OwnedObject> {
  readonly id: number = PACKERS.push(this) - 1;

  /**
   * Writes all fields of a value. Its blocks stay where they are, and the record gets their addresses.
   * It must not change the value, which a snapshot may still be reading.
   * @returns false if the value must keep its objects
   */
  abstract pack(value: Value, out: RecordWriter): boolean;

  /** Builds the objects again. It must allocate no block, because the result may just be dropped. */
  abstract unpack(input: RecordReader, arena: Arena, hasher: SipHasher): Value;

  /** @returns an RdbNeed */
  needOf(_value: Value): number {
    return RdbNeed.Nothing;
  }
}
