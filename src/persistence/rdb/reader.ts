/**
 * Loads RDB data into a keyspace, incrementally (Redis: `rdbLoadRio`).
 *
 *     const reader = new RdbReader({ keyspace, moduleLoaders, now, totalBytes });
 *     for await (const chunk of file) if (reader.read(chunk) !== 'more') break;
 *     if (reader.fault !== undefined) …              // offset, key and reason
 *
 * Each call parses its whole chunk, so the chunk size determines how long the event loop is blocked
 * (1 MB takes about 10 ms). Keys loaded before a fault stay in the keyspace, and the caller decides
 * whether to discard them. Bytes after the RDB data, such as the commands of an AOF, are left in
 * `rest`.
 *
 * Expired keys are skipped unless `keepsExpired` is set. Empty collections, which old servers wrote
 * by mistake, are always skipped. Both are counted.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { restoredLfuClock, restoredLruClock } from '../../keyspace/access-clock.js';
import type { Database } from '../../keyspace/database.js';
import { DetachedValue } from '../../keyspace/detached-value.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleLoaders, ModuleValue } from '../../keyspace/module/module-value.js';
import { ChunkWriter } from './chunk-writer.js';
import { BATCHED_MAX_BYTES, EntryBatch, FRESH_CLOCK } from './entry-batch.js';
import { RdbFault, SHORT } from './fault.js';
import {
  EXTRA_STATE_AUX,
  isLaterVersion,
  ModuleOpcode,
  missingTypeText,
  moduleName,
  NO_EXPIRY,
  parseRdbHeader,
  RDB_HEADER_BYTES,
  RdbOpcode,
  RdbVersion,
  versionRefusal,
} from './format.js';
import { RdbInput, StringSlot } from './input.js';
import { ItemReader } from './item-reader.js';
import { readLateOpcode } from './late-opcodes.js';
import { isBlob } from './load-blob.js';
import { LoadContext } from './load-context.js';
import { skipModulePart } from './load-module.js';
import { isValueType, loaderOf, readBlob } from './load-value.js';
import { MODULE_EXTRA_AUX, type ModuleData, ModuleDataWhen } from './module-data.js';
import type { ValueLoader } from './value-loader.js';

export interface RdbReaderOptions {
  readonly keyspace: Pick<Keyspace, 'databases'>;
  readonly moduleLoaders: ModuleLoaders;
  /** Unix ms. */
  readonly now: number;
  /** The size of the data, if known. */
  readonly totalBytes?: number;
  /** Whether to load expired keys too, as needed on a replica and for an AOF base file. */
  readonly keepsExpired?: boolean;
  /** Whether an existing key is replaced rather than reported as a fault. */
  readonly replaces?: boolean;
  /** Whether to verify the checksum (`rdbchecksum`). */
  readonly checksSum?: boolean;
  /** Whether to try versions that respd does not know (`rdb-version-check relaxed`). */
  readonly isRelaxed?: boolean;
  /** Whether to check for duplicate members (`sanitize-dump-payload`). */
  readonly isDeep?: boolean;
  /** Whether access clocks hold LFU counters rather than LRU times. */
  readonly countsUses?: boolean;
  /** Called for each AUX field. */
  onAux?(name: string, value: string): void;
  /** Called for each skipped empty collection. */
  onEmpty?(key: Buffer): void;
  /** Called for each skipped expired key. */
  onExpired?(db: number, key: Buffer): void;
  /** Called for a module value of unknown type or version, which is kept as opaque data. */
  onUnread?(key: Uint8Array, type: string, version: number): void;
  /** Called for a module value that was repaired, or is invalid and kept as opaque data. */
  onWarning?(key: Uint8Array, what: string): void;
  /** If given, torn consumer groups are repaired: see LoadContext. */
  onRepair?(key: Uint8Array, group: Uint8Array, orphans: number): void;
  /** Called with a module's auxiliary data. */
  onModuleData?(data: ModuleData): void;
  /** Called once if the file contains data that respd drops. */
  onLeftOut?(what: string): void;
  /** Loads a function library. @returns an error message, if any */
  onFunctions?(code: Buffer): string | undefined;
}

const Stage = { Header: 0, Items: 1, Value: 2, Module: 3, Checksum: 4 } as const;

/** Minimum encoded size of a key: type, name and value. */
const KEY_BYTES = 3;
/** An optional number that is absent. */
const NONE = -1;

