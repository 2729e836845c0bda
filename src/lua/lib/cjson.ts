/**
 * The `cjson` library of Redis scripts: converts between JSON and Lua values (lua-cjson 2.1.0).
 *
 *     {"a":[1,null]}   <->   {a = {1, cjson.null}}
 *
 * JSON null is a distinct Lua value, because nil would remove its key from a table. An empty table
 * is encoded as `{}`, unless its metatable marks it as an array (Redis 8). Each `cjson` table has its own options
 * (JsonOptions), and `cjson.new()` returns another one. As in Redis, changed options persist after
 * the script ends.
 *
 * This file holds the Lua-facing functions and the option setters. The encoder (cjson-encoder.ts)
 * and decoder (cjson-decoder.ts) are resumable loops over an explicit stack.
 */
import { untilNul } from '../../text/c-string.js';
import type { LuaRuntime } from '../runtime.js';
import { LuaTable, type LuaValue, type PlainBody, type Results, Userdata } from '../value.js';
import { checkInt, checkString } from './arguments.js';
import { ByteSink } from './byte-sink.js';
import { JsonDecoder } from './cjson-decoder.js';
import { JsonEncoder } from './cjson-encoder.js';
import { InvalidNumbers, JsonOptions } from './cjson-options.js';
import { inSteps } from './in-steps.js';

const INT_MAX = 2 ** 31 - 1;
const MAX_PRECISION = 14;

const SWITCH = ['off', 'on'];
const INVALID_NUMBERS = ['off', 'on', 'null'];

/** State shared by all cjson tables of one interpreter. `nothing` is cjson.null. */
interface Shared {
  readonly nothing: Userdata;
  readonly sink: ByteSink;
  readonly knowsArrayMark: boolean;
}

/** @param knowsArrayMark whether the library has `decode_array_with_array_mt` */
export function cjsonLibrary(lua: LuaRuntime, knowsArrayMark = false): LuaTable {
  return newTable(lua, {
    nothing: new Userdata('userdata', undefined, true),
    sink: new ByteSink(lua),
    knowsArrayMark,
  });
}

function newTable(lua: LuaRuntime, shared: Shared): LuaTable {
  const options = new JsonOptions(shared.knowsArrayMark);
  const table = new LuaTable();
  addConversions(lua, shared, options, table);
  addOptions(lua, options, table);
  const add = (name: string, body: PlainBody) => table.set(name, lua.plain(name, body));
  add('new', () => newTable(lua, shared));
  table.set('null', shared.nothing);
  table.set('_NAME', 'cjson');
  table.set('_VERSION', '2.1.0');
  return table;
}

function addConversions(lua: LuaRuntime, shared: Shared, options: JsonOptions, to: LuaTable): void {
  const encoder = new JsonEncoder(lua, options, shared.sink, shared.nothing);
  const decoder = new JsonDecoder(lua, options, shared.sink, shared.nothing);
  const encode = lua.stepped('encode', (...args: LuaValue[]) => {
    if (args.length !== 1) throw lua.argError(1, 'expected 1 argument');
    encoder.begin(args[0]);
    return inSteps(lua, encoder);
  });
  const decode = lua.stepped('decode', (...args: LuaValue[]) => {
    if (args.length !== 1) throw lua.argError(1, 'expected 1 argument');
    decoder.begin(checkString(lua, args[0], 1, 1));
    return inSteps(lua, decoder);
  });
  to.set('encode', encode);
  to.set('decode', decode);
}

function addOptions(lua: LuaRuntime, options: JsonOptions, to: LuaTable): void {
  const add = (name: string, most: number, body: (args: LuaValue[]) => Results) => {
    const checked = (...args: LuaValue[]) => {
      lua.needsGenerators();
      if (args.length > most) throw lua.argError(most + 1, 'found too many arguments');
      return body(args);
    };
    to.set(name, lua.plain(name, checked));
  };
  const integer = (value: LuaValue, n: number, now: number, min: number, max: number) =>
    integerOption(lua, value, n, now, min, max);
  add('encode_sparse_array', 3, ([convert, ratio, safe]) => {
    options.sparseConvert = choice(lua, convert, 1, Number(options.sparseConvert), SWITCH) === 1;
    options.sparseRatio = integer(ratio, 2, options.sparseRatio, 0, INT_MAX);
    options.sparseSafe = integer(safe, 3, options.sparseSafe, 0, INT_MAX);
    return [options.sparseConvert, options.sparseRatio, options.sparseSafe];
  });
  add('encode_max_depth', 1, ([depth]) => {
    return (options.encodeMaxDepth = integer(depth, 1, options.encodeMaxDepth, 1, INT_MAX));
  });
  add('decode_max_depth', 1, ([depth]) => {
    return (options.decodeMaxDepth = integer(depth, 1, options.decodeMaxDepth, 1, INT_MAX));
  });
  add('encode_number_precision', 1, ([digits]) => {
    return (options.precision = integer(digits, 1, options.precision, 1, MAX_PRECISION));
  });
  // The option is stored but has no effect: there is no per-instance buffer to keep.
  add('encode_keep_buffer', 1, ([keep]) => {
    options.keepBuffer = choice(lua, keep, 1, Number(options.keepBuffer), SWITCH) === 1;
    return options.keepBuffer;
  });
  add('encode_invalid_numbers', 1, ([how]) => {
    const now = choice(lua, how, 1, options.encodeInvalidNumbers, INVALID_NUMBERS);
    options.encodeInvalidNumbers = now;
    return now === InvalidNumbers.Null ? 'null' : now === InvalidNumbers.Allow;
  });
  add('decode_invalid_numbers', 1, ([allow]) => {
    options.decodeInvalidNumbers =
      choice(lua, allow, 1, Number(options.decodeInvalidNumbers), SWITCH) === 1;
    return options.decodeInvalidNumbers;
  });
  if (!options.knowsArrayMark) return;
  add('decode_array_with_array_mt', 1, ([marks]) => {
    options.decodeArrayWithMark =
      choice(lua, marks, 1, Number(options.decodeArrayWithMark), SWITCH) === 1;
    return options.decodeArrayWithMark;
  });
}

/** The index in `words` of an enum option. Booleans mean off and on; nil keeps `now`. */
function choice(
  lua: LuaRuntime,
  value: LuaValue,
  n: number,
  now: number,
  words: readonly string[],
): number {
  if (value === undefined) return now;
  if (typeof value === 'boolean') return Number(value);
  const word = untilNul(checkString(lua, value, n, n));
  const index = words.indexOf(word);
  if (index < 0) throw lua.argError(n, `invalid option '${word}'`);
  return index;
}

function integerOption(
  lua: LuaRuntime,
  value: LuaValue,
  n: number,
  now: number,
  min: number,
  max: number,
): number {
  if (value === undefined) return now;
  const integer = checkInt(lua, value, n, n);
  if (integer >= min && integer <= max) return integer;
  // lua-cjson always reports argument 1, whichever one is wrong.
  throw lua.argError(1, `expected integer between ${min} and ${max}`);
}
