/** The commands that read series by key: TS.GET, RANGE, REVRANGE, NRANGE, NREVRANGE and READ. */

import { valueAt } from '../../../commands/declare/lookup.js';
import type { Work } from '../../../datastructs/work.js';
import { atOnce } from '../../../datastructs/work.js';
import { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import type { Sample } from '../aggregate.js';
import { entryNamed, Series, seriesAt } from '../series.js';
import { later, MAX_TIMESTAMP, plus, type Time } from '../time.js';
import { failure, integerAt, wholeAt } from './arguments.js';
import { joinRows } from './combine.js';
import { existing, openSample } from './lookup.js';
import { queryRows } from './query.js';
import { parseRange, type RangeQuery } from './range-options.js';
import { replyInSteps, replyRows, replySample } from './reply.js';
import { Budget, type Rows } from './rows.js';
import { type Direction, Scan } from './scan.js';

/** The limit on samples in the reply at a TS.READ timeout, which is written in one step. */
const MAX_AWAITED = 1_000_000;
const QUICK_SAMPLES = 512;
const AFTER_MAX_TIMESTAMP = plus(MAX_TIMESTAMP, 1);
const CANNOT_BLOCK = new ReplyError(
  'TSDB: blocking TS.READ (with BLOCK) is not allowed inside MULTI, EVAL, or a deny-blocking context',
);

export function lastSample({ timeline }: Series): Sample | undefined {
  return timeline.lastTime < 0 ? undefined : { time: timeline.lastTime, value: timeline.lastValue };
}

/** Whether a query is short enough for one step, so that a packed series need not be opened. */
export function isQuick({ timeline: { chunks } }: Series, { aggregation }: RangeQuery): boolean {
  let samples = 0;
  for (let i = 0; i < chunks.length && samples <= QUICK_SAMPLES; i++) samples += chunks[i]!.count;
  return samples <= QUICK_SAMPLES && !aggregation?.showsEmpty;
}

export function scanOf(call: Call, series: Series, query: RangeQuery): Scan {
  return new Scan(series.timeline, query, query.withLatest ? openSample(call, series) : undefined);
}

/** Runs a query on the series as it is now. */
export function rowsOf(call: Call, series: Series, query: RangeQuery, budget: Budget): Work<Rows> {
  return reading([series], queryRows(scanOf(call, series, query), query, budget));
}

/** Keeps the chunks of the series readable while `work` runs, even if they are deleted. */
function* reading<Result>(all: readonly Series[], work: Work<Result>): Work<Result> {
  for (const { store } of all) store.addReaders(1);
  try {
    return yield* work;
  } finally {
    for (const { store } of all) store.addReaders(-1);
  }
}

export function get(call: Call): void {
  const { args } = call;
  if (args.count > 3) throw args.arityError();
  const series = existing(call, call.read(1));
  if (args.count === 3 && !args.is(2, 'LATEST')) throw failure('wrong 3rd argument');
  const latest = args.count === 3 ? openSample(call, series) : undefined;
  replySample(call.reply, latest ?? lastSample(series));
}

export function range(call: Call, direction: Direction): void {
  const series = existing(call, call.read(1));
  call.server.longReads.run(answer(call, series, parseRange(call.args, 2, direction)));
}

function* answer(call: Call, series: Series, query: RangeQuery): Work {
  const rows = yield* rowsOf(call, series, query, new Budget());
  yield* replyInSteps(call, rows.budget.used, (reply) => replyRows(reply, rows));
}

export function* rangeOfKeys(call: Call, direction: Direction): Work {
  const { args } = call;
  const keys = Number(wholeAt(args, 1, 1, 'numkeys must be a positive integer'));
  if (keys + 4 > args.count) throw args.arityError();
  const query = parseRange(args, 2 + keys, direction, keys);
  const all = Array.from({ length: keys }, (_, k) => existing(call, call.read(2 + k)));
  const scans = all.map((series) => scanOf(call, series, query));
  const budget = new Budget();
  const parts = yield* reading(all, rowsOfEach(scans, query, budget));
  const rows = yield* joinRows(parts, query);
  yield* replyInSteps(call, budget.used, (reply) => replyRows(reply, rows, 'nested'));
}

function* rowsOfEach(scans: readonly Scan[], query: RangeQuery, budget: Budget): Work<Rows[]> {
  const parts: Rows[] = [];
  for (const [k, scan] of scans.entries()) {
    parts.push(yield* queryRows(scan, query, budget, k));
    yield;
  }
  return parts;
}

/** TS.READ. */
export function follow(call: Call): void {
  const { args, reply } = call;
  const { count, least, timeoutMs } = parseFollow(args);
  const series = valueAt(call, call.read(1), Series);
  const hasWaited = call.canBlock && call.client.blockedBy !== undefined;
  const from = parseCursor(args, series?.timeline.lastTime ?? -1, hasWaited);
  const query: RangeQuery = { from, to: MAX_TIMESTAMP, direction: 1, count };
  if (series === undefined) {
    if (least === 0 || hasWaited) reply.array(0);
    else wait(call, query, timeoutMs);
  } else if (
    least > 0 &&
    series.timeline.count(later(from, series.timeline.retainedFrom), query.to) < least
  )
    wait(call, query, timeoutMs);
  else if (hasWaited) atOnce(answer(call, series, query));
  else call.server.longReads.run(answer(call, series, query));
}

function wait(call: Call, query: RangeQuery, timeoutMs: number): void {
  if (!call.canBlock) throw CANNOT_BLOCK;
  const { args, client, command, keyspace, server } = call;
  const { index } = call.db;
  const words = Array.from({ length: args.count }, (_, i) =>
    i === 2 ? `${query.from}` : args.text(i),
  );
  const request = Args.from(words);
  const onTimeout = (reply: ReplyWriter) => {
    const db = keyspace.databases[index]!;
    const series = seriesAt(db, entryNamed(db, words[1]!));
    // The user's permissions may have changed while the client was blocked.
    if (series === undefined || !server.acl.mayReadKey(client, command, request, request.view(1)))
      return reply.array(0);
    const few = { ...query, count: Math.min(query.count, MAX_AWAITED) };
    atOnce(replyRows(reply, atOnce(queryRows(new Scan(series.timeline, few), few, new Budget()))));
  };
  call.blockOnKeys({
    keys: [1],
    deadlineMs: timeoutMs === 0 ? 0 : server.clock.monotonicMs + timeoutMs,
    nullReply: 'array',
    onTimeout,
    onDeletion: true,
    request,
  });
}

/** TS.READ's errors have no `ERR`. */
function numberAt(args: Args, i: number, least: number, wrong: string): Time {
  const n = integerAt(args, i);
  if (!(n >= least)) throw new ReplyError(`TSDB: ${wrong}`);
  return n;
}

function parseCursor(args: Args, lastTime: Time, hasWaited: boolean): Time {
  if (args.is(2, '-')) return 0;
  if (args.is(2, '+')) return later(lastTime, 0);
  if (args.is(2, '$')) return plus(lastTime, 1);
  // `wait` stored the cursor, which is 2^63 for `$` after the greatest timestamp.
  if (hasWaited && args.text(2) === `${AFTER_MAX_TIMESTAMP}`) return AFTER_MAX_TIMESTAMP;
  return numberAt(args, 2, 0, 'invalid timestamp');
}

/** `least` is 0 without BLOCK. */
function parseFollow(args: Args): { count: number; least: number; timeoutMs: number } {
  let count = Number.POSITIVE_INFINITY;
  let least = 0;
  let timeoutMs = 0;
  for (let i = 3; i < args.count; i++) {
    if (args.is(i, 'BLOCK') && least === 0 && i + 2 < args.count) {
      timeoutMs = Number(
        numberAt(args, ++i, 0, 'BLOCK milliseconds must be a non-negative integer'),
      );
      least = Number(numberAt(args, ++i, 1, 'BLOCK min_count must be a positive integer'));
    } else if (args.is(i, 'MAX_COUNT') && !Number.isFinite(count) && i + 1 < args.count)
      count = Number(numberAt(args, ++i, 1, 'MAX_COUNT must be a positive integer'));
    else throw args.arityError();
  }
  if (least > count) throw new ReplyError('TSDB: BLOCK min_count must be <= MAX_COUNT');
  return { count, least, timeoutMs };
}
