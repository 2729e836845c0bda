/**
 * Compiles a query tree (tree.ts) into matchers (matchers.ts).
 *
 *     query      @title:run* -walked
 *     tree       and( in(title, glob "run*"),            not(word "walked") )
 *     matchers   intersection( union(run, runs, …),      not(union(walked, stem walk, walk)) )
 *
 * The main job is expansion. A word becomes a union of its own term, its stem as a term and as a word, its
 * sound, and its synonyms. Each of them is scored separately, as in RediSearch. A pattern becomes a union of
 * the terms that it matches (merged-iterator.ts if they are many), and gets the best of their scores. Field
 * restrictions, slop and negation are inherited down the tree in a `Scope`.
 *
 * There is no optimizer: each matcher estimates its matches, and an intersection is led by its rarest child.
 * The plan also collects what later stages need: the words to highlight, and the vector distances.
 */
import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { type Budget, EXPANSIONS_CUT } from '../budget.js';
import { Doc } from '../indexing/doc.js';
import { type Field, TextField } from '../indexing/fields.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { NO_DOCUMENT } from '../storage/documents.js';
import { Space } from '../storage/terms.js';
import { soundOf, stemOf } from '../text/languages.js';
import { Intersection, Union } from './boolean-iterators.js';
import { expand, type TermSource } from './expansion.js';
import { Branch, MatchedWords, type WordTest } from './matched-words.js';
import { type DocIterator, listed, Matcher, QueryContext, scan } from './matchers.js';
import { mergedIterator } from './merged-iterator.js';
import { isRange, noScore, rangeIterator } from './ranges.js';
import { type Corpus, SCORERS, type Scorer } from './scoring.js';
import { type Term, termName } from './statistics.js';
import { TermIterator, type TextScope } from './term-iterator.js';
import {
  childrenOf,
  type Node,
  type Pattern,
  type QueryOptions,
  type VectorClause,
} from './tree.js';
import { documentsWithin, vectorRangesIn } from './vector-range.js';

/** What a node inherits from its ancestors. */
interface Scope {
  readonly fields: readonly TextField[];
  readonly slop: number;
  readonly inOrder: boolean;
  /** The estimate of the rarest sibling in an intersection. */
  readonly asked: number;
  readonly phonetic?: boolean;
  /** Whether the node adds nothing to `words`, as in a negation. */
  readonly hidesWords?: boolean;
  /** The only document that the matchers will be asked for. */
  readonly only?: Doc;
  /** The branch that gets the node's words. */
  readonly branch?: Branch;
  /** Whether a document can match the query without matching the node. */
  readonly isOptional?: boolean;
  /** For a vector range: its siblings in the intersections around it. */
  readonly filters?: readonly Matcher[];
}

type Of<Kind> = Node & { kind: Kind };

const always = () => true;
/** The most terms of a pattern that get a matcher each. */
const UNION_TERMS_MAX = 200;
/** The most steps in one window, if every document in it needs the whole query. */
export const WINDOW_STEPS = 32_768;

export class Plan {
  readonly corpus: Corpus;
  readonly scorer: Scorer;
  readonly words: MatchedWords;
  /** Vector distances, by property name and then by key. */
  readonly distances = new Map<string, Map<string, number>>();
  readonly context: QueryContext;
  /** The most steps that it takes to test a short document. */
  cost = 0;
  /** The index's version before the query was compiled. */
  private readonly version: number;
  private readonly language: string;
  private readonly texts: TextField[];
  /** By the numbers of their fields. */
  private readonly textScopes = new Map<string, TextScope>();
  /** Set by `termsOf`. The matchers are not needed then. */
  private listedTerms: Term[] | undefined = undefined;
  private root: Node = { kind: 'none' };
  /** Whether a match can have words of a branch that it does not match, as with `"a b"|c`. */
  private hasPartialBranches = false;

