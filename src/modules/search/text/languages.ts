/**
 * Stemming and phonetic codes (Double Metaphone). A language's stemmer is loaded when its first
 * word is indexed.
 */
import { doubleMetaphone } from 'double-metaphone';
import { stem } from 'porter2';
import { onDemand } from '../../../platform/on-demand.js';
import { STEMMERS } from './stemmers.js';
import { decoded, encoded } from './words.js';

/** In the order of their numbers in RDB files. */
export const LANGUAGES = (
  'english arabic basque catalan chinese danish dutch finnish french german greek hindi hungarian ' +
  'italian indonesian irish lithuanian nepali norwegian portuguese romanian russian spanish ' +
  'swedish tamil turkish armenian serbian yiddish tagalog malay'
).split(' ');
const WITHOUT_STEMMER = ['basque', 'catalan', 'chinese', 'yiddish', 'tagalog', 'malay'];
/** Longer tokens are not natural words, and get no stem or phonetic code. */
const LONGEST_WORD = 100;
const SHORTEST_SOUND = 3;

type Stemmer = (word: string) => string;

const stemmers: Record<string, Stemmer> = {};
let metaphone: ((word: string) => string[]) | undefined;

function loadStemmer(language: string): Stemmer {
  if (WITHOUT_STEMMER.includes(language)) return (word) => word;
  // @orama/stemmers has the original Porter algorithm for English; RediSearch uses Snowball's
  //   Porter2.
  if (language === 'english') return onDemand(stem);
  return onDemand(STEMMERS)[language]!;
}

export function stemOf(word: string, language: string): string {
  stemmers[language] ??= loadStemmer(language);
  return word.length > LONGEST_WORD ? word : encoded(stemmers[language](decoded(word)));
}

/** The phonetic code of a word, or the word itself if it has none. */
export function soundOf(word: string): string {
  metaphone ??= onDemand(doubleMetaphone);
  const hasSound = word.length >= SHORTEST_SOUND && word.length <= LONGEST_WORD;
  return (hasSound && metaphone(decoded(word))[0]) || word;
}
