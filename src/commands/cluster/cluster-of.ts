/** The cluster that a command is about. A server that is part of none refuses all such commands alike. */
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ClusterAdmin, ClusterApi } from '../../server/api/cluster/cluster.js';

const DISABLED = new ReplyError('ERR This instance has cluster support disabled');

/** @throws ReplyError */
export function clusterOf({ server }: Call): ClusterApi {
  if (server.cluster === undefined) throw DISABLED;
  return server.cluster;
}

/** The handler of a command that changes what the node knows, and answers OK. */
export function changing(change: (call: Call, admin: ClusterAdmin) => void): (call: Call) => void {
  return (call) => {
    clusterOf(call).change((admin) => change(call, admin));
    call.reply.ok();
  };
}
