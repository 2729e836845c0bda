/**
 * Walks the structure of an RDB file, for the loader and the check tool:
 *
 *     header (opcode operands | attribute* type key value)* EOF checksum
 *
 * A subclass decides what becomes of each item, and words the faults. The `on…` methods are called
 * once per item, after its last byte. All methods may throw RdbFault.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { DetachedValue } from '../../keyspace/detached-value.js';
import type { RdbFault } from './fault.js';
import {
  ModuleOpcode,
  NO_EXPIRY,
  parseRdbHeader,
  RDB_HEADER_BYTES,
  type RdbHeader,
  RdbOpcode,
  RdbVersion,
} from './format.js';
import { type Checksum, type RdbInput, StringSlot } from './input.js';
import { ItemReader } from './item-reader.js';
import { readLateOpcode } from './late-opcodes.js';
import { isBlob } from './load-blob.js';
import type { LoadContext } from './load-context.js';
import { skipModulePart } from './load-module.js';
import { loaderOf, readBlob } from './load-value.js';
import type { ValueLoader } from './value-loader.js';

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

/** An optional number that is absent. */
export const NONE = -1;

const Stage = { Header: 0, Items: 1, Value: 2, ModuleAux: 3, ModuleValue: 4, Checksum: 5 } as const;

export abstract class RdbWalker extends ItemReader {
  /** The RDB version; 0 until the header has been read. */
  version = 0;
  doing: Doing = 'start';

  // The key that is being read.
  protected readonly key = new StringSlot();
  protected readonly value = new DetachedValue();
  protected loader: ValueLoader | undefined = undefined;

  // Its attributes, from the opcodes that precede it.
  protected expiry = DOUBLE_FIELD;
  protected exactExpiry: bigint | undefined = undefined;
  protected hasExpiry = false;
  protected idle = DOUBLE_FIELD;
  protected uses = NONE;
  protected isBlessed = false;

  private stage: number = Stage.Header;

  constructor(
    input: RdbInput,
    protected readonly context: LoadContext,
  ) {
    super(input);
    this.idle = NONE;
  }

  /** Returns the header if it is acceptable. @param header undefined for a wrong signature */
  protected abstract accept(header: RdbHeader | undefined): RdbHeader;
  /** The fault for FunctionPreGa, or for a ModuleAux with an invalid header. */
  protected abstract refusal(opcode: number): RdbFault;
  /** Checks the type, reads `key`, and calls `readValue` or `skipModuleValue`. @throws SHORT */
  protected abstract readKey(type: number): void;
  /** Must consume `value`. */
  protected abstract onValue(): void;
  protected abstract onDatabase(index: bigint): void;
  protected abstract onAux(name: string, value: Buffer): void;
  protected abstract onFunctions(code: Uint8Array): void;
  /** A module's auxiliary data begins. `onModulePart` follows for each of its parts. */
  protected abstract onModule(id: bigint, when: number): void;
  protected abstract onChecksum(checksum: Checksum): void;
  protected onModulePart?(isLast: boolean): void;
  protected onAttribute?(): void;
  /** The announced size of the selected database. */
  protected onKeyCount?(keys: number): void;
  /** The file has data that respd drops. */
  protected onLeftOut?(what: string): void;
  protected onEof?(): void;

  protected readValue(type: number): void {
    const { context, input, key } = this;
    if (isBlob(type)) {
      readBlob(type, input, context, this.value);
      this.endKey();
      return;
    }
    // The value may span several chunks.
    key.hold();
    this.loader = loaderOf(type, input, context);
    this.stage = Stage.Value;
  }

  protected skipModuleValue(): void {
    this.input.words();
    this.stage = Stage.ModuleValue;
  }

  protected override blame(_fault: RdbFault): void {
    this.loader?.drop();
    this.loader = undefined;
  }