export class RdbReader extends ItemReader {
  /** The RDB version; 0 until the header has been read. */
  version = 0;
  // Numbers of loaded keys and of skipped expired keys.
  keys = 0;
  expired = 0;
  /** Number of skipped empty collections. */
  empty = 0;
  /** Number of values by RDB type. */
  readonly types = new Float64Array(256);

  private stage: number = Stage.Header;
  private readonly context: LoadContext;
  private readonly value = new DetachedValue();
  /** The module auxiliary data being read, and its bytes so far. */
  private moduleData: Omit<ModuleData, 'bytes'> | undefined = undefined;
  private moduleBytes: ChunkWriter | undefined = undefined;
  /** Small keys that have been read but not inserted yet. */
  private readonly batch = new EntryBatch();
  private hasLeftOut = false;
  private db: Database;

  /** The key that is being read. */
  private readonly key = new StringSlot();
  private loader: ValueLoader | undefined = undefined;

  // Attributes of the next key, from the opcodes that precede it.
  private expiry = DOUBLE_FIELD;
  private exactExpiry: bigint | undefined = undefined;
  private hasExpiry = false;
  private idle = DOUBLE_FIELD;
  private uses = NONE;
  private isBlessed = false;
  private readonly moduleExtras: string[] = [];
  private extraState: Buffer | undefined = undefined;

  constructor(private readonly options: RdbReaderOptions) {
    super(new RdbInput(options.totalBytes, options.checksSum ?? true));
    this.context = new LoadContext(options.moduleLoaders);
    this.expiry = 0;
    this.idle = NONE;
    this.db = options.keyspace.databases[0]!;
    this.context.db = this.db;
    this.context.isDeep = options.isDeep ?? false;
    this.context.onUnread = (type, version) => options.onUnread?.(this.key.view(), type, version);
    this.context.keepsRejected = true;
    this.context.onWarning = (what, detail) =>
      options.onWarning?.(this.key.view(), detail === undefined ? what : `${what} (${detail})`);
    const { onRepair } = options;
    if (onRepair === undefined) return;
    this.context.looksForTears = true;
    this.context.onRepair = (group, orphans) => onRepair(this.key.view(), group, orphans);
  }

  /** Inserts the batched keys. */
  protected override releaseInput(): void {
    this.flush();
  }

  protected override blame(fault: RdbFault): void {
    if (this.key.len > 0 || this.loader !== undefined) fault.key = Buffer.from(this.key.view());
    this.loader?.drop();
    this.loader = undefined;
  }

  protected override readItem(): void {
    switch (this.stage) {
      case Stage.Header:
        this.readHeader();
        this.stage = Stage.Items;
        return;
      case Stage.Items:
        this.readOpcode();
        return;
      case Stage.Value:
        this.loader!.read(this.input);
        this.loader!.finish(this.value);
        this.loader = undefined;
        this.stage = Stage.Items;
        this.store();
        return;
      case Stage.Module:
        this.readModule();
        return;
      default:
        this.readChecksum();
        this.isDone = true;
    }
  }

  private readHeader(): void {
    const { input } = this;
    const at = input.take(RDB_HEADER_BYTES);
    const header = parseRdbHeader(input.buf.subarray(at));
    if (header === undefined) throw new RdbFault('invalid RDB signature');
    const refusal = versionRefusal(header, this.options.isRelaxed ?? false);
    if (refusal) throw header.isLater ? input.unsupported(refusal) : new RdbFault(refusal);
    this.version = this.context.version = header.version;
    this.context.isValkey = header.isValkey;
  }

