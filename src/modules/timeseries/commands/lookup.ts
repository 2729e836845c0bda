/** Looks up series: those that a command names, and those at the other end of a compaction rule. */

import { valueAt } from '../../../commands/declare/lookup.js';
import { WRONG_TYPE } from '../../../resp/errors.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { CommandBit } from '../../../server/api/command-table.js';
import type { Sample } from '../aggregate.js';
import type { Rule } from '../rule.js';
import { entryNamed, peekSeries, Series } from '../series.js';
import { later } from '../time.js';
import { failure } from './arguments.js';

const OTHER_TYPE = new ReplyError(`ERR ${WRONG_TYPE.text}`);

/** @param e from `call.read` or `call.write` */
export function existing(call: Call, e: number): Series {
  const series = valueAt(call, e, Series, OTHER_TYPE);
  if (series === undefined) throw failure('the key does not exist');
  return series;
}

/**
 * The entry of a key that is not an argument; 0 if it is missing or expired. A write command
 * deletes an expired key, so that replicas see the same state.
 */
export function liveEntry(call: Call, name: string): number {
  const { db } = call;
  const e = entryNamed(db, name);
  if (e === 0 || !db.isVolatile(e) || db.expiry(e) >= call.expiryNow || call.isReplayed) return e;
  if ((call.command.bits & CommandBit.Write) !== 0) call.keyspace.expire(db, e);
  return 0;
}

/** The rule whose destination is this series. */
export function feedingRule(call: Call, series: Series): Rule | undefined {
  if (series.source === undefined) return undefined;
  return peekSeries(call.db, liveEntry(call, series.source))?.ruleFor(series);
}

/** The rules of a series whose destinations still exist. */
export function liveRules(call: Call, series: Series): Rule[] {
  return series.rules.filter(
    (rule) => series.ruleFor(peekSeries(call.db, liveEntry(call, rule.destination))) === rule,
  );
}

/** For LATEST: the value of the bucket that the series's source has not closed yet. */
export function openSample(call: Call, series: Series): Sample | undefined {
  const rule = feedingRule(call, series);
  if (rule?.start === undefined) return undefined;
  return { time: later(rule.start, 0), value: rule.open.result(rule.aggregator) };
}
