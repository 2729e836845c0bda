/**
 * Compiles a query tree (tree.ts) into matchers (matchers.ts).
 *
 *     query      @title:run* -walk
 *     tree       and( in(title, glob "run*"),           not(word "walk") )
 *     matchers   intersection( anyTerm(run, runs, …),   not(union(walk, anyTerm(walked, walking, …))) )
 *
 * The main job is expansion. A word becomes a union of its own term, the terms with the same stem,
 * those with the same sound, and its synonyms. A glob or fuzzy pattern is tested against the whole
 * vocabulary, up to `search-max-prefix-expansions` terms. Field restrictions, slop and negation are
 * inherited down the tree in a `Scope`.
 *
 * There is no optimizer: each matcher estimates its candidates, and an intersection starts from its
 * rarest child. The plan also collects what later stages need: the words to highlight, the vector
 * distances, and the cost of testing one document.
 */
import { distance, EARTH_RADIUS_METRES, toDegrees } from '../../../datastructs/geo/distance.js';
import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { globMatchText } from '../../../text/glob.js';
import type { Doc } from '../indexing/doc.js';
import { TextField } from '../indexing/fields.js';
import type { SearchIndex } from '../indexing/search-index.js';
import type { Term, Terms } from '../indexing/terms.js';
import { checkLimit } from '../limits.js';
import type { Pace } from '../pace.js';
import { shapeCondition } from '../shapes.js';
import { soundOf, stemOf } from '../text/languages.js';
import { encoded, nearTo } from '../text/words.js';
import {
  among,
  anyTerm,
  between,
  intersection,
  listed,
  type Matcher,
  positionsOf,
  type TermField,
  union,
} from './matchers.js';
import { SCORERS, type Scorer } from './scoring.js';
import type { Node, Pattern, QueryOptions, VectorClause } from './tree.js';

/** What a node inherits from its ancestors. */
interface Scope {
  readonly fields: readonly TermField[];
  readonly slop: number;
  readonly inOrder: boolean;
  readonly phonetic?: boolean;
  readonly isNegated?: boolean;
}

type Of<Kind> = Node & { kind: Kind };

const PREFETCH_MAX = { fields: 4, docs: 256 };

function testOf(pattern: Pattern): (word: string) => boolean {
  const { text } = pattern;
  checkLimit('bytes in a pattern', text.length);
  if (pattern.kind === 'fuzzy') return nearTo(text, pattern.edits);
  const [longest] = text.split(/\\.|[*?]/s).sort((a, b) => b.length - a.length);
  return (word) => word.includes(longest) && globMatchText(text, word);
}

export class Plan {
  readonly scorer: Scorer;
  /** The terms that the query looks for, for HIGHLIGHT, SUMMARIZE and matched_terms(). */
  readonly words = new Set<string>();
  /** Vector distances, by property name and then by key. */
  readonly distances = new Map<string, Map<string, number>>();
  /** The steps that it takes to test a small document. */
  cost = 0;
  /** Never read. Storing the sum keeps V8 from optimizing away the loads in `prefetch`. */
  prefetched = 0;
  /** The numbers of the fields that the matchers test. */
  private readonly tested = new Set<number>();
  private readonly texts: TermField[];

  constructor(
    readonly index: SearchIndex,
    readonly options: QueryOptions,
    readonly pace: Pace,
  ) {
    const scorer = SCORERS[options.scorer](index, options);
    this.scorer = index.definition.options.has('NOFREQS')
      ? { ...scorer, word: (doc) => scorer.word(doc, 1) }
      : scorer;
    this.texts = index.fields.filter((field) => field instanceof TextField);
  }

  compile(root: Node): Work<Matcher> {
    const { slop, inOrder } = this.options;
    return this.part(root, { fields: this.texts, slop, inOrder });
  }

  /**
   * Loads what the tests will read into the CPU cache. The CPU overlaps the cache misses of a short
   * loop.
   */
  prefetch(docs: readonly Doc[]): void {
    const count = Math.min(docs.length, PREFETCH_MAX.docs);
    let sum = 0;
    for (let i = 0; i < count; i++) sum += docs[i].size;
    for (let i = 0; i < count; i++) sum += docs[i].values.length;
    for (const field of this.tested) {
      for (let i = 0; i < count; i++) sum += docs[i].values[field]?.length ?? 0;
      for (let i = 0; i < count; i++) if (typeof docs[i].values[field]?.[0] === 'number') sum++;
    }
    this.prefetched = sum;
  }

