/** Adapts the shared `byRole` to FT.* commands, whose replies are trees (../execution/reply-tree.ts). */
import {
  byRole as connect,
  type Gather,
  type Split as Halves,
} from '../../../commands/declare/by-role.js';
import type { Handler } from '../../../commands/declare/declare.js';
import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import {
  DefinitionMismatch,
  firstDifference,
  usedDigests,
} from '../../../server/api/cluster/used-definitions.js';
import { cannotBlock } from '../execution/access.js';
import { type ReplyTree, replyWith } from '../execution/reply-tree.js';

export type Split<ShardRequest> = Halves<ShardRequest, ReplyTree>;

/** A query starts again this often if the nodes have different definitions, as they do during a change. */
const MAX_CATCH_UPS = 8;

/** @param alone the handler for a node that has all the keys */
export function byRole<ShardRequest>(alone: Handler, split: Split<ShardRequest>): Handler {
  const coordinate = (call: Call, gather: Gather<ShardRequest>) =>
    replyWith(call, withCurrentDefinitions(call, split, gather));
  return connect(alone, { part: split.part, coordinate }, cannotBlock);
}

/**
 * Coordinates a query, and starts again if this node or a shard has missed a change. The coordinator's own
 * errors, such as an unknown index or field, may have that cause too.
 */
function* withCurrentDefinitions<ShardRequest>(
  call: Call,
  split: Split<ShardRequest>,
  gather: Gather<ShardRequest>,
): Work<ReplyTree> {
  for (let count = 0; ; count++) {
    let hasAsked = false;
    try {
      return yield* split.coordinate(call, (merge, options) => {
        hasAsked = true;
        return gather(merge, options);
      });
    } catch (error) {
      const isMismatch = error instanceof DefinitionMismatch;
      const isOwn = error instanceof ReplyError && !hasAsked && call.canBlock;
      if (!(isMismatch || isOwn) || count === MAX_CATCH_UPS) throw error;
      const { definitions } = call.server.cluster!;
      const before = usedDigests(call);
      yield* definitions.catchUp();
      const conflict = definitions.conflictIn([...before.keys()]);
      if (conflict !== undefined) throw new ReplyError(conflict);
      if (!isMismatch && firstDifference(before, usedDigests(call)) === undefined) throw error;
    }
  }
}
