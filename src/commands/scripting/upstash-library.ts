/**
 * Loads a library that may give its functions Upstash's flag `allow-key-locking`. The flag has no
 * effect here. It is removed from the source, because the source goes to replicas and RDB files,
 * and Redis would refuse to load it.
 */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';

/** The flag as an element of a table constructor, with the separator after it. */
const FLAG = /(['"])allow-key-locking\1(?:[ \t]*[,;]|(?=\s*(?:\}|--)))/gi;
/** An assigned table without nested tables, calls or fields. */
const LIST = /=\s*\{[^{}(=]*\}/g;

/** @returns the library's name @throws ReplyError */
export function loadUpstashLibrary(call: Call, source: string, replaces: boolean): string {
  const { functions } = call.server.scripting;
  try {
    return functions.load(source, replaces, true);
  } catch (error) {
    if (!(error instanceof ReplyError && error.text.includes('unknown flag given'))) throw error;
  }
  const portable = source.replace(LIST, (table) => table.replace(FLAG, ''));
  const name = functions.load(portable, replaces, true);
  call.propagateAs(
    'FUNCTION',
    'LOAD',
    ...(replaces ? ['REPLACE'] : []),
    Buffer.from(portable, 'latin1'),
  );
  return name;
}
