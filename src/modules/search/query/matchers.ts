/**
 * Matchers: the executable form of a query. A matcher can list candidates, test one document, and
 * score it.
 *
 *     intersection   candidates of its rarest child, each tested against the other children
 *     union          candidates of all children; or all documents, if that is no more
 *     anyTerm        the posting lists of its terms
 *     between        a range of a sorted list
 *
 * Posting lists are never merged or skipped through, unlike RediSearch's iterators. Each candidate
 * is tested against the values in its own `Doc`.
 */
import type { Doc } from '../indexing/doc.js';
import { type Field, GAP, type OrderedField } from '../indexing/fields.js';
import type { Blocks, SortedDocs } from '../indexing/sorted-docs.js';
import type { Term } from '../indexing/terms.js';
import type { Scorer } from './scoring.js';

export interface Matcher {
  /** The approximate number of candidates. */
  readonly estimate: number;
  /** Whether a document can occur more than once among the candidates. */
  readonly repeats: boolean;
  candidates(): Blocks;
  test(doc: Doc): boolean;
  /** The score of a document that has passed `test`. */
  score(doc: Doc): number;
  /** The positions of the matched words, ascending. Only text matchers have them. */
  positions?(doc: Doc): number[];
}

export type TermField = Field<unknown, Term>;

/**
 * The position gap between two fields, or two strings of an array, so that phrases do not span
 * them.
 */
const GAP_WIDTH = 100;
const noScore = () => 0;

export function among(
  docs: SortedDocs,
  test: Matcher['test'],
  score: Matcher['score'] = noScore,
): Matcher {
  return { estimate: docs.size, repeats: false, candidates: () => docs.take(), test, score };
}

export function listed(docs: Doc[], test: Matcher['test']): Matcher {
  return { estimate: docs.length, repeats: false, candidates: () => [docs], test, score: noScore };
}

export function between<T>(
  field: OrderedField<T>,
  min: number,
  max: number,
  fits: (value: T) => boolean,
): Matcher {
  return {
    estimate: field.docs.estimate(min, max),
    repeats: field.repeats,
    candidates: () => field.docs.take(min, max),
    test: (doc) => field.of(doc).some(fits),
    score: noScore,
  };
}

/** Matches any of these terms in any of these fields. They are scored as one term. */
export function anyTerm(
  terms: ReadonlySet<Term>,
  fields: readonly TermField[],
  scorer: Scorer,
): Matcher {
  const all = [...terms];
  const estimate = all.reduce((sum, { size }) => sum + size, 0);
  const idf = scorer.idf(estimate);
  const [only] = all;
  const isOne = all.length <= 1;
  const frequency = (doc: Doc, enough: number) => {
    let sum = 0;
    for (const field of fields) {
      for (const term of field.of(doc)) {
        if (isOne ? term !== only : !terms.has(term)) continue;
        sum += field.spec.weight || Number.MIN_VALUE;
        if (sum > enough) return sum;
      }
    }
    return sum;
  };
  return {
    estimate,
    repeats: !isOne,
    candidates: () => all.flatMap((term) => term.take()),
    test: (doc) => frequency(doc, 0) > 0,
    score: (doc) => idf * scorer.word(doc, frequency(doc, Infinity)),
  };
}

/** @param texts all TEXT fields; positions are numbered through all of them */
export function positionsOf(
  doc: Doc,
  terms: ReadonlySet<Term>,
  fields: readonly TermField[],
  texts: readonly TermField[],
): number[] {
  const found: number[] = [];
  let at = 0;
  for (const field of texts) {
    const counts = fields.includes(field);
    for (const term of field.of(doc)) {
      at += term === GAP ? GAP_WIDTH : 1;
      if (counts && terms.has(term)) found.push(at);
    }
    at += GAP_WIDTH;
  }
  return found;
}

function mergedPositions(parts: Matcher[]): Matcher['positions'] {
  const placed = parts.filter(({ positions }) => positions);
  if (placed.length === 0) return undefined;
  return (doc) =>
    placed.flatMap((part) => (part.test(doc) ? part.positions!(doc) : [])).sort((a, b) => a - b);
}

/**
 * @param all all documents of the index
 * @param combine merges the scores of two children
 */
export function union(
  parts: Matcher[],
  all: SortedDocs,
  combine = (a: number, b: number) => a + b,
): Matcher {
  if (parts.length === 1) return parts[0];
  const estimate = parts.reduce((sum, part) => sum + part.estimate, 0);
  const whole = among(
    all,
    (doc) => parts.some((part) => part.test(doc)),
    (doc) => parts.reduce((sum, part) => (part.test(doc) ? combine(sum, part.score(doc)) : sum), 0),
  );
  whole.positions = mergedPositions(parts);
  if (estimate >= all.size) return whole;
  return {
    ...whole,
    estimate,
    repeats: true,
    candidates: () => parts.flatMap((part) => part.candidates()),
  };
}

/** @param slop how many other words may come between the words of the children */
export function intersection(parts: Matcher[], slop: number, inOrder: boolean): Matcher {
  const [rarest, ...others] = parts.toSorted((a, b) => a.estimate - b.estimate);
  // The rarest child is tested last, because its own candidates nearly always pass.
  const tests = [...others, rarest].map(({ test }) => test);
  if (slop < Infinity || inOrder) {
    const isClose = inOrder ? isCloseInOrder : isCloseInAnyOrder;
    tests.push((doc) => {
      const lists = parts
        .map((part) => part.positions?.(doc) ?? [])
        .filter(({ length }) => length > 0);
      return lists.length < 2 || isClose(lists, slop + lists.length - 1);
    });
  }
  return {
    ...rarest,
    test(doc) {
      for (const test of tests) if (!test(doc)) return false;
      return true;
    },
    score: (doc) => parts.reduce((sum, part) => sum + part.score(doc), 0),
    positions: mergedPositions(parts),
  };
}

/**
 * Whether one position can be chosen from each list, ascending, with the last at most `span` after
 * the first.
 */
function isCloseInOrder(lists: number[][], span: number): boolean {
  const at = lists.map(() => 0);
  for (const first of lists[0]) {
    let last = first;
    for (let i = 1; i < lists.length; i++) {
      while (lists[i][at[i]] <= last) at[i]++;
      if (at[i] === lists[i].length) return false;
      last = lists[i][at[i]];
    }
    if (last - first <= span) return true;
  }
  return false;
}

function isCloseInAnyOrder(lists: number[][], span: number): boolean {
  const at = lists.map(() => 0);
  let last = 0;
  for (let before = -1; before < last; ) {
    before = last;
    for (const [i, list] of lists.entries()) {
      while (list[at[i]] < last - span) at[i]++;
      if (at[i] === list.length) return false;
      last = Math.max(last, list[at[i]]);
    }
  }
  return true;
}
