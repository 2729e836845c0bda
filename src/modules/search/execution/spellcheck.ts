/**
 * FT.SPELLCHECK. A word is misspelled if no document has it. Its corrections are the terms, of the index and of
 * the included dictionaries, within DISTANCE edits. Each is scored by the fraction of documents that contain it.
 *
 * `findings` reads the index and `reply` combines what was found, so in a cluster the first runs on each shard.
 */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { searchOf } from '../engine/part.js';
import type { Field } from '../indexing/fields.js';
import { expand, fuzzyJudge } from '../query/expansion.js';
import { countOwn, type IsForeign, ownTotals } from '../query/statistics.js';
import { childrenOf, type Node, type Query } from '../query/tree.js';
import { weightOf } from '../storage/occurrences.js';
import { END, PostingCursor } from '../storage/posting-cursor.js';
import { Space } from '../storage/terms.js';
import { folded, spelled } from '../text/words.js';
import { topK } from '../top-k.js';
import { compareValues } from '../value.js';
import { Double, type ReplyTree } from './reply-tree.js';
import type { Request } from './request.js';

/** A term near a word of the query. `isInFields` refers to the fields in which the query looks for the word. */
type NearTerm = readonly [word: string, term: string, documents: number, isInFields: boolean];
/** A number is that of a shard's documents. A term that equals its word shows that the word is correct. */
export type Finding = number | NearTerm;
type Candidates = Map<string, { documents: number; isInFields: boolean }>;

export class SpellcheckCommand {
  readonly query: Query;
  private edits = 1;
  private readonly lists = { INCLUDE: [] as Set<string>[], EXCLUDE: [] as Set<string>[] };
  /** The words to check, each with the fields in which the query looks for it. */
  private readonly words = new Map<string, Set<Field>>();

  constructor(private readonly request: Request) {
    const { call, index, tokens } = request;
    const text = tokens.text();
    tokens
      .options({
        DIALECT: request.commonOptions.DIALECT,
        PARAMS: request.commonOptions.PARAMS,
        DISTANCE: () => (this.edits = tokens.integer(1, 4)),
        TERMS: () => {
          const list = this.lists[tokens.oneOf(['INCLUDE', 'EXCLUDE'])];
          do {
            const name = tokens.text();
            const words = searchOf(call).dictionaries.get(name);
            if (words === undefined) throw new ReplyError(`Dict does not exist: ${name}`);
            list.push(words);
          } while (!['', 'DIALECT', 'DISTANCE', 'PARAMS', 'TERMS'].includes(tokens.keyword));
        },
      })
      .end();
    this.query = request.parse(text);
    this.collectWords(this.query.root, index.fields);
  }

  *run(): Work<ReplyTree> {
    return yield* this.reply(yield* this.findings(undefined));
  }

  private collectWords(node: Node, fields: readonly Field[]): void {
    const { lists, words } = this;
    if (node.kind === 'tags') return;
    if (node.kind === 'word') {
      const { text } = node;
      if (!lists.EXCLUDE.some((list) => list.has(text) || list.has(spelled(text))))
        words.set(text, new Set([...(words.get(text) ?? []), ...fields]));
    }
    const inner = node.kind === 'in' ? fields.filter((each) => node.fields.includes(each)) : fields;
    for (const child of childrenOf(node)) this.collectWords(child, inner);
  }

  *findings(isForeign: IsForeign): Work<Finding[]> {
    const { index, budget } = this.request;
    const count = (term: string) => countOwn(index, [Space.Words, term], isForeign, budget);
    const source = (prefix: string) => index.terms.sorted(Space.Words, prefix);
    const findings: Finding[] = [(yield* ownTotals(index, isForeign, budget)).size];
    for (const [word, fields] of this.words) {
      const own = yield* count(word);
      if (own > 0) {
        findings.push([word, word, own, true]);
        continue;
      }
      const pattern = { kind: 'fuzzy', text: word, edits: this.edits } as const;
      for (const term of yield* expand(source, pattern, Infinity, budget)) {
        const documents = yield* count(term);
        if (documents > 0)
          findings.push([word, term, documents, yield* this.occursIn(term, fields, isForeign)]);
        if (budget.spend(4)) yield;
      }
      this.checkTimeout();
    }
    return findings;
  }

  /** Whether any document has the term in one of the fields. */
  private *occursIn(term: string, fields: Set<Field>, isForeign: IsForeign): Work<boolean> {
    const { index, budget } = this.request;
    const { docs, terms } = index;
    if (fields.size === index.fields.length) return true;
    const mask = index.fields.map((field) => Number(fields.has(field)));
    const cursor = new PostingCursor(terms.postings);
    cursor.open(terms.find(Space.Words, term));
    for (let id = cursor.seek(0); id !== END; id = cursor.seek(id + 1)) {
      if (weightOf(cursor, mask) > 0 && !isForeign?.(docs.keyOf(id))) return true;
      if (!budget.spend(1)) continue;
      yield;
      cursor.open(terms.find(Space.Words, term));
    }
    return false;
  }

  *reply(findings: readonly Finding[]): Work<ReplyTree> {
    const { call, budget } = this.request;
    const { resp3 } = call.reply;
    const near = new Map([...this.words.keys()].map((word) => [word, new Map() as Candidates]));
    let size = 0;
    for (const finding of findings) {
      if (typeof finding === 'number') size += finding;
      else addCandidate(near, finding);
      if (budget.spend(2)) yield;
    }
    const results = new Map<string, ReplyTree>();
    for (const [word, candidates] of near) {
      if (candidates.has(word)) continue;
      const found = yield* this.corrections(word, candidates, size || 1);
      this.checkTimeout();
      results.set(
        spelled(word),
        found.map(([other, score]) => (resp3 ? new Map([[other, score]]) : [score, other])),
      );
    }
    const warning = budget.warnings.size > 0 ? [...budget.warnings] : undefined;
    return resp3 ? { results, warning } : [...results].map((entry) => ['TERM', ...entry]);
  }

  /** @param size the number of all documents */
  private *corrections(word: string, near: Candidates, size: number): Work<[string, Double][]> {
    const { budget } = this.request;
    const scores = new Map<string, Double>();
    const scoreOf = (term: string) => new Double((near.get(term)?.documents ?? 0) / size);
    for (const [term, { isInFields }] of near) {
      if (isInFields) scores.set(spelled(term), scoreOf(term));
      if (budget.spend(2)) yield;
    }
    const judge = fuzzyJudge(word, this.edits);
    for (const words of this.lists.INCLUDE) {
      for (const other of words) {
        if (budget.isLate) break;
        if (judge(folded(other)) === true) scores.set(other, scoreOf(folded(other)));
        if (budget.spend(1 + word.length)) yield;
      }
    }
    return yield* topK(
      [...scores],
      Infinity,
      (a, b) => b[1].value - a[1].value || compareValues(a[0], b[0]),
      budget,
    );
  }

  /** A timeout is always an error, because a RESP2 reply has no place for a warning. */
  private checkTimeout(): void {
    if (this.request.budget.isLate) this.request.timedOut('error');
  }
}

function addCandidate(
  near: ReadonlyMap<string, Candidates>,
  [word, term, documents, isInFields]: NearTerm,
): void {
  const candidates = near.get(word);
  const before = candidates?.get(term);
  candidates?.set(term, {
    documents: documents + (before?.documents ?? 0),
    isInFields: isInFields || (before?.isInFields ?? false),
  });
}
