/**
 * CLUSTER SYNCSLOTS and CLUSTER SETSLOT in the replication stream or AOF of Redis 8 and Valkey 9.
 * They change no keys. They report the master's slot migrations, so that a promoted replica can
 * delete the keys of an unfinished atomic import, and continue a key-by-key migration. A standalone
 * server has no slots and skips them.
 *
 *     SYNCSLOTS CONF ASM-TASK id:source:target:import:state:0-9 20-29         Redis
 *     SYNCSLOTS ESTABLISH SOURCE id NAME name SLOTSRANGE 0 9 20 29            Valkey
 *     SYNCSLOTS FINISH STATE SUCCESS NAME name MESSAGE text                   Valkey
 *     SETSLOT slot (IMPORTING id | MIGRATING id | NODE id | STABLE)           Valkey
 *
 * The other SYNCSLOTS steps are messages between the two masters, which the target passes on with
 * the imported keys.
 */
import { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import type { SlotMovesApi } from '../../server/api/cluster/slot-moves.js';
import { readRanges, slotArg } from './slot-args.js';

const ACTIONS = ['IMPORTING', 'MIGRATING', 'NODE', 'STABLE'] as const;
const FINAL_STATES = ['completed', 'failed', 'canceled'];

type Handler = (call: Call) => void;

/** Builds a handler that runs `replayed` for the master and the AOF, and `run` for clients. */
export function unlessFromMaster(replayed: Handler, run: Handler): Handler {
  return (call) => {
    if ((call.client.flags & ClientFlag.Master) === 0) run(call);
    else {
      replayed(call);
      call.reply.ok();
    }
  };
}

export function replaySetslot({ args, server }: Call): void {
  const slot = slotArg(args, 2);
  const action = ACTIONS.find((word) => args.is(3, word));
  if (action === undefined || (action !== 'STABLE' && args.count < 5)) throw SYNTAX_ERROR;
  const id = action === 'STABLE' ? '' : args.text(4);
  server.cluster?.change((admin) => admin.mirrorSetslot(slot, action, id));
}

export function replaySyncslots({ args, server }: Call): void {
  const moves = server.cluster?.moves;
  if (moves === undefined) return;
  if (args.is(2, 'ESTABLISH')) {
    const ranges = readRanges(args, indexAfter(args, 'SLOTSRANGE'));
    moves.masterImports(args.text(indexAfter(args, 'NAME')), ranges);
  } else if (args.is(2, 'FINISH')) {
    moves.masterImportEnded(args.text(indexAfter(args, 'NAME')));
  } else if (args.count === 5 && args.is(2, 'CONF') && args.is(3, 'ASM-TASK')) {
    replayTask(moves, args.text(4));
  }
}

function replayTask(moves: SlotMovesApi, task: string): void {
  const [name = '', , , operation, state = '', slots = ''] = task.split(':');
  // An export needs no tracking: the cluster bus reports the slots that the master has lost.
  if (operation !== 'import') return;
  if (FINAL_STATES.includes(state)) moves.masterImportEnded(name);
  else moves.masterImports(name, readRanges(Args.from(slots.split(/[ -]/)), 0));
}

/** The index of the argument that follows a keyword. @throws ReplyError */
function indexAfter(args: Args, keyword: string): number {
  for (let i = 3; i + 1 < args.count; i++) if (args.is(i, keyword)) return i + 1;
  throw SYNTAX_ERROR;
}
