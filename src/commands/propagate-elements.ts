/** A command that older servers lack is propagated as what it has added to a collection. */
import type { Call } from '../server/api/call.js';

/** Even, so that pairs stay together. */
const WORDS_PER_COMMAND = 1024;

/** Propagates `name key words…` in as many commands as it takes. @param i the key's argument */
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
