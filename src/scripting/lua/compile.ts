/**
 * The compiler's entry point, from Lua source to a function: parses, infers which variables are
 * numbers, generates JavaScript and compiles that with `new Function`.
 */

import { NO_CODE_GENERATION } from '../../platform/code-generation.js';
import { BAIL, NO_VALUES, Segment, TailCall } from './call.js';
import { enterFrame, leaveByTail } from './frames.js';
import type { ChunkOptions } from './generate/expressions.js';
import { findNumbers } from './generate/numbers.js';
import { Output } from './generate/output.js';
import { findPlainForm } from './generate/plain-forms.js';
import { writeChunk } from './generate/statements.js';
import {
  argTable,
  forNumber,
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
import type { Templates } from './templates.js';
import { type EnvCell, LuaError, LuaFunction, LuaTable, type SteppedBody } from './value.js';

/** The first byte of a bytecode chunk. It is rejected with the error of PUC Lua's parser. */
const SIGNATURE = '\x1b';

/** Measured memory of a chunk: a fixed part, and bytes per character of its JavaScript. */
const CHUNK_BYTES = 2000;
const CODE_FACTOR = 3;

export interface Code {
  /** Keeps the chunk alive: the interpreter, which needs it for errors, holds it only weakly. */
  readonly chunk: Chunk;
  readonly make: (helpers: object, own: ChunkParts) => LuaFunction;
}

/** A compiled chunk. Its main function can be instantiated any number of times. */
export interface Compiled extends Code {
  readonly name: string;
  /** See frames.ts. */
  readonly isFramed: boolean;
  /** For a template: compiles the whole chunk. */
  readonly whole: (() => Compiled) | undefined;
  readonly literals: (string | number)[];
  readonly caches: FieldCache[];
  readonly records: Record[];
  readonly sites: Site[];
  /** Approximate size on V8's heap. That of a template allows for its generator. */
  readonly bytes: number;
}

/**
 * @param newChunk registers a chunk, given its title in error messages and its raw name
 * @param templates given if the chunk may become a template
 * @throws LuaError with the parser's message
 */
export function compile(
  newChunk: (title: string, source: string) => Chunk,
  source: string,
  name: string,
  options: ChunkOptions,
  templates?: Templates<Code>,
): Compiled {
  const chunk = newChunk(chunkTitle(name), name);
  if (source[0] === SIGNATURE) {
    throw new LuaError(`${chunk.name}:1: unexpected symbol near 'char(27)'`);
  }
  try {
    const main = parse(source, chunk.name);
    findNumbers(main);
    const isTemplate =
      templates !== undefined && findPlainForm(main, options.isReply) !== undefined;
    const out = new Output(chunk, isTemplate);
    // The first line is for the declarations.
    out.reserve();
    writeChunk(out, main, options);
    const { code } = out;
    const build = () => codeOf(chunk, declarations(out, code) + code);
    const built = isTemplate ? templates.share(code, out.sites, build) : build();
    return {
      name,
      isFramed: options.isFramed,
      chunk: built.chunk,
      make: built.make,
      // A closure would keep this scope alive, and the generated text with it.
      whole: isTemplate ? compile.bind(undefined, newChunk, source, name, options) : undefined,
      literals: out.literals,
      caches: out.fieldNames.map((field) => new FieldCache(field)),
      records: out.records.map((keys) => new Record(keys)),
      sites: out.sites,
      bytes:
        CHUNK_BYTES +
        (isTemplate ? 2 : 1) * CODE_FACTOR * (code.length + out.literals.join('').length),
    };
  } catch (error) {
    throw asLuaError(error, chunk);
  }
}

function codeOf(chunk: Chunk, text: string): Code {
  const make = new Function('$h', '$k', `${text}\n//# sourceURL=${chunk.scriptName}`);
  return { chunk, make: make as Code['make'] };
}

/**
 * Instantiates the main function of a chunk.
 * @param tracer receives the debugger hooks of traced code
 * @throws LuaError if V8 cannot compile the code
 */
export function makeMain(
  rt: Interpreter,
  compiled: Compiled,
  env: LuaTable,
  tracer?: object,
): LuaFunction {
  const { caches, chunk, literals, make, records, sites, whole } = compiled;
  let main: LuaFunction | undefined;
  try {
    return make(HELPERS, {
      $rt: rt,
      $D: tracer,
      $next: rt.iterators.next,
      $ipairs: rt.iterators.ipairs,
      $E: { env, chunk },
      $S: sites,
      $L: literals,
      $body:
        whole &&
        ((...args) => ((main ??= makeMain(rt, whole(), env)).body as SteppedBody)(...args)),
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
  $Segment: Segment,
  $TailCall: TailCall,
  $fn: makeFunction,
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
  readonly $D: object | undefined;
  readonly $next: LuaFunction | undefined;
  readonly $ipairs: LuaFunction | undefined;
  readonly $E: EnvCell;
  readonly $S: Site[];
  readonly $L: (string | number)[];
  readonly $body: SteppedBody | undefined;
  readonly $caches: FieldCache[];
  readonly $records: Record[];
}

/** The line of generated code that declares the used helpers, inline caches and records. */
function declarations(out: Output, code: string): string {
  const helpers = [...new Set(code.match(NAME))].filter((name) => name in HELPERS);
  let line = `const { ${helpers} } = $h, { $rt, $D, $next, $ipairs, $E, $S, $L } = $k`;
  out.fieldNames.forEach((_, i) => {
    line += `, $C${i} = $k.$caches[${i}]`;
  });
  out.records.forEach((_, i) => {
    line += `, $R${i} = $k.$records[${i}]`;
  });
  return `${line};`;
}
