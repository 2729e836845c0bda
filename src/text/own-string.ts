/**
 * Keeps long-lived strings from retaining the input that they were cut from.
 *
 * In V8, a result of `slice`, `split`, `trim` or a regular expression points into the original
 * string, and a concatenation points to its operands. A name of 20 bytes can so keep a request of
 * megabytes alive, which nothing counts. Strings decoded from a Buffer are always copies.
 */

/** V8 copies shorter slices and concatenations. */
const SHARED_FROM_LENGTH = 13;
const ANYTHING = /^/;

/** An equal string that refers to no other. Use it for what outlives its input. */
export function ownString(text: string): string {
  // Unlike `+`, `join` copies the characters.
  return text.length < SHARED_FROM_LENGTH ? text : [text[0], text.slice(1)].join('');
}

/** Releases the subject of the last successful match, which V8 keeps for `RegExp.input`. */
export function forgetLastMatch(): void {
  ANYTHING.test('');
}
