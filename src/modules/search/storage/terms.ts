/**
 * The term dictionary of an index: a radix tree from each term to its ID, and a record with its posting list.
 * The tree is sorted, so a prefix is a range of it.
 *
 * A key starts with two bytes that name its space. As in RediSearch, the stem and the phonetic code of a word
 * are terms of their own, at the word's position. Each TAG field has a space too.
 *
 *     words "run", "running"      stems "run"      sounds "RN"      tags of field 3: "red"
 *
 * A word caches the IDs of its stem and its sound. A term lives as long as a document or a word refers to it.
 */
import type { Arena } from '../../../datastructs/memory/arena.js';
import { RaxIterator } from '../../../datastructs/rax/iterator.js';
import { NOT_FOUND, Rax } from '../../../datastructs/rax/rax.js';
import { LANGUAGES, soundOf, stemOf } from '../text/languages.js';
import { CODE_WIDTH, GAP, isPackable, packed, type WordList } from '../text/word-list.js';
import {
  blobLength,
  blobStart,
  bytesOfText,
  freeBlob,
  newBlob,
  segmentOf,
  textAt,
} from './blobs.js';
import { List, Postings } from './postings.js';
import { Records } from './records.js';
import { NOT_CACHED, WordCache } from './word-cache.js';

/** `Missing` has the name of each INDEXMISSING field. The tags of field n are in the space `Tags + n`. */
export const Space = { Words: 0, Stems: 1, Sounds: 2, Missing: 3, Tags: 4 } as const;
export const NO_TERM = NOT_FOUND;
const SPACE_BYTES = 2;

// The fields of a record, apart from those of `List`. STEM and SOUND are an ID plus 1, or 0.
const KEY = 0;
/** The number of words that cache this term. */
const REFERENCES = List.LastId + 1;
const STEM = REFERENCES + 1;
/** The number, plus 1, of the language for which STEM holds. */
const LANGUAGE = STEM + 1;
const SOUND = LANGUAGE + 1;
/** Scratch space for the document that is being indexed. */
const SLOT = SOUND + 1;
const RECORD_BYTES = (SLOT + 1) * Uint32Array.BYTES_PER_ELEMENT;

function keyOf(space: number, text: string): Buffer {
  const key = bytesOfText(text, SPACE_BYTES);
  key[0] = space >> 8;
  key[1] = space;
  return key;
}

export class Terms {
  readonly records = new Records(SLOT + 1, Uint32Array);
  readonly postings: Postings;
  /** The number of terms in `Space.Words`. */
  words = 0;
  /** The size of the keys and records of all tags. */
  tagBytes = 0;
  /** Counts the terms that have been created or deleted. A result of `find` is valid until it changes. */
  version = 0;
  /** Never read. Storing the sum keeps V8 from optimizing away the loads that prefetch. */
  prefetched = 0;
  private readonly tree: Rax;
  private readonly recent = new WordCache();

  constructor(private readonly arena: Arena) {
    this.postings = new Postings(arena, this.records);
    this.tree = new Rax(arena);
  }

  /** The memory outside the arena. */
  get bytes(): number {
    return this.records.usedBytes + this.recent.bytes;
  }

  /** @returns the term's ID, or NO_TERM */
  find(space: number, text: string): number {
    return this.tree.find(keyOf(space, text), 0, SPACE_BYTES + text.length);
  }

  /** The number of documents that contain a term. */
  count(space: number, text: string): number {
    const term = this.find(space, text);
    return term === NO_TERM ? 0 : this.postings.count(term);
  }

  /** Finds or creates a term. The caller must give it a posting, or call `release`. */
  intern(space: number, text: string): number {
    const key = keyOf(space, text);
    const length = SPACE_BYTES + text.length;
    let term = this.tree.find(key, 0, length);
    if (term !== NO_TERM) return term;
    term = this.records.freeId();
    this.records.add(term, newBlob(this.arena, key, length));
    this.tree.set(key, 0, length, term);
    this.version++;
    if (space === Space.Words) this.words++;
    else if (space >= Space.Tags) this.tagBytes += RECORD_BYTES + length;
    return term;
  }

  /**
   * `intern` for the words of a text. Each step is a short loop over all of them, so that the CPU overlaps
   * their cache misses.
   */
  internWords(words: WordList): number[] {
    const { recent, records } = this;
    const { codes } = words;
    recent.fit(records.size);
    let sum = 0;
    for (let at = 0; at < codes.length; at += CODE_WIDTH)
      sum ^= recent.prefetch(codes[at], codes[at + 1], codes[at + 2]);
    const ids = new Array<number>(words.length);
    for (let n = 0; n < words.length; n++) ids[n] = this.internWord(words, n);
    for (const term of ids)
      if (term !== NO_TERM) sum ^= records.pageOf(term)[records.indexOf(term) + SLOT];
    this.prefetched = sum;
    return ids;
  }

