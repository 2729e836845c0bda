/** The handlers of all TS.* commands. This file is loaded when the first of them runs. */

import { byRole, type Split } from '../../../commands/declare/by-role.js';
import type { Handler } from '../../../commands/declare/declare.js';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import { splitGetMany, splitQueryIndex, splitQueryLabels } from '../cluster/listings.js';
import { splitRanges } from '../cluster/ranges.js';
import { getMany, queryIndex, queryLabels, rangeOfMany } from './by-labels.js';
import { alter, create, createRule, deleteRule } from './create.js';
import { info } from './info.js';
import { follow, get, range, rangeOfKeys } from './read.js';
import { add, addMany, deleteRange, increment } from './write.js';

/** The error of RedisTimeSeries, which has no error code. */
const CANNOT_BLOCK =
  'Can not run multi sharded command inside a multi exec, lua, or when blocking is not allowed';

function byLabels<ShardRequest>(alone: (call: Call) => Work, split: Split<ShardRequest>): Handler {
  return byRole(
    (call) => call.server.longReads.run(alone(call)),
    split,
    () => CANNOT_BLOCK,
  );
}

export const seriesHandlers: Readonly<Record<string, Handler>> = {
  'ts.create': create,
  'ts.alter': alter,
  'ts.createrule': createRule,
  'ts.deleterule': deleteRule,
  'ts.add': add,
  'ts.madd': addMany,
  'ts.incrby': (call) => increment(call, 1),
  'ts.decrby': (call) => increment(call, -1),
  'ts.del': deleteRange,
  'ts.info': info,
  'ts.get': get,
  'ts.read': follow,
  'ts.range': (call) => range(call, 1),
  'ts.revrange': (call) => range(call, -1),
  'ts.nrange': (call) => call.server.longReads.run(rangeOfKeys(call, 1)),
  'ts.nrevrange': (call) => call.server.longReads.run(rangeOfKeys(call, -1)),
  'ts.mrange': byLabels((call) => rangeOfMany(call, 1), splitRanges(1)),
  'ts.mrevrange': byLabels((call) => rangeOfMany(call, -1), splitRanges(-1)),
  'ts.mget': byLabels(getMany, splitGetMany),
  'ts.queryindex': byLabels(queryIndex, splitQueryIndex),
  'ts.querylabels': byLabels(queryLabels, splitQueryLabels),
};
