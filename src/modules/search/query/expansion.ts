/**
 * Finds the terms that a wildcard or fuzzy pattern stands for, in the sorted term dictionary.
 *
 * A wildcard pattern is tested against the terms that have its literal prefix. A fuzzy search computes the
 * Levenshtein matrix row by row, and skips all terms with a prefix that is already too far from the pattern.
 */
import type { Work } from '../../../datastructs/work.js';
import { globMatchText } from '../../../text/glob.js';
import type { Budget } from '../budget.js';
import { checkLimit } from '../limits.js';
import { decoded, encoded, extendDistances, unescaped } from '../text/words.js';
import type { Pattern } from './tree.js';

/** Whether a term matches, or else a prefix of it that no match has. */
type Verdict = boolean | string;

/** Lists the terms that have a prefix, as `Terms.sorted` does. It may ignore the request to skip. */
export type TermSource = (prefix: string) => Iterator<string, unknown, string | undefined>;

const MULTIBYTE = /[\xc2-\xf4][\x80-\xbf]+/g;
/** A found term on the heap, with its entries in two sets, apart from its characters. */
const TERM_BYTES = 80;

/** Returns up to `most` terms, in the order of the source. */
export function* expand(
  source: TermSource,
  pattern: Pattern,
  most: number,
  budget: Budget,
): Work<string[]> {
  const { text } = pattern;
  checkLimit('bytes in a pattern', text.length);
  const isFuzzy = pattern.kind === 'fuzzy';
  const judge = isFuzzy ? fuzzyJudge(text, pattern.edits) : globJudge(text);
  const prefix = isFuzzy ? '' : unescaped(/^(?:\\.|[^*?[\\])*/s.exec(text)![0]);
  const found: string[] = [];
  const reader = source(prefix);
  for (let { value: term } = reader.next(); typeof term === 'string' && !budget.isLate;) {
    const steps = 2 + (isFuzzy ? text.length : (term.length * text.length) / 16);
    checkLimit('steps to test a document', steps);
    const verdict = judge(term);
    if (verdict === true) budget.keep(TERM_BYTES + term.length);
    if (verdict === true && found.push(term) === most) break;
    if (budget.spend(steps)) yield;
    term = reader.next(typeof verdict === 'string' ? verdict : undefined).value;
  }
  return found;
}

function globJudge(glob: string): (term: string) => Verdict {
  const [longest] = glob.split(/\\.|[*?]/s).sort((a, b) => b.length - a.length);
  if (!glob.includes('?') || !isUtf8(glob))
    return (term) => term.includes(longest) && globMatchText(glob, term);
  // `?` is one character, but the matcher works on bytes. So each multibyte character becomes one byte. A
  // pattern is too short to have more than 127 of them, which leaves 0xff for all others.
  const characters = [...new Set(glob.match(MULTIBYTE))];
  const codes = new Map(characters.map((each, i) => [each, String.fromCharCode(0x80 + i)]));
  const narrow = (text: string) => text.replace(MULTIBYTE, (each) => codes.get(each) ?? '\xff');
  const narrowGlob = narrow(glob);
  return (term) =>
    term.includes(longest) &&
    (isUtf8(term) ? globMatchText(narrowGlob, narrow(term)) : globMatchText(glob, term));
}

function isUtf8(bytes: string): boolean {
  return encoded(decoded(bytes)) === bytes;
}

export function fuzzyJudge(word: string, edits: number): (term: string) => Verdict {
  const wanted = decoded(word);
  const row = new Array<number>(wanted.length + 1).fill(0);
  return (term) => {
    const other = decoded(term);
    for (let j = 0; j < row.length; j++) row[j] = j;
    for (let i = 0; i < other.length; i++) {
      if (extendDistances(row, other[i], wanted) <= edits) continue;
      // Invalid UTF-8 and half a surrogate pair do not encode to a prefix of the term.
      const prefix = encoded(other.slice(0, i + 1));
      return term.startsWith(prefix) && prefix;
    }
    return row[wanted.length] <= edits;
  };
}
