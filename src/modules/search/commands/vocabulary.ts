/** The commands that work on terms: FT.TAGVALS, FT.SPELLCHECK and FT.DICT*. */

import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { type Field, TagField } from '../indexing/fields.js';
import { checkLimit } from '../limits.js';
import { best, Pace } from '../pace.js';
import { searchOf } from '../part.js';
import { expand, fuzzyJudge } from '../query/expansion.js';
import { childrenOf, type Node } from '../query/tree.js';
import { weightOf } from '../storage/occurrences.js';
import { END, PostingCursor } from '../storage/posting-cursor.js';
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

/** Adds the words of a query to `found`, each with the fields in which the query looks for it. */
function collectWords(node: Node, fields: readonly Field[], found: Map<string, Set<Field>>): void {
  if (node.kind === 'word')
    found.set(node.text, new Set([...(found.get(node.text) ?? []), ...fields]));
  if (node.kind === 'tags') return;
  const inner = node.kind === 'in' ? fields.filter((field) => node.fields.includes(field)) : fields;
  for (const child of childrenOf(node)) collectWords(child, inner, found);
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
  const asked = new Map<string, Set<Field>>();
  collectWords(request.parse(text).root, index.fields, asked);
  for (const [word, fields] of asked) {
    if (
      index.terms.count(Space.Words, word) > 0 ||
      lists.EXCLUDE.some((words) => words.has(word) || words.has(spelled(word)))
    )
      continue;
    const found = yield* corrections(request, word, fields, edits, lists.INCLUDE);
    // The reply has no place for a warning.
    if (request.pace.isLate) request.timedOut('error');
    results.set(
      spelled(word),
      found.map(([other, score]) => (resp3 ? new Map([[other, score]]) : [score, other])),
    );
  }
  index.dialects.add(request.options.dialect);
  return resp3 ? { results } : [...results].map((entry) => ['TERM', ...entry]);
}

/** Whether any document has the word in one of the fields. */
function* occursIn({ index, pace }: Request, word: string, fields: Set<Field>): Work<boolean> {
  const { terms } = index;
  if (fields.size === index.fields.length) return true;
  const mask = index.fields.map((field) => Number(fields.has(field)));
  const cursor = new PostingCursor(terms.postings);
  cursor.open(terms.find(Space.Words, word));
  for (let id = cursor.seek(0); id !== END; id = cursor.seek(id + 1)) {
    if (weightOf(cursor, mask) > 0) return true;
    if (!pace.spend(1)) continue;
    yield;
    cursor.open(terms.find(Space.Words, word));
  }
  return false;
}

/**
 * The terms of the fields, and of the included dictionaries, that are within `edits` edits of `word`. Each is
 * scored by the fraction of documents that contain it.
 */
function* corrections(
  request: Request,
  word: string,
  fields: Set<Field>,
  edits: number,
  included: Set<string>[],
): Work<[string, Double][]> {
  const {
    index: { terms, docs },
    pace,
  } = request;
  const scores = new Map<string, Double>();
  const scoreOf = (term: string) => new Double(terms.count(Space.Words, term) / (docs.size || 1));
  const pattern = { kind: 'fuzzy', text: word, edits } as const;
  const source = (prefix: string) => terms.sorted(Space.Words, prefix);
  for (const term of yield* expand(source, pattern, Infinity, pace)) {
    if (yield* occursIn(request, term, fields)) scores.set(spelled(term), scoreOf(term));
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
