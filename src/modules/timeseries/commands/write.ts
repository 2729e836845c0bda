/**
 * TS.ADD, MADD, INCRBY, DECRBY and DEL. The hot path is TS.ADD at the end of a series; `npm run
 * bench -- series` guards it.
 */

import { valueChanged } from '../../../commands/declare/lookup.js';
import { EventClass } from '../../../keyspace/event-classes.js';
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { DuplicatePolicy } from '../../../server/config/types/timeseries.js';
import { parseDouble } from '../../../text/double.js';
import { bucketStart } from '../aggregate.js';
import { type Series, seriesAt } from '../series.js';
import { later, minus, type Time } from '../time.js';
import type { Timeline } from '../timeline.js';
import { checkDestinations } from './access.js';
import { afterKeyword, failure, integerAt, rangeAt } from './arguments.js';
import { compactAppended, compactChanged } from './compaction.js';
import { createForSample, parsePolicy } from './create.js';
import { existing, liveRules } from './lookup.js';
import { replyTime } from './reply.js';

const NO_SERIES = failure('the key is not a TSDB key');
const DUPLICATE = failure(
  'Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM',
);
const BEFORE_LAST = new ReplyError(
  'TSDB: timestamp must be equal to or higher than the maximum existing timestamp',
);
const BEYOND_RETENTION = failure(
  'When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible',
);
/** The limit on arguments in one rewritten TS.MADD that is propagated. */
const PROPAGATED_AT_ONCE = 3000;

export function add(call: Call): void {
  const { args } = call;
  const value = parseValue(args, 3, 'invalid value');
  const time = parseTime(call, 2);
  const e = call.write(1);
  const series = e === 0 ? createForSample(call, 4) : seriesAt(call.db, e);
  if (series === undefined) throw NO_SERIES;
  const policy = e === 0 || args.count === 4 ? undefined : parsePolicy(args, 'ON_DUPLICATE', 4);
  if (
    store(call, 1, series, time, value, policy) &&
    call.propagating &&
    (e === 0 || args.is(2, '*') || usesDefaultPolicy(series))
  )
    propagateSample(call, series, time, args.text(3), policy);
  call.notify(1, EventClass.Module, 'ts.add');
}

export function addMany(call: Call): void {
  const { args, reply } = call;
  if (args.count % 3 !== 1) throw args.arityError();
  const stored: string[] = [];
  reply.array((args.count - 1) / 3);
  for (let i = 1; i < args.count; i += 3) {
    try {
      const value = parseValue(args, i + 2, 'invalid value');
      const time = parseTime(call, i + 1);
      const series = seriesAt(call.db, call.write(i));
      if (series === undefined) throw NO_SERIES;
      if (!store(call, i, series, time, value, undefined) || !call.propagating) continue;
      if (usesDefaultPolicy(series)) {
        propagateSamples(call, stored.splice(0));
        propagateSample(call, series, time, args.text(i + 2), undefined);
      } else stored.push(series.name, `${time}`, args.text(i + 2));
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      reply.error(error);
    }
  }
  propagateSamples(call, stored);
  for (let i = 1; i < args.count; i += 3) call.notify(i, EventClass.Module, 'ts.add');
}

/**
 * Only series from older RedisTimeSeries RDB files have no policy. A replica's default may differ,
 * so it is propagated.
 */
function usesDefaultPolicy({ timeline }: Series): boolean {
  return timeline.settings.duplicatePolicy === undefined;
}

function propagateSample(
  call: Call,
  series: Series,
  time: Time,
  value: string,
  asked: DuplicatePolicy | undefined,
): void {
  const { values } = call.server.config;
  const policy = asked ?? (usesDefaultPolicy(series) ? values['ts-duplicate-policy'] : undefined);
  const option = policy === undefined ? [] : ['ON_DUPLICATE', policy];
  call.propagateAs('TS.ADD', series.name, `${time}`, value, ...option);
}

/** @param samples key, timestamp and value of each */
function propagateSamples(call: Call, samples: readonly string[]): void {
  for (let i = 0; i < samples.length; i += PROPAGATED_AT_ONCE)
    call.propagateAs('TS.MADD', ...samples.slice(i, i + PROPAGATED_AT_ONCE));
}

