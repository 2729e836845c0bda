/** The commands that work on lists of terms: FT.TAGVALS and FT.DICT*. */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import type { Survey } from '../cluster/survey.js';
import { TagField } from '../indexing/fields.js';
import { checkLimit } from '../limits.js';
import { best, Pace } from '../pace.js';
import { searchOf } from '../part.js';
import { countOwn } from '../query/statistics.js';
import { spelled } from '../text/words.js';
import { compareValues } from '../value.js';
import { WordSet } from '../words.js';
import { uncountedCurrentIndex } from './access.js';
import { type Answer, Unordered } from './answers.js';
import { Tokens } from './tokens.js';

/** The distinct words, sorted. */
function* inOrder({ server }: Call, words: Iterable<string>): Work<Answer> {
  const pace = new Pace(server.clock);
  const all: string[] = [];
  for (const word of words) {
    all.push(word);
    if (pace.spend(1)) yield;
  }
  const distinct: string[] = [];
  for (const word of yield* best(all, Infinity, compareValues, pace)) {
    if (word !== distinct.at(-1)) distinct.push(word);
    if (pace.spend(1)) yield;
  }
  return new Unordered(distinct);
}

export const tagValues: Survey<string> = {
  *collect(call, isForeign) {
    const index = yield* uncountedCurrentIndex(call);
    const field = index.field(call.args.text(2));
    if (!(field instanceof TagField))
      throw new ReplyError(field ? 'Not a tag field' : 'No such field');
    const pace = new Pace(call.server.clock);
    const values: string[] = [];
    for (const tag of index.terms.sorted(field.space)) {
      if (!isForeign || (yield* countOwn(index, [field.space, tag], isForeign, pace)) > 0)
        values.push(field.spec.isCaseSensitive ? tag : spelled(tag));
      if (pace.spend(1)) yield;
    }
    return values;
  },
  merge: (call, _, { items }) => inOrder(call, items),
};

export function dumpDictionary(call: Call): Work<Answer> {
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
  return count;
}
