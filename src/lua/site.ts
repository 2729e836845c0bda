/**
 * Debug information. A site is a point in a script that can fail or make a call (a call site),
 * together with what error messages say about it.
 *
 * The slow paths of operators receive their site as an argument, and a call stores its site in the
 * interpreter. Those of outer calls are recovered from V8's stack trace (stack.ts), whose line
 * numbers in the generated code map to sites.
 */
import { untilNul } from '../text/c-string.js';

/** The debug information of a compiled chunk. */
export class Chunk {
  /** The site of each line of generated code. */
  readonly sites: (Site | undefined)[] = [];

  constructor(
    /** The script name (sourceURL) of the generated code in V8's stack traces. */
    readonly scriptName: string,
    /** The name in error messages: "user_script", '[string "return 1"]'. */
    readonly name: string,
    /** The raw chunk name: "@user_script". */
    readonly source: string,
  ) {}
}

/** A source position, as reported to the client for an uncaught error. */
export interface Place {
  readonly source: string;
  readonly line: number;
}

/** How a call site refers to its function, for error messages (PUC Lua's namewhat). */
export type NameKind = '' | 'global' | 'local' | 'upvalue' | 'field' | 'method';

export class Site implements Place {
  constructor(
    readonly chunk: Chunk,
    readonly line: number,
    /** Names of the operands, or of the value called or indexed: "local 'x'"; '' if unnamed. */
    readonly left: string,
    readonly right: string,
    /** For a call: the kind and name of the callee. */
    readonly kind: NameKind,
    readonly callName: string,
    /** Whether this is a tail call, where PUC Lua has already dropped the caller's frame. */
    readonly isTail: boolean,
  ) {}

  /** The position reported to the client for an uncaught error here. */
  get place(): Place | undefined {
    return this;
  }

  get source(): string {
    return this.chunk.source;
  }

  /** The prefix of error messages, "user_script:1: "; '' inside a library function. */
  get position(): string {
    return this.line === 0 ? '' : `${this.chunk.name}:${this.line}: `;
  }
}

/** Marks a line that calls a part of the same Lua function: see generate/block-parts.ts. */
export const PART_CALL = new Site(new Chunk('', '', ''), 0, '', '', '', '', false);

/** luaO_chunkid: the name for '=name' and '@name', otherwise '[string "the first line"]'. */
export function chunkTitle(name: string): string {
  const MAX = 60;
  if (name[0] === '=') return untilNul(name.slice(1)).slice(0, MAX - 1);
  if (name[0] === '@') {
    const file = untilNul(name.slice(1));
    const capacity = MAX - 8;
    return file.length > capacity ? `...${file.slice(file.length - capacity)}` : file;
  }
  const source = untilNul(name);
  const firstLine = /^[^\n\r]*/.exec(source)?.[0] ?? '';
  const capacity = MAX - 17;
  const shown = firstLine.slice(0, capacity);
  return shown.length < source.length ? `[string "${shown}..."]` : `[string "${shown}"]`;
}
