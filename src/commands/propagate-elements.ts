/**
 * Propagates a command that older servers lack as plain commands that add its resulting elements.
 */
import type { Call } from '../server/api/call.js';

/** Even, so that pairs stay together. */
const WORDS_PER_COMMAND = 1024;

/**
 * Propagates `name key words…`, split into as many commands as needed.
 * @param i the key's argument index
 */
export function propagateElements(
  call: Call,
  name: string,
  i: number,
  words: readonly (string | Uint8Array)[],
): void {
  for (let at = 0; at < words.length; at += WORDS_PER_COMMAND) {
    call.propagateAs(name, call.args.view(i), ...words.slice(at, at + WORDS_PER_COMMAND));
  }
}

/** Must follow a new value of argument `i` that was propagated after a DEL, which unblesses a key. */
export function propagateBlessing(call: Call, i: number): void {
  if (call.db.content.blessed?.has(call.readNoStats(i)))
    call.propagateAs('BLESS', 'SET', call.args.view(i), 'NO-EVICT');
}
