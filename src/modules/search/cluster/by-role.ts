/** Connects an FT.* command to the cluster's fan-out (server/api/cluster/fan-out.ts). */
import type { Handler } from '../../../commands/declare/declare.js';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import type { GatherOptions, ShardScope, Shards } from '../../../server/api/cluster/fan-out.js';
import { type Answer, inSlices } from '../commands/answers.js';

export type Gather<Question> = <Result>(
  merge: (shards: Shards<Question>) => Work<Result>,
  options?: Omit<GatherOptions, 'cannotBlock'>,
) => Work<Result>;

/** The two halves of a command in a cluster. */
export interface Split<Question> {
  part(call: Call, question: Question, scope: ShardScope): Work<readonly unknown[]>;
  coordinate(call: Call, gather: Gather<Question>): Work<Answer>;
}

/** @param alone the handler for a node that has all the keys */
export function byRole<Question>(alone: Handler, split: Split<Question>): Handler {
  return (call) => {
    const fanOut = call.server.cluster?.fanOut;
    if (fanOut === undefined || fanOut.role === 'alone') return alone(call);
    const part = (question: Question, scope: ShardScope) => split.part(call, question, scope);
    if (fanOut.role === 'shard') return call.server.longReads.run(fanOut.serve(part));
    const cannotBlock = `Cannot perform \`${call.args.text(0)}\`: Cannot block`;
    const gather: Gather<Question> = (merge, options) =>
      fanOut.gather(part, merge, { ...options, cannotBlock });
    return inSlices(() => split.coordinate(call, gather))(call);
  };
}
