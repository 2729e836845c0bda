/** LPOS: the indexes at which an element occurs in a list. */
import { KindSet } from '../../keyspace/kinds.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { cursor, list, needle } from './windows.js';

const RANK_ZERO = new ReplyError(
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use " +
    'negative to start from the end of the list',
);
const RANK_OUT_OF_RANGE = new ReplyError(
  'ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807',
);
const COUNT_NEGATIVE = new ReplyError("ERR COUNT can't be negative");
const MAXLEN_NEGATIVE = new ReplyError("ERR MAXLEN can't be negative");
const INT64_MIN_TEXT = '-9223372036854775808';

interface Options {
  /** The first match to return: 1 is the first from the head, -1 the first from the tail. */
  rank: number;
  /** Number of matches to return; 0 for all; -1 (no COUNT) for one, not wrapped in an array. */
  count: number;
  /** Maximum number of elements to compare. */
  maxLen: number;
}

export const lpos: CommandSpec = {
  name: 'lpos',
  summary: 'Returns the indexes at which a value occurs in a list.',
  since: '6.0.6',
  group: 'list',
  complexity: 'O(N) for N elements compared; MAXLEN limits their number.',
  arity: -3,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key element [RANK rank:int] [COUNT num-matches:int] [MAXLEN len:int]',
  reply: { oneOf: ['null', 'integer', { arrayOf: 'integer' }] },
  run(call: Call) {
    const { args, db, reply } = call;
    const options = parse(call);
    const e = call.readKind(1, KindSet.List);
    if (e === 0) {
      if (options.count >= 0) reply.array(0);
      else reply.nil();
      return;
    }
    list.open(db, e);
    needle.set(args.buf, args.off(2), args.len(2));
    if (options.count >= 0) replyAll(call, options);
    else replyFirst(call, options);
  },
};

function parse({ args }: Call): Options {
  const max = Number.POSITIVE_INFINITY;
  const options = { rank: 1, count: -1, maxLen: max };
  const cursor = new ArgCursor(args, 3);
  while (cursor.hasNext) {
    if (cursor.take('RANK')) {
      const at = cursor.next();
      options.rank = args.int(at);
      if (options.rank === 0) throw RANK_ZERO;
      if (options.rank <= -(2 ** 63) && args.text(at) === INT64_MIN_TEXT) throw RANK_OUT_OF_RANGE;
    } else if (cursor.take('COUNT')) options.count = cursor.intWithin(0, max, COUNT_NEGATIVE);
    else if (cursor.take('MAXLEN'))
      options.maxLen = cursor.intWithin(0, max, MAXLEN_NEGATIVE) || max;
    else throw SYNTAX_ERROR;
  }
  return options;
}

function replyFirst({ reply }: Call, options: Options): void {
  const index = search(options, 1, undefined);
  if (index >= 0) reply.int(index);
  else reply.nil();
}

function replyAll({ reply }: Call, options: Options): void {
  const begun = reply.beginDeferred();
  let found = 0;
  search(options, options.count, (index) => {
    found++;
    reply.int(index);
  });
  reply.endDeferred(begun, 'array', found);
}

/**
 * Searches `list` for the needle, from the end that the rank's sign selects.
 * @param max number of matches to report, starting at the rank; 0 for all
 * @returns the index of the last match reported, or -1
 */
function search(
  { rank, maxLen }: Options,
  max: number,
  tell: ((index: number) => void) | undefined,
): number {
  const { length } = list;
  const fromTail = rank < 0;
  let toSkip = Math.abs(rank) - 1;
  let told = 0;
  let index = -1;
  let more = cursor.seek(list, fromTail ? length - 1 : 0);
  for (let i = 0; more && i < maxLen; i++) {
    if (cursor.is(needle) && toSkip-- <= 0) {
      index = fromTail ? length - 1 - i : i;
      tell?.(index);
      if (++told === max) break;
    }
    more = fromTail ? cursor.prev() : cursor.next();
  }
  return index;
}
