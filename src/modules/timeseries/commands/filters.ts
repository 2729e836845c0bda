/**
 * Selects series by label filters. These commands have no key arguments, so the user's ACL key
 * patterns are checked here.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Database } from '../../../keyspace/database.js';
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import {
  type Label,
  type LabelFilter,
  type LabelIndex,
  type Labelled,
  passes,
} from '../label-index.js';
import { entryNamed, labelIndexOf, nameAt, peekSeries } from '../series.js';
import { failure } from './arguments.js';
import { liveEntry } from './lookup.js';
import { STEP } from './steps.js';

const BAD_FILTER = failure('failed parsing labels');
const UNREADABLE = new ReplyError(
  "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter",
);
/** With more values to test, decoding a series's labels is faster than asking the index. */
const MAX_LOOKUPS = 4;
const MAX_FILTER_BYTES = 1024 * 1024;

/** Parses the arguments in [from, end). */
export function parseFilters(args: Args, from: number, end: number): LabelFilter[] {
  const filters: LabelFilter[] = [];
  for (let i = from, bytes = 0; i < end; i++) {
    bytes += args.len(i);
    if (bytes > MAX_FILTER_BYTES)
      throw failure(`filters can have ${MAX_FILTER_BYTES} bytes at most`);
    filters.push(parseFilter(args.text(i)));
  }
  if (!filters.some(({ isWanted, values }) => isWanted && values !== undefined))
    throw failure('please provide at least one matcher');
  return filters;
}

function parseFilter(text: string): LabelFilter {
  const at = text.indexOf('=');
  const isWanted = text[at - 1] !== '!';
  const name = text.slice(0, isWanted ? at : at - 1);
  const value = text.slice(at + 1);
  if (at < 0 || name === '') throw BAD_FILTER;
  if (value === '') return { name, values: undefined, isWanted: !isWanted };
  if (value[0] !== '(') return { name, values: new Set([value]), isWanted };
  const values = new Set(value === '()' ? [] : value.slice(1, -1).split(','));
  if (!value.endsWith(')') || values.has('')) throw BAD_FILTER;
  return { name, values, isWanted };
}

/** What to do about a series that the user may not read. */
export type Unreadable = 'fails' | 'is left out';

export function readsAllKeys({ args, client, command, server }: Call): boolean {
  return server.acl.mayReadAllKeys(client, command, args);
}

/** Whether the user may read a series. @throws ReplyError instead of false, for `fails` */
export function admits(call: Call, name: string, unreadable: Unreadable): boolean {
  const { args, client, command, server } = call;
  if (server.acl.mayReadKey(client, command, args, Buffer.from(name, 'latin1'))) return true;
  if (unreadable === 'fails') throw UNREADABLE;
  return false;
}

/** One run of filters on a database. */
class Search {
  readonly index: LabelIndex;

  constructor(
    readonly db: Database,
    readonly filters: readonly LabelFilter[],
  ) {
    this.index = labelIndexOf(db);
  }

  get isFlushed(): boolean {
    return this.db.content.labelIndex !== this.index;
  }
}

/** The key of a series that has matched. It keeps no Series, which a pause would outdate. */
export class Match implements Labelled {
  /** @param version of the index, when the series was in entry `e` */
  constructor(
    private readonly search: Search,
    readonly name: string,
    private readonly e: number,
    private readonly version: number,
  ) {}

  /** None if it no longer matches. */
  get labels(): readonly Label[] {
    const { db } = this.search;
    return peekSeries(db, this.entryIn(db))?.labels ?? [];
  }

  /** The entry of its key, valid until the next yield; 0 unless that holds a matching series. */
  entryIn(db: Database): number {
    const { filters, index } = this.search;
    if (db.content.labelIndex === index && index.version === this.version) return this.e;
    const e = entryNamed(db, this.name);
    const labels = peekSeries(db, e)?.labels;
    return labels !== undefined && filters.every((filter) => passes(labels, filter)) ? e : 0;
  }
}

/** The matching series, by key. @param isForeign selects keys to leave out */
export function* findSeries(
  call: Call,
  filters: readonly LabelFilter[],
  unreadable: Unreadable,
  isForeign?: (key: string) => boolean,
): Work<Map<string, Match>> {
  const found = new Map<string, Match>();
  yield* visitSeries(call, filters, unreadable, (match) => found.set(match.name, match), isForeign);
  return found;
}

/** Like `findSeries`, without the cost of a Map. It may visit a key twice. */
export function* visitSeries(
  call: Call,
  filters: readonly LabelFilter[],
  unreadable: Unreadable,
  visit: (match: Match) => void,
  isForeign?: (key: string) => boolean,
): Work {
  const readsAll = readsAllKeys(call);
  let work = 0;
  const { db } = call;
  const search = new Search(db, filters);
  const { index } = search;
  const first = index.version;
  const candidates = index.candidates(filters);
  const { entries, others } = candidates;
  const lookups = others.reduce((sum, { values }) => sum + (values?.size ?? Infinity), 0);
  const [asked, decoded] = lookups <= MAX_LOOKUPS ? [others, []] : [[], others];
  try {
    for (let at = 0; at < entries.length; at++) {
      if (++work >= 4 * STEP) {
        work = 0;
        yield;
      }
      if (search.isFlushed) return;
      const e = entries[at]!;
      const { version } = index;
      if (!(version === first ? index.passesAll(e, asked) : index.has(e))) continue;
      const tests = version === first ? decoded : filters;
      const name = nameAt(db, e);
      const labels = tests.length > 0 ? peekSeries(db, e)!.labels : [];
      let isMatch = !db.isVolatile(e) || liveEntry(call, name) !== 0;
      for (let i = 0; isMatch && i < tests.length; i++) {
        isMatch = passes(labels, tests[i]!);
        work += labels.length;
        if (labels.length * i > 16 * STEP) yield;
      }
      if (isMatch && !isForeign?.(name) && (readsAll || admits(call, name, unreadable)))
        visit(new Match(search, name, e, version));
    }
  } finally {
    index.release(candidates);
  }
}
