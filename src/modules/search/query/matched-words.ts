/**
 * The words that a query looks for, with their stems and sounds: for HIGHLIGHT, SUMMARIZE and matched_terms().
 *
 * A match of `"a b"|c` may have the word `a` without the phrase. So each term lists the branches of the query
 * that it occurs in, and counts for a document only if that matches one of them.
 */
import { Space } from '../storage/terms.js';
import { soundOf, stemOf } from '../text/languages.js';
import type { Matcher } from './matchers.js';
import type { Term } from './statistics.js';

export interface WordTest {
  has(word: string): boolean;
}

/** The whole query, or a part that a document need not match: an alternative, or an optional clause. */
export class Branch {
  hasWords = false;
  private readonly children: { branch: Branch; matcher: Matcher }[] = [];

  add(branch: Branch, matcher: Matcher): void {
    if (!branch.hasWords) return;
    this.hasWords = true;
    this.children.push({ branch, matcher });
  }

  /** This branch, and those within it that a document matches. */
  matchedBy(id: number, into = new Set<Branch>()): Set<Branch> {
    for (const { branch, matcher } of this.children)
      if (matcher.matches(id)) branch.matchedBy(id, into);
    return into.add(this);
  }
}

/** A list of the branches that have a term. */
interface Use {
  readonly branch: Branch;
  readonly next: Use | undefined;
}
type Uses = Map<string, Use | undefined>;

function isUsed(uses: Uses, text: string, branches: ReadonlySet<Branch> | undefined): boolean {
  if (branches === undefined) return uses.has(text);
  for (let use = uses.get(text); use !== undefined; use = use.next)
    if (branches.has(use.branch)) return true;
  return false;
}

export class MatchedWords implements WordTest {
  readonly root = new Branch();
  private readonly words: Uses = new Map();
  private readonly stems: Uses = new Map();
  private readonly sounds: Uses = new Map();

  constructor(
    private readonly language: string,
    private readonly shortestStemmed: number,
  ) {}

  add(space: number, text: string, branch: Branch | undefined): void {
    const uses =
      space === Space.Stems ? this.stems : space === Space.Sounds ? this.sounds : this.words;
    const next = uses.get(text);
    uses.set(text, branch === undefined || branch === next?.branch ? next : { branch, next });
    if (branch !== undefined) branch.hasWords = true;
  }

  has(word: string): boolean {
    return this.termOf(word) !== undefined;
  }

  /** The words of the branches that a document matches now. */
  of(id: number): WordTest {
    const branches = this.root.matchedBy(id);
    return { has: (word) => this.termOf(word, branches) !== undefined };
  }

  /** The term of the query that a word matches: itself, its stem or its sound. */
  termOf(word: string, branches?: ReadonlySet<Branch>): Term | undefined {
    const { language, sounds, stems, words } = this;
    if (isUsed(words, word, branches)) return [Space.Words, word];
    if (sounds.size > 0 && isUsed(sounds, soundOf(word), branches))
      return [Space.Sounds, soundOf(word)];
    if (stems.size === 0 || word.length < this.shortestStemmed) return undefined;
    const stem = stemOf(word, language);
    return isUsed(stems, stem, branches) ? [Space.Stems, stem] : undefined;
  }
}
