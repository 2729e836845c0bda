/**
 * CLUSTER MIGRATION: Redis 8.4's interface to atomic slot migration, in which the target starts the
 * migration. Valkey's interface is in moves.ts.
 */
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { MoveFacts, MoveState } from '../../server/api/cluster/slot-moves.js';
import type { CommandSpec } from '../../server/api/command.js';
import { replyFields } from '../reply-fields.js';
import { clusterOf } from './cluster-of.js';
import { rangesText } from './moves.js';
import { distinctSlots, rangedSlots } from './slot-args.js';
import { CHANGES_CLUSTER } from './specs.js';

const UNKNOWN = new ReplyError('ERR unknown argument');
const ENDS: Partial<Record<MoveState, string>> = {
  success: 'completed',
  failed: 'failed',
  cancelled: 'canceled',
};

export const migration: CommandSpec = {
  name: 'migration',
  summary: 'Imports slots with their keys into this node, or lists or cancels such migrations.',
  since: '8.4.0',
  group: 'cluster',
  complexity: 'O(N) for N slots in the ranges.',
  arity: -4,
  flags: CHANGES_CLUSTER,
  args: '(IMPORT (start-slot:int end-slot:int)...|CANCEL (ID task-id|ALL)|STATUS (ID task-id|ALL))',
  reply: { oneOf: ['bulk', 'integer', { arrayOf: { mapOf: 'any' } }] },
  run(call: Call) {
    const { args, reply } = call;
    const { moves } = clusterOf(call);
    if (args.is(2, 'IMPORT'))
      reply.bulkText(moves.requestImport([...distinctSlots(rangedSlots(call, 3))]));
    else if (args.is(2, 'CANCEL'))
      reply.int(namedMoves(call).filter(({ name }) => moves.cancelOne(name)).length);
    else if (args.is(2, 'STATUS')) {
      const named = namedMoves(call);
      reply.array(named.length);
      for (const move of named) replyFields(reply, fieldsOf(move));
    } else throw UNKNOWN;
  },
};

function namedMoves(call: Call): MoveFacts[] {
  const { args, command } = call;
  const isAll = args.is(3, 'ALL');
  if (!isAll && !args.is(3, 'ID')) throw UNKNOWN;
  if (args.count !== (isAll ? 4 : 5)) throw wrongArity(command.fullName);
  return clusterOf(call)
    .moves.all()
    .filter(({ name }) => isAll || name === args.text(4));
}

function fieldsOf(move: MoveFacts) {
  const end = ENDS[move.state];
  return {
    id: move.name,
    slots: rangesText(move),
    source: move.sourceId,
    dest: move.targetId,
    operation: move.operation === 'IMPORT' ? 'import' : 'migrate',
    state: end ?? move.state,
    last_error: move.message,
    // A migration starts at once and is never retried.
    retries: 0,
    create_time: Math.floor(move.createdMs),
    start_time: Math.floor(move.createdMs),
    end_time: end === undefined ? -1 : Math.floor(move.updatedMs),
    write_pause_ms: Math.floor(move.pausedMs),
  };
}
