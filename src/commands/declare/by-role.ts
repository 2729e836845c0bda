/** Connects a command to the cluster's fan-out (server/api/cluster/fan-out.ts). */
import type { Work } from '../../datastructs/work.js';
import type { Call } from '../../server/api/call.js';
import type { GatherOptions, ShardScope, Shards } from '../../server/api/cluster/fan-out.js';
import type { Handler } from './declare.js';

export type Gather<ShardRequest> = <Result>(
  merge: (shards: Shards<ShardRequest>) => Work<Result>,
  options?: Omit<GatherOptions, 'cannotBlock'>,
) => Work<Result>;

/** The two halves of a command in a cluster. By default, `coordinate` writes the reply itself. */
export interface Split<ShardRequest, Result = void> {
  part(call: Call, request: ShardRequest, scope: ShardScope): Work<readonly unknown[]>;
  coordinate(call: Call, gather: Gather<ShardRequest>): Work<Result>;
}

/**
 * @param alone the handler for a node that has all the keys
 * @param errorOf gives `GatherOptions.cannotBlock`
 */
export function byRole<ShardRequest>(
  alone: Handler,
  split: Split<ShardRequest>,
  errorOf: (call: Call) => string,
): Handler {
  return (call) => {
    const { cluster, longReads } = call.server;
    const fanOut = cluster?.fanOut;
    if (fanOut === undefined || fanOut.role === 'alone') return alone(call);
    const part = (request: ShardRequest, scope: ShardScope) => split.part(call, request, scope);
    if (fanOut.role === 'shard') return longReads.run(fanOut.serve(part));
    const gather: Gather<ShardRequest> = (merge, options) =>
      fanOut.gather(part, merge, { ...options, cannotBlock: errorOf(call) });
    return longReads.run(split.coordinate(call, gather));
  };
}
