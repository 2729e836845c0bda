/**
 * Scatter-gather, for the commands that need one round and no query: FT.INFO, FT.TAGVALS and FT.MGET. Each shard
 * collects items, and the coordinator merges them. A single server takes the same two steps.
 */
import type { Handler } from '../../../commands/declare/declare.js';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import { indexAt, type Missing } from '../execution/access.js';
import { inSlices, type ReplyTree } from '../execution/reply-tree.js';
import type { SearchIndex } from '../indexing/search-index.js';
import type { IsForeign } from '../query/statistics.js';
import { byRole } from './by-role.js';

interface Collected<Item> {
  readonly items: readonly Item[];
  /** One line for each shard that a partial result leaves out. */
  readonly warnings: readonly string[];
  /** Whether this node has contributed. A replica has not. */
  readonly isOwnIncluded: boolean;
}

export interface ScatterGather<Item> {
  readonly missing?: Missing;
  collect(call: Call, isForeign: IsForeign): Work<Item[]>;
  merge(call: Call, index: SearchIndex, collected: Collected<Item>): Work<ReplyTree>;
}

export function scatterGather<Item>({ collect, merge, missing }: ScatterGather<Item>): Handler {
  const alone = inSlices(function* (call) {
    const index = indexAt(call, 1, missing);
    const items = yield* collect(call, undefined);
    return yield* merge(call, index, { items, warnings: [], isOwnIncluded: true });
  });
  return byRole<null>(alone, {
    part: (call, _, { isForeign }) => collect(call, isForeign),
    *coordinate(call, gather) {
      const index = indexAt(call, 1, missing);
      const collected = yield* gather(function* (shards) {
        const replies = yield* shards.ask<Item>(null);
        return {
          items: ([] as Item[]).concat(...replies.map(({ items }) => items)),
          warnings: shards.warnings,
          isOwnIncluded: replies.some(({ nodeId }) => nodeId === call.server.cluster!.reports.myId),
        };
      });
      return yield* merge(call, index, collected);
    },
  });
}
