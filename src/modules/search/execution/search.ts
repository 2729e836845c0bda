/**
 * FT.SEARCH: finds the matching documents, sorts them (sorting.ts), and loads the content of one page from the
 * keyspace (loading.ts, highlighting.ts).
 *
 * A document that has changed in between is matched and ranked again (../query/top.ts). With KNN, it may no
 * longer be among the k nearest, so the query runs again, and reads all k before it sorts them.
 */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Hit } from '../query/collector.js';
import type { Matches } from '../query/find.js';
import type { Plan } from '../query/plan.js';
import { readTop, SPARE_FACTOR } from '../query/top.js';
import type { Query } from '../query/tree.js';
import { topK } from '../top-k.js';
import { bytesOf, sortKeyText, type Value } from '../value.js';
import { flavorOf } from './flavor.js';
import { Highlighter } from './highlighting.js';
import { type Filter, geoFilter, numericFilter } from './legacy-filters.js';
import { Loader } from './loading.js';
import { Double, formatted, type ReplyTree, resultMap } from './reply-tree.js';
import type { Page, Request } from './request.js';
import { type SortBy, Sorter } from './sorting.js';

/** One document of the reply. */
export interface Result extends Pick<Hit, 'score' | 'sortKey' | 'distance'> {
  readonly key: string;
  readonly payload: string | null;
  /** For EXPLAINSCORE. */
  readonly reasons: ReplyTree | undefined;
  readonly content: Map<string, Value> | undefined;
}

interface Results {
  readonly total: number;
  readonly results: Result[];
}

