/**
 * The state that all value loaders share: the target database, validation options and scratch
 * buffers. Only one value is loaded at a time, so one set of buffers is enough.
 */

import { Listpack } from '../../datastructs/listpack.js';
import { ListpackFinder } from '../../datastructs/listpack-finder.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { Database } from '../../keyspace/database.js';
import { HashFields } from '../../keyspace/hash/hash-fields.js';
import type { ModuleLoaders } from '../../keyspace/module/module-value.js';
import { widenBacklens } from './backlen.js';
import { StreamNodeCheck } from './check-stream-node.js';
import type { ChunkWriter } from './chunk-writer.js';
import { type RdbInput, StringSlot } from './input.js';

/** Maximum number of members to preallocate, whatever count the file announces. */
export const PREALLOCATE_MAX = 1 << 20;
/** Larger scratch buffers are not kept. */
const KEPT_BYTES = 256 * 1024;

export class LoadContext {
  /** The database that values are allocated for. */
  db: Database = undefined!;
  /** Deep validation: also check for duplicate members (`sanitize-dump-payload`). */
  isDeep = false;
  /** Whether the input is a DUMP payload. */
  isAlone = false;
  /** The RDB version of the input. */
  version = 0;
  /** Whether types and opcodes are those of Valkey 9. */
  isValkey = false;
  /** The field names of the file's hash templates, by template number. */
  readonly templates = new Map<number, readonly Buffer[]>();
  /** Called for a module value that is kept as opaque data. */
  onUnread: ((type: string, version: number) => void) | undefined = undefined;
  /** Whether a module value that its loader rejects is kept as opaque data instead of failing. */
  keepsRejected = false;
  /** Called for a value that is not loaded as it was stored. `what` is a constant text. */
  onWarning: ((what: string, detail?: string) => void) | undefined = undefined;
  /** Whether to detect PELs that are longer than their stored length (torn-stream.ts). */
  looksForTears = false;
  /** If set, a torn consumer group is repaired and reported here. @param orphans entries whose owner is unknown */
  onRepair: ((group: Uint8Array, orphans: number) => void) | undefined = undefined;
  /** Set when the input has something that some servers cannot read, and respd would write differently. */
  isUnportable = false;
  /** Collects the serialized fields of a module value. */
  moduleParts: ChunkWriter | undefined = undefined;

  readonly first = new StringSlot();
  readonly second = new StringSlot();
  readonly hash = new HashFields();
  /** A Bloom filter of 256 bits over the field names in `hash`, which saves most searches for a duplicate. */
  readonly seenFields = new Int32Array(8);
  readonly streamNode = new StreamNodeCheck();
  /** The listpack of a list while it fits in one node. */
  private nodeBytes = new HeapBytes();
  private readonly store = new HeapBytes();
  private readonly view = new Listpack(this.store);
  /** Searches the view that `listpack` returns. */
  readonly finder = new ListpackFinder(this.view);

  constructor(readonly moduleLoaders: ModuleLoaders) {}

  /** Reads a string that should be a listpack. It still needs validation. @throws SHORT, RdbFault */
  readListpack(input: RdbInput, slot: StringSlot): void {
    input.string(slot);
    if (widenBacklens(slot)) this.isUnportable = true;
  }

  /** Returns an empty scratch listpack, and invalidates the previous one. */
  newListpack(): HeapBytes {
    if (this.nodeBytes.range.buf.length > KEPT_BYTES) this.nodeBytes = new HeapBytes();
    Listpack.init(this.nodeBytes);
    return this.nodeBytes;
  }

  /** Returns a shared view of an already validated listpack. */
  listpack(buf: Uint8Array, off: number, len: number): Listpack {
    const { range } = this.store;
    range.buf = buf;
    range.off = off;
    range.len = len;
    return this.view;
  }
}
