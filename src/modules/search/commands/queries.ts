/** The entry points for a query: run, profile or explain it. Also FT.MGET, which reads documents by key. */

import type { Handler } from '../../../commands/declare/declare.js';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import { Budget } from '../budget.js';
import type { ScatterGather } from '../cluster/scatter-gather.js';
import { currentIndex, indexAt, type Missing, uncountedCurrentIndex } from '../execution/access.js';
import { AggregateCommand } from '../execution/aggregate.js';
import { HybridCommand } from '../execution/hybrid.js';
import { Profiler } from '../execution/profile.js';
import { inSlices, type ReplyTree, Shown } from '../execution/reply-tree.js';
import { noSuchIndex, Request } from '../execution/request.js';
import { SearchCommand } from '../execution/search.js';
import { Tokens } from '../execution/tokens.js';
import { explain } from '../query/explain.js';
import { bytesOf, revived, type Value } from '../value.js';

type Executor = (request: Request) => Work<ReplyTree>;

export const QUERIES = {
  SEARCH: (request) => new SearchCommand(request).run(),
  AGGREGATE: (request) => new AggregateCommand(request).run(),
  HYBRID: (request) => new HybridCommand(request).run(),
} satisfies Record<string, Executor>;

export function* profile(request: Request): Work<ReplyTree> {
  const profiler = new Profiler(request);
  const results = yield* QUERIES[profiler.kind](request);
  return profiler.reply(results, [profiler.entryOf(profiler.timings())], {});
}

export function querying(run: Executor, missing: Missing = noSuchIndex): Handler {
  return inSlices(function* (call) {
    const index = yield* currentIndex(call, missing);
    const request = new Request(call, index, Tokens.of(call.args, 2));
    const reply = yield* run(request);
    index.dialects.add(request.options.dialect);
    return reply;
  });
}

const unknownIndex: Missing = () => 'Unknown Index name';

/** FT.MGET. An item is a document with its position in the reply. A key that is not in the index gives null. */
export const getDocuments: ScatterGather<readonly [position: number, document: Value]> = {
  missing: unknownIndex,
  *collect(call, isForeign) {
    const index = yield* uncountedCurrentIndex(call, unknownIndex);
    const request = new Request(call, index, Tokens.of(call.args, 2));
    const found: [number, Value][] = [];
    for (const [position, key] of request.tokens.all.entries()) {
      const document =
        index.docs.has(key) && !isForeign?.(key) && request.open(key)
          ? [...request.whole()].filter(([name]) => !request.isHidden(name)).flat()
          : null;
      if (document !== null) found.push([position, document]);
      if (request.budget.hold(bytesOf(document))) yield;
    }
    return found;
  },
  *merge({ args, server }, _, { items }) {
    const budget = new Budget(server.clock);
    const documents = new Array<Value>(args.count - 2).fill(null);
    for (const [position, document] of items) {
      documents[position] = revived(document);
      if (budget.hold(bytesOf(documents[position]))) yield;
    }
    return new Shown(documents);
  },
};

/** The lines of FT.EXPLAIN. The last one is empty. */
export function explained(call: Call): string[] {
  const request = new Request(call, indexAt(call), Tokens.of(call.args, 2));
  return [...explain(new SearchCommand(request).query, request), ''];
}