  constructor(
    readonly index: SearchIndex,
    readonly options: QueryOptions,
    readonly budget: Budget,
  ) {
    const { size, length } = options.shard?.statistics ?? {
      size: index.docs.size,
      length: index.length,
    };
    this.corpus = { index, size, length };
    const scorer = SCORERS[options.scorer](this.corpus, options);
    this.scorer = index.definition.options.has('NOFREQS')
      ? { ...scorer, word: (id) => scorer.word(id, 1) }
      : scorer;
    this.language = options.language ?? index.definition.language;
    this.words = new MatchedWords(this.language, index.directives['search-min-stem-len']);
    this.texts = index.fields.filter((field) => field instanceof TextField);
    this.context = new QueryContext(index);
    this.version = index.version;
  }

  /** How many document IDs the matchers may pass without a yield. */
  get window(): number {
    return Math.ceil(WINDOW_STEPS / (this.cost * (1 + (this.index.mostValues >> 7))));
  }

  compile(root: Node): Work<Matcher> {
    this.root = root;
    const { slop, inOrder } = this.options;
    const branch = this.words.root;
    return this.part(root, { fields: this.texts, slop, inOrder, asked: Infinity, branch });
  }

  /** The terms that a query stands for in this index. Use it instead of `compile`. */
  *termsOf(root: Node): Work<Term[]> {
    this.listedTerms = [];
    yield* this.compile(root);
    return this.listedTerms;
  }

  /** The number of documents with a term, in all shards. */
  countOf(space: number, text: string): number {
    return (
      this.options.shard?.statistics?.counts.get(termName(space, text)) ??
      this.index.terms.count(space, text)
    );
  }

  /** Compiles the query again for one document, whose own terms replace the dictionary. */
  *compileFor(root: Node, id: number, branch?: Branch): Work<Matcher> {
    const { cost, texts: fields } = this;
    const { slop, inOrder } = this.options;
    const only = new Doc(this.index, id);
    const matcher = yield* this.part(root, { fields, slop, inOrder, asked: 1, only, branch });
    this.cost = cost;
    return matcher;
  }

  /** The words of those branches of the query that a document matches. */
  wordsFor(doc: Doc): WordTest {
    if (!this.hasPartialBranches || doc.isGone) return this.words;
    const { context, index, options, root } = this;
    if (doc.updatedAt <= this.version) {
      const words = this.words.of(doc.id);
      this.budget.owe(context.takeSteps() / 4);
      return words;
    }
    // The matchers are not valid for a document that has been written since (concurrent-writes.ts).
    return this.budget.atOnce(function* (budget) {
      const plan = new Plan(index, options, budget);
      yield* plan.compileFor(root, doc.id, plan.words.root);
      return plan.words.of(doc.id);
    });
  }

  /** The query's terms by which a document matches. */
  matchedWords(doc: Doc): string[] {
    const own = this.wordsFor(doc);
    return doc.terms(Space.Words).filter((word) => own.has(word) && this.words.has(word));
  }

  /** The map in which a vector clause records its distances. */
  distancesOf({ name }: VectorClause): Map<string, number> {
    const byKey = new Map<string, number>();
    if (name === undefined) return byKey;
    if (this.index.field(name) !== undefined)
      throw new ReplyError(`Property \`${name}\` already exists in schema`);
    if (this.distances.has(name))
      throw new ReplyError(`Property \`${name}\` specified more than once`);
    this.distances.set(name, byKey);
    return byKey;
  }

  private termIterator(space: number, text: string, where: TextScope | undefined): TermIterator {
    const { corpus, index, scorer } = this;
    this.listedTerms?.push([space, text]);
    const count = this.countOf(space, text);
    // TFIDF depends on the order of the terms by rarity, so all shards must estimate in proportion.
    const share = this.options.shard?.statistics ? (index.docs.size || 1) / (corpus.size || 1) : 1;
    return new TermIterator(index.terms, space, text, scorer, where, count, count * share);
  }

  private matcher(iterator: DocIterator): Matcher {
    this.cost++;
    return new Matcher(iterator, this.context);
  }

