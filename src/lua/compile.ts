/**
 * The compiler's entry point, from Lua source to a function: parses, infers which variables are
 * numbers, generates JavaScript and compiles that with `new Function`.
 */

import { NO_CODE_GENERATION } from '../platform/code-generation.js';
import type { Attempt } from './attempt.js';
import { BAIL, NO_VALUES, TailCall } from './call.js';
import { enterFrame, leaveByTail } from './frames.js';
import type { ChunkOptions } from './generate/expressions.js';
import { findNumbers } from './generate/numbers.js';
import { Output } from './generate/output.js';
import { writeChunk } from './generate/statements.js';
import {
  argTable,
  forNumber,
  makeDirect,
  makeFunction,
  makePermanent,
  makeRecord,
  newTable,
  positionBehind,
  Record,
  setItem,
  setItems,
  sizedTable,
} from './generate/support.js';
import type { Interpreter } from './interpreter.js';
import * as meta from './metamethods.js';
import * as operators from './operators.js';
import { FieldCache } from './operators.js';
import { PAUSE } from './runtime.js';
import { type Chunk, chunkTitle, type Site } from './site.js';
import { parse } from './syntax/parser.js';
import { type EnvCell, LuaError, LuaFunction, LuaTable } from './value.js';

/** Measured memory of a chunk: a fixed part, and bytes per character of its JavaScript. */
const CHUNK_BYTES = 2000;
const CODE_FACTOR = 3;

/** A compiled chunk. Its main function can be instantiated any number of times. */
export interface Compiled {
  /** Keeps the chunk alive: the interpreter, which needs it for errors, holds it only weakly. */
  readonly chunk: Chunk;
  readonly make: (helpers: object, own: ChunkParts) => LuaFunction;
  readonly name: string;
  /** See frames.ts. */
  readonly isFramed: boolean;
  readonly caches: FieldCache[];
  readonly records: Record[];
  readonly sites: Site[];
  /** Approximate size on V8's heap. */
  readonly bytes: number;
}

/**
 * @param newChunk registers a chunk, given its title in error messages and its raw name
 * @throws LuaError with the parser's message
 */
export function compile(
  newChunk: (title: string, source: string) => Chunk,
  source: string,
  name: string,
  options: ChunkOptions,
): Compiled {
  const chunk = newChunk(chunkTitle(name), name);
  try {
    const { main } = parse(source, chunk.name);
    findNumbers(main);
    const out = new Output(chunk);
    // The first line is for the declarations.
    out.reserve();
    writeChunk(out, main, options);
    const { code } = out;
    const text = `${declarations(out, code)}${code}\n//# sourceURL=${chunk.scriptName}`;
    return {
      name,
      isFramed: options.isFramed,
      chunk,
      make: new Function('$h', '$k', text) as Compiled['make'],
      caches: out.fieldNames.map((field) => new FieldCache(field)),
      records: out.records.map((keys) => new Record(keys)),
      sites: out.sites,
      bytes: CHUNK_BYTES + CODE_FACTOR * code.length,
    };
  } catch (error) {
    throw asLuaError(error, chunk);
  }
}

/** Whether Node.js allows `compile`. */
export function canCompile(): boolean {
  try {
    return new Function('return true')();
  } catch {
    return false;
  }
}

/**
 * Instantiates the main function of a chunk.
 * @param attempt runs direct code
 * @param tracer receives the debugger hooks of traced code
 * @throws LuaError if V8 cannot compile the code
 */
export function makeMain(
  rt: Interpreter,
  compiled: Compiled,
  env: LuaTable,
  attempt: Attempt,
  tracer?: object,
): LuaFunction {
  const { caches, chunk, make, records, sites } = compiled;
  try {
    return make(HELPERS, {
      $rt: rt,
      $A: attempt,
      $D: tracer,
      $next: rt.iterators.next,
      $ipairs: rt.iterators.ipairs,
      $E: { env, chunk },
      $S: sites,
      $caches: caches,
      $records: records,
    });
  } catch (error) {
    throw asLuaError(error, chunk);
  }
}

/** Turns V8's refusal to compile the code into a Lua error. Other errors are unchanged. */
function asLuaError(error: unknown, { name }: Chunk): unknown {
  if (error instanceof EvalError) return new LuaError(NO_CODE_GENERATION);
  const isRefusal = error instanceof RangeError || error instanceof SyntaxError;
  return isRefusal ? new LuaError(`${name}:1: function or expression too complex`) : error;
}

/** The runtime helpers, under the names by which generated code refers to them. */
const HELPERS = {
  $F: LuaFunction,
  $T: LuaTable,
  $B: BAIL,
  $N: NO_VALUES,
  $P: PAUSE,
  $TailCall: TailCall,
  $fn: makeFunction,
  $direct: makeDirect,
  $makePermanent: makePermanent,
  $enter: enterFrame,
  $isOfLua: operators.isOfLua,
  $leaveByTail: leaveByTail,
  $newTable: newTable,
  $sizedTable: sizedTable,
  $record: makeRecord,
  $setItem: setItem,
  $setItems: setItems,
  $argTable: argTable,
  $forNumber: forNumber,
  $positionBehind: positionBehind,
  $field: operators.field,
  $index: operators.index,
  $indexMeta: meta.indexMeta,
  $setField: operators.setField,
  $setIndex: operators.setIndex,
  $setMeta: meta.setMeta,
  $arith: operators.arith,
  $arithMeta: meta.arithMeta,
  $mod: operators.mod,
  $pow: operators.pow,
  $negate: operators.negate,
  $negateMeta: meta.negateMeta,
  $length: operators.lengthOf,
  $lengthMeta: meta.lengthMeta,
  $concat: operators.concat,
  $concatMeta: meta.concatMeta,
  $less: operators.less,
  $lessMeta: meta.lessMeta,
  $lessEqual: operators.lessEqual,
  $lessEqualMeta: meta.lessEqualMeta,
  $takesEq: operators.takesEq,
  $equalMeta: meta.equalMeta,
};

const NAME = /\$[A-Za-z]+/g;

/** The per-chunk values that are passed to generated code. */
interface ChunkParts {
  readonly $rt: Interpreter;
  readonly $A: Attempt;
  readonly $D: object | undefined;
  readonly $next: LuaFunction | undefined;
  readonly $ipairs: LuaFunction | undefined;
  readonly $E: EnvCell;
  readonly $S: Site[];
  readonly $caches: FieldCache[];
  readonly $records: Record[];
}

/** The line of generated code that declares the used helpers, inline caches and records. */
function declarations(out: Output, code: string): string {
  const helpers = [...new Set(code.match(NAME))].filter((name) => name in HELPERS);
  let line = `const { ${helpers} } = $h, { $rt, $A, $D, $next, $ipairs, $E, $S } = $k`;
  out.fieldNames.forEach((_, i) => {
    line += `, $C${i} = $k.$caches[${i}]`;
  });
  out.records.forEach((_, i) => {
    line += `, $R${i} = $k.$records[${i}]`;
  });
  return `${line};`;
}
