/** The commands that work on terms: FT.TAGVALS, FT.SPELLCHECK and FT.DICT*. */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { TagField } from '../indexing/fields.js';
import { checkLimit } from '../limits.js';
import { best, Pace } from '../pace.js';
import { searchOf } from '../part.js';
import { expand, fuzzyJudge } from '../query/expansion.js';
import { childrenOf, type Node } from '../query/tree.js';
import { Space } from '../storage/terms.js';
import { folded, spelled } from '../text/words.js';
import { compareValues } from '../value.js';
import { WordSet } from '../words.js';
import { currentIndex } from './access.js';
import { type Answer, Double, Unordered } from './answers.js';
import { Request } from './request.js';
import { Tokens } from './tokens.js';

function* inOrder(
  { server }: Call,
  words: Iterable<string>,
  shown: (word: string) => string = String,
): Work<Answer> {
  const pace = new Pace(server.clock);
  const all: string[] = [];
  for (const word of words) {
    all.push(shown(word));
    if (pace.spend(1)) yield;
  }
  return new Unordered(yield* best(all, Infinity, compareValues, pace));
}

export function* tagValues(call: Call): Work<Answer> {
  const index = yield* currentIndex(call);
  const field = index.field(call.args.text(2));
  if (!(field instanceof TagField))
    throw new ReplyError(field ? 'Not a tag field' : 'No such field');
  return yield* inOrder(
    call,
    index.terms.sorted(field.space),
    field.spec.isCaseSensitive ? String : spelled,
  );
}

export function dumpDictionary(call: Call): Work<Answer> {
  return inOrder(call, searchOf(call).dictionaries.get(call.args.text(1)) ?? []);
}

export function changeDictionary(call: Call, change: 'add' | 'delete'): void {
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
  call.reply.int(count);
}

function wordsIn(node: Node): string[] {
  if (node.kind === 'word') return [node.text];
  return node.kind === 'tags' ? [] : childrenOf(node).flatMap(wordsIn);
}

export function* spellcheck(call: Call): Work<Answer> {
  const request = new Request(call, yield* currentIndex(call), Tokens.of(call.args, 2));
  const { index, tokens } = request;
  const text = tokens.text();
  const lists = { INCLUDE: [] as Set<string>[], EXCLUDE: [] as Set<string>[] };
  let edits = 1;
  tokens
    .options({
      DIALECT: request.commonOptions.DIALECT,
      PARAMS: request.commonOptions.PARAMS,
      DISTANCE: () => (edits = tokens.integer(1, 4)),
      TERMS() {
        const list = lists[tokens.oneOf(['INCLUDE', 'EXCLUDE'])];
        do {
          const name = tokens.text();
          const words = searchOf(call).dictionaries.get(name);
          if (words === undefined) throw new ReplyError(`Dict does not exist: ${name}`);
          list.push(words);
        } while (!['', 'DIALECT', 'DISTANCE', 'PARAMS', 'TERMS'].includes(tokens.keyword));
      },
    })
    .end();
  const { resp3 } = call.reply;
  const results = new Map<string, Answer>();
  for (const word of wordsIn(request.parse(text).root)) {
    if (
      index.terms.count(Space.Words, word) > 0 ||
      lists.EXCLUDE.some((words) => words.has(word) || words.has(spelled(word)))
    )
      continue;
    const found = yield* corrections(request, word, edits, lists.INCLUDE);
    results.set(
      spelled(word),
      found.map(([other, score]) => (resp3 ? new Map([[other, score]]) : [score, other])),
    );
  }
  index.dialects.add(request.options.dialect);
  return resp3 ? { results } : [...results].map((entry) => ['TERM', ...entry]);
}

/**
 * The terms within `edits` edits of `word`, each scored by the fraction of documents that contain
 * it.
 */
function* corrections(
  { index: { terms, docs }, pace }: Request,
  word: string,
  edits: number,
  included: Set<string>[],
): Work<[string, Double][]> {
  const scores = new Map<string, Double>();
  const scoreOf = (term: string) => new Double(terms.count(Space.Words, term) / (docs.size || 1));
  const pattern = { kind: 'fuzzy', text: word, edits } as const;
  for (const term of yield* expand(terms, Space.Words, pattern, Infinity, pace)) {
    scores.set(spelled(term), scoreOf(term));
    if (pace.spend(4)) yield;
  }
  const judge = fuzzyJudge(word, edits);
  for (const words of included) {
    for (const other of words) {
      if (pace.isLate) break;
      if (judge(folded(other)) === true) scores.set(other, scoreOf(folded(other)));
      if (pace.spend(1 + word.length)) yield;
    }
  }
  return yield* best(
    [...scores],
    Infinity,
    (a, b) => b[1].value - a[1].value || compareValues(a[0], b[0]),
    pace,
  );
}
