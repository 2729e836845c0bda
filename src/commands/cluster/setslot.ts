/**
 * The handler of CLUSTER SETSLOT. With Valkey's TIMEOUT option, the change waits until the online
 * replicas have all earlier writes, such as the migrated keys, and is dropped if they are too slow.
 */
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ClusterAdmin } from '../../server/api/cluster/cluster.js';
import { parseTimeoutMs } from '../block-timeout.js';
import { clusterOf } from './cluster-of.js';
import { slotArg } from './slot-args.js';

const BAD_ACTION = new ReplyError(
  'ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP',
);
const NO_TIMEOUT = new ReplyError('ERR Missing timeout value');

export function runSetslot(call: Call): void {
  const { args, canBlock, client, reply, server } = call;
  const cluster = clusterOf(call);
  cluster.moves.requireNone();
  const change = parseAction(args);
  let deadlineMs: number | undefined;
  for (let i = args.is(3, 'STABLE') ? 4 : 5; i < args.count; i += 2) {
    if (!args.is(i, 'TIMEOUT')) throw BAD_ACTION;
    if (i + 1 === args.count) throw NO_TIMEOUT;
    deadlineMs = parseTimeoutMs(call, i + 1);
  }
  const { offset, replicas, waits } = server.replication;
  if (deadlineMs === undefined || !canBlock || replicas.facts().length === 0) {
    cluster.beforeTakingSlots(() => {
      cluster.changeSlot(change);
      reply.ok();
    });
    return;
  }
  waits.runWhenAcked(client, offset, deadlineMs, () => cluster.changeSlot(change));
}

function parseAction(args: Args): (admin: ClusterAdmin) => void {
  const slot = slotArg(args, 2);
  if (args.is(3, 'STABLE')) return (admin) => admin.stabilize(slot);
  if (args.count < 5) throw BAD_ACTION;
  const id = args.text(4);
  if (args.is(3, 'MIGRATING')) return (admin) => admin.migrate(slot, id);
  if (args.is(3, 'IMPORTING')) return (admin) => admin.import(slot, id);
  if (args.is(3, 'NODE')) return (admin) => admin.assign(slot, id);
  throw BAD_ACTION;
}
