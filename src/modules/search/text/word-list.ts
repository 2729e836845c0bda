/**
 * The words of a TEXT field, for indexing. They are those of `wordsOf`, but most never become a string: a word
 * of up to 12 bytes is packed into three integers, which are quick to hash and to compare. ASCII is tokenized
 * and packed in one pass, and any other token goes through `wordsOf`.
 */
import { checkLimit, LIMITS } from '../limits.js';
import { endOfToken, SEPARATES, wordsOf } from './words.js';

/** The numbers of a word in `codes`: three with its bytes, padded with zeros, and its length. */
export const CODE_WIDTH = 4;
const LENGTH = 3;
const PACKED_BYTES = 12;
/** The length of the entry between the strings of a JSON array. */
export const GAP = -1;
const FILTER_MASK = 511;
const MOST_WORDS = LIMITS['values in a document'];

const SEPARATOR = 0;
const SPECIAL = 1;
/** For each byte: its lower case, SEPARATOR, or SPECIAL if it needs `wordsOf`. */
const CLASSES = SEPARATES.map((separates, c) => {
  const character = String.fromCharCode(c);
  if (separates) return SEPARATOR;
  return /\w/.test(character) ? character.toLowerCase().charCodeAt(0) : SPECIAL;
});

export function hashOf(a: number, b: number, c: number): number {
  let hash = Math.imul(a ^ Math.imul(b, 0x85ebca6b) ^ Math.imul(c, 0xc2b2ae35), 0x9e3779b1);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return hash >>> 8;
}

/** Four bytes of a word as an integer. */
export function packed(word: string, from: number): number {
  let code = 0;
  for (let i = Math.min(from + 4, word.length) - 1; i >= from; i--)
    code = (code << 8) | word.charCodeAt(i);
  return code;
}

export function isPackable(length: number): boolean {
  return length > 0 && length <= PACKED_BYTES;
}

/** Stop words, behind a filter on their first four bytes that rules out most other words. */
export class StopWords {
  private readonly filter = new Uint8Array(FILTER_MASK + 1);

  constructor(readonly words: ReadonlySet<string>) {
    for (const word of words) this.filter[hashOf(packed(word, 0), 0, 0) & FILTER_MASK] = 1;
  }

  mayHave(firstBytes: number): boolean {
    return this.filter[hashOf(firstBytes, 0, 0) & FILTER_MASK] === 1;
  }
}

export class WordList {
  length = 0;
  /** For a word that is not packable, the first number is an index of `unpacked`. */
  readonly codes: number[] = [];
  private readonly unpacked: string[] = [];

  constructor(private readonly stopWords: StopWords) {}

  /** The length of the nth word in bytes, or GAP. */
  lengthOf(n: number): number {
    return this.codes[n * CODE_WIDTH + LENGTH];
  }

  textOf(n: number): string {
    const { codes } = this;
    const length = this.lengthOf(n);
    if (!isPackable(length)) return this.unpacked[codes[n * CODE_WIDTH]];
    let text = '';
    for (let i = 0; i < length; i++)
      text += String.fromCharCode((codes[n * CODE_WIDTH + (i >> 2)] >> (8 * (i & 3))) & 0xff);
    return text;
  }

  addGap(): void {
    this.push(0, 0, 0, GAP);
  }

  addWord(word: string): void {
    const { length } = word;
    if (isPackable(length)) this.push(packed(word, 0), packed(word, 4), packed(word, 8), length);
    else this.push(this.unpacked.push(word) - 1, 0, 0, length);
  }

  /** Adds the words of a text, apart from stop words. @throws ReplyError if there are too many */
  addText(text: string, language: string): void {
    for (let at = 0; at < text.length; at++) {
      const start = at;
      let a = 0;
      let b = 0;
      let c = 0;
      let byte = SEPARATOR;
      for (; at < text.length; at++) {
        byte = CLASSES[text.charCodeAt(at)];
        if (byte <= SPECIAL) break;
        const i = at - start;
        if (i < 4) a |= byte << (8 * i);
        else if (i < 8) b |= byte << (8 * i - 32);
        else c |= byte << (8 * i - 64);
      }
      const length = at - start;
      if (byte === SPECIAL || length > PACKED_BYTES) at = this.addToken(text, start, language);
      else if (length > 0 && !(this.stopWords.mayHave(a) && this.isStopWord(text, start, at)))
        this.push(a, b, c, length);
    }
  }

  private isStopWord(text: string, start: number, end: number): boolean {
    return this.stopWords.words.has(text.slice(start, end).toLowerCase());
  }

  /** Adds the words from `start` to the next separator. @returns the separator's offset */
  private addToken(text: string, start: number, language: string): number {
    const end = endOfToken(text, start);
    for (const { word } of wordsOf(text.slice(start, end), language))
      if (!this.stopWords.words.has(word)) this.addWord(word);
    return end;
  }

  private push(a: number, b: number, c: number, length: number): void {
    this.codes.push(a, b, c, length);
    if (++this.length > MOST_WORDS) checkLimit('values in a document', this.length);
  }
}
