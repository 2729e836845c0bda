/**
 * The check tools print raw bytes from files next to file names. Their strings are latin1, one
 * character per byte, so that both are output unchanged.
 */

/** Converts a Unicode string to its UTF-8 bytes, as a latin1 string. */
export function latin1Of(text: string): string {
  return Buffer.from(text).toString('latin1');
}

export function utf8Of(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString();
}
