/**
 * Finds the terms that a wildcard or fuzzy pattern stands for, in the sorted term dictionary.
 *
 * A wildcard pattern is tested against the terms that have its literal prefix. A fuzzy search computes the
 * Levenshtein matrix row by row, and skips all terms with a prefix that is already too far from the pattern.
 */
import type { Work } from '../../../datastructs/work.js';
import { globMatchText } from '../../../text/glob.js';
import { checkLimit } from '../limits.js';
import type { Pace } from '../pace.js';
import type { Terms } from '../storage/terms.js';
import { decoded, encoded, extendDistances, unescaped } from '../text/words.js';
import type { Pattern } from './tree.js';

/** Whether a term matches, or else a prefix of it that no match has. */
type Verdict = boolean | string;

/** Returns up to `most` terms, in byte order. */
export function* expand(
  terms: Terms,
  space: number,
  pattern: Pattern,
  most: number,
  pace: Pace,
): Work<string[]> {
  const { text } = pattern;
  checkLimit('bytes in a pattern', text.length);
  const isFuzzy = pattern.kind === 'fuzzy';
  const judge = isFuzzy ? fuzzyJudge(text, pattern.edits) : globJudge(text);
  const prefix = isFuzzy ? '' : unescaped(/^(?:\\.|[^*?[\\])*/s.exec(text)![0]);
  const found: string[] = [];
  const reader = terms.sorted(space, prefix);
  for (let { value: term } = reader.next(); typeof term === 'string' && !pace.isLate; ) {
    const steps = 2 + (isFuzzy ? text.length : (term.length * text.length) / 16);
    checkLimit('steps to test a document', steps);
    const verdict = judge(term);
    if (verdict === true && found.push(term) === most) break;
    if (pace.spend(steps)) yield;
    term = reader.next(typeof verdict === 'string' ? verdict : undefined).value;
  }
  return found;
}

function globJudge(glob: string): (term: string) => Verdict {
  const [longest] = glob.split(/\\.|[*?]/s).sort((a, b) => b.length - a.length);
  return (term) => term.includes(longest) && globMatchText(glob, term);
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