/** A hit whose document has been read. */
interface Loaded {
  readonly hit: Hit;
  readonly result: Result;
  /** Completes the result, for HIGHLIGHT and SUMMARIZE. */
  readonly marking: Work | undefined;
}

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
  readonly sortBy: SortBy | undefined;
  private readonly loader: Loader;
  private readonly sorter: Sorter;
  private readonly highlighter: Highlighter;

  constructor(private readonly request: Request) {
    const { tokens, index } = request;
    const { shows } = this;
    const text = tokens.text();
    const filters: Filter[] = [];
    const loader = new Loader(request);
    const highlighter = new Highlighter(request);
    let inFields: string[] = [];
    let sortBy: SortBy | undefined;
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
        RETURN: () => (loader.wanted = request.wanted()),
        LOAD: () => (loader.loaded = request.wanted()),
        SUMMARIZE: () => highlighter.parseSummary(),
        HIGHLIGHT: () => highlighter.parseHighlight(),
        SORTBY: () => {
          if (sortBy) throw new ReplyError('Multiple SORTBY steps are not allowed');
          sortBy = { name: tokens.property(), direction: tokens.direction() };
        },
        MAX() {
          throw new ReplyError('SORTBY MAX is not supported by FT.SEARCH');
        },
        LIMIT: () => (this.page = request.page('search-max-search-results')),
      })
      .end();
    if (loader.wanted?.length === 0) shows.content = false;
    if (shows.reasons && !shows.scores)
      throw new ReplyError('EXPLAINSCORE must be accompanied with WITHSCORES');
    highlighter.check(loader.wanted);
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
    this.sortBy = sortBy;
    this.loader = loader;
    this.sorter = new Sorter(request, query, sortBy, loader);
    this.highlighter = highlighter;
  }

  /** The number of hits up to the end of the page. */
  get pageEnd(): number {
    return Math.min(
      this.page.offset + this.page.count,
      this.request.settings['search-max-search-results'],
    );
  }

  *run(): Work<ReplyTree> {
    const { page, pageEnd, query, request } = this;
    const { total, results } = yield* this.results(page.offset, true);
    if (!(query.knn && request.hasChanges)) return yield* this.reply(total, results);
    const nearest = yield* this.nearest();
    return yield* this.reply(nearest.length, nearest.slice(page.offset, pageEnd));
  }

  /** All k results of a KNN query, sorted. */
  *nearest(): Work<Result[]> {
    const { query, request } = this;
    const order = this.sorter.order();
    const all = yield* request.readNearest(query, (plan) => (hit) => this.load(plan, hit, true));
    return yield* this.marked(
      yield* topK(all, Infinity, (a, b) => order(a.hit, b.hit), request.budget),
    );
  }

  /** The results from this offset to the end of the page. */
  *results(offset: number, withContent: boolean): Work<Results> {
    const { pageEnd, query, request } = this;
    for (let kept = pageEnd; ; kept = offset + (kept - offset) * SPARE_FACTOR) {
      const matches = yield* request.find(query, this.sorter.ranking(kept));
      const hits = yield* this.sorter.first(matches.plan, matches.hits, kept);
      const page = yield* this.loadPage(matches, hits, offset, withContent);
      if (page !== undefined) return page;
      request.searches.pop();
      request.budget.release();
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
    let { total } = matches;
    const loaded = new Map<Hit, Loaded>();
    const read = (old: Hit) => {
      const hit = request.isCurrent(old.doc) ? old : matches.rematch(old.doc);
      const one = hit && this.load(matches.plan, hit, withContent);
      if (one) loaded.set(one.hit, one);
      else total--;
      return one?.hit;
    };
    const candidates = {
      items: hits.slice(offset),
      hasMore: hits.length < total,
      order: this.sorter.order(),
    };
    const page = yield* readTop(candidates, this.pageEnd - offset, read, request.budget);
    return page && { total, results: yield* this.marked(page.map((hit) => loaded.get(hit)!)) };
  }

  private *marked(page: Loaded[]): Work<Result[]> {
    const { budget } = this.request;
    for (const { marking, result } of page) {
      if (marking === undefined) break;
      budget.keep(-bytesOf(result.content));
      yield* marking;
      if (budget.hold(bytesOf(result.content))) yield;
    }
    return page.map(({ result }) => result);
  }

  /** @returns undefined if the key has expired */
  private load(plan: Plan, hit: Hit, withContent: boolean): Loaded | undefined {
    const { highlighter, shows } = this;
    if (this.sortBy) hit.sortKey ??= this.sorter.keyReader(plan)(hit.doc) ?? null;
    const { distance, doc, score, sortKey } = hit;
    const content =
      shows.content && withContent ? this.loader.content(plan, doc, this.sortBy?.name) : undefined;
    if (content === null) return undefined;
    const payload = (shows.payloads ? doc.payload : undefined) ?? null;
    const reasons = shows.reasons ? reasonsFor(plan, hit) : undefined;
    const result = { key: doc.key, score, sortKey, distance, payload, reasons, content };
    plan.budget.keep(bytesOf(content));
    const marking =
      content && highlighter.isActive
        ? highlighter.mark(plan, plan.wordsFor(doc), content, plan.index.language())
        : undefined;
    return { hit, result, marking };
  }

  *reply(total: number, results: readonly Result[]): Work<ReplyTree> {
    const { call, budget, format } = this.request;
    const { shows } = this;
    const { hasMaps } = flavorOf(call);
    const rows: ReplyTree[] = hasMaps ? [] : [total];
    for (const { content, key, payload, reasons, score, sortKey } of results) {
      const scored = reasons === undefined ? new Double(score) : [new Double(score), reasons];
      const row = {
        id: key,
        score: shows.scores ? scored : undefined,
        payload: shows.payloads ? payload : undefined,
        sortkey: shows.sortKeys ? sortKeyText(sortKey) : undefined,
        extra_attributes: content && formatted(content, format, hasMaps),
      };
      if (hasMaps) rows.push({ ...row, values: [] });
      else for (const part of Object.values(row)) if (part !== undefined) rows.push(part);
      if (budget.spend(3)) yield;
    }
    return hasMaps ? resultMap(total, rows, budget, format) : rows;
  }
}

function reasonsFor(plan: Plan, { doc, score }: Hit): ReplyTree {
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
