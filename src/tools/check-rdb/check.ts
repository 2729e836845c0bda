/**
 * Validates an RDB file as a stream, without keeping its data. Reports the first error, if any, and
 * the file's contents.
 *
 *     const check = new RdbCheck({ totalBytes, now, onInfo });
 *     while (check.read(next chunk) === 'more');
 *     check.fault, check.doing, check.keyType …
 *
 * Values are parsed by the server's own loaders into a database that holds one key at a time, with
 * all the checks of `sanitize-dump-payload yes`. Memory use is therefore that of the largest value.
 * Messages, states and offsets match redis-check-rdb, so that anything that parses its output can
 * parse this.
 *
 * In two cases the check follows the server instead of redis-check-rdb: an empty collection is not
 * an error (loading skips it), and newer RDB versions are accepted.
 *
 * The behaviour follows redis-check-rdb.c of Redis 7.2.
 */

import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { DetachedValue } from '../../keyspace/detached-value.js';
import { Keyspace } from '../../keyspace/keyspace.js';
import { moduleLoaders } from '../../modules/loaders.js';
import { RdbFault } from '../../persistence/rdb/fault.js';
import {
  EXTRA_STATE_AUX,
  ModuleOpcode,
  missingTypeText,
  moduleName,
  NO_EXPIRY,
  parseRdbHeader,
  RDB_HEADER_BYTES,
  RdbOpcode,
  RdbType,
  RdbVersion,
} from '../../persistence/rdb/format.js';
import { RdbInput, StringSlot } from '../../persistence/rdb/input.js';
import { ItemReader } from '../../persistence/rdb/item-reader.js';
import { readLateOpcode } from '../../persistence/rdb/late-opcodes.js';
import { isBlob } from '../../persistence/rdb/load-blob.js';
import { LoadContext } from '../../persistence/rdb/load-context.js';
import { skipModulePart } from '../../persistence/rdb/load-module.js';
import { isValueType, loaderOf, readBlob } from '../../persistence/rdb/load-value.js';
import type { ValueLoader } from '../../persistence/rdb/value-loader.js';
import { untilNul } from '../../text/c-string.js';
import { ElementCounter } from './element-counter.js';

/** The parser's state at an error, as redis-check-rdb names it after "While doing:". */
export type Doing =
  | 'start'
  | 'read-type'
  | 'read-expire'
  | 'read-key'
  | 'read-object-value'
  | 'check-sum'
  | 'read-len'
  | 'read-aux'
  | 'read-module-aux'
  | 'read-functions';

export interface RdbCheckOptions {
  readonly totalBytes: number;
  /** Unix ms. */
  readonly now: number;
  /** Random numbers in [0, 1) for the hash seed, which a crafted file must not predict. */
  random(): number;
  /** Receives informational messages. Strings are latin1. */
  onInfo(offset: number, text: string): void;
  onAuxField?(name: string, value: string): void;
  onDatabase?(index: number): void;
  onFunctions?(code: Uint8Array): void;
  /** Called after each key has been read. */
  onKey?(key: CheckedKey): void;
}

/** A key that has been read. Valid only during the callback. */
export interface CheckedKey {
  /** Its encoding in the file: an RdbType. */
  readonly type: number;
  readonly name: Uint8Array;
  /** The number of members, fields or entries; 1 for a string; 0 for an opaque module value. */
  readonly elements: number;
  /** Its size in the file, including the name and expiry time. */
  readonly bytes: number;
  readonly isVolatile: boolean;
  readonly isExpired: boolean;
}

/** An error outside of any value. Its message is printed without a prefix. */
class PlainFault extends RdbFault {}

const Stage = { Header: 0, Items: 1, Value: 2, ModuleAux: 3, ModuleValue: 4, Checksum: 5 } as const;

/** Informational messages are truncated to this many bytes. */
const INFO_MAX = 1023;
/** No key is being read. */
const NO_TYPE = -1;
const NO_OFFSET = -1;

export class RdbCheck extends ItemReader {
  /** The RDB version; 0 until the header has been read. */
  version = 0;
  // Counts of the keys read so far.
  keys = 0;
  expires = 0;
  alreadyExpired = 0;
  doing: Doing = 'start';
  /** The key being read, once its name is known. */
  key: Buffer | undefined = undefined;
  /** Its type. It is 0 before the first key, which redis-check-rdb also prints. */
  keyType = 0;
  /** The result of verifying the file's checksum. */
  checksum: 'none' | 'right' | 'wrong' | undefined = undefined;

