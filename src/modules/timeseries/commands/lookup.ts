/** Finds series: those that a command names, and those at the other end of a rule. */

import { valueAt } from '../../../commands/declare/lookup.js';
import { WRONG_TYPE } from '../../../resp/errors.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { CommandBit } from '../../../server/api/command-table.js';
import type { Sample } from '../aggregate.js';
import type { Rule } from '../rule.js';
import { entryNamed, Series, seriesAt } from '../series.js';
import { failure } from './arguments.js';

const OTHER_TYPE = new ReplyError(`ERR ${WRONG_TYPE.text}`);

/** @param e from `call.read` or `call.write` */
export function existing(call: Call, e: number): Series {
  const series = valueAt(call, e, Series, OTHER_TYPE);
  if (series === undefined) throw failure('the key does not exist');
  return series;
}

/** The entry of a key that is no argument, or 0. A write removes an expired one, so that replicas decide as it does. */
export function liveEntry(call: Call, name: string): number {
  const { db } = call;
  const e = entryNamed(db, name);
  if (e === 0 || !db.isVolatile(e) || db.expiry(e) >= call.now || call.isReplayed) return e;
  if ((call.command.bits & CommandBit.Write) !== 0) call.keyspace.expire(db, e);
  return 0;
}

/** The rule that writes to a series. */
export function feedingRule(call: Call, series: Series): Rule | undefined {
  if (series.source === undefined) return undefined;
  return seriesAt(call.db, liveEntry(call, series.source))?.ruleFor(series);
}

/** Its rules whose destinations are still there. */
export function liveRules(call: Call, series: Series): Rule[] {
  return series.rules.filter(
    (rule) => series.ruleFor(seriesAt(call.db, liveEntry(call, rule.destination))) === rule,
  );
}

/** LATEST: the bucket that its source has not closed yet. */
export function openSample(call: Call, series: Series): Sample | undefined {
  const rule = feedingRule(call, series);
  if (rule?.start === undefined) return undefined;
  return { time: Math.max(rule.start, 0), value: rule.open.result(rule.aggregator) };
}
