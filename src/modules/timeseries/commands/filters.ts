/**
 * Selects series by label filters. These commands have no key arguments, so the user's ACL key
 * patterns are checked here.
 */

import type { Work } from '../../../datastructs/work.js';
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { type LabelFilter, type Labelled, passes } from '../label-index.js';
import { labelIndexOf, type Series } from '../series.js';
import { failure } from './arguments.js';
import { liveEntry } from './lookup.js';
import { STEP } from './steps.js';

const BAD_FILTER = failure('failed parsing labels');
const UNREADABLE = new ReplyError(
  "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter",
);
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

/** A series, with the name and the labels that it had when it was found. */
export class Match implements Labelled {
  constructor(
    private readonly series: Series,
    readonly name: string,
    readonly labels: Labelled['labels'],
    private readonly filters: readonly LabelFilter[],
  ) {}

  /**
   * The series, if it still matches. Read it before the next yield.
   * @param series what the key holds now. The default may have been deleted, and its chunks freed.
   */
  current(series = this.series): Series | undefined {
    const { filters, labels, name } = this;
    const isMatch = series.labels === labels || filters.every((filter) => passes(series, filter));
    return isMatch && series.name === name ? series : undefined;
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
  const index = labelIndexOf(call.db);
  const { version } = index;
  const { lists, others } = index.candidates(filters);
  for (const candidates of lists) {
    for (let at = 0; at < candidates.length; at++) {
      const series = candidates[at]!;
      const tests = index.version === version ? others : filters;
      const { labels, name } = series;
      const match = new Match(series, name, labels, filters);
      let isMatch = call.db.content.expires.size === 0 || liveEntry(call, name) !== 0;
      for (let i = 0; isMatch && i < tests.length; i++) {
        isMatch = passes(match, tests[i]!);
        work += labels.length;
        if (labels.length * i > 16 * STEP) yield;
      }
      if (isMatch && !isForeign?.(name) && (readsAll || admits(call, name, unreadable)))
        visit(match);
      if (++work < 4 * STEP) continue;
      work = 0;
      yield;
    }
  }
}
