/**
 * Loads a module value: collects its serialized fields as they arrive, then passes them to the
 * type's loader.
 */

import type { DetachedValue } from '../../keyspace/detached-value.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import { UnreadValue } from '../../keyspace/module/unread-value.js';
import { ChunkWriter } from './chunk-writer.js';
import { RdbFault } from './fault.js';
import { ModuleOpcode, moduleName, moduleVersion } from './format.js';
import type { RdbInput } from './input.js';
import type { LoadContext } from './load-context.js';
import { PartReader } from './module-parts.js';
import type { ValueLoader } from './value-loader.js';

export class ModuleLoader implements ValueLoader {
  private readonly parts: ChunkWriter;
  private id: bigint | undefined = undefined;
  private value: ModuleValue | undefined = undefined;

  constructor(private readonly context: LoadContext) {
    context.moduleParts ??= new ChunkWriter(false);
    this.parts = context.moduleParts;
    this.parts.clear();
  }

  read(input: RdbInput): void {
    const { context, parts } = this;
    this.id ??= BigInt.asUintN(64, input.signedExact());
    for (input.mark(); skipModulePart(input, context); input.mark()) {
      const part = input.item();
      parts.bytes(part, 0, part.length);
    }
    const name = moduleName(this.id);
    const version = moduleVersion(this.id);
    const bytes = parts.buf.subarray(0, parts.length);
    const fault = (why: string) => input.fault(`bad value of type ${name}: ${why}`);
    const reader = new PartReader(bytes, fault, context.isAlone, context.onWarning);
    this.value =
      this.load(reader, name, version) ?? new UnreadValue(name, version, new Uint8Array(bytes));
    parts.clear();
  }

  /** @returns undefined if the value is to be kept as opaque data */
  private load(reader: PartReader, name: string, version: number): ModuleValue | undefined {
    const { context } = this;
    let value: ModuleValue | undefined;
    try {
      value = context.moduleLoaders.get(name)?.()(reader, version, context.db);
      if (value === undefined) context.onUnread?.(name, version);
      else if (reader.remaining > 0) throw reader.fault('trailing bytes');
      return value;
    } catch (error) {
      context.db.discarded.add(value?.dispose() ?? []);
      if (!(context.keepsRejected && error instanceof RdbFault)) throw error;
      context.onWarning?.('kept as opaque data, which is saved but cannot be used', error.reason);
      return undefined;
    }
  }

  finish(value: DetachedValue): void {
    value.setObject(Kind.Module, this.value!);
  }

  drop(): void {
    this.context.db.discarded.add(this.value?.dispose() ?? []);
    this.parts.clear();
  }
}

/** Skips one tagged field of module data. @returns false at the EOF tag @throws SHORT, RdbFault */
export function skipModulePart(input: RdbInput, { first }: LoadContext): boolean {
  const opcode = input.count();
  switch (opcode) {
    case ModuleOpcode.Eof:
      return false;
    case ModuleOpcode.Sint:
    case ModuleOpcode.Uint:
      input.words();
      return true;
    case ModuleOpcode.Float:
      input.take(4);
      return true;
    case ModuleOpcode.Double:
      input.take(8);
      return true;
    case ModuleOpcode.String:
      input.string(first);
      return true;
    default:
      throw input.fault(`unknown module opcode ${opcode}`);
  }
}