export function increment(call: Call, sign: 1 | -1): void {
  const { args } = call;
  const e = call.write(1);
  const found = e === 0 ? undefined : existing(call, e);
  const wrong = 'invalid increase/decrease value';
  const amount = parseValue(args, 2, wrong);
  if (Number.isNaN(amount)) throw failure(wrong);
  const time = timeOfIncrement(call);
  const series = found ?? createForSample(call, 3);
  const { lastTime, lastValue } = series.timeline;
  if (time < lastTime) throw BEFORE_LAST;
  if (Number.isNaN(lastValue)) throw failure('cannot increment/decrement NaN value');
  if (store(call, 1, series, time, lastValue + sign * amount, 'last') && call.propagating)
    call.propagateAs(args.text(0), series.name, args.text(2), 'TIMESTAMP', `${time}`);
  call.notify(1, EventClass.Generic, sign > 0 ? 'ts.incrby' : 'ts.decrby');
}

/** After LABELS, a TIMESTAMP that no valid timestamp follows is only a label's name or value. */
function timeOfIncrement(call: Call): Time {
  const { args } = call;
  let at = afterKeyword(args, 'TIMESTAMP', 3);
  const labels = afterKeyword(args, 'LABELS', 3);
  if (labels > 0 && labels < at)
    while (at > 0 && !isTime(args, at)) at = afterKeyword(args, 'TIMESTAMP', at);
  return at === 0 ? call.now : parseTime(call, at);
}

function isTime(args: Args, i: number): boolean {
  return i < args.count && (args.is(i, '*') || integerAt(args, i) >= 0);
}

export function deleteRange(call: Call): void {
  const [from, to] = rangeAt(call.args, 2);
  const series = existing(call, call.write(1));
  const { timeline } = series;
  const rules = liveRules(call, series);
  if (rules.some((rule) => later(bucketStart(rule, from), 0) < timeline.retainedFrom))
    throw BEYOND_RETENTION;
  checkDestinations(call, series);
  const count = timeline.delete(from, to);
  if (count > 0) compactChanged(call, series, from, to);
  valueChanged(call, 1, series, 'ts.del');
  call.reply.int(count);
}

/**
 * Stores a sample in the series at argument `i`, and replies. @returns false if IGNORE dropped it
 */
function store(
  call: Call,
  i: number,
  series: Series,
  time: Time,
  value: number,
  asked: DuplicatePolicy | undefined,
): boolean {
  if (series.rules.length > 0) checkDestinations(call, series);
  const { timeline } = series;
  const { lastTime, settings } = timeline;
  const policy =
    asked ?? settings.duplicatePolicy ?? call.server.config.values['ts-duplicate-policy'];
  if (policy === 'last' && isIgnored(timeline, time, value)) {
    replyTime(call.reply, lastTime);
    return false;
  }
  if (time > lastTime) {
    timeline.set(time, value);
    if (series.rules.length > 0) compactAppended(call, series, time, value);
  } else {
    if (time < timeline.retainedFrom) throw failure('Timestamp is older than retention');
    upsert(timeline, time, value, policy);
    compactChanged(call, series, time, time);
  }
  valueChanged(call, i, series);
  call.signalReady(i);
  replyTime(call.reply, time);
  return true;
}

/** Whether a sample is so close to the last one that IGNORE drops it. */
function isIgnored(
  { lastTime, lastValue, settings }: Timeline,
  time: Time,
  value: number,
): boolean {
  return (
    Math.abs(value - lastValue) <= settings.ignoreDifference &&
    lastTime >= 0 &&
    time >= lastTime &&
    minus(time, lastTime) <= settings.ignoreMs
  );
}

/** Apart from `store`, in which the closure would cost every append an allocation. */
function upsert(timeline: Timeline, time: Time, value: number, policy: DuplicatePolicy): void {
  timeline.upsert(time, value, (old) => merged(policy, old, value));
}

function merged(policy: DuplicatePolicy, old: number, value: number): number {
  if (policy === 'first') return Number.isNaN(old) ? value : old;
  if (policy === 'last') return Number.isNaN(value) ? old : value;
  if (policy === 'block' || Number.isNaN(old) !== Number.isNaN(value)) throw DUPLICATE;
  return policy === 'sum' ? old + value : Math[policy](old, value);
}

function parseValue(args: Args, i: number, wrong: string): number {
  const value = parseDouble(args.buf, args.off(i), args.len(i));
  if (Number.isFinite(value)) return value;
  if (args.len(i) <= 4 && /^[+-]?nan$/i.test(args.text(i))) return Number.NaN;
  throw failure(wrong);
}

function parseTime(call: Call, i: number): Time {
  const { args } = call;
  const time = integerAt(args, i);
  if (time >= 0) return time;
  if (i < args.count && args.is(i, '*')) return call.now;
  if (Number.isNaN(time)) throw failure('invalid timestamp');
  throw failure('invalid timestamp, must be a nonnegative integer');
}
