/** Strings as C sees them. */
import { ownString } from './own-string.js';

/**
 * Truncates a string at its first NUL byte. Redis formats arguments as C strings in errors, lists
 * and log lines, so it omits everything after a NUL.
 */
export function untilNul(text: string): string {
  const nul = text.indexOf('\0');
  return nul < 0 ? text : ownString(text.slice(0, nul));
}
