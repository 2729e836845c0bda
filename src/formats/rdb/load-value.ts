/** Dispatches on the RDB type to the right value loader (Redis: `rdbLoadObject`). */
import type { DetachedValue } from '../../keyspace/detached-value.js';
import { onDemand } from '../../platform/on-demand.js';
import { ArrayLoader } from './array-value.js';
import { missingTypeText, RdbOpcode, RdbType } from './format.js';
import type { RdbInput } from './input.js';
import { readLateOpcode } from './late-opcodes.js';
import { isBlob, loadBlob } from './load-blob.js';
import type { LoadContext } from './load-context.js';
import { HashLoader, TimedHashLoader } from './load-hash.js';
import { ListLoader } from './load-list.js';
import { ModuleLoader } from './load-module.js';
import { SetLoader } from './load-set.js';
import { StreamLoader } from './load-stream.js';
import { TemplateHashLoader } from './load-template.js';
import { ZsetLoader } from './load-zset.js';
import type { ValueLoader } from './value-loader.js';

/** Whether this byte is a known value type. */
export function isValueType(type: number, { isValkey }: LoadContext): boolean {
  if (type === RdbType.SetListpackEx || type === RdbType.SetMetadata) return !isValkey;
  const last = isValkey ? RdbType.ValkeyHash : RdbType.HashTemplateRef;
  return type <= RdbType.Module2 || (type >= RdbType.HashZipmap && type <= last);
}

/** Reads a value that is stored as a single string. @throws SHORT, RdbFault */
export function readBlob(
  type: number,
  input: RdbInput,
  context: LoadContext,
  value: DetachedValue,
): void {
  // Skip the earliest field expiry time, which the listpack also contains.
  if (type === RdbType.HashListpackEx || type === RdbType.SetListpackEx) input.take(8);
  value.setNothing();
  const { second } = context;
  // All types from HashListpack on that are stored as one string are listpacks.
  if (type >= RdbType.HashListpack) context.readListpack(input, second);
  else input.string(second);
  try {
    loadBlob(type, input, second, context, value);
  } catch (error) {
    value.drop(context.db);
    throw error;
  }
}

/** Creates the loader for a value that consists of several items. @throws RdbFault */
export function loaderOf(type: number, input: RdbInput, context: LoadContext): ValueLoader {
  switch (type) {
    case RdbType.List:
    case RdbType.ListQuicklist:
    case RdbType.ListQuicklist2:
      return new ListLoader(type, context);
    case RdbType.Set:
      return new SetLoader(context);
    case RdbType.Zset:
    case RdbType.Zset2:
      return new ZsetLoader(type, context);
    case RdbType.Hash:
      return new HashLoader(context);
    case RdbType.HashMetadata:
    case RdbType.HashMetadataPreGa:
    case RdbType.SetMetadata:
      return new TimedHashLoader(type, context);
    case RdbType.StreamListpacks:
    case RdbType.StreamListpacks2:
    case RdbType.StreamListpacks3:
    case RdbType.StreamListpacks4:
    case RdbType.StreamListpacks5:
      return new StreamLoader(type, context);
    case RdbType.HashTemplate:
    case RdbType.HashTemplateRef:
    case RdbType.HashTemplateListpack:
    case RdbType.HashTemplateListpackRef:
      return new TemplateHashLoader(type, context);
    case RdbType.Array:
      return new (onDemand(ArrayLoader))(context);
    case RdbType.Module2:
      return new ModuleLoader(context);
    case RdbType.ModulePreGa:
      throw input.fault('Pre-release module format not supported');
    default:
      throw input.fault(`Unknown RDB encoding type ${type}`);
  }
}

/** Reads the type of a DUMP payload, which metadata of its key may precede. @throws RdbFault */
export function readPayloadType(input: RdbInput, context: LoadContext): number {
  let type = input.byte();
  if (type === RdbOpcode.KeyMeta && !context.isValkey) {
    const what = readLateOpcode(type, input, context);
    context.onWarning?.(`skipped ${what}`);
    type = input.byte();
  }
  if (isValueType(type, context)) return type;
  const missing = missingTypeText(type, context);
  throw missing ? input.unsupported(missing) : input.fault(`Unknown RDB encoding type ${type}`);
}

/**
 * Reads a type byte and its value from an input that is completely in memory.
 * @throws RdbFault, after freeing the partial value
 */
export function readValue(input: RdbInput, context: LoadContext, value: DetachedValue): void {
  value.setNothing();
  const type = readPayloadType(input, context);
  if (isBlob(type)) {
    readBlob(type, input, context, value);
    return;
  }
  const loader = loaderOf(type, input, context);
  try {
    loader.read(input);
  } catch (error) {
    loader.drop();
    throw error;
  }
  loader.finish(value);
}
