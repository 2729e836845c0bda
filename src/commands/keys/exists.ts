/** EXISTS, TOUCH and TYPE. */
import { typeOf } from '../../keyspace/type-of.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { allKeys, oneKey } from '../key-specs.js';

const ACROSS_SHARDS = ['request_policy:multi_shard', 'response_policy:agg_sum'] as const;

export const exists: CommandSpec = {
  name: 'exists',
  summary: 'Counts how many of the keys exist; a key named twice counts twice.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(N) for N keys named.',
  arity: -2,
  flags: ['readonly', 'fast'],
  keys: [allKeys(['RO'])],
  args: 'key...',
  history: [['3.0.3', 'Takes several keys.']],
  tips: ACROSS_SHARDS,
  reply: 'integer',
  run(call: Call) {
    let found = 0;
    for (let i = 1; i < call.args.count; i++) if (call.readNoTouch(i) !== 0) found++;
    call.reply.int(found);
  },
};

export const touch: CommandSpec = {
  name: 'touch',
  summary: 'Updates the last access time of keys, and counts those that exist.',
  since: '3.2.1',
  group: 'generic',
  complexity: 'O(N) for N keys named.',
  arity: -2,
  flags: ['readonly', 'fast'],
  keys: [allKeys(['RO'])],
  args: 'key...',
  tips: ACROSS_SHARDS,
  reply: 'integer',
  run(call: Call) {
    let found = 0;
    for (let i = 1; i < call.args.count; i++) {
      const e = call.readNoTouch(i);
      if (e === 0) continue;
      call.touch(e);
      found++;
    }
    call.reply.int(found);
  },
};

export const type: CommandSpec = {
  name: 'type',
  summary: "Returns a key's data type.",
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO'])],
  args: 'key',
  reply: 'status',
  run(call: Call) {
    const e = call.readNoTouch(1);
    call.reply.status(e === 0 ? 'none' : typeOf(call.db, e));
  },
};
