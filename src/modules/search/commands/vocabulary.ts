/** The commands that work on lists of terms: FT.TAGVALS and FT.DICT*. */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { Budget } from '../budget.js';
import type { ScatterGather } from '../cluster/scatter-gather.js';
import { searchOf } from '../engine/part.js';
import { propagate } from '../engine/propagation.js';
import { uncountedCurrentIndex } from '../execution/access.js';
import { type ReplyTree, Unordered } from '../execution/reply-tree.js';
import { Tokens } from '../execution/tokens.js';
import { TagField } from '../indexing/fields.js';
import { checkLimit } from '../limits.js';
import { countOwn } from '../query/statistics.js';
import { spelled } from '../text/words.js';
import { topK } from '../top-k.js';
import { compareValues } from '../value.js';
import { WordSet } from '../words.js';

/** The distinct words, sorted. */
function* inOrder({ server }: Call, words: Iterable<string>): Work<ReplyTree> {
  const budget = new Budget(server.clock);
  const all: string[] = [];
  for (const word of words) {
    all.push(word);
    if (budget.spend(1)) yield;
  }
  const distinct: string[] = [];
  for (const word of yield* topK(all, Infinity, compareValues, budget)) {
    if (word !== distinct.at(-1)) distinct.push(word);
    if (budget.spend(1)) yield;
  }
  return new Unordered(distinct);
}

export const tagValues: ScatterGather<string> = {
  *collect(call, isForeign) {
    const index = yield* uncountedCurrentIndex(call);
    const field = index.field(call.args.text(2));
    if (!(field instanceof TagField))
      throw new ReplyError(field ? 'Not a tag field' : 'No such field');
    const budget = new Budget(call.server.clock);
    const values: string[] = [];
    for (const tag of index.terms.sorted(field.space)) {
      if (!isForeign || (yield* countOwn(index, [field.space, tag], isForeign, budget)) > 0)
        values.push(field.spec.isCaseSensitive ? tag : spelled(tag));
      if (budget.spend(1)) yield;
    }
    return values;
  },
  merge: (call, _, { items }) => inOrder(call, items),
};

export function dumpDictionary(call: Call): Work<ReplyTree> {
  return inOrder(call, searchOf(call).dictionaries.get(call.args.text(1)) ?? []);
}

export function changeDictionary(call: Call, change: 'add' | 'delete'): number {
  const search = searchOf(call);
  const [name, ...given] = Tokens.of(call.args, 1).all;
  for (const { length } of given) checkLimit('bytes in a suggestion', length);
  const words = search.dictionaries.get(name) ?? new WordSet();
  const before = words.size;
  for (const word of given) words[change](word);
  if (words.size === 0) search.dictionaries.delete(name);
  else search.dictionaries.set(name, words);
  search.account();
  const count = Math.abs(words.size - before);
  call.dirty += count;
  if (count > 0)
    propagate(call, [change === 'add' ? '_FT.DICTADD' : '_FT.DICTDEL', name, ...given]);
  return count;
}