  private readOpcode(): void {
    const { input } = this;
    const opcode = input.byte();
    if (opcode < RdbOpcode.HashTemplate) {
      if (opcode === RdbOpcode.NoEvict && !this.context.isValkey) this.isBlessed = true;
      else this.readKey(opcode);
      return;
    }
    this.key.len = 0;
    switch (opcode) {
      case RdbOpcode.ExpireTimeMs:
        this.readExpiry();
        return;
      case RdbOpcode.ExpireTime:
        this.expiry = input.int32() * 1000;
        this.exactExpiry = undefined;
        this.hasExpiry = true;
        return;
      case RdbOpcode.Freq:
        this.uses = input.byte();
        return;
      case RdbOpcode.Idle:
        this.idle = input.count();
        return;
      case RdbOpcode.SelectDb:
        this.selectDatabase();
        return;
      case RdbOpcode.ResizeDb:
        this.expectKeys();
        return;
      case RdbOpcode.SlotInfo:
        for (let i = 0; i < 3; i++) input.words();
        return;
      case RdbOpcode.HashTemplate:
      case RdbOpcode.KeyMeta:
        this.leaveOut(readLateOpcode(opcode, input, this.context));
        return;
      case RdbOpcode.Aux:
        this.readAux();
        return;
      case RdbOpcode.Function2:
        this.readFunctions();
        return;
      case RdbOpcode.FunctionPreGa:
        throw input.fault('functions in the pre-release format are not supported');
      case RdbOpcode.ModuleAux:
        this.beginModule();
        return;
      default:
        this.flush();
        if (this.version >= RdbVersion.Checksummed) this.stage = Stage.Checksum;
        else this.isDone = true;
    }
  }

  private leaveOut(what: string | undefined): void {
    if (what === undefined || this.hasLeftOut) return;
    this.hasLeftOut = true;
    this.options.onLeftOut?.(what);
  }

  /** Tries to read the key too, so that the fault can name it. A corrupt file may not have one. */
  private unknownType(type: number): RdbFault {
    const missing = missingTypeText(type, this.context);
    const fault = this.input.fault(missing ?? `unknown type or opcode ${type}`);
    fault.isUnsupported =
      missing !== undefined || isLaterVersion(this.version, this.context.isValkey);
    try {
      this.input.string(this.key);
    } catch (error) {
      if (error === SHORT || !(error instanceof RdbFault)) throw error;
      this.key.len = 0;
    }
    return fault;
  }

  private readExpiry(): void {
    const { input } = this;
    const before = input.at;
    this.expiry = input.int64();
    this.exactExpiry = undefined;
    if (!Number.isSafeInteger(this.expiry)) {
      input.at = before;
      this.exactExpiry = input.int64Exact();
    }
    this.hasExpiry = this.expiry !== NO_EXPIRY;
  }

  private selectDatabase(): void {
    const { input } = this;
    const index = input.count();
    const db = this.options.keyspace.databases[index];
    if (db === undefined) {
      const { length } = this.options.keyspace.databases;
      throw input.fault(
        `the file uses database ${index}, but the number of databases is ${length} ` +
          "(set by 'databases', or by 'cluster-databases' in cluster mode)",
      );
    }
    this.flush();
    this.db = db;
    this.context.db = db;
  }

  /** RESIZEDB: presizes the database, but not beyond the number of keys that the file can hold. */
  private expectKeys(): void {
    const { input } = this;
    const keys = input.count();
    input.count();
    const most = Math.min(input.remaining / KEY_BYTES, 1 << 24);
    if (keys > 0) this.db.dict.expand(Math.min(keys, most) + this.db.size);
  }

  private readAux(): void {
    const { first, second } = this.context;
    this.input.string(first);
    this.input.string(second);
    const name = Buffer.from(first.view()).toString('latin1');
    const value = Buffer.from(second.view());
    if (name === EXTRA_STATE_AUX) this.extraState = value;
    else if (name === MODULE_EXTRA_AUX) this.moduleExtras.push(value.toString());
    else this.options.onAux?.(name, value.toString('latin1'));
  }

  private readFunctions(): void {
    const { first } = this.context;
    this.input.string(first);
    const wrong = this.options.onFunctions?.(Buffer.from(first.view()));
    if (wrong !== undefined) throw this.input.fault(`Failed loading library, ${wrong}`);
  }

  private beginModule(): void {
    const { input } = this;
    const id = BigInt.asUintN(64, input.signedExact());
    const opcode = input.count();
    const when = input.count();
    if (opcode !== ModuleOpcode.Uint) throw input.fault('invalid header of module AUX data');
    const isBehindKeys = when === ModuleDataWhen.BehindKeys;
    this.moduleData = {
      module: moduleName(id),
      id,
      isBehindKeys,
      extras: this.moduleExtras.splice(0),
    };
    this.moduleBytes = new ChunkWriter(false);
    this.keepModuleBytes(this.moduleBytes);
    this.stage = Stage.Module;
  }

  private readModule(): void {
    const { input, options } = this;
    const bytes = this.moduleBytes!;
    const hasMore = skipModulePart(input, this.context);
    this.keepModuleBytes(bytes);
    if (hasMore) return;
    options.onModuleData?.({ ...this.moduleData!, bytes: bytes.take() });
    this.moduleBytes = undefined;
    this.stage = Stage.Items;
  }

