/**
 * Writes and reads module values: a sequence of fields ("parts"), each preceded by a tag
 * (ModuleOpcode).
 */

import type { Work } from '../../datastructs/work.js';
import type {
  ModuleReader,
  ModuleValue,
  ModuleWriter,
} from '../../keyspace/module/module-value.js';
import type { ChunkWriter } from './chunk-writer.js';
import { ModuleOpcode, moduleId } from './format.js';
import { RdbInput, StringSlot } from './input.js';
import { type StepLimit, writePieces } from './walk-collections.js';

/** A string up to this length is written in one step. */
const SHORT_BYTES = 128 * 1024;

export class PartWriter implements ModuleWriter {
  isAlone = false;

  constructor(
    private readonly out: ChunkWriter,
    private readonly limit: StepLimit,
  ) {}

  /** Writes the whole value: type ID, fields and EOF tag. `save` is called before any pause. */
  value(value: ModuleValue): Work {
    this.out.countSigned(moduleId(value.typeName, value.version));
    return this.withEof(value.save(this));
  }

  private *withEof(fields: Work): Work {
    yield* fields;
    this.out.count(ModuleOpcode.Eof);
  }

  get isFull(): boolean {
    return this.out.length >= this.limit.at;
  }

  unsigned(n: number | bigint): void {
    this.out.count(ModuleOpcode.Uint);
    this.out.countSigned(n);
  }

  /** Redis defines a tag for signed integers, but writes them with the unsigned one. */
  signed(n: number | bigint): void {
    this.unsigned(n);
  }

  float(n: number): void {
    this.out.count(ModuleOpcode.Float);
    this.out.bytes(new Uint8Array(Float32Array.of(n).buffer), 0, 4);
  }

  double(n: number): void {
    this.out.count(ModuleOpcode.Double);
    this.out.double(n);
  }

  string(bytes: Uint8Array): void {
    this.out.count(ModuleOpcode.String);
    this.out.string(bytes, 0, bytes.length);
  }

  *longString(bytes: Uint8Array): Work {
    if (bytes.length <= SHORT_BYTES) return this.string(bytes);
    this.out.count(ModuleOpcode.String);
    this.out.beginString(bytes.length);
    yield* this.unread(bytes);
  }

  unread(bytes: Uint8Array): Work {
    return writePieces(this.out, this.limit, bytes, bytes.length);
  }
}

export class PartReader implements ModuleReader {
  private readonly input: RdbInput;
  private readonly slot = new StringSlot();

  /** @param parts the fields, without the EOF tag */
  constructor(
    parts: Uint8Array,
    readonly fault: (reason: string) => Error,
    readonly isAlone = false,
    private readonly onWarning?: (what: string) => void,
  ) {
    this.input = RdbInput.of(parts, 0, parts.length);
  }

  repaired(what: string): void {
    this.onWarning?.(`repaired ${what}`);
  }

  get remaining(): number {
    return this.input.available;
  }

  unsigned(): number {
    return this.behind(ModuleOpcode.Uint).count();
  }

  unsignedExact(): bigint {
    return BigInt.asUintN(64, this.signedExact());
  }

  signedExact(): bigint {
    return this.behind(ModuleOpcode.Uint).signedExact();
  }

  float(): number {
    return new Float32Array(Int32Array.of(this.behind(ModuleOpcode.Float).int32()).buffer)[0]!;
  }

  double(): number {
    return this.behind(ModuleOpcode.Double).double();
  }

  string(): Buffer {
    const view = this.view();
    const copy = Buffer.allocUnsafeSlow(view.length);
    copy.set(view);
    return copy;
  }

  view(): Buffer {
    this.behind(ModuleOpcode.String).string(this.slot);
    const { buffer, byteOffset, length } = this.slot.view();
    return Buffer.from(buffer, byteOffset, length);
  }

  private behind(tag: number): RdbInput {
    if (this.remaining === 0) throw this.fault('unexpected end of module data');
    const found = this.input.count();
    if (found !== tag) throw this.fault(`expected module opcode ${tag}, got ${found}`);
    return this.input;
  }
}