  private *part(node: Node, outer: Scope): Work<Matcher> {
    const { weight, slop = outer.slop, inOrder = outer.inOrder, phonetic = outer.phonetic } = node;
    if (this.budget.spend(30)) yield;
    const matcher = yield* this.unweighted(node, { ...outer, slop, inOrder, phonetic });
    matcher.weight *= weight ?? 1;
    return matcher;
  }

  /** A part that a document need not match: an alternative, or an optional clause. */
  private *branch(node: Node, scope: Scope): Work<Matcher> {
    const isPartial = childrenOf(node).length > 0 || scope.fields.length < this.texts.length;
    this.hasPartialBranches ||= isPartial;
    // A document that has a word of such a pattern matches it, which saves testing all of its terms.
    if (!isPartial && (node.kind === 'glob' || node.kind === 'fuzzy'))
      return yield* this.part(node, scope);
    const branch = scope.branch && new Branch();
    const matcher = yield* this.part(node, { ...scope, branch, isOptional: true });
    scope.branch?.add(branch!, matcher);
    return matcher;
  }

  private *unweighted(node: Node, scope: Scope): Work<Matcher> {
    const { index, context, scorer } = this;
    const { docs } = index;
    if (this.listedTerms && (node.kind === 'near' || isRange(node))) return this.listed([]);
    switch (node.kind) {
      case 'all':
        return this.matcher(scan(docs.records, context, always, (id) => scorer.word(id, 1)));
      case 'none':
        return this.listed([]);
      case 'word':
        return yield* this.word(node, scope);
      case 'glob':
      case 'fuzzy':
        return yield* this.textPattern(node, scope);
      case 'or': {
        if (node.children.length === 1) return yield* this.part(node.children[0], scope);
        const parts: Matcher[] = [];
        for (const child of node.children) parts.push(yield* this.branch(child, scope));
        return this.union(parts);
      }
      case 'and':
      case 'phrase':
        return yield* this.intersection(node, scope);
      case 'not': {
        const child = yield* this.part(node.child, {
          ...scope,
          hidesWords: true,
          isOptional: true,
        });
        return this.matcher(scan(docs.records, context, (id) => !child.matches(id), noScore));
      }
      case 'optional': {
        const child = yield* this.branch(node.child, scope);
        const score = (id: number) => (child.matches(id) ? child.score(id) : 0);
        return this.matcher(scan(docs.records, context, always, score));
      }
      case 'in':
        return yield* this.part(node.child, {
          ...scope,
          fields: scope.fields.filter((field) => node.fields.includes(field)),
        });
      case 'keys':
        return this.listed(
          node.keys.map((key) => docs.idOf(key)).filter((id) => id !== NO_DOCUMENT),
        );
      case 'tags':
        return yield* this.tags(node, scope);
      case 'missing': {
        const iterator = this.termIterator(Space.Missing, node.field.spec.name, undefined);
        return Object.assign(this.matcher(iterator), { weight: 0 });
      }
      case 'near':
        return scope.only ? this.nearOne(node, scope.only) : yield* this.near(node, scope);
      default: {
        const { iterator, cost } = yield* rangeIterator(node, scope.asked, context, this.budget);
        this.cost += cost;
        return this.matcher(iterator);
      }
    }
  }

  private listed(ids: number[]): Matcher {
    const { records } = this.index.docs;
    return this.matcher(listed(Int32Array.from(ids).sort(), (id) => records.has(id), noScore));
  }

  private union(parts: Matcher[], takesBest = this.options.scorer === 'DISMAX'): Matcher {
    if (parts.length <= 1) return parts[0] ?? this.listed([]);
    return this.matcher(new Union(parts, takesBest));
  }

