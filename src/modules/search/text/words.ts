/** From a text to its words. */

export const STOP_WORDS: ReadonlySet<string> = new Set(
  'a is the an and are as at be but by for if in into it no not of on or such that their then there these they this to was will with'.split(
    ' ',
  ),
);

const NOT_ASCII = /[^\0-\x7f]/;
const NOT_PLAIN = /[^a-z0-9_]/;
const BACKSLASH = 92;
const SEPARATES = Uint8Array.from({ length: 256 }, (_, c) =>
  Number(/[\t -/:-@[\]^`{-~]/.test(String.fromCharCode(c))),
);

/** From one character per byte to a usual string. */
export function decoded(bytes: string): string {
  return NOT_ASCII.test(bytes) ? Buffer.from(bytes, 'latin1').toString() : bytes;
}

export function encoded(text: string): string {
  return NOT_ASCII.test(text) ? Buffer.from(text).toString('latin1') : text;
}

/** In small letters. Bytes that are not UTF-8 stay. */
export function folded(bytes: string): string {
  const text = decoded(bytes);
  return text.includes('\ufffd') ? bytes : encoded(text.toLowerCase());
}

export function unescaped(text: string): string {
  return text.replace(/\\(.)/gs, '$1');
}

/** Not `trim`: that takes the byte 0xa0 for a blank. */
export function trimmed(text: string): string {
  let start = 0;
  let end = text.length;
  while (start < end && text[start] <= ' ') start++;
  while (end > start && text[end - 1] <= ' ') end--;
  return text.slice(start, end);
}

export interface Word {
  readonly word: string;
  readonly start: number;
  readonly end: number;
}

export function* wordsOf(text: string): Generator<Word> {
  for (let end = 0; end < text.length; end++) {
    const start = end;
    while (end < text.length && SEPARATES[text.charCodeAt(end)] === 0)
      end += text.charCodeAt(end) === BACKSLASH ? 2 : 1;
    let word = text.slice(start, end);
    if (NOT_PLAIN.test(word)) word = folded(unescaped(word).replace(/[^ -~\x80-\xff]/g, ''));
    if (word !== '') yield { word, start, end };
  }
}

/** Levenshtein's distances from `word` to each beginning of `other`, the empty one first. */
export function editDistances(word: string, other: string): number[] {
  const row = [0];
  for (let j = 1; j <= other.length; j++) row.push(j);
  for (let i = 0; i < word.length; i++) {
    let diagonal = row[0]++;
    for (let j = 1; j < row.length; j++) {
      const replaced = diagonal + (word[i] === other[j - 1] ? 0 : 1);
      diagonal = row[j];
      row[j] = Math.min(replaced, diagonal + 1, row[j - 1] + 1);
    }
  }
  return row;
}

/** A test for words that are at most so many edits away. */
export function nearTo(word: string, edits: number): (other: string) => boolean {
  const letters = decoded(word);
  return (bytes) => {
    const other = decoded(bytes);
    return (
      Math.abs(other.length - letters.length) <= edits &&
      editDistances(letters, other).at(-1)! <= edits
    );
  };
}
