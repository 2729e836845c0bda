/** Stems and sounds of words. The package for a language is read when its first word comes. */
import { createRequire } from 'node:module';
import { decoded } from './words.js';

/** In the order of their numbers in dumps. */
export const LANGUAGES = (
  'english arabic basque catalan chinese danish dutch finnish french german greek hindi hungarian ' +
  'italian indonesian irish lithuanian nepali norwegian portuguese romanian russian spanish ' +
  'swedish tamil turkish armenian serbian yiddish tagalog malay'
).split(' ');
const WITHOUT_STEMMER = ['basque', 'catalan', 'chinese', 'yiddish', 'tagalog', 'malay'];
/** What is longer is no word of a language. */
const LONGEST_WORD = 100;
const SHORTEST_SOUND = 3;

type Stemmer = (word: string) => string;

const load = createRequire(import.meta.url);
const stemmers: Record<string, Stemmer> = {};
let metaphone: ((word: string) => string[]) | undefined;

function loadStemmer(language: string): Stemmer {
  if (WITHOUT_STEMMER.includes(language)) return (word) => word;
  // The English of the other package is Porter's first algorithm, not Snowball's.
  if (language === 'english') return load('porter2').stem;
  return load(`@orama/stemmers/${language === 'hindi' ? 'indian' : language}`).stemmer;
}

/** Names the family of words with the same stem. */
export function stemOf(word: string, language: string): string {
  stemmers[language] ??= loadStemmer(language);
  return `+${word.length > LONGEST_WORD ? word : stemmers[language](decoded(word))}`;
}

/** Names the family of words that sound alike. */
export function soundOf(word: string): string {
  metaphone ??= load('double-metaphone');
  const hasSound = word.length >= SHORTEST_SOUND && word.length <= LONGEST_WORD;
  return `<${(hasSound && metaphone!(decoded(word))[0]) || word}`;
}