  /** The query's terms that occur in a document. */
  matchedWords(doc: Doc): string[] {
    const words = this.texts.flatMap((field) => field.of(doc).map(({ text }) => text));
    return [...new Set(words.filter((word) => this.words.has(word)))];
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

  private *part(node: Node, outer: Scope): Work<Matcher> {
    const { weight, slop = outer.slop, inOrder = outer.inOrder, phonetic = outer.phonetic } = node;
    this.cost++;
    if ('field' in node && this.tested.size < PREFETCH_MAX.fields)
      this.tested.add(node.field.number);
    if (this.pace.spend(30)) yield;
    const matcher = yield* this.unweighted(node, { ...outer, slop, inOrder, phonetic });
    return weight === undefined
      ? matcher
      : { ...matcher, score: (doc) => weight * matcher.score(doc) };
  }

  private *unweighted(node: Node, scope: Scope): Work<Matcher> {
    const { all, docs } = this.index;
    switch (node.kind) {
      case 'all':
        return among(
          all,
          () => true,
          (doc) => this.scorer.word(doc, 1),
        );
      case 'none':
        return listed([], () => false);
      case 'word':
      case 'glob':
      case 'fuzzy':
        return yield* this.text(node, scope);
      case 'and':
      case 'or':
      case 'phrase':
        return yield* this.group(node.kind, node.children, scope);
      case 'not': {
        const child = yield* this.part(node.child, { ...scope, isNegated: true });
        return among(all, (doc) => !child.test(doc));
      }
      case 'optional': {
        const child = yield* this.part(node.child, scope);
        return among(
          all,
          () => true,
          (doc) => (child.test(doc) ? child.score(doc) : 0),
        );
      }
      case 'in':
        return yield* this.part(node.child, {
          ...scope,
          fields: scope.fields.filter((field) => node.fields.includes(field)),
        });
      case 'keys': {
        const keys = new Set(node.keys);
        return listed(
          [...keys].flatMap((key) => docs.get(key) ?? []),
          ({ key }) => keys.has(key),
        );
      }
      case 'tags':
        return yield* this.tags(node);
      case 'missing':
        return among(all, (doc) => doc.values[node.field.number] === undefined);
      case 'near':
        return yield* this.near(node);
      default:
        return this.ordered(node);
    }
  }

  private *group(kind: 'and' | 'or' | 'phrase', children: Node[], scope: Scope): Work<Matcher> {
    const parts: Matcher[] = [];
    for (const child of children) parts.push(yield* this.part(child, scope));
    if (kind === 'or')
      return union(parts, this.index.all, this.options.scorer === 'DISMAX' ? Math.max : undefined);
    if (kind === 'phrase') return intersection(parts, 0, true);
    return intersection(parts, scope.slop < 0 ? Infinity : scope.slop, scope.inOrder);
  }

  private ordered(node: Of<'range' | 'circle' | 'shape'>): Matcher {
    if (node.kind === 'range') {
      const { min, max } = node;
      return between(
        node.field,
        min.value,
        max.value,
        (n) =>
          (min.isOpen ? n > min.value : n >= min.value) &&
          (max.isOpen ? n < max.value : n <= max.value),
      );
    }
    if (node.kind === 'circle') {
      const [lon, lat] = node.centre;
      const reach = toDegrees(node.metres / EARTH_RADIUS_METRES);
      return between(
        node.field,
        lat - reach,
        lat + reach,
        ([x, y]) => distance(lon, lat, x, y) <= node.metres,
      );
    }
    const { field, relation, shape } = node;
    this.cost += shape.length * field.mostEdges;
    const { min, max, test } = shapeCondition(relation, shape, field.spec.isSpherical);
    return between(field, min, max, test);
  }

  private *tags({ field, children }: Of<'tags'>): Work<Matcher> {
    const terms = new Set<Term>();
    for (const child of children)
      for (const term of yield* this.expand(child, field.terms, [field])) terms.add(term);
    return anyTerm(terms, [field], this.scorer);
  }

  private *expand(pattern: Pattern, terms: Terms, fields: readonly TermField[]): Work<Term[]> {
    const { pace } = this;
    if (pattern.kind === 'word') {
      if (pattern.text !== '' || fields.some(({ spec }) => spec.options.has('INDEXEMPTY')))
        return terms.exactly(pattern.text);
      throw new ReplyError(
        'Use `INDEXEMPTY` in field creation in order to index and query for empty strings',
      );
    }
    const fits = testOf(pattern);
    const found: Term[] = [];
    for (const term of pattern.kind === 'glob' && pattern.text === '' ? [] : terms.all.values()) {
      if (term.text === '' && pattern.kind === 'fuzzy' && this.options.dialect === 1) continue;
      const steps = 1 + (term.text.length * pattern.text.length) / 16;
      checkLimit('steps to test a document', steps);
      if (pace.spend(steps)) yield;
      if (pace.isLate) break;
      if (!fits(term.text)) continue;
      if (found.length === this.options.maxExpansions) {
        pace.warnings.add('Max prefix expansions limit was reached');
        break;
      }
      found.push(term);
    }
    return found;
  }

  /**
   * Matches the word itself, and its stem, sound and synonyms. Each of the four is scored
   * separately.
   */
  private *text(pattern: Pattern, { fields, phonetic, isNegated }: Scope): Work<Matcher> {
    const { terms, definition, all } = this.index;
    const { text } = pattern;
    const parts: Matcher[] = [];
    const add = (some: Iterable<Term>, where = fields) => {
      const set = new Set(some);
      if (set.size === 0 || where.length === 0) return;
      if (!isNegated) for (const term of set) this.words.add(term.text);
      parts.push({
        ...anyTerm(set, where, this.scorer),
        positions: (doc) => positionsOf(doc, set, where, this.texts),
      });
    };
    add(yield* this.expand(pattern, terms, fields));
    if (pattern.kind === 'word' && !pattern.isExact && !this.options.isVerbatim) {
      const expands = (by: string) => [by, 'DEFAULT'].includes(this.options.expander);
      const stem = stemOf(text, this.options.language ?? definition.language);
      const bare = encoded(stem.slice(1));
      if (expands('SBSTEM'))
        add(
          [...terms.family(stem), ...(bare === text ? [] : terms.exactly(bare))],
          fields.filter(({ spec }) => !spec.options.has('NOSTEM')),
        );
      const sounding = fields.filter(({ spec }) => spec.options.has('PHONETIC'));
      if (phonetic && sounding.length === 0)
        throw new ReplyError('field does not support phonetics');
      if (phonetic !== false && expands('PHONETIC') && sounding.length > 0)
        add(terms.family(soundOf(text)), sounding);
      if (expands('SYNONYM')) add(yield* this.synonyms(text));
    }
    return union(parts, all);
  }

  private *synonyms(word: string): Work<Term[]> {
    const { terms, definition } = this.index;
    const found: Term[] = [];
    for (const group of definition.synonyms.get(word) ?? []) {
      for (const [other, groups] of definition.synonyms) {
        if (groups.has(group)) found.push(...terms.exactly(other));
        if (this.pace.spend(1)) yield;
      }
    }
    return found;
  }

  private *near({ clause, radius }: Of<'near'>): Work<Matcher> {
    const { vectors, owners } = clause.field;
    const distances = this.distancesOf(clause);
    const measure = vectors.distanceFrom(clause.vector);
    const docs: Doc[] = [];
    for (const { id } of this.pace.isLate ? [] : yield* vectors.within(clause.vector, radius)) {
      if (this.pace.hold(64 + clause.vector.length / 4)) yield;
      const doc = owners[id];
      if (doc === undefined || distances.has(doc.key)) continue;
      // The id may have been reused for another vector since the search.
      const apart = measure(id);
      if (apart > radius) continue;
      distances.set(doc.key, apart);
      docs.push(doc);
    }
    return listed(docs, ({ key }) => distances.has(key));
  }
}
