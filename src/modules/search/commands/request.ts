/** The state and options that FT.SEARCH, FT.AGGREGATE, FT.HYBRID and FT.SPELLCHECK share. */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { SearchIndex } from '../indexing/search-index.js';
import { checkLimit } from '../limits.js';
import { Pace } from '../pace.js';
import { searchOf } from '../part.js';
import { type Found, find, type Prune } from '../query/find.js';
import { parseQuery } from '../query/parser.js';
import { Plan } from '../query/plan.js';
import { SCORERS } from '../query/scoring.js';
import { type Query, QueryOptions } from '../query/tree.js';
import type { Options, Tokens } from './tokens.js';

export interface Page {
  offset: number;
  count: number;
}

/** A field or JSONPath to return, and its name in the reply. */
export interface Wanted {
  readonly path: string;
  readonly name: string;
}

export class Request {
  readonly options: QueryOptions;
  readonly pace: Pace;
  /** The queries that have run, for FT.PROFILE. */
  readonly searches: { query: Query; found: number; micros: number }[] = [];

  constructor(
    readonly call: Call,
    readonly index: SearchIndex,
    readonly tokens: Tokens,
  ) {
    const {
      clock,
      config: { values },
    } = call.server;
    this.options = new QueryOptions(
      values['search-default-dialect'],
      values['search-min-prefix'],
      values['search-max-prefix-expansions'],
    );
    this.pace = new Pace(clock, values['search-timeout'], values['search-on-timeout']);
  }

  get commonOptions(): Options {
    const { options, tokens } = this;
    return {
      VERBATIM: () => (options.isVerbatim = true),
      NOSTOPWORDS: () => (options.keepsStopWords = true),
      SLOP: () => (options.slop = tokens.integer(-1)),
      INORDER: () => (options.inOrder = true),
      LANGUAGE: () => (options.language = tokens.language()),
      EXPANDER: () =>
        (options.expander = tokens.oneOf(['DEFAULT', 'SBSTEM', 'SYNONYM', 'PHONETIC'])),
      SCORER: () => (options.scorer = tokens.oneOf(Object.keys(SCORERS))),
      PAYLOAD: () => (options.payload = tokens.text()),
      TIMEOUT: () => (this.pace.timeoutMs = tokens.integer()),
      DIALECT: () => (options.dialect = tokens.integer(1, 4)),
      PARAMS: () =>
        tokens.list().each((list) => {
          const name = list.text();
          if (options.params.has(name)) throw new ReplyError(`Duplicate parameter \`${name}\``);
          options.params.set(name, list.text());
        }),
      // The count is always exact.
      WITHCOUNT() {},
      WITHOUTCOUNT() {},
    };
  }

  page(limit: 'search-max-search-results' | 'search-max-aggregate-results'): Page {
    const max = this.call.server.config.values[limit];
    const offset = this.tokens.integer();
    const count = this.tokens.integer();
    if (count === 0 && offset > 0)
      throw new ReplyError('The `offset` of the LIMIT must be 0 when `num` is 0');
    if (count > max) throw new ReplyError(`LIMIT exceeds maximum of ${max}`);
    if (offset > max) throw new ReplyError(`OFFSET exceeds maximum of ${max}`);
    return { offset, count };
  }

  wanted(): Wanted[] {
    const all = this.tokens.list().each((list) => {
      const path = list.property();
      return { path, name: list.take('AS') ? list.text() : path };
    });
    checkLimit('fields', all.length);
    return all;
  }

  parse(text: string): Query {
    this.index.dialects.add(this.options.dialect);
    return parseQuery(text, this.index, this.options);
  }

  *find(query: Query, prune?: Prune): Work<Found & { plan: Plan }> {
    const { clock } = this.call.server;
    const begin = clock.micros();
    const plan = new Plan(this.index, this.options, this.pace);
    const { hits, total } = yield* find(plan, query, this.call.now, prune);
    this.searches.push({ query, found: total, micros: clock.micros() - begin });
    return { plan, hits, total };
  }

  /**
   * Opens the index's source on a key. @returns false if the key has been deleted or has expired
   */
  open(key: string): boolean {
    const { db } = searchOf(this.call);
    const e = this.index.open(db, key, this.call.now);
    return e !== 0 && !(db.isVolatile(e) && db.expiry(e) < this.call.now);
  }
}

export function notLoaded(name: string, where: 'schema' | 'pipeline'): ReplyError {
  return new ReplyError(`Property \`${name}\` not loaded nor in ${where}`);
}
