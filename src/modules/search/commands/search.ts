/**
 * FT.SEARCH: finds the matching documents, sorts them, and loads the content of one page from the
 * keyspace.
 *
 * A document that has changed in between is matched and ranked again. If it leaves the page, the next hits
 * move up. If those have been pruned, the query runs again and keeps spare hits.
 */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { compareOrder, type Doc } from '../indexing/doc.js';
import { type Field, NumericField, TextField } from '../indexing/fields.js';
import { checkLimit } from '../limits.js';
import { best, TIMED_OUT } from '../pace.js';
import type { Hit, Ranking } from '../query/collector.js';
import { byDistance, byScore, type Matches } from '../query/find.js';
import type { Plan } from '../query/plan.js';
import type { Query } from '../query/tree.js';
import { excerpt, type Summary } from '../text/excerpts.js';
import { bytesOf, JsonMatches, sortKeyText, sortOrder, textOf, type Value } from '../value.js';
import { type Answer, Double, formatted, resultMap } from './answers.js';
import { type Filter, geoFilter, numericFilter } from './legacy-filters.js';
import { noSuchProperty, notLoaded, type Page, type Request, type Wanted } from './request.js';

/** One document of the reply. */
export interface Result extends Pick<Hit, 'score' | 'sortKey' | 'distance'> {
  readonly key: string;
  readonly payload: string | null;
  /** For EXPLAINSCORE. */
  readonly reasons: Answer | undefined;
  /** Null only from a 0.3.0 shard, for a key that was deleted during the query. */
  readonly content: Map<string, Value> | null | undefined;
}

interface Results {
  readonly total: number;
  readonly results: Result[];
}

/** Each repetition of a query keeps this many times as many hits from the offset on. */
const SPARE_FACTOR = 16;

export class SearchCommand {
  readonly query: Query;
  page: Page = { offset: 0, count: 10 };
  readonly shows = {
    content: true,
    scores: false,
    reasons: false,
    payloads: false,
    sortKeys: false,
  };
  private wanted: Wanted[] | undefined = undefined;
  /** The properties of LOAD. They are sent in addition to the document, and SORTBY can use them. */
  private loaded: Wanted[] = [];
  sortBy: { name: string; direction: number } | undefined = undefined;
  private highlight: { fields?: string[]; tags: string[] } | undefined = undefined;
  private summary: (Summary & { fields?: string[] }) | undefined = undefined;

  constructor(private readonly request: Request) {
    const { tokens, index } = request;
    const { shows } = this;
    const text = tokens.text();
    const filters: Filter[] = [];
    let inFields: string[] = [];
    tokens
      .options(request.commonOptions, {
        NOCONTENT: () => (shows.content = false),
        WITHSCORES: () => (shows.scores = true),
        EXPLAINSCORE: () => (shows.reasons = true),
        WITHPAYLOADS: () => (shows.payloads = true),
        WITHSORTKEYS: () => (shows.sortKeys = true),
        FILTER: () => filters.push(numericFilter(request)),
        GEOFILTER: () => filters.push(geoFilter(request)),
        INKEYS() {
          const keys = tokens.texts();
          filters.push(() => ({ kind: 'keys', keys }));
        },
        INFIELDS: () => (inFields = tokens.texts()),
        RETURN: () => (this.wanted = request.wanted()),
        LOAD: () => (this.loaded = request.wanted()),
        SUMMARIZE: () => this.parseSummary(),
        HIGHLIGHT: () => this.parseHighlight(),
        SORTBY: () => {
          if (this.sortBy) throw new ReplyError('Multiple SORTBY steps are not allowed');
          this.sortBy = { name: tokens.property(), direction: tokens.direction() };
        },
        MAX() {
          throw new ReplyError('SORTBY MAX is not supported by FT.SEARCH');
        },
        LIMIT: () => (this.page = request.page('search-max-search-results')),
      })
      .end();
    if (this.wanted?.length === 0) shows.content = false;
    if (shows.reasons && !shows.scores)
      throw new ReplyError('EXPLAINSCORE must be accompanied with WITHSCORES');
    if ((this.highlight || this.summary) && index.definition.options.has('NOHL')) {
      throw new ReplyError(
        'Cannot use highlight/summarize because NOOFFSETS was specified at index level',
      );
    }
    for (const name of [this.highlight, this.summary].flatMap((style) => style?.fields ?? [])) {
      const isKnown =
        index.fields.some(({ spec }) => spec.name === name || spec.path === name) ||
        this.wanted?.some((each) => each.name === name);
      if (!isKnown) throw noSuchProperty(name);
    }
    const query = request.parse(text);
    if (inFields.length > 0)
      query.root = {
        kind: 'in',
        fields: inFields.flatMap((name) => index.field(name) ?? []),
        child: query.root,
      };
    if (filters.length > 0)
      query.root = { kind: 'and', children: [query.root, ...filters.map((build) => build())] };
    this.query = query;
  }