  private stage: number = Stage.Header;
  private readonly context = new LoadContext(moduleLoaders);
  private readonly value = new DetachedValue();
  private readonly counter = new ElementCounter();
  private readonly name = new StringSlot();
  private loader: ValueLoader | undefined = undefined;
  private expiry = DOUBLE_FIELD;
  private isVolatile = false;
  /** The offset of the key, including its preceding expiry, LFU or LRU opcodes. */
  private keyAt = NO_OFFSET;

  constructor(private readonly options: RdbCheckOptions) {
    super(new RdbInput(options.totalBytes, true));
    this.expiry = 0;
    // Do not reject oversized counts early: a truncated file should fail where it ends.
    this.input.doubtsCounts = false;
    const keyspace = new Keyspace({ databases: 1, random: options.random });
    this.context.db = keyspace.databases[0]!;
    this.context.isDeep = true;
    this.context.looksForTears = true;
  }

  get totalBytes(): number {
    return this.options.totalBytes;
  }

  /** The error message as redis-check-rdb words it; '' if there is no error. */
  get faultText(): string {
    const { doing, fault } = this;
    if (fault === undefined) return '';
    if (fault instanceof PlainFault || fault.isUnsupported) return fault.reason;
    if (fault.isCutShort) {
      if (doing === 'read-functions') {
        return 'Failed loading library, Failed loading library payload';
      }
      return 'Unexpected EOF reading RDB file';
    }
    return `Internal error in RDB reading offset ${fault.offset} -> ${fault.reason}`;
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
        this.countKey();
        return;
      case Stage.ModuleAux:
        if (!skipModulePart(this.input, this.context)) this.stage = Stage.Items;
        return;
      case Stage.ModuleValue:
        if (skipModulePart(this.input, this.context)) return;
        this.stage = Stage.Items;
        this.countKey();
        return;
      default:
        this.readChecksum();
        this.isDone = true;
    }
  }

  protected override blame(fault: RdbFault): void {
    fault.key = this.key;
    // A key counts as read once its name has been.
    if (this.key !== undefined) this.keys++;
    this.loader?.drop();
    this.loader = undefined;
  }

  private info(text: string): void {
    this.options.onInfo(this.input.offset, text.slice(0, INFO_MAX));
  }

  private plain(reason: string): PlainFault {
    return new PlainFault(reason, this.input.offset);
  }

  private readHeader(): void {
    const { input } = this;
    const at = input.take(RDB_HEADER_BYTES);
    const header = parseRdbHeader(input.buf.subarray(at));
    if (header === undefined) throw this.plain('Wrong signature trying to load DB from file');
    if (!header.isKnown) throw this.plain(`Can't handle RDB format version ${header.version}`);
    this.version = this.context.version = header.version;
    this.context.isValkey = header.isValkey;
  }

  private readOpcode(): void {
    const { input } = this;
    this.doing = 'read-type';
    const at = input.offset;
    const opcode = input.byte();
    switch (opcode) {
      case RdbOpcode.ExpireTime:
      case RdbOpcode.ExpireTimeMs:
        this.doing = 'read-expire';
        this.expiry = opcode === RdbOpcode.ExpireTimeMs ? input.int64() : input.int32() * 1000;
        this.isVolatile = this.expiry !== NO_EXPIRY;
        this.beginKey(at);
        return;
      case RdbOpcode.Freq:
        input.byte();
        this.beginKey(at);
        return;
      case RdbOpcode.Idle:
        input.words();
        this.beginKey(at);
        return;
      case RdbOpcode.NoEvict:
        if (this.context.isValkey) this.readKey(opcode, at);
        else this.beginKey(at);
        return;
      case RdbOpcode.SelectDb:
        this.selectDatabase();
        return;
      case RdbOpcode.ResizeDb:
        this.doing = 'read-len';
        input.words();
        input.words();
        return;
      case RdbOpcode.SlotInfo:
        this.doing = 'read-len';
        for (let i = 0; i < 3; i++) input.words();
        return;
      case RdbOpcode.HashTemplate:
      case RdbOpcode.KeyMeta:
        this.doing = 'read-aux';
        readLateOpcode(opcode, input, this.context);
        return;
      case RdbOpcode.Aux:
        this.readAuxField();
        return;
      case RdbOpcode.ModuleAux:
        this.beginModule();
        return;
      case RdbOpcode.FunctionPreGa:
        throw this.plain(`Pre-release function format not supported ${this.version}`);
      case RdbOpcode.Function2:
        this.doing = 'read-functions';
        input.string(this.context.first);
        this.options.onFunctions?.(this.context.first.view());
        return;
      case RdbOpcode.Eof:
        if (this.version >= RdbVersion.Checksummed) this.stage = Stage.Checksum;
        else this.isDone = true;
        return;
      default:
        this.readKey(opcode, at);
    }
  }

  private selectDatabase(): void {
    const { input } = this;
    this.doing = 'read-len';
    input.words();
    const index = (BigInt(input.high) << 32n) | BigInt(input.low);
    this.info(`Selecting DB ID ${index}`);
    this.options.onDatabase?.(Number(index));
  }

  private readAuxField(): void {
    const { first, second } = this.context;
    this.doing = 'read-aux';
    this.input.string(first);
    this.input.string(second);
    const name = latin1(first);
    if (name === EXTRA_STATE_AUX) return;
    const value = latin1(second);
    this.info(`AUX FIELD ${untilNul(name)} = '${untilNul(value)}'`);
    this.options.onAuxField?.(name, value);
  }

  private beginModule(): void {
    const { input } = this;
    this.doing = 'read-module-aux';
    const id = BigInt.asUintN(64, input.signedExact());
    const opcode = input.count();
    input.words();
    if (opcode !== ModuleOpcode.Uint) throw this.plain('bad when_opcode');
    this.info(`MODULE AUX for: ${moduleName(id)}`);
    this.stage = Stage.ModuleAux;
  }

  private beginKey(at: number): void {
    if (this.keyAt === NO_OFFSET) this.keyAt = at;
  }

  private readKey(type: number, at: number): void {
    const { input, name } = this;
    const missing = missingTypeText(type, this.context);
    if (!missing && !isValueType(type, this.context))
      throw this.plain(`Invalid object type: ${type}`);
    this.beginKey(at);
    this.keyType = type;
    this.doing = 'read-key';
    this.key = undefined;
    input.string(name);
    this.key = Buffer.from(name.view());
    this.doing = 'read-object-value';
    if (missing) {
      this.keyType = NO_TYPE;
      throw input.unsupported(missing);
    }
    if (type === RdbType.Module2) {
      input.words();
      this.stage = Stage.ModuleValue;
    } else if (isBlob(type)) {
      readBlob(type, input, this.context, this.value);
      this.countKey();
    } else {
      this.loader = loaderOf(type, input, this.context);
      this.stage = Stage.Value;
    }
  }

  /** Called when a key and its value have been read. */
  private countKey(): void {
    const { context, input, options, value } = this;
    const name = this.key!;
    const isExpired = this.isVolatile && this.expiry < options.now;
    this.keys++;
    if (this.isVolatile) this.expires++;
    if (isExpired) this.alreadyExpired++;
    const isModule = this.keyType === RdbType.Module2;
    const elements = isModule ? 0 : this.counter.take(context.db, value);
    options.onKey?.({
      type: this.keyType,
      name,
      elements,
      bytes: input.offset - this.keyAt,
      isVolatile: this.isVolatile,
      isExpired,
    });
    this.key = undefined;
    this.keyType = NO_TYPE;
    this.isVolatile = false;
    this.keyAt = NO_OFFSET;
  }

  private readChecksum(): void {
    const { input } = this;
    this.doing = 'check-sum';
    const { matches, found } = input.checksum();
    if (this.isCompressed) {
      this.checksum = 'none';
      this.info('RDB file is compressed: the checksums of the compression replace the CRC64.');
    } else if (found === '0') {
      this.checksum = 'none';
      this.info('RDB file was saved with checksum disabled: no check performed.');
    } else if (matches) {
      this.checksum = 'right';
      this.info('Checksum OK');
    } else {
      this.checksum = 'wrong';
      throw this.plain('RDB CRC error');
    }
  }
}

function latin1(slot: StringSlot): string {
  return Buffer.from(slot.view()).toString('latin1');
}