  private keepModuleBytes(bytes: ChunkWriter): void {
    const item = this.input.item();
    bytes.bytes(item, 0, item.length);
  }

  private readKey(type: number): void {
    const { input, key } = this;
    if (!isValueType(type, this.context)) throw this.unknownType(type);
    input.string(key);
    if (isBlob(type)) {
      readBlob(type, input, this.context, this.value);
      this.types[type]!++;
      this.store();
      return;
    }
    // Copy the key, since the value may span several chunks.
    const copy = Buffer.from(key.view());
    key.set(copy, 0, copy.length);
    this.types[type]!++;
    this.loader = loaderOf(type, input, this.context);
    this.stage = Stage.Value;
  }

  /** Stores the loaded value under its key, unless it is empty or expired. */
  private store(): void {
    const { db, extraState, options, value } = this;
    if (extraState !== undefined) {
      if (value.kind === Kind.Module) (value.object as ModuleValue).restoreExtraState(extraState);
      this.extraState = undefined;
    }
    if (value.kind === Kind.None) {
      this.empty++;
      options.onEmpty?.(Buffer.from(this.key.view()));
    } else if (this.hasExpiry && this.expiry < options.now && !(options.keepsExpired ?? false)) {
      value.drop(db);
      this.expired++;
      options.onExpired?.(db.index, Buffer.from(this.key.view()));
    } else {
      this.keys++;
      if (this.isSmall()) this.gather();
      else this.storeAlone();
    }
    this.hasExpiry = false;
    this.idle = NONE;
    this.uses = NONE;
    this.isBlessed = false;
  }

  /** Whether the key can be inserted as part of a batch. */
  private isSmall(): boolean {
    const { key, value } = this;
    if (value.object !== undefined || this.exactExpiry !== undefined || this.isBlessed)
      return false;
    return value.kind < Kind.HashListpackEx && key.len + value.len <= BATCHED_MAX_BYTES;
  }

  private gather(): void {
    const { batch, db, key, value } = this;
    batch.add(
      key.buf,
      key.off,
      key.len,
      db.hasher.hash(key.buf, key.off, key.len),
      value.kind,
      value.buf,
      value.off,
      value.len,
      this.hasExpiry ? this.expiry : Number.NaN,
      this.clock(),
    );
    if (batch.isFull) this.flush();
  }

  /** Inserts the batch into the selected database. */
  private flush(): void {
    const { batch, db, input, options } = this;
    if (batch.count === 0) return;
    const twice = batch.flush(db, options.replaces ?? false);
    if (twice === undefined) return;
    this.key.set(twice, 0, twice.length);
    throw input.fault('duplicate key');
  }

  private storeAlone(): void {
    const { db, input, key, options, value } = this;
    const copy = Buffer.from(key.view());
    this.flush();
    key.set(copy, 0, copy.length);
    const hash = db.hasher.hash(copy, 0, copy.length);
    const existing = db.dict.find(copy, 0, copy.length, hash);
    if (existing !== 0) {
      if (!(options.replaces ?? false)) {
        value.drop(db);
        throw input.fault('duplicate key');
      }
      db.remove(existing);
    }
    const e = value.addTo(db, copy, 0, copy.length, hash);
    if (this.hasExpiry) db.setExpiry(e, this.exactExpiry ?? this.expiry);
    db.setBlessed(e, this.isBlessed);
    const clock = this.clock();
    if (clock !== FRESH_CLOCK) db.setClock(e, clock);
  }

  /** The key's access clock, from the file's IDLE or FREQ opcode. */
  private clock(): number {
    const { db, idle, options, uses } = this;
    if (idle === NONE && uses === NONE) return FRESH_CLOCK;
    if (options.countsUses ?? false) {
      return uses === NONE ? FRESH_CLOCK : restoredLfuClock(uses, db.clock);
    }
    return idle === NONE ? FRESH_CLOCK : restoredLruClock(idle, db.clock);
  }

  private readChecksum(): void {
    const { input, options } = this;
    const { matches, found, expected } = input.checksum();
    if (matches || found === '0' || this.isCompressed || !(options.checksSum ?? true)) return;
    throw input.fault(`RDB CRC error: stored ${found}, computed ${expected}`);
  }
}
