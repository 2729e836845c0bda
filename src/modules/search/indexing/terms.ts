/** An inverted index: the documents of each word or tag, and families of words with one stem or sound. */
import type { Doc } from './doc.js';
import { SortedDocs } from './sorted-docs.js';
import { SpreadMap } from './spread-map.js';

const TERM_BYTES = 340;
const FAMILY_BYTES = 220;
/** From this length on, V8 keeps the whole text of which a string is a part. */
const SLICED_FROM = 13;
const NONE: readonly string[] = [];

export class Term extends SortedDocs {
  families = NONE;
  /** In which it was last stemmed. */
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

  /** It alone, or none. */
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