  protected override readItem(): void {
    const { context, input } = this;
    switch (this.stage) {
      case Stage.Header:
        this.readHeader();
        return;
      case Stage.Items: {
        this.doing = 'read-type';
        const type = input.byte();
        if (type < (context.isValkey ? RdbOpcode.HashTemplate : RdbOpcode.NoEvict))
          this.readKey(type);
        else this.readOpcode(type);
        return;
      }
      case Stage.Value:
        this.loader!.read(input);
        this.loader!.finish(this.value);
        this.loader = undefined;
        this.endKey();
        return;
      case Stage.ModuleAux:
        if (!skipModulePart(input, context)) this.stage = Stage.Items;
        this.onModulePart?.(this.stage === Stage.Items);
        return;
      case Stage.ModuleValue:
        if (!skipModulePart(input, context)) this.endKey();
        return;
      default:
        this.doing = 'check-sum';
        this.onChecksum(input.checksum());
        this.isDone = true;
    }
  }

  private readHeader(): void {
    const { context, input } = this;
    const at = input.take(RDB_HEADER_BYTES);
    const header = this.accept(parseRdbHeader(input.buf.subarray(at)));
    this.version = context.version = header.version;
    context.isValkey = header.isValkey;
    this.stage = Stage.Items;
  }

  private readOpcode(opcode: number): void {
    const { context, input } = this;
    const { first, second } = context;
    this.key.len = 0;
    switch (opcode) {
      case RdbOpcode.SelectDb:
        this.doing = 'read-len';
        this.onDatabase(BigInt.asUintN(64, input.signedExact()));
        return;
      case RdbOpcode.ResizeDb: {
        this.doing = 'read-len';
        const keys = input.count();
        input.count();
        this.onKeyCount?.(keys);
        return;
      }
      case RdbOpcode.SlotInfo:
        this.doing = 'read-len';
        for (let i = 0; i < 3; i++) input.words();
        return;
      case RdbOpcode.HashTemplate:
      case RdbOpcode.KeyMeta: {
        this.doing = 'read-aux';
        const dropped = readLateOpcode(opcode, input, context);
        if (dropped !== undefined) this.onLeftOut?.(dropped);
        return;
      }
      case RdbOpcode.Aux:
        this.doing = 'read-aux';
        input.string(first);
        input.string(second);
        this.onAux(Buffer.from(first.view()).toString('latin1'), Buffer.from(second.view()));
        return;
      case RdbOpcode.Function2:
        this.doing = 'read-functions';
        input.string(first);
        this.onFunctions(first.view());
        return;
      case RdbOpcode.FunctionPreGa:
        throw this.refusal(opcode);
      case RdbOpcode.ModuleAux:
        this.readModuleHeader();
        return;
      case RdbOpcode.Eof:
        this.onEof?.();
        if (this.version >= RdbVersion.Checksummed) this.stage = Stage.Checksum;
        else this.isDone = true;
        return;
      default:
        if (opcode === RdbOpcode.NoEvict) this.isBlessed = true;
        else if (opcode === RdbOpcode.Freq) this.uses = input.byte();
        else if (opcode === RdbOpcode.Idle) this.idle = input.count();
        else this.readExpiry(opcode);
        this.onAttribute?.();
    }
  }

  private readExpiry(opcode: number): void {
    const { input } = this;
    const before = input.at;
    this.doing = 'read-expire';
    this.expiry = opcode === RdbOpcode.ExpireTime ? input.int32() * 1000 : input.int64();
    this.exactExpiry = undefined;
    if (!Number.isSafeInteger(this.expiry)) {
      input.at = before;
      this.exactExpiry = input.int64Exact();
    }
    this.hasExpiry = this.expiry !== NO_EXPIRY;
  }

  private readModuleHeader(): void {
    const { input } = this;
    this.doing = 'read-module-aux';
    const id = BigInt.asUintN(64, input.signedExact());
    const opcode = input.count();
    const when = input.count();
    if (opcode !== ModuleOpcode.Uint) throw this.refusal(RdbOpcode.ModuleAux);
    this.onModule(id, when);
    this.stage = Stage.ModuleAux;
  }

  private endKey(): void {
    this.onValue();
    this.stage = Stage.Items;
    this.hasExpiry = false;
    this.idle = NONE;
    this.uses = NONE;
    this.isBlessed = false;
  }
}