  /** The number of hits up to the end of the page. */
  get pageEnd(): number {
    return Math.min(
      this.page.offset + this.page.count,
      this.request.settings['search-max-search-results'],
    );
  }

  *run(): Work<Answer> {
    const { total, results } = yield* this.results(this.page.offset, true);
    return yield* this.reply(total, results);
  }

  /** The results from this offset to the end of the page. */
  *results(offset: number, withContent: boolean): Work<Results> {
    const { pageEnd, query, request } = this;
    for (let kept = pageEnd; ; kept = offset + (kept - offset) * SPARE_FACTOR) {
      const matches = yield* request.find(query, this.ranking(kept));
      const hits = yield* this.first(matches.plan, matches.hits, kept);
      const page = yield* this.loadPage(matches, hits, offset, withContent);
      if (page !== undefined) return page;
      request.searches.pop();
    }
  }

  /** @param hits the first matches, sorted @returns undefined if the page needs more of them */
  private *loadPage(
    matches: Matches,
    hits: Hit[],
    offset: number,
    withContent: boolean,
  ): Work<Results | undefined> {
    const { request } = this;
    const { pace } = request;
    const { plan } = matches;
    const count = this.pageEnd - offset;
    const order = this.order();
    let { total } = matches;
    let page: { hit: Hit; result: Result }[] = [];
    let hasChanges = false;
    for (let at = offset; at < hits.length; at += count) {
      const batch = hits.slice(at, at + count);
      for (const old of batch) {
        const hit = request.isCurrent(old.doc) ? old : matches.rematch(old.doc);
        if (hit && hit !== old && this.sortBy)
          hit.sortKey = this.sortKeyReader(plan)(hit.doc) ?? null;
        const result = hit && this.resultOf(plan, hit, withContent);
        if (hit && result) page.push({ hit, result });
        else total--;
        if (result?.content && (this.highlight || this.summary))
          yield* this.mark(plan, result.content);
        hasChanges ||= hit !== old || result === undefined;
        if (pace.hold(bytesOf(result?.content)) || hit !== old) yield;
      }
      if (!hasChanges) break;
      page = yield* best(page, count, (a, b) => order(a.hit, b.hit), pace);
      if (page.length === count && order(page[count - 1].hit, batch.at(-1)!) <= 0) break;
      pace.release();
      const needsMore = at + count >= hits.length && hits.length < matches.total;
      if (needsMore && !pace.warnings.has(TIMED_OUT)) return undefined;
    }
    return { total, results: page.map(({ result }) => result) };
  }

  /** @returns undefined if the key has expired */
  private resultOf(plan: Plan, hit: Hit, withContent: boolean): Result | undefined {
    const { shows } = this;
    const { distance, doc, score, sortKey } = hit;
    const content = shows.content && withContent ? this.content(plan, doc) : undefined;
    if (content === null) return undefined;
    const payload = (shows.payloads ? doc.payload : undefined) ?? null;
    const reasons = shows.reasons ? reasonsFor(plan, hit) : undefined;
    return { key: doc.key, score, sortKey, distance, payload, reasons, content };
  }

  *reply(total: number, results: readonly Result[]): Work<Answer> {
    const { call, pace, format } = this.request;
    const { shows } = this;
    const rows: Answer[] = call.reply.resp3 ? [] : [total];
    for (const { content, key, payload, reasons, score, sortKey } of results) {
      const scored = reasons === undefined ? new Double(score) : [new Double(score), reasons];
      const row = {
        id: key,
        score: shows.scores ? scored : undefined,
        payload: shows.payloads ? payload : undefined,
        sortkey: shows.sortKeys ? sortKeyText(sortKey) : undefined,
        extra_attributes: content && formatted(content, format),
      };
      if (call.reply.resp3) rows.push({ ...row, values: [] });
      else for (const part of Object.values(row)) if (part !== undefined) rows.push(part);
      if (pace.spend(3)) yield;
    }
    return call.reply.resp3 ? resultMap(total, rows, pace, format) : rows;
  }

  private parseHighlight(): void {
    const { tokens } = this.request;
    this.highlight = { tags: ['<b>', '</b>'] };
    const { highlight } = this;
    tokens.options({
      FIELDS: () => (highlight.fields = tokens.texts()),
      TAGS: () => (highlight.tags = tokens.texts(2)),
    });
  }

  private parseSummary(): void {
    const { tokens } = this.request;
    this.summary = { fragments: 3, words: 20, separator: '... ' };
    const { summary } = this;
    tokens.options({
      FIELDS: () => (summary.fields = tokens.texts()),
      FRAGS: () => (summary.fragments = tokens.integer(1)),
      LEN: () => (summary.words = tokens.integer(1)),
      SEPARATOR: () => (summary.separator = tokens.text()),
    });
  }

