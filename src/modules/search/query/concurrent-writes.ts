/**
 * The documents that other clients write while a query runs.
 *
 * A plan mixes two states of the index. It reads postings as they are now, but it chose its terms, and listed
 * the candidates of its ranges, when it was compiled. If `runner` becomes `runway` in between, the plan of
 * `run*` misses a document that matches both before and after the write. So the query skips such a document,
 * and tests it at the end with matchers that are compiled for it alone, in one step.
 */
import { atOnce } from '../../../datastructs/work.js';
import type { Matcher } from './matchers.js';
import type { Plan } from './plan.js';
import type { Node } from './tree.js';

export class ConcurrentWrites {
  readonly ids = new Set<number>();
  /** The query has finished with the documents below this ID, so writes to them do not matter. */
  doneBelow = 0;

  constructor(
    private readonly plan: Plan,
    private readonly root: Node,
  ) {}

  /** A listener for `SearchIndex.listeners`. */
  readonly record = (id: number): void => {
    if (id >= this.doneBelow) this.ids.add(id);
  };

  /** The result is valid for this document only, and until the index changes. */
  matcherFor(id: number): Matcher {
    return atOnce(this.plan.compileFor(this.root, id));
  }
}