  /** Compiles ranges and then vector ranges last, because their best strategy depends on the other children. */
  private *intersection(node: Of<'and' | 'or' | 'phrase'>, scope: Scope): Work<Matcher> {
    const parts: Matcher[] = [];
    let { asked } = scope;
    const clauses = node.children.map(vectorRangesIn);
    for (const turn of ['terms', 'ranges', 'vectors']) {
      const all =
        turn === 'vectors' ? [...(scope.filters ?? []), ...parts.filter(Boolean)] : undefined;
      for (const [i, child] of node.children.entries()) {
        if (turn !== (clauses[i].length > 0 ? 'vectors' : isRange(child) ? 'ranges' : 'terms'))
          continue;
        // A document that matches by another branch gets its distance too.
        const needsOthers = scope.isOptional && clauses[i].some(({ name }) => name !== undefined);
        const filters = needsOthers ? scope.filters : all;
        parts[i] = yield* this.part(child, { ...scope, asked, filters });
        asked = Math.min(asked, parts[i].iterator.estimate);
      }
    }
    if (node.kind === 'phrase') return this.matcher(new Intersection(parts, this.context, 0, true));
    const slop = scope.slop < 0 ? Infinity : scope.slop;
    return this.matcher(new Intersection(parts, this.context, slop, scope.inOrder));
  }

  private *tags({ field, children }: Of<'tags'>, scope: Scope): Work<Matcher> {
    const parts: Matcher[] = [];
    for (const child of children) {
      if (child.kind === 'word') expectIndexed(child.text, [field]);
      const texts =
        child.kind === 'word' ? [child.text] : yield* this.expand(child, field.space, scope);
      parts.push(yield* this.bestOf(field.space, texts, undefined, scope));
    }
    const matcher = this.union(parts);
    if (!this.options.scoresTags) matcher.weight = 0;
    return matcher;
  }

  private *textPattern(pattern: Pattern, scope: Scope): Work<Matcher> {
    if (scope.fields.length === 0) return this.listed([]);
    const words = yield* this.expand(pattern, Space.Words, scope);
    for (const word of scope.hidesWords ? [] : words) {
      this.words.add(Space.Words, word, scope.branch);
      if (this.budget.spend(1)) yield;
    }
    return yield* this.bestOf(Space.Words, words, this.textScope(scope.fields, false), scope);
  }

  /** Matches any of the terms, with the best of their scores. */
  private *bestOf(
    space: number,
    texts: readonly string[],
    where: TextScope | undefined,
    { only }: Scope,
  ): Work<Matcher> {
    const iteratorOf = (text: string) => this.termIterator(space, text, where);
    if (this.listedTerms !== undefined) {
      for (const text of texts) this.listedTerms.push([space, text]);
      return this.listed([]);
    }
    if (texts.length > UNION_TERMS_MAX && only === undefined)
      return this.matcher(yield* mergedIterator(this, space, texts, iteratorOf));
    if (this.budget.spend(5 * texts.length)) yield;
    return this.union(
      texts.map((text) => this.matcher(iteratorOf(text))),
      true,
    );
  }

  private *expand(pattern: Pattern, space: number, { only }: Scope): Work<string[]> {
    const { index, options, budget } = this;
    if (pattern.kind === 'glob' && pattern.text === '') return pattern.isAffix ? [] : [''];
    const source: TermSource = (prefix) =>
      only
        ?.terms(space)
        .filter((term) => term.startsWith(prefix))
        .values() ?? index.terms.sorted(space, prefix);
    const found = yield* expand(source, pattern, options.maxExpansions + 1, budget);
    if (found.length > options.maxExpansions) {
      budget.warnings.add(EXPANSIONS_CUT);
      found.pop();
    }
    const skipsEmpty = pattern.kind === 'fuzzy' && options.dialect === 1;
    return skipsEmpty ? found.filter((term) => term !== '') : found;
  }

  /** One matcher for each of these terms in the scope's fields. */
  private occurrences(space: number, texts: readonly string[], scope: Scope): Matcher[] {
    if (scope.fields.length === 0) return [];
    const where = this.textScope(scope.fields, space === Space.Stems);
    return texts.map((text) => {
      if (!scope.hidesWords) this.words.add(space, text, scope.branch);
      return this.matcher(this.termIterator(space, text, where));
    });
  }

