/**
 * FT.SUGADD, SUGDEL, SUGLEN and SUGGET: autocomplete. A suggestion dictionary is a key, and needs
 * no index.
 */

import { valueAt, valueChanged } from '../../../commands/declare/lookup.js';
import type { Work } from '../../../datastructs/work.js';
import { Kind } from '../../../keyspace/kinds.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { Budget } from '../budget.js';
import { Double, type ReplyTree } from '../execution/reply-tree.js';
import { Tokens } from '../execution/tokens.js';
import { checkLimit } from '../limits.js';
import { lettersOf, type Suggestion, Suggestions } from '../storage/suggestions.js';
import { editDistances } from '../text/words.js';
import { topK } from '../top-k.js';
import { compareValues } from '../value.js';

const INVALID_SCORE = new ReplyError('ERR invalid score');
const SCORE_OF_EQUAL = 2 ** 31;

export function addSuggestion(call: Call): void {
  checkLimit('bytes in a suggestion', call.args.len(2));
  const text = call.args.text(2);
  const score = call.args.double(3, INVALID_SCORE);
  const tokens = Tokens.of(call.args, 4);
  const known = valueAt(call, call.write(1), Suggestions);
  const old = known?.get(text);
  let base = 0;
  let payload = old?.payload ?? '';
  tokens
    .options({ INCR: () => (base = old?.score ?? 0), PAYLOAD: () => (payload = tokens.text()) })
    .end();
  const value = known ?? new Suggestions();
  value.set(text, base + score, payload);
  if (known === undefined) call.addObject(1, Kind.Module, value);
  valueChanged(call, 1, value);
  call.reply.int(value.size);
}

export function deleteSuggestion(call: Call): void {
  const e = call.write(1);
  const value = valueAt(call, e, Suggestions);
  const wasThere = value?.delete(call.args.text(2)) ?? false;
  if (value && wasThere) {
    valueChanged(call, 1, value);
    if (value.size === 0) call.emptied(1, e);
  }
  call.reply.int(Number(wasThere));
}

export function countSuggestions(call: Call): void {
  call.reply.int(valueAt(call, call.read(1), Suggestions)?.size ?? 0);
}

export function* suggest(call: Call): Work<ReplyTree> {
  checkLimit('bytes in a pattern', call.args.len(2));
  const tokens = Tokens.of(call.args, 2);
  const prefix = lettersOf(tokens.text());
  const wants = { fuzzy: false, scores: false, payloads: false, max: 5 };
  tokens
    .options({
      FUZZY: () => (wants.fuzzy = true),
      WITHSCORES: () => (wants.scores = true),
      WITHPAYLOADS: () => (wants.payloads = true),
      MAX: () => (wants.max = tokens.integer(1)),
    })
    .end();
  const budget = new Budget(call.server.clock);
  const found: Suggestion[] = [];
  for (const entry of valueAt(call, call.read(1), Suggestions)?.candidates(
    wants.fuzzy ? '' : prefix,
  ) ?? []) {
    if (budget.spend(wants.fuzzy ? 4 + prefix.length ** 2 / 16 : 2)) yield;
    const { letters } = entry;
    const begins = letters.startsWith(prefix);
    if (
      !begins &&
      !(wants.fuzzy && editDistances(prefix, letters.slice(0, prefix.length + 1)).includes(1))
    )
      continue;
    // The score is lowered for a typo, and for each character beyond the prefix.
    const factor =
      (begins ? 1 : Math.exp(-2)) / Math.sqrt(1 + Math.abs(letters.length - prefix.length));
    found.push({
      ...entry,
      score: letters === prefix ? SCORE_OF_EQUAL : Math.fround(entry.score * factor),
    });
  }
  const reply: ReplyTree[] = [];
  for (const { text, score, payload } of yield* topK(
    found,
    wants.max,
    (a, b) => b.score - a.score || compareValues(a.text, b.text),
    budget,
  )) {
    reply.push(text);
    if (wants.scores) reply.push(new Double(score));
    if (wants.payloads) reply.push(payload || null);
    if (budget.spend(1)) yield;
  }
  return reply;
}
