/** The tokenizer, case folding, and edit distances for fuzzy matching. */
import { chineseWords } from './chinese.js';

export const STOP_WORDS: ReadonlySet<string> = new Set(
  'a is the an and are as at be but by for if in into it no not of on or such that their then there these they this to was will with'.split(
    ' ',
  ),
);

const NOT_ASCII = /[^\0-\x7f]/;
const NOT_PLAIN = /[^a-z0-9_]/;
/** Lower-case characters that share their capital with another, such as the final sigma. */
const VARIANTS = /[ςµſϐϑϕϖϰϱϵẛ]/g;
/** σ in UTF-8. */
const SIGMA = '\xcf\x83';
const BACKSLASH = 92;
export const SEPARATES = Uint8Array.from({ length: 256 }, (_, c) =>
  Number(/[\t -/:-@[\]^`{-~]/.test(String.fromCharCode(c))),
);

/** Decodes a latin1 string of UTF-8 bytes. */
export function decoded(bytes: string): string {
  return NOT_ASCII.test(bytes) ? Buffer.from(bytes, 'latin1').toString() : bytes;
}

export function encoded(text: string): string {
  return NOT_ASCII.test(text) ? Buffer.from(text).toString('latin1') : text;
}

function converted(bytes: string, convert: (text: string) => string): string {
  if (!NOT_ASCII.test(bytes)) return bytes.toLowerCase();
  const text = decoded(bytes);
  return text.includes('\ufffd') ? bytes : encoded(convert(text));
}

/** Converts to lower case, for values that a client sees. Invalid UTF-8 is left unchanged. */
export function lowerCased(bytes: string): string {
  return converted(bytes, (text) => text.toLowerCase());
}

export function upperCased(bytes: string): string {
  const convert = (text: string) => text.toUpperCase();
  return NOT_ASCII.test(bytes) ? converted(bytes, convert) : convert(bytes);
}

/** The sort key of a SORTABLE field: in lower case, and with `ss` for ß, as in RediSearch. */
export function sortForm(bytes: string): string {
  return converted(bytes, (text) => text.toLowerCase().replaceAll('ß', 'ss'));
}

/**
 * Case folding of decoded text. Unlike `toLowerCase`, it gives a character the same form wherever
 * it is in a word, so the prefix of a word folds to a prefix of the folded word.
 */
export function foldedText(text: string): string {
  return text.toLowerCase().replace(VARIANTS, (variant) => variant.toUpperCase().toLowerCase());
}

/** Case folding, for values that are compared. Invalid UTF-8 is left unchanged. */
export function folded(bytes: string): string {
  return converted(bytes, foldedText);
}

/** Restores the final sigma of a folded term, for replies. */
export function spelled(term: string): string {
  if (!term.includes(SIGMA)) return term;
  return converted(term, (text) => text.replace(/(?<=[\p{L}\p{M}])σ(?![\p{L}\p{M}])/gu, 'ς'));
}

export function unescaped(text: string): string {
  return text.replace(/\\(.)/gs, '$1');
}

/** `String.trim` would also remove the byte 0xa0, which occurs inside UTF-8 characters. */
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

/** The offset of the next separator that is not escaped. */
export function endOfToken(text: string, start: number): number {
  let end = start;
  while (end < text.length && SEPARATES[text.charCodeAt(end)] === 0)
    end += text.charCodeAt(end) === BACKSLASH ? 2 : 1;
  return end;
}

/** The words of a text, case-folded and unescaped, with their byte offsets. */
export function* wordsOf(text: string, language?: string): Generator<Word> {
  for (let end = 0; end < text.length; end++) {
    const start = end;
    end = endOfToken(text, start);
    let word = text.slice(start, end);
    if (NOT_PLAIN.test(word)) {
      if (language === 'chinese' && NOT_ASCII.test(word) && !decoded(word).includes('\ufffd')) {
        yield* segmented(decoded(word), start);
        continue;
      }
      word = normalized(word);
    }
    if (word !== '') yield { word, start, end };
  }
}

function normalized(raw: string): string {
  return folded(unescaped(raw).replace(/[^ -~\x80-\xff]/g, ''));
}

function* segmented(text: string, offset: number): Generator<Word> {
  let at = 0;
  let end = offset;
  for (const { segment, index } of chineseWords(text)) {
    const raw = encoded(segment);
    const start = end + Buffer.byteLength(text.slice(at, index));
    at = index + segment.length;
    end = start + raw.length;
    const word = normalized(raw);
    if (word !== '') yield { word, start, end };
  }
}

/**
 * The Levenshtein distances from `word` to each prefix of `other`, starting with the empty prefix.
 */
export function editDistances(word: string, other: string): number[] {
  const row = Array.from({ length: other.length + 1 }, (_, j) => j);
  for (let i = 0; i < word.length; i++) extendDistances(row, word[i], other);
  return row;
}

/**
 * Turns a row of `editDistances` into that of the word with one more character.
 * @returns the smallest distance in the row
 */
export function extendDistances(row: number[], character: string, other: string): number {
  let diagonal = row[0]++;
  let least = row[0];
  for (let j = 1; j < row.length; j++) {
    const replaced = diagonal + (character === other[j - 1] ? 0 : 1);
    diagonal = row[j];
    row[j] = Math.min(replaced, diagonal + 1, row[j - 1] + 1);
    least = Math.min(least, row[j]);
  }
  return least;
}
