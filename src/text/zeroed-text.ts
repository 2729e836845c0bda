/**
 * Finds the zeros that a lost sector or an unwritten block leaves in a text file. A parser would take them
 * for a blank line or a part of a comment, and so miss the lines that they have replaced.
 */

/** A password may contain a few zero bytes, and a C program may end a file with one. */
const ZEROS = /\0{16}|\0\0$/;

/** @returns a description of the first damaged place, if there is one */
export function zeroedPlace(text: string): string | undefined {
  const at = text.search(ZEROS);
  if (at < 0) return undefined;
  return `line ${text.slice(0, at).split('\n').length}: zero bytes have replaced some of the text`;
}

export const ZEROED_ADVICE =
  'Restore the file from a backup, or replace the zero bytes with the missing lines.';
