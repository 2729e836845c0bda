/** The documents of the full-text benchmarks: 30 words each, from a Zipf vocabulary. */
import { seededNumbers, zipfRanks } from './seeded.mjs';

const VOCABULARY = 50_000;
const WORDS_PER_DOCUMENT = 30;
/** No stemmer changes a word that ends in one of these, so all engines find the same documents. */
const LAST_LETTERS = 'kpxz';

/** @param {() => number} random */
function vocabulary(random) {
  /** @param {string} letters */
  const pick = (letters) => letters[Math.floor(random() * letters.length)];
  const words = new Set();
  while (words.size < VOCABULARY) {
    const syllables = Array.from({ length: 2 + Math.floor(random() * 3) }, () => {
      return pick('bcdfghjklmnprstvwz') + pick('aeiou');
    });
    words.add(syllables.join('') + pick(LAST_LETTERS));
  }
  return [...words];
}

/**
 * @param {number} count the number of documents
 * @returns {{ words: string[], texts: string[] }} the words, the most common first, and the documents
 */
export function corpus(count) {
  const random = seededNumbers();
  const words = vocabulary(random);
  const rank = zipfRanks(random, words.length, 1);
  const word = () => words[rank()];
  const texts = Array.from({ length: count }, () =>
    Array.from({ length: WORDS_PER_DOCUMENT }, word).join(' '),
  );
  return { words, texts };
}
