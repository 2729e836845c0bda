/** The handlers of all TS.* commands. This file is loaded when the first of them runs. */
import type { Handler } from '../../../commands/declare/declare.js';
import { getMany, queryIndex, queryLabels, rangeOfMany } from './by-labels.js';
import { alter, create, createRule, deleteRule } from './create.js';
import { info } from './info.js';
import { follow, get, range, rangeOfKeys } from './read.js';
import { add, addMany, deleteRange, increment } from './write.js';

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
  'ts.mrange': (call) => call.server.longReads.run(rangeOfMany(call, 1)),
  'ts.mrevrange': (call) => call.server.longReads.run(rangeOfMany(call, -1)),
  'ts.mget': (call) => call.server.longReads.run(getMany(call)),
  'ts.queryindex': (call) => call.server.longReads.run(queryIndex(call)),
  'ts.querylabels': (call) => call.server.longReads.run(queryLabels(call)),
};
