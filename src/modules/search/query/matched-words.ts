/** The words that a query looks for, with their stems and sounds: for HIGHLIGHT, SUMMARIZE and matched_terms(). */
import { Space } from '../storage/terms.js';
import { soundOf, stemOf } from '../text/languages.js';
import type { Term } from './statistics.js';

export class MatchedWords {
  private readonly words = new Set<string>();
  private readonly stems = new Set<string>();
  private readonly sounds = new Set<string>();

  constructor(
    private readonly language: string,
    private readonly shortestStemmed: number,
  ) {}

  add(space: number, text: string): void {
    if (space === Space.Stems) this.stems.add(text);
    else (space === Space.Sounds ? this.sounds : this.words).add(text);
  }

  has(word: string): boolean {
    return this.termOf(word) !== undefined;
  }

  /** The term of the query that a word matches: itself, its stem or its sound. */
  termOf(word: string): Term | undefined {
    const { language, sounds, stems, words } = this;
    if (words.has(word)) return [Space.Words, word];
    if (sounds.size > 0 && sounds.has(soundOf(word))) return [Space.Sounds, soundOf(word)];
    if (stems.size === 0 || word.length < this.shortestStemmed) return undefined;
    const stem = stemOf(word, language);
    return stems.has(stem) ? [Space.Stems, stem] : undefined;
  }
}
