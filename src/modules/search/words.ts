/**
 * Sets of words that count their own heap size, for what clients can grow without bound:
 * dictionaries, aliases and synonyms.
 */

/** Measured bytes: an empty Set with its entry in a Map, and the overhead of one word. */
const SET_BYTES = 198;
const WORD_BYTES = 52;

export class WordSet extends Set<string> {
  bytes = SET_BYTES;
  /** Increases with each change. */
  changes = 0;

  constructor(words: Iterable<string> = []) {
    // Set's own constructor would call `add` before `bytes` exists.
    super();
    for (const word of words) this.add(word);
  }

  override add(word: string): this {
    if (!this.has(word)) this.bytes += WORD_BYTES + word.length;
    this.changes++;
    return super.add(word);
  }

  override delete(word: string): boolean {
    if (this.has(word)) this.bytes -= WORD_BYTES + word.length;
    this.changes++;
    return super.delete(word);
  }
}

/** The synonym groups of each word. */
export class Synonyms extends Map<string, WordSet> {
  bytes = 0;

  join(word: string, groups: readonly string[]): void {
    const known = this.get(word);
    const all = known ?? new WordSet();
    this.bytes += known === undefined ? word.length : -known.bytes;
    for (const group of groups) all.add(group);
    this.bytes += all.bytes;
    this.set(word, all);
  }

  /** The words of each group. */
  byGroup(): Map<string, string[]> {
    const words = new Map<string, string[]>();
    for (const [word, groups] of this) {
      for (const group of groups) {
        if (!words.has(group)) words.set(group, []);
        words.get(group)!.push(word);
      }
    }
    return words;
  }
}
