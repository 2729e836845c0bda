/** The words that a query looks for, with their stems and sounds: for HIGHLIGHT, SUMMARIZE and matched_terms(). */
import { Space } from '../storage/terms.js';
import { soundOf, stemOf } from '../text/languages.js';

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
    const { language, sounds, stems, words } = this;
    if (words.has(word) || (sounds.size > 0 && sounds.has(soundOf(word)))) return true;
    return (
      stems.size > 0 && word.length >= this.shortestStemmed && stems.has(stemOf(word, language))
    );
  }
}
