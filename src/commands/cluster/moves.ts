/** CLUSTER subcommands for atomic slot migration, as in Valkey 9. */
import type { Args } from '../../resp/args.js';
import { FOREIGN_MIGRATION, SYNTAX_ERROR } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { SlotOrder } from '../../server/api/cluster/slot-moves.js';
import type { CommandSpec } from '../../server/api/command.js';
import { replyFields } from '../reply-fields.js';
import { clusterOf } from './cluster-of.js';
import { replaySyncslots, unlessFromMaster } from './from-master.js';
import { readRanges } from './slot-args.js';
import { CHANGES_CLUSTER, MAX_GIVEN_EPOCH } from './specs.js';

/** The SYNCSLOTS steps with which Valkey 9 (the first two) and Redis 8 open a connection. */
const FOREIGN_OPENINGS = ['ESTABLISH', 'CAPA', 'CONF', 'SYNC', 'RDBCHANNEL'];
const COMMON = {
  since: '9.0.0',
  onlyIn: 'valkey',
  group: 'cluster',
  flags: CHANGES_CLUSTER,
} as const;

const migrateslots: CommandSpec = {
  ...COMMON,
  name: 'migrateslots',
  summary: 'Starts migrating slot ranges, with their keys, to other nodes.',
  complexity: 'O(N) for N slots in the ranges.',
  arity: -4,
  args: '(migration: (range: SLOTSRANGE (start-slot:int end-slot:int)...) (NODE node-id))...',
  reply: 'OK',
  run(call: Call) {
    clusterOf(call).moves.start(readOrders(call.args));
    call.reply.ok();
  },
};

function readOrders(args: Args): SlotOrder[] {
  const orders: SlotOrder[] = [];
  for (let i = 2; i < args.count; i += 2) {
    if (!args.is(i, 'SLOTSRANGE')) throw SYNTAX_ERROR;
    const ranges = readRanges(args, i + 1);
    i += 1 + 2 * ranges.length;
    if (i + 1 >= args.count || !args.is(i, 'NODE')) throw SYNTAX_ERROR;
    orders.push({ ranges, targetId: args.text(i + 1) });
  }
  return orders;
}

export function rangesText({ ranges }: SlotOrder): string {
  return ranges.map(({ from, to }) => `${from}-${to}`).join(' ');
}

const getslotmigrations: CommandSpec = {
  ...COMMON,
  name: 'getslotmigrations',
  summary: 'Lists running and finished slot migrations.',
  complexity: 'O(N) for N migrations.',
  arity: 2,
  tips: ['nondeterministic_output'],
  reply: { arrayOf: { mapOf: 'any' } },
  run(call: Call) {
    const moves = clusterOf(call).moves.all();
    call.reply.array(moves.length);
    for (const move of moves) {
      replyFields(call.reply, {
        name: move.name,
        operation: move.operation,
        slot_ranges: rangesText(move),
        target_node: move.targetId,
        source_node: move.sourceId,
        create_time: Math.floor(move.createdMs / 1000),
        last_update_time: Math.floor(move.updatedMs / 1000),
        last_ack_time: Math.floor(move.ackedMs / 1000),
        state: move.state,
        message: move.message,
        // There is no fork, and so no copy-on-write.
        cow_size: 0,
        remaining_repl_size: move.queuedBytes,
      });
    }
  },
};

const cancelslotmigrations: CommandSpec = {
  ...COMMON,
  name: 'cancelslotmigrations',
  summary: 'Cancels all slot migrations from this node.',
  complexity: 'O(N) for N migrations.',
  arity: 2,
  reply: 'OK',
  run(call: Call) {
    clusterOf(call).moves.cancel();
    call.reply.ok();
  },
};

const syncslots: CommandSpec = {
  ...COMMON,
  name: 'syncslots',
  summary: 'Internal: performs a step of a slot migration between two nodes.',
  complexity: 'O(N) for N slots.',
  arity: -3,
  flags: [...CHANGES_CLUSTER, 'noscript', 'no_multi'],
  traits: ['ChangesSession', 'NodeProtocol'],
  docFlags: ['syscmd'],
  args: 'step [argument]...',
  reply: { oneOf: ['OK', 'integer'] },
  run: unlessFromMaster(replaySyncslots, (call) => {
    const { args, client, reply } = call;
    const cluster = clusterOf(call);
    const { moves } = cluster;
    if (FOREIGN_OPENINGS.some((step) => args.is(2, step))) throw FOREIGN_MIGRATION;
    if (args.is(2, 'BEGIN') && args.count === 6) {
      const [name, sourceId, ranges] = [args.text(3), args.text(4), args.text(5)];
      cluster.beforeTakingSlots(() => {
        moves.beginImport(client, name, sourceId, ranges);
        // The source passes this number to WAIT, where this node ignores it.
        reply.int(0);
      });
      return;
    }
    if (args.is(2, 'SEND') && args.count === 6) {
      moves.sendRequested(args.text(3), args.text(4), args.text(5));
    } else if (args.count !== 4) throw SYNTAX_ERROR;
    else if (args.is(2, 'PREPARE')) moves.prepareImport(client, args.int(3));
    else if (args.is(2, 'TAKE')) moves.finishImport(client, args.intWithin(3, 0, MAX_GIVEN_EPOCH));
    else throw SYNTAX_ERROR;
    reply.ok();
  }),
};

export const moveSubcommands: readonly CommandSpec[] = [
  cancelslotmigrations,
  getslotmigrations,
  migrateslots,
  syncslots,
];
