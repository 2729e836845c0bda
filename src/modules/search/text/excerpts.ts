/**
 * HIGHLIGHT wraps the matched words of a text in tags. SUMMARIZE keeps only the fragments with the
 * most matches.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Budget } from '../budget.js';
import { topK } from '../top-k.js';
import { type Word, wordsOf } from './words.js';

export interface Summary {
  fragments: number;
  words: number;
  separator: string;
}

interface Style {
  readonly tags: readonly string[] | undefined;
  readonly summary: Summary | undefined;
  readonly language: string;
}

export function* excerpt(
  text: string,
  found: { has(word: string): boolean },
  { tags = ['', ''], summary, language }: Style,
  budget: Budget,
): Work<string> {
  if (text === '' && found.has('')) return tags.join('') + (summary?.separator ?? '');
  const words: Word[] = [];
  for (const word of wordsOf(text, language)) {
    words.push(word);
    if (budget.spend(3)) yield;
  }
  function* marked(some: Word[], from = some[0].start, to = some.at(-1)!.end): Work<string> {
    let out = '';
    let at = from;
    for (const { word, start, end } of some) {
      if (budget.spend(1)) yield;
      if (!found.has(word)) continue;
      if (budget.hold(tags[0].length + tags[1].length)) yield;
      out += text.slice(at, start) + tags[0] + text.slice(start, end) + tags[1];
      at = end;
    }
    return out + text.slice(at, to);
  }
  if (summary === undefined || words.length === 0) return yield* marked(words, 0, text.length);

  const pieces: { from: number; some: Word[]; hits: number }[] = [];
  for (let i = 0, end = 0; i < words.length; i = Math.max(i + 1, end)) {
    if (budget.spend(2)) yield;
    if (!found.has(words[i].word)) continue;
    const from = Math.max(end, i - Math.floor(summary.words / 2));
    end = from + summary.words;
    const some = words.slice(from, end);
    pieces.push({ from, some, hits: some.filter(({ word }) => found.has(word)).length });
  }
  if (pieces.length === 0) {
    const most = summary.words * summary.fragments;
    return text.slice(0, words.length > most ? words[most - 1].end : undefined);
  }
  let out = '';
  for (const { some } of yield* topK(
    pieces,
    summary.fragments,
    (a, b) => b.hits - a.hits || a.from - b.from,
    budget,
  )) {
    if (budget.hold(summary.separator.length)) yield;
    out += (yield* marked(some)) + summary.separator;
  }
  return out;
}
