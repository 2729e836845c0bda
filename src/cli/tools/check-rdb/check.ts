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

import { RdbFault } from '../../../formats/rdb/fault.js';
import {
  EXTRA_STATE_AUX,
  missingTypeText,
  moduleName,
  type RdbHeader,
  RdbOpcode,
  RdbType,
} from '../../../formats/rdb/format.js';
import { type Checksum, RdbInput } from '../../../formats/rdb/input.js';
import { LoadContext } from '../../../formats/rdb/load-context.js';
import { isValueType } from '../../../formats/rdb/load-value.js';
import { NONE, RdbWalker } from '../../../formats/rdb/walker.js';
import { Keyspace } from '../../../keyspace/keyspace.js';
import { moduleLoaders } from '../../../modules/loaders.js';
import { untilNul } from '../../../text/c-string.js';
import { ElementCounter } from './element-counter.js';

export interface RdbCheckOptions {
  /** Undefined for a download of unknown length. */
  readonly totalBytes: number | undefined;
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

/** Informational messages are truncated to this many bytes. */
const INFO_MAX = 1023;

export class RdbCheck extends RdbWalker {
  // Counts of the keys read so far.
  keys = 0;
  expires = 0;
  alreadyExpired = 0;
  /** The key being read, once its name is known. */
  private name: Buffer | undefined = undefined;
  /** Its type. It is 0 before the first key, which redis-check-rdb also prints. */
  keyType = 0;
  /** The result of verifying the file's checksum. */
  checksum: 'none' | 'right' | 'wrong' | undefined = undefined;

  private readonly counter = new ElementCounter();
  /** The offset of the key, including its preceding expiry, LFU or LRU opcodes. */
  private keyAt = NONE;

  constructor(private readonly options: RdbCheckOptions) {
    super(new RdbInput(options.totalBytes, true), new LoadContext(moduleLoaders));
    // Do not reject oversized counts early: a truncated file should fail where it ends.
    this.input.doubtsCounts = false;
    const keyspace = new Keyspace({ databases: 1, random: options.random });
    this.context.db = keyspace.databases[0]!;
    this.context.isDeep = true;
    this.context.looksForTears = true;
  }

  get totalBytes(): number {
    return this.options.totalBytes ?? 0;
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

  protected override blame(fault: RdbFault): void {
    fault.key = this.name;
    // A key counts as read once its name has been.
    if (this.name !== undefined) this.keys++;
    super.blame(fault);
  }

  private info(text: string): void {
    this.options.onInfo(this.input.offset, text.slice(0, INFO_MAX));
  }

  private plain(reason: string): PlainFault {
    return new PlainFault(reason, this.input.offset);
  }

  protected override accept(header: RdbHeader | undefined): RdbHeader {
    if (header === undefined) throw this.plain('Wrong signature trying to load DB from file');
    if (!header.isKnown) throw this.plain(`Can't handle RDB format version ${header.version}`);
    return header;
  }

  protected override refusal(opcode: number): RdbFault {
    if (opcode === RdbOpcode.ModuleAux) return this.plain('bad when_opcode');
    return this.plain(`Pre-release function format not supported ${this.version}`);
  }

  protected override onFunctions(code: Uint8Array): void {
    this.options.onFunctions?.(code);
  }

  protected override onDatabase(index: bigint): void {
    this.info(`Selecting DB ID ${index}`);
    this.options.onDatabase?.(Number(index));
  }

  protected override onAux(name: string, bytes: Buffer): void {
    if (name === EXTRA_STATE_AUX) return;
    const value = bytes.toString('latin1');
    this.info(`AUX FIELD ${untilNul(name)} = '${untilNul(value)}'`);
    this.options.onAuxField?.(name, value);
  }

  protected override onModule(id: bigint): void {
    this.info(`MODULE AUX for: ${moduleName(id)}`);
  }

  protected override onAttribute(): void {
    if (this.keyAt === NONE) this.keyAt = this.input.offset - this.input.item().length;
  }

  protected override readKey(type: number): void {
    const { input, key } = this;
    const missing = missingTypeText(type, this.context);
    if (!missing && !isValueType(type, this.context))
      throw this.plain(`Invalid object type: ${type}`);
    if (this.keyAt === NONE) this.keyAt = input.offset - 1;
    this.keyType = type;
    this.doing = 'read-key';
    this.name = undefined;
    input.string(key);
    this.name = Buffer.from(key.view());
    this.doing = 'read-object-value';
    if (missing) {
      this.keyType = NONE;
      throw input.unsupported(missing);
    }
    if (type === RdbType.Module2) this.skipModuleValue();
    else this.readValue(type);
  }

  protected override onValue(): void {
    const { context, input, options, value } = this;
    const name = this.name!;
    const isExpired = this.hasExpiry && this.expiry < options.now;
    this.keys++;
    if (this.hasExpiry) this.expires++;
    if (isExpired) this.alreadyExpired++;
    const isModule = this.keyType === RdbType.Module2;
    const elements = isModule ? 0 : this.counter.take(context.db, value);
    options.onKey?.({
      type: this.keyType,
      name,
      elements,
      bytes: input.offset - this.keyAt,
      isVolatile: this.hasExpiry,
      isExpired,
    });
    this.name = undefined;
    this.keyType = NONE;
    this.keyAt = NONE;
  }

  protected override onChecksum({ matches, found }: Checksum): void {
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