  private ranking(count: number): Ranking {
    const { request, sortBy } = this;
    const prune = (plan: Plan, hits: Hit[]) => this.first(plan, hits, count);
    if (sortBy === undefined) return { by: 'score', prune };
    const field = request.index.field(sortBy.name);
    const { direction } = sortBy;
    return { by: field instanceof NumericField ? { field, direction } : undefined, prune };
  }

  private order(): (a: Hit, b: Hit) => number {
    if (this.sortBy === undefined) return this.query.knn ? byDistance : byScore;
    const { direction } = this.sortBy;
    return (a, b) =>
      sortOrder(a.sortKey, b.sortKey, direction) ||
      compareOrder(a.doc.order, b.doc.order) * direction;
  }

  /** The first `count` hits, sorted. */
  private *first(plan: Plan, hits: Hit[], count: number): Work<Hit[]> {
    const { pace } = this.request;
    if (this.sortBy !== undefined) {
      const keyOf = this.sortKeyReader(plan);
      for (const hit of hits) {
        hit.sortKey ??= keyOf(hit.doc) ?? null;
        if (pace.hold(bytesOf(hit.sortKey))) yield;
      }
      pace.release();
    } else if (this.query.knn) return hits.slice(0, count);
    return yield* best(hits, count, this.order(), pace);
  }

  private sortKeyReader(plan: Plan): (doc: Doc) => Value | undefined {
    const { index } = this.request;
    const { name } = this.sortBy!;
    const distances = plan.distances.get(name);
    const field = index.field(name);
    const loaded = this.loaded.find((each) => each.name === name);
    if (!distances && !field && !loaded) throw notLoaded(name, 'schema');
    return (doc) => {
      if (field) return this.sortKey(field, doc);
      if (distances) return distances.get(doc.key);
      return this.request.open(doc.key) ? this.returned(loaded!.path, doc.key) : null;
    };
  }

  private sortKey(field: Field, doc: Doc): Value | undefined {
    const { request } = this;
    const key = doc.sortKey(field);
    if (key !== undefined || field.spec.options.has('SORTABLE')) return key;
    return request.open(doc.key) ? request.index.property(field.spec.name) : null;
  }

  private content({ distances }: Plan, { key }: Doc): Map<string, Value> | null {
    const { request, wanted, sortBy } = this;
    const { index } = request;
    if (!request.open(key)) return null;
    const content = new Map<string, Value>();
    for (const [path, byKey] of distances) {
      const name = wanted === undefined ? path : wanted.find((each) => each.path === path)?.name;
      if (name !== undefined && byKey.has(key)) content.set(name, byKey.get(key)!);
    }
    // Without RETURN, the sort field of a JSON document is sent before the document.
    const sorted =
      sortBy && index.definition.on === 'JSON' ? [{ path: sortBy.name, name: sortBy.name }] : [];
    let bytes = 0;
    for (const { path, name } of wanted ?? [...sorted, ...this.loaded]) {
      const value = distances.has(path) ? undefined : this.returned(path, key);
      if (value !== undefined) content.set(name, value);
      checkLimit('bytes in a result', (bytes += bytesOf(value)));
    }
    for (const [name, value] of wanted ? [] : request.whole())
      if (!content.has(name) && !request.isHidden(name)) content.set(name, value);
    return content;
  }

  /** A property for RETURN. A number is normalized (1.0 becomes 1) unless that would lose digits. */
  private returned(path: string, key: string): Value | undefined {
    const { request } = this;
    const value = request.property(path) ?? (path === '__key' ? key : undefined);
    if (typeof value !== 'number') return value;
    const isExact = Math.abs(value) <= Number.MAX_SAFE_INTEGER && Number(textOf(value)) === value;
    return isExact ? value : request.index.text(path);
  }

  private *mark({ index, words, pace }: Plan, content: Map<string, Value>): Work {
    const language = index.language();
    for (const [name, value] of content) {
      const text = value instanceof JsonMatches ? value.json : textOf(value);
      if (
        !index.fields.some(
          (field) =>
            field instanceof TextField && [field.spec.name, field.spec.path].includes(name),
        )
      )
        continue;
      const applying = <T extends { fields?: string[] }>(style?: T) =>
        style?.fields?.includes(name) === false ? undefined : style;
      content.set(
        name,
        yield* excerpt(
          text,
          words,
          { tags: applying(this.highlight)?.tags, summary: applying(this.summary), language },
          pace,
        ),
      );
    }
  }
}

function reasonsFor(plan: Plan, { doc, score }: Hit): Answer {
  const words = plan
    .matchedWords(doc)
    .map(
      (word) =>
        `${word}: in ${plan.countOf(...plan.words.termOf(word)!)} of ${plan.corpus.size} documents`,
    );
  return [
    `Final ${plan.options.scorer}: ${score.toFixed(2)}, with document score ${doc.score} and length ${doc.length}`,
    words,
  ];
}
