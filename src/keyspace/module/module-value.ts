/**
 * The contract for the types that Redis implements as modules: JSON, sketches, time series and
 * vector sets. All have Kind.Module. The rest of the server knows only that such a value has a
 * size, can be copied, and serializes itself as numbers and strings. RDB files, DUMP, replication
 * and DEBUG DIGEST are built on that.
 */

import type { Arena } from '../../datastructs/memory/arena.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../database.js';
import type { BigArray } from '../object-table.js';
import type { Packer } from '../packing/packer.js';
import type { PlacedValue } from './placed-value.js';

export interface ModuleWriter {
  /** Whether the value is serialized without the other keys (DUMP, MIGRATE). */
  readonly isAlone: boolean;
  /** Whether the caller should yield. */
  readonly isFull: boolean;
  unsigned(n: number | bigint): void;
  signed(n: number | bigint): void;
  float(n: number): void;
  double(n: number): void;
  string(bytes: Uint8Array): void;
  /** For a string that may be megabytes: `yield* out.longString(bytes)`. */
  longString(bytes: Uint8Array): Work;
  /** Writes already serialized parts verbatim, including their type tags. */
  unread(bytes: Uint8Array): Work;
}

/** Each method throws if the next part has a different type. */
export interface ModuleReader {
  /** Whether the value is loaded without the other keys (RESTORE). */
  readonly isAlone: boolean;
  /**
   * Remaining bytes. Every part takes at least two, so this bounds any count read from the input.
   */
  readonly remaining: number;
  /** Beyond 2^53, the nearest double. */
  unsigned(): number;
  unsignedExact(): bigint;
  signedExact(): bigint;
  float(): number;
  double(): number;
  /** A copy, with an ArrayBuffer of its own. */
  string(): Buffer;
  /** Like `string`, without the copy. It is valid until the next part is read. */
  view(): Buffer;
  /** Creates the error to throw for malformed data. */
  fault(reason: string): Error;
  /** Warns that an inconsistency of the real module was corrected. @param what a constant text */
  repaired(what: string): void;
}

/**
 * Deserializes a value of one module type.
 * @param db the database that the value will belong to
 * @returns undefined for an unknown version; the value is then kept as an UnreadValue
 */
export type ModuleLoad = (
  input: ModuleReader,
  version: number,
  db: Database,
) => ModuleValue | undefined;

/** The loader of each module type, by its name in RDB files. Calling an entry loads the module's code. */
export type ModuleLoaders = ReadonlyMap<string, () => ModuleLoad>;

/**
 * Base class of module values. The defaults suit a value without arena blocks. After changing a
 * value, call `db.content.updateMemory(value)`.
 */
export abstract class ModuleValue implements PlacedValue<Database> {
  accountedBytes = 0;

  /** The reply of TYPE, and the type's nine-character name in RDB files. */
  abstract get typeName(): string;
  /** The version of the serialization format. */
  abstract get version(): number;
  abstract get memoryBytes(): number;
  abstract copy(arena: Arena): ModuleValue;
  /** A large value yields when `out.isFull`. It is not modified while it is being saved. */
  abstract save(out: ModuleWriter): Work;

  /** Defined for a type whose small values need no objects between commands. */
  get packer(): Packer | undefined {
    return undefined;
  }

  /** Writes a canonical form, which is the same for equal values regardless of their history. */
  digest(out: ModuleWriter): Work {
    return this.save(out);
  }

  /**
   * State that later writes depend on but that the module's format cannot hold. RDB files carry it
   * in an AUX field before the key, which other servers ignore.
   */
  extraState(): Uint8Array | undefined {
    return undefined;
  }

  /** Called after loading. State that does not fit the value is ignored: a tool may have removed its key. */
  restoreExtraState(_state: Buffer): void {}

  /** Other keys that a write to this one changes, or whose writes change it. Names are latin1. */
  linkedKeys(_db: Database): string[] {
    return [];
  }

  /** The keys that this value names as linked, whether or not they name it in turn. */
  claimedKeys(): string[] {
    return [];
  }

  stored(_db: Database, _e: number): void {}

  removed(_db: Database, _e: number): void {}

  beforeMove(_db: Database, _target: Database, _key: Uint8Array): void {}

  get sharedBytes(): number {
    return 0;
  }

  moveTo(_arena: Arena): void {}

  *evacuate(_count: number): Work {}

  dispose(): readonly BigArray[] {
    return [];
  }
}
