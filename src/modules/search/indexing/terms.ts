/**
 * The inverted index: for each term (a word or a tag), the posting list of the documents that
 * contain it.
 *
 *     all        "run"     ─▶ [doc 1, doc 7]        families   "+run" ─▶ { running, runs }   same stem
 *                "running" ─▶ [doc 2]                          "<RN"  ─▶ { run, ran }        same sound
 *                "runs"    ─▶ [doc 2, doc 9]
 *
 * A posting is only a reference to a `Doc`, and lists are sorted by write order (sorted-docs.ts).
 * Frequencies and positions are not stored here: a query computes them from the document's own list
 * of terms.
 *
 * RediSearch indexes a stem or a phonetic code as one more term with its own postings. Here it
 * names a family of terms, and a query takes the union of their lists. A term is removed with its
 * last document, so there is no garbage collector.
 *
 * Source: Manning, Raghavan and Schütze, "Introduction to Information Retrieval", chapters 1 and 2.
 */
import type { Doc } from './doc.js';
import { SortedDocs } from './sorted-docs.js';
import { SpreadMap } from './spread-map.js';

const TERM_BYTES = 340;
const FAMILY_BYTES = 220;
/**
 * From this length on, V8 makes a substring a slice that keeps its whole parent alive, so the term
 * is copied.
 */
const SLICED_FROM = 13;
const NONE: readonly string[] = [];

export class Term extends SortedDocs {
  families = NONE;
  /** The language in which the term was last stemmed. */
  language = '';
  hasSound = false;

  constructor(readonly text: string) {
    super();
  }
}

export class Terms {
  readonly all = new SpreadMap<Term>();
  bytes = 0;
  private readonly families = new SpreadMap<Set<Term>>();

  add(doc: Doc, text: string): Term {
    let term = this.all.get(text);
    if (term === undefined) {
      term = new Term(
        text.length < SLICED_FROM ? text : Buffer.from(text, 'latin1').toString('latin1'),
      );
      this.all.set(term.text, term);
      this.bytes += TERM_BYTES + text.length;
    }
    term.add(doc);
    return term;
  }

  delete(doc: Doc, term: Term): void {
    if (!term.delete(doc) || term.size > 0) return;
    this.all.delete(term.text);
    this.bytes -= TERM_BYTES + term.text.length + FAMILY_BYTES * term.families.length;
    for (const name of term.families) {
      const family = this.families.get(name)!;
      family.delete(term);
      if (family.size === 0) this.families.delete(name);
    }
  }

  /** The term as a list of one, or an empty list. */
  exactly(text: string): Term[] {
    const term = this.all.get(text);
    return term === undefined ? [] : [term];
  }

  family(name: string): Iterable<Term> {
    return this.families.get(name) ?? [];
  }

  join(term: Term, family: string): void {
    if (term.families.includes(family)) return;
    term.families = term.families.concat(family);
    this.families.set(family, (this.families.get(family) ?? new Set<Term>()).add(term));
    this.bytes += FAMILY_BYTES;
  }
}
