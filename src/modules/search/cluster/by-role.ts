/** Connects an FT.* command to the cluster's fan-out (server/api/cluster/fan-out.ts). */
import type { Handler } from '../../../commands/declare/declare.js';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import {
  fanOutRole,
  type GatherOptions,
  type ShardScope,
  type Shards,
} from '../../../server/api/cluster/fan-out.js';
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
    const role = fanOutRole(call);
    if (role === 'alone') return alone(call);
    const { fanOut } = call.server.cluster!;
    const part = (question: Question, scope: ShardScope) => split.part(call, question, scope);
    if (role === 'shard') return call.server.longReads.run(fanOut.serve(call, part));
    const cannotBlock = `Cannot perform \`${call.args.text(0)}\`: Cannot block`;
    const gather: Gather<Question> = (merge, options) =>
      fanOut.gather(call, part, merge, { ...options, cannotBlock });
    return inSlices(() => split.coordinate(call, gather))(call);
  };
}
