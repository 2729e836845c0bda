/**
 * XDELEX and XACKDEL: delete entries under a policy for consumer group references. Both are
 * propagated as XACK and XDEL.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import type { ConsumerGroup } from '../../keyspace/stream/consumer-group.js';
import { deleteEntry, updateFirstId } from '../../keyspace/stream/edges.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { parseIdList } from './ids.js';
import { groupOf, updateStream, writeStream } from './lookup.js';
import type { Policy } from './references.js';
import { acknowledge, acknowledgeInAll, POLICY_ARG, policyAt } from './references.js';

const BAD_COUNT = new ReplyError('ERR Number of IDs must be a positive integer');
const TOO_FEW = new ReplyError('ERR The `numids` parameter must match the number of arguments');

const Outcome = { Missing: -1, Deleted: 1, Needed: 2 } as const;

const FORM = {
  since: '8.2.0',
  group: 'stream',
  complexity: 'O(G) for each ID, where G is the number of groups.',
  flags: ['write', 'fast'],
  reply: { arrayOf: 'integer' },
} as const;

export const xdelex: CommandSpec = {
  ...FORM,
  name: 'xdelex',
  summary: 'Deletes stream entries, with a choice of how to treat consumer group references.',
  arity: -5,
  keys: [oneKey(['RW', 'delete'])],
  args: `key ${POLICY_ARG} (IDS numids:int id...)`,
  run(call: Call) {
    remove(call, 2, writeStream(call, 1), undefined);
  },
};

export const xackdel: CommandSpec = {
  ...FORM,
  name: 'xackdel',
  summary: 'Acknowledges entries and deletes them from the stream.',
  arity: -6,
  keys: [oneKey(['RW', 'update', 'delete'])],
  args: `key group ${POLICY_ARG} (IDS numids:int id...)`,
  run(call: Call) {
    const stream = updateStream(call, 1);
    const group = stream && groupOf(call, stream, 2);
    remove(call, 3, group && stream, group);
  },
};

function parseOptions(cursor: ArgCursor) {
  let policy: Policy | undefined;
  let first = 0;
  let count = 0;
  while (cursor.hasNext) {
    if (cursor.take('IDS')) {
      count = cursor.intWithin(1, Infinity, BAD_COUNT);
      first = cursor.next(count, TOO_FEW);
    } else if (policy === undefined) {
      policy = policyAt(cursor.args, cursor.next());
      if (policy === undefined) throw SYNTAX_ERROR;
    } else throw SYNTAX_ERROR;
  }
  return { policy, first, count };
}

/**
 * @param group for XACKDEL, the group to acknowledge in first; entries not pending there are kept
 */
function remove(
  call: Call,
  optionsAt: number,
  stream: Stream | undefined,
  group: ConsumerGroup | undefined,
): void {
  const { args, reply } = call;
  const { policy, first, count } = parseOptions(new ArgCursor(args, optionsAt));
  if (stream === undefined) {
    reply.array(count);
    for (let i = 0; i < count; i++) reply.int(Outcome.Missing);
    return;
  }
  const { length } = stream;
  const outcomes = parseIdList(call, first, count).map((id) => {
    if (group !== undefined && !acknowledge(call, group, id)) return Outcome.Missing;
    if (policy === 'ACKED' && stream.isNeeded(id)) return Outcome.Needed;
    if (policy === 'DELREF') acknowledgeInAll(call, stream, id);
    if (!deleteEntry(stream, id)) return group === undefined ? Outcome.Missing : Outcome.Deleted;
    if (call.propagating) call.propagateAs('XDEL', args.bytes(1), id.toString());
    return Outcome.Deleted;
  });
  reply.array(count);
  for (const outcome of outcomes) reply.int(outcome);
  call.db.content.updateMemory(stream);
  if (stream.length === length) return;
  updateFirstId(stream);
  call.changed(1, EventClass.Stream, 'xdel');
  call.dirty += length - stream.length - 1;
}
