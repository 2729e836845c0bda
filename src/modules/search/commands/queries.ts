/** The entry points for a query: run it, or explain it (FT.EXPLAIN). Also FT.MGET, which reads documents by key. */

import type { Handler } from '../../../commands/declare/declare.js';
import type { Work } from '../../../datastructs/work.js';
import type { Call } from '../../../server/api/call.js';
import type { Survey } from '../cluster/survey.js';
import { Pace } from '../pace.js';
import { explain } from '../query/explain.js';
import { bytesOf, revived, type Value } from '../value.js';
import { currentIndex, indexAt, type Missing, uncountedCurrentIndex } from './access.js';
import { AggregateCommand } from './aggregate.js';
import { type Answer, inSlices, Shown } from './answers.js';
import { HybridCommand } from './hybrid.js';
import { noSuchIndex, Request } from './request.js';
import { SearchCommand } from './search.js';
import { Tokens } from './tokens.js';

type Run = (request: Request) => Work<Answer>;

export const QUERIES = {
  SEARCH: (request) => new SearchCommand(request).run(),
  AGGREGATE: (request) => new AggregateCommand(request).run(),
  HYBRID: (request) => new HybridCommand(request).run(),
} satisfies Record<string, Run>;

export function querying(run: Run, missing: Missing = noSuchIndex): Handler {
  return inSlices(function* (call) {
    const index = yield* currentIndex(call, missing);
    const request = new Request(call, index, Tokens.of(call.args, 2));
    const answer = yield* run(request);
    index.dialects.add(request.options.dialect);
    return answer;
  });
}

const unknownIndex: Missing = () => 'Unknown Index name';

/** FT.MGET. An item is a document with its position in the reply. A key that is not in the index gives null. */
export const getDocuments: Survey<readonly [position: number, document: Value]> = {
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
      if (request.pace.hold(bytesOf(document))) yield;
    }
    return found;
  },
  *merge({ args, server }, _, { items }) {
    const pace = new Pace(server.clock);
    const documents = new Array<Value>(args.count - 2).fill(null);
    for (const [position, document] of items) {
      documents[position] = revived(document);
      if (pace.hold(bytesOf(documents[position]))) yield;
    }
    return new Shown(documents);
  },
};

/** The lines of FT.EXPLAIN. The last one is empty. */
export function explained(call: Call): string[] {
  const request = new Request(call, indexAt(call), Tokens.of(call.args, 2));
  return [...explain(new SearchCommand(request).query, request), ''];
}
