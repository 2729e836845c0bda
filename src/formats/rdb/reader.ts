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

import { restoredLfuClock, restoredLruClock } from '../../keyspace/access-clock.js';
import type { Database } from '../../keyspace/database.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleLoaders, ModuleValue } from '../../keyspace/module/module-value.js';
import { ChunkWriter } from './chunk-writer.js';
import { BATCHED_MAX_BYTES, EntryBatch, FRESH_CLOCK } from './entry-batch.js';
import { RdbFault, SHORT } from './fault.js';
import {
  EXTRA_STATE_AUX,
  isLaterVersion,
  missingTypeText,
  moduleName,
  type RdbHeader,
  RdbOpcode,
  versionRefusal,
} from './format.js';
import { type Checksum, RdbInput } from './input.js';
import { LoadContext } from './load-context.js';
import { isValueType } from './load-value.js';
import { MODULE_EXTRA_AUX, type ModuleData, ModuleDataWhen } from './module-data.js';
import { NONE, RdbWalker } from './walker.js';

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
  /** The file announces how many keys a database has. */
  onKeyCount?(db: number, keys: number): void;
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

/** Minimum encoded size of a key: type, name and value. */
const KEY_BYTES = 3;

export class RdbReader extends RdbWalker {
  // Numbers of loaded keys and of skipped expired keys.
  keys = 0;
  expired = 0;
  /** Number of skipped empty collections. */
  empty = 0;
  /** Number of values by RDB type. */
  readonly types = new Float64Array(256);

  /** The module auxiliary data being read, and its bytes so far. */
  private moduleData: Omit<ModuleData, 'bytes'> | undefined = undefined;
  private moduleBytes: ChunkWriter | undefined = undefined;
  /** Small keys that have been read but not inserted yet. */
  private readonly batch = new EntryBatch();
  private hasLeftOut = false;
  private db: Database;

  // From the AUX fields that precede the next module data, and the next key.
  private readonly moduleExtras: string[] = [];
  private extraState: Buffer | undefined = undefined;

  constructor(private readonly options: RdbReaderOptions) {
    super(
      new RdbInput(options.totalBytes, options.checksSum ?? true),
      new LoadContext(options.moduleLoaders),
    );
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
    super.blame(fault);
  }

  protected override onEof(): void {
    this.flush();
  }

  protected override accept(header: RdbHeader | undefined): RdbHeader {
    if (header === undefined) throw new RdbFault('invalid RDB signature');
    const refusal = versionRefusal(header, this.options.isRelaxed ?? false);
    if (refusal) throw header.isLater ? this.input.unsupported(refusal) : new RdbFault(refusal);
    return header;
  }

  protected override refusal(opcode: number): RdbFault {
    return this.input.fault(
      opcode === RdbOpcode.ModuleAux
        ? 'invalid header of module AUX data'
        : 'functions in the pre-release format are not supported',
    );
  }

  protected override onLeftOut(what: string): void {
    if (this.hasLeftOut) return;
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

  protected override onDatabase(exactIndex: bigint): void {
    const index = Number(exactIndex);
    const db = this.options.keyspace.databases[index];
    if (db === undefined) {
      const { length } = this.options.keyspace.databases;
      throw this.input.fault(
        `the file uses database ${index}, but the number of databases is ${length} ` +
          "(set by 'databases', or by 'cluster-databases' in cluster mode)",
      );
    }
    this.flush();
    this.db = db;
    this.context.db = db;
  }

  /** Presizes the database, but not beyond the number of keys that the file can hold. */
  protected override onKeyCount(keys: number): void {
    this.options.onKeyCount?.(this.db.index, keys);
    const most = Math.min(this.input.remaining / KEY_BYTES, 1 << 24);
    if (keys > 0) this.db.dict.expand(Math.min(keys, most) + this.db.size);
  }

  protected override onAux(name: string, value: Buffer): void {
    if (name === EXTRA_STATE_AUX) this.extraState = value;
    else if (name === MODULE_EXTRA_AUX) this.moduleExtras.push(value.toString());
    else this.options.onAux?.(name, value.toString('latin1'));
  }

  protected override onFunctions(code: Uint8Array): void {
    const wrong = this.options.onFunctions?.(Buffer.from(code));
    if (wrong !== undefined) throw this.input.fault(`Failed loading library, ${wrong}`);
  }

  protected override onModule(id: bigint, when: number): void {
    const isBehindKeys = when === ModuleDataWhen.BehindKeys;
    this.moduleData = {
      module: moduleName(id),
      id,
      isBehindKeys,
      extras: this.moduleExtras.splice(0),
    };
    this.moduleBytes = new ChunkWriter(false);
    this.keepModuleBytes(this.moduleBytes);
  }

  protected override onModulePart(isLast: boolean): void {
    const bytes = this.moduleBytes!;
    this.keepModuleBytes(bytes);
    if (!isLast) return;
    this.options.onModuleData?.({ ...this.moduleData!, bytes: bytes.take() });
    this.moduleBytes = undefined;
  }

  private keepModuleBytes(bytes: ChunkWriter): void {
    const item = this.input.item();
    bytes.bytes(item, 0, item.length);
  }

  protected override readKey(type: number): void {
    if (!isValueType(type, this.context)) throw this.unknownType(type);
    this.input.string(this.key);
    this.readValue(type);
    this.types[type]!++;
  }

  /** Stores the loaded value under its key, unless it is empty or expired. */
  protected override onValue(): void {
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
    this.flush();
    const hash = db.hasher.hash(key.buf, key.off, key.len);
    const existing = db.dict.find(key.buf, key.off, key.len, hash);
    if (existing !== 0) {
      if (!(options.replaces ?? false)) {
        value.drop(db);
        throw input.fault('duplicate key');
      }
      db.remove(existing);
    }
    const e = value.addTo(db, key.buf, key.off, key.len, hash);
    if (this.hasExpiry) db.setExpiry(e, this.exactExpiry ?? this.expiry);
    db.setBlessed(e, this.isBlessed);
    const clock = this.clock();
    if (clock !== FRESH_CLOCK) db.setClock(e, clock);
    db.options.openValues?.packExcess();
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

  protected override onChecksum({ matches, found, expected }: Checksum): void {
    const { input, options } = this;
    if (matches || found === '0' || this.isCompressed || !(options.checksSum ?? true)) return;
    throw input.fault(`RDB CRC error: stored ${found}, computed ${expected}`);
  }
}