  private internWord(words: WordList, n: number): number {
    const length = words.lengthOf(n);
    if (length === GAP) return NO_TERM;
    if (!isPackable(length)) return this.intern(Space.Words, words.textOf(n));
    const { codes } = words;
    const at = n * CODE_WIDTH;
    let term = this.recent.get(codes[at], codes[at + 1], codes[at + 2]);
    if (term === NOT_CACHED) {
      term = this.intern(Space.Words, words.textOf(n));
      this.recent.add(codes[at], codes[at + 1], codes[at + 2], term);
    }
    return term;
  }

  /** Removes a document from the posting lists of these terms. */
  unindex(id: number, terms: readonly number[]): void {
    for (const term of terms) {
      this.postings.delete(term, id);
      this.release(term);
    }
  }

  /** Deletes a term if nothing refers to it any more. */
  release(term: number): void {
    const { arena, records } = this;
    if (this.postings.count(term) > 0 || records.get(term, REFERENCES) > 0) return;
    if (this.spaceOf(term) === Space.Words) this.forgetWord(this.textOf(term));
    this.cache(term, STEM, NO_TERM);
    this.cache(term, SOUND, NO_TERM);
    const key = records.get(term, KEY);
    if (this.spaceOf(term) >= Space.Tags) this.tagBytes -= RECORD_BYTES + blobLength(arena, key);
    this.tree.remove(segmentOf(arena, key), blobStart(arena, key), blobLength(arena, key));
    freeBlob(arena, key);
    records.delete(term);
    this.version++;
    this.recent.fit(records.size);
  }

  private forgetWord(word: string): void {
    this.words--;
    if (isPackable(word.length))
      this.recent.delete(packed(word, 0), packed(word, 4), packed(word, 8));
  }

  spaceOf(term: number): number {
    const key = this.records.get(term, KEY);
    const bytes = segmentOf(this.arena, key);
    const at = blobStart(this.arena, key);
    return (bytes[at] << 8) | bytes[at + 1];
  }

  textOf(term: number): string {
    const { arena } = this;
    const key = this.records.get(term, KEY);
    const start = blobStart(arena, key) + SPACE_BYTES;
    return textAt(segmentOf(arena, key), start, blobLength(arena, key) - SPACE_BYTES);
  }

  /**
   * The stem of a word, or NO_TERM if the word is its own stem.
   * @param language an index of LANGUAGES
   */
  stem(word: number, language: number): number {
    const record = this.records.pageOf(word);
    const at = this.records.indexOf(word);
    if (record[at + LANGUAGE] !== language + 1) {
      const text = this.textOf(word);
      const stem = stemOf(text, LANGUAGES[language]);
      this.cache(word, STEM, stem === text ? NO_TERM : this.intern(Space.Stems, stem));
      record[at + LANGUAGE] = language + 1;
    }
    return record[at + STEM] - 1;
  }

  sound(word: number): number {
    const { records } = this;
    if (records.get(word, SOUND) === 0)
      this.cache(word, SOUND, this.intern(Space.Sounds, soundOf(this.textOf(word))));
    return records.get(word, SOUND) - 1;
  }

  slotOf(term: number): number {
    return this.records.pageOf(term)[this.records.indexOf(term) + SLOT];
  }

  setSlot(term: number, slot: number): void {
    this.records.pageOf(term)[this.records.indexOf(term) + SLOT] = slot;
  }

  /**
   * The terms of a space that start with `prefix`, in byte order. The index may change between two of them.
   * Passing a prefix of the current term to `next()` skips all terms that have it.
   */
  *sorted(space: number, prefix = ''): Generator<string, void, string | undefined> {
    const iterator = new RaxIterator().attach(this.tree);
    const seek = (text: string) =>
      iterator.seekGe(keyOf(space, text), 0, SPACE_BYTES + text.length);
    for (let isValid = seek(prefix); isValid;) {
      const { key, len } = iterator;
      const text = textAt(key, SPACE_BYTES, len - SPACE_BYTES);
      if (((key[0] << 8) | key[1]) !== space || !text.startsWith(prefix)) return;
      const skipped = yield text;
      if (skipped === undefined) isValid = iterator.next();
      else isValid = successorOf(skipped) !== '' && seek(successorOf(skipped));
    }
  }

  private cache(word: number, field: number, term: number): void {
    const { records } = this;
    const old = records.get(word, field) - 1;
    records.set(word, field, term + 1);
    if (term !== NO_TERM) records.set(term, REFERENCES, records.get(term, REFERENCES) + 1);
    if (old === NO_TERM) return;
    records.set(old, REFERENCES, records.get(old, REFERENCES) - 1);
    this.release(old);
  }
}

/** The first string after all those that start with `prefix`, or '' if there is none. */
function successorOf(prefix: string): string {
  let last = prefix.length - 1;
  while (last >= 0 && prefix[last] === '\xff') last--;
  return last < 0 ? '' : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}
