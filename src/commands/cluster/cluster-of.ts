/**
 * Access to the cluster state. Without cluster mode, all cluster commands fail with the same error.
 */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ClusterAdmin, ClusterApi } from '../../server/api/cluster/cluster.js';

const DISABLED = new ReplyError('ERR This instance has cluster support disabled');

/** @throws ReplyError */
export function clusterOf({ server }: Call): ClusterApi {
  if (server.cluster === undefined) throw DISABLED;
  return server.cluster;
}

/** Builds the handler of a command that changes the cluster configuration and replies OK. */
export function changing(change: (call: Call, admin: ClusterAdmin) => void): (call: Call) => void {
  return (call) => {
    clusterOf(call).change((admin) => change(call, admin));
    call.reply.ok();
  };
}

/** Wraps the handler of a command that gives this node slots. The handler must not block. */
export function takingSlots(run: (call: Call) => void): (call: Call) => void {
  return (call) => clusterOf(call).beforeTakingSlots(() => run(call));
}
