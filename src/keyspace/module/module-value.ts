/**
 * Values of the types that Redis has as modules: JSON, sketches, time series, vector sets. They are all of
 * Kind.Module, and the rest of the server knows no more of them than this: they have a size, can be copied, and
 * save themselves as numbers and strings. Dumps, DUMP, replication and DEBUG DIGEST follow from that.
 */
import type { Arena } from '../../datastructs/memory/arena.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../database.js';
import type { BigArray } from '../object-table.js';
import type { PlacedValue } from './placed-value.js';

export interface ModuleWriter {
  /** Whether the value goes without the other keys: DUMP, MIGRATE. */
  readonly isAlone: boolean;
  /** Whether it is time to yield. */
  readonly isFull: boolean;
  unsigned(n: number | bigint): void;
  signed(n: number | bigint): void;
  float(n: number): void;
  double(n: number): void;
  string(bytes: Uint8Array): void;
  /** For a string that may be megabytes: `yield* out.longString(bytes)`. */
  longString(bytes: Uint8Array): Work;
  /** Parts as they were read, with their tags. */
  unread(bytes: Uint8Array): Work;
}

/** Each method throws if something else stands there. */
export interface ModuleReader {
  /** Bytes that are left. Each part takes two at least: no count above that is true. */
  readonly remaining: number;
  /** Beyond 2^53 the nearest double. */
  unsigned(): number;
  unsignedExact(): bigint;
  signedExact(): bigint;
  float(): number;
  double(): number;
  /** A copy, with an ArrayBuffer of its own. */
  string(): Buffer;
  /** What to throw when the parts make no sense. */
  fault(reason: string): Error;
}

/**
 * Reads a value of one type.
 * @param db which it will belong to
 * @returns undefined: that version is not known, and the value is kept unread
 */
export type ModuleLoad = (
  input: ModuleReader,
  version: number,
  db: Database,
) => ModuleValue | undefined;

/** The loader of each module type, by its name in RDB files. Calling an entry loads the module's code. */
export type ModuleLoaders = ReadonlyMap<string, () => ModuleLoad>;

/** As it is, for a value that has no blocks in an arena. After a change: `db.updateMemory(value)`. */
export abstract class ModuleValue implements PlacedValue<Database> {
  accountedBytes = 0;

  /** TYPE's answer, and its name in dumps: nine characters. */
  abstract get typeName(): string;
  /** Of the form in which it saves itself. */
  abstract get version(): number;
  abstract get memoryBytes(): number;
  abstract copy(arena: Arena): ModuleValue;
  /** A big one yields when `out.isFull`. It is not changed meanwhile. */
  abstract save(out: ModuleWriter): Work;

  /** Writes what is the same for equal values, however they came about. */
  digest(out: ModuleWriter): Work {
    return this.save(out);
  }

  /**
   * State that later writes depend on, and that the module's format has no room for. RDB files carry it in an AUX
   * field before the key, which other servers ignore.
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

  stored(_db: Database, _e: number): void {}

  removed(_db: Database): void {}

  beforeMove(_db: Database, _target: Database, _key: Uint8Array): void {}

  get sharedBytes(): number {
    return 0;
  }

  get ownArena(): Arena | undefined {
    return undefined;
  }

  moveTo(_arena: Arena): void {}

  *evacuate(_count: number): Work {}

  dispose(): readonly BigArray[] {
    return [];
  }
}
