/**
 * DEL and UNLINK.
 *
 * Redis frees what UNLINK removes in a background thread. Here deleting a key is always cheap: a
 * large value is a separate object whose memory is released incrementally. The two commands differ
 * only in what INFO counts as lazily freed.
 */
import { EventClass } from '../../keyspace/event-classes.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { allKeys } from '../key-specs.js';

const ACROSS_SHARDS = ['request_policy:multi_shard', 'response_policy:agg_sum'] as const;

export const del: CommandSpec = {
  name: 'del',
  summary: 'Deletes keys.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(N) for N keys named.',
  arity: -2,
  flags: ['write'],
  keys: [allKeys(['RM', 'delete'])],
  args: 'key...',
  tips: ACROSS_SHARDS,
  reply: 'integer',
  run: (call) => removeKeys(call, call.server.config.values['lazyfree-lazy-user-del']),
};

export const unlink: CommandSpec = {
  name: 'unlink',
  summary: 'Deletes keys, and frees the memory of large values later.',
  since: '4.0.0',
  group: 'generic',
  complexity: 'O(N) for N keys named.',
  arity: -2,
  flags: ['write', 'fast'],
  keys: [allKeys(['RM', 'delete'])],
  args: 'key...',
  tips: ACROSS_SHARDS,
  reply: 'integer',
  run: (call) => removeKeys(call, true),
};

function removeKeys(call: Call, isLazy: boolean): void {
  const { args, db, keyspace, reply } = call;
  let removed = 0;
  for (let i = 1; i < args.count; i++) {
    const e = call.readNoStats(i);
    if (e === 0) continue;
    if (isLazy) keyspace.noteLazy(db, e);
    db.remove(e);
    call.changed(i, EventClass.Generic, 'del');
    removed++;
  }
  reply.int(removed);
}
