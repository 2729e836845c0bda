/** ARGREP: finds the elements of an array whose values match predicates. */

import type { Work } from '../../datastructs/work.js';
import type { ArrayElement } from '../../keyspace/array/sparse-array.js';
import { onDemand } from '../../platform/on-demand.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { lowerAscii } from '../../text/ascii-case.js';
import { globMatch } from '../../text/glob.js';
import { parseIndex, parseLimit, readArray, replyElement, replyIndex } from './lookup.js';
import { regexTest } from './regex.js';

const PREDICATES_MAX = 250;
const TOO_MANY = new ReplyError(`ERR too many predicates, maximum is ${PREDICATES_MAX}`);
/**
 * The search yields after this many bytes. Each test counts as TEST_BYTES plus the value's length.
 */
const STEP_BYTES = 512;
const TEST_BYTES = 16;

type Test = (value: Buffer) => boolean | Work<boolean>;

class Query {
  /** Compiled only after all options are parsed, because NOCASE may follow a predicate. */
  readonly predicates: (() => Test)[] = [];
  needsAll = false;
  withValues = false;
  nocase = false;
  limit = Number.POSITIVE_INFINITY;
}

const PREDICATES = Object.entries<(pattern: Buffer, query: Query) => Test>({
  EXACT: comparing((value, pattern) => value.equals(pattern)),
  MATCH: comparing((value, pattern) => value.includes(pattern)),
  GLOB:
    (pattern, { nocase }) =>
    (value) =>
      globMatch(pattern, value, 0, value.length, nocase),
  RE: (pattern, query) => onDemand(regexTest)(pattern, query),
});

export function argrep(call: Call): void {
  call.server.longReads.run(search(call));
}

function* search(call: Call): Work {
  const from = parseBound(call.args, 2);
  const to = parseBound(call.args, 3);
  const { predicates, needsAll, withValues, limit } = parseQuery(call.args);
  const tests: Test[] = [];
  for (const make of predicates) {
    if (tests.length > 0) yield;
    tests.push(make());
  }
  const array = readArray(call);
  const found: ArrayElement[] = [];
  let bytes = 0;
  for (const element of array.elements(from ?? array.length - 1n, to ?? array.length - 1n)) {
    let passes = needsAll;
    for (let i = 0; i < tests.length && passes === needsAll; i++) {
      const result = tests[i]!(element[1]);
      passes = typeof result === 'boolean' ? result : yield* result;
      bytes += TEST_BYTES + element[1].length;
      if (bytes < STEP_BYTES) continue;
      bytes = 0;
      yield;
    }
    if (passes && found.push(element) === limit) break;
  }
  call.reply.array(found.length);
  for (const element of found) {
    if (withValues) replyElement(call.reply, element);
    else replyIndex(call.reply, element[0]);
  }
}

/** @returns undefined for `+`, the last element */
function parseBound(args: Args, i: number): bigint | undefined {
  if (args.is(i, '+')) return undefined;
  return args.is(i, '-') ? 0n : parseIndex(args, i);
}

function parseQuery(args: Args): Query {
  const query = new Query();
  for (let i = 4; i < args.count; i++) {
    if (args.is(i, 'AND') || args.is(i, 'OR')) query.needsAll = args.is(i, 'AND');
    else if (args.is(i, 'WITHVALUES')) query.withValues = true;
    else if (args.is(i, 'NOCASE')) query.nocase = true;
    else if (i + 1 === args.count) throw SYNTAX_ERROR;
    else if (args.is(i, 'LIMIT')) query.limit = parseLimit(args, ++i);
    else {
      const make = PREDICATES.find(([word]) => args.is(i, word))?.[1];
      if (make === undefined) throw SYNTAX_ERROR;
      const pattern = args.bytes(++i);
      if (query.predicates.push(() => make(pattern, query)) > PREDICATES_MAX) throw TOO_MANY;
    }
  }
  if (query.predicates.length === 0) throw SYNTAX_ERROR;
  return query;
}

function comparing(agree: (value: Buffer, pattern: Buffer) => boolean) {
  return (pattern: Buffer, { nocase }: Query): Test => {
    const wanted = nocase ? inSmallLetters(pattern) : pattern;
    return (value) => agree(nocase ? inSmallLetters(value) : value, wanted);
  };
}

function inSmallLetters(bytes: Buffer): Buffer {
  return Buffer.from(lowerAscii(bytes.toString('latin1')), 'latin1');
}