  private textScope(fields: readonly TextField[], isOfStems: boolean): TextScope {
    const { index, texts, textScopes } = this;
    // FT.ALTER may add fields while a cursor holds the plan.
    const name = `${isOfStems} ${index.fields.length} ${fields.map(({ number }) => number)}`;
    if (!textScopes.has(name)) {
      const mask = new Uint8Array(index.fields.length);
      const weights = new Float64Array(index.fields.length);
      for (const { number } of fields) mask[number] = 1;
      for (const field of texts)
        weights[field.number] = isOfStems ? field.stemWeight : field.weight;
      const isWhole = index.fields.every(
        (field) => mask[field.number] === 1 || !(field instanceof TextField),
      );
      textScopes.set(name, { mask, weights, isWhole });
    }
    return textScopes.get(name)!;
  }

  private *word({ text, isExact }: Of<'word'>, scope: Scope): Work<Matcher> {
    const { fields, phonetic } = scope;
    const { expander, isVerbatim } = this.options;
    expectIndexed(text, fields);
    const parts = this.occurrences(Space.Words, [text], scope);
    if (isExact || isVerbatim) return this.union(parts);
    const expands = (by: string) => expander === by || expander === 'DEFAULT';
    const scopeWith = (wanted: (field: Field) => boolean) => ({
      ...scope,
      fields: fields.filter(wanted),
    });
    if (expands('SBSTEM')) {
      const stem = stemOf(text, this.language);
      const stemmed = scopeWith(({ spec }) => !spec.options.has('NOSTEM'));
      parts.push(...this.occurrences(Space.Stems, [stem], stemmed));
      if (stem !== text) parts.push(...this.occurrences(Space.Words, [stem], stemmed));
    }
    const sounding = scopeWith(({ spec }) => spec.options.has('PHONETIC'));
    if (phonetic && sounding.fields.length === 0)
      throw new ReplyError('field does not support phonetics');
    if (phonetic !== false && expands('PHONETIC') && sounding.fields.length > 0)
      parts.push(...this.occurrences(Space.Sounds, [soundOf(text)], sounding));
    const synonyms = expands('SYNONYM') ? yield* this.synonyms(text) : [];
    if (synonyms.length > 0)
      parts.push(this.union(this.occurrences(Space.Words, synonyms, scope), true));
    // Most words have no inflected forms in the index, and a union of one child costs time for nothing.
    return this.union(parts.filter(({ iterator }, i) => i === 0 || iterator.estimate > 0));
  }

  private *synonyms(word: string): Work<string[]> {
    const { synonyms } = this.index.definition;
    const found = new Set<string>();
    for (const group of synonyms.get(word) ?? []) {
      for (const [other, groups] of synonyms) {
        if (groups.has(group) && this.index.terms.count(Space.Words, other) > 0) found.add(other);
        if (this.budget.spend(1)) yield;
      }
    }
    return [...found];
  }

  private *near(node: Of<'near'>, { filters = [] }: Scope): Work<Matcher> {
    return this.listed(yield* documentsWithin(this, node, filters, this.distancesOf(node.clause)));
  }

  /** Replaces the distance that `near` has recorded for the document. */
  private nearOne({ clause, radius }: Of<'near'>, { id, key }: Doc): Matcher {
    const distances = clause.name === undefined ? undefined : this.distances.get(clause.name);
    const measure = clause.field.vectors.distanceFrom(clause.vector);
    const apart = clause.field.distanceOf(id, measure);
    const isNear = apart !== undefined && Number.isFinite(apart) && apart <= radius;
    if (isNear) distances?.set(key, apart);
    else distances?.delete(key);
    return this.listed(isNear ? [id] : []);
  }
}

function expectIndexed(text: string, fields: readonly Field[]): void {
  if (text !== '' || fields.some(({ spec }) => spec.options.has('INDEXEMPTY'))) return;
  throw new ReplyError(
    'Use `INDEXEMPTY` in field creation in order to index and query for empty strings',
  );
}
