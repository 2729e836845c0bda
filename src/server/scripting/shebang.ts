/**
 * Parses the shebang line of a script or a function library.
 *
 *     #!lua flags=no-writes,allow-stale          a script: the line and its flags are optional
 *     #!lua name=mylib                           a function library
 *
 * A script without a shebang runs as before Redis 7: each command that it calls is checked
 * separately.
 */

import { isScriptFlag } from '../../lua/host/engine.js';
import { ReplyError } from '../../resp/reply-error.js';
import { lookalikeAdvice } from '../../text/lookalikes.js';
import { splitArgs } from '../../text/quote.js';
import { ScriptFlag, scriptFlagBits } from './script-flags.js';

const MARK = '#!';
const KEY_LOCKING = 'allow-key-locking';
const SCRIPT_NAME = 'script_name=';
const FLAGS = 'flags=';
const NAME = 'name=';
const DEFAULT_ENGINE = 'lua';

export interface ScriptHeader {
  /** The engine's name as written. */
  readonly engine: string;
  /** Bits of ScriptFlag. */
  readonly flags: number;
  /** The source without the shebang. Its newline is kept, to preserve line numbers. */
  readonly body: string;
}

export interface LibraryHeader {
  readonly engine: string;
  readonly name: string;
  readonly body: string;
}

/** Splits the first line into arguments; `words` is undefined if it is unterminated or invalid. */
function splitHeader(source: string): { end: number; words: readonly string[] | undefined } {
  const end = source.indexOf('\n');
  if (end < 0) return { end, words: undefined };
  const words = splitArgs(source.slice(0, end));
  if (words === undefined || words.length === 0) return { end, words: undefined };
  return { end, words: words.map((word) => Buffer.from(word).toString('latin1')) };
}

/** An error about the shebang, with a hint if an invisible or lookalike character is the cause. */
function refused(message: string, source: string): ReplyError {
  const [line = ''] = source.split('\n', 1);
  const isMeant = line.includes(MARK);
  const advice = isMeant ? lookalikeAdvice(Buffer.from(line, 'latin1').toString()) : undefined;
  return new ReplyError(`ERR ${message}${advice === undefined ? '' : `. ${advice}`}`);
}

/**
 * @param isUpstash whether Upstash's additions are accepted. Otherwise they are refused, as by Redis.
 * @throws ReplyError if there is a shebang and it is invalid
 */
export function parseScriptHeader(
  source: string,
  hasEngine: (name: string) => boolean,
  isUpstash: boolean,
): ScriptHeader {
  if (!source.startsWith(MARK)) {
    return { engine: DEFAULT_ENGINE, flags: ScriptFlag.Undeclared, body: source };
  }
  const { end, words } = splitHeader(source);
  if (end < 0) throw new ReplyError('ERR Invalid script shebang');
  if (words === undefined) throw new ReplyError('ERR Invalid engine in script shebang');
  const [first, ...options] = words as [string, ...string[]];
  const engine = first.slice(MARK.length);
  if (!hasEngine(engine)) {
    throw refused(`Unexpected engine in script shebang: ${first}`, source);
  }
  let flags = 0;
  for (const option of options) {
    if (isUpstash && option.startsWith(SCRIPT_NAME)) {
      flags |= ScriptFlag.Upstash;
      continue;
    }
    if (!option.startsWith(FLAGS)) {
      throw new ReplyError(`ERR Unknown lua shebang option: ${option}`);
    }
    flags |= parseFlags(option.slice(FLAGS.length), isUpstash);
  }
  return { engine, flags, body: source.slice(end) };
}

function parseFlags(list: string, isUpstash: boolean): number {
  if (list === '') return 0;
  const all = list.split(',');
  const names = isUpstash ? all.filter((name) => name !== KEY_LOCKING) : all;
  for (const name of names) {
    if (!isScriptFlag(name)) {
      throw new ReplyError(`ERR Unexpected flag in script shebang: ${name}`);
    }
  }
  return scriptFlagBits(names) | (names.length < all.length ? ScriptFlag.Upstash : 0);
}

/** @throws ReplyError if the shebang is missing or invalid */
export function parseLibraryHeader(source: string): LibraryHeader {
  if (!source.startsWith(MARK)) throw refused('Missing library metadata', source);
  const { end, words } = splitHeader(source);
  if (words === undefined) throw new ReplyError('ERR Invalid library metadata');
  const [first, ...options] = words as [string, ...string[]];
  let name: string | undefined;
  for (const option of options) {
    if (!option.toLowerCase().startsWith(NAME)) {
      throw new ReplyError(`ERR Invalid metadata value given: ${option}`);
    }
    if (name !== undefined) {
      throw new ReplyError('ERR Invalid metadata value, name argument was given multiple times');
    }
    name = option.slice(NAME.length);
  }
  if (name === undefined) throw refused('Library name was not given', source);
  return { engine: first.slice(MARK.length), name, body: source.slice(end) };
}
