/**
 * ASCII-only case conversion, like C's tolower and toupper in the C locale. JavaScript's own
 * methods would corrupt UTF-8 sequences in a latin1 string, which holds one byte per character.
 */

export function lowerAscii(text: string): string {
  return text.replace(/[A-Z]+/g, (capitals) => capitals.toLowerCase());
}

export function upperAscii(text: string): string {
  return text.replace(/[a-z]+/g, (smalls) => smalls.toUpperCase());
}
