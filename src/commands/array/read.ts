/** The commands that read an array by its indexes. */

import { SLICE_ELEMENTS } from '../../keyspace/array/slice.js';
import type { SparseArray } from '../../keyspace/array/sparse-array.js';
import { INDEX_MAX } from '../../keyspace/array/sparse-array.js';
import { NO_SUCH_KEY, SYNTAX_ERROR, wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Handler } from '../declare/declare.js';
import {
  parseEnds,
  parseIndex,
  parseIndexes,
  parseLimit,
  readArray,
  replyElement,
  replyIndex,
  replyValue,
} from './lookup.js';

/** ARGETRANGE replies with a nil for each empty slot, so the range is limited, as in Redis. */
const RANGE_MAX = 1_000_000;
const TOO_WIDE = new ReplyError(`ERR range exceeds maximum of ${RANGE_MAX} items`);
const BAD_COUNT = new ReplyError('ERR invalid COUNT');

export const arrayReads: Record<string, Handler> = {
  arget: (call) => replyValue(call.reply, readArray(call).get(parseIndex(call.args, 2))),
  arlen: (call) => replyIndex(call.reply, readArray(call).length),
  arcount: (call) => call.reply.int(readArray(call).count),

  armget(call) {
    replyValues(call.reply, readArray(call), parseIndexes(call.args));
  },

  arnext(call) {
    const { next } = readArray(call);
    if (next > INDEX_MAX) call.reply.nil();
    else replyIndex(call.reply, next);
  },

  argetrange(call) {
    const { reply } = call;
    const [from, to] = parseEnds(call.args);
    const array = readArray(call);
    const width = Math.abs(Number(to - from)) + 1;
    if (width > RANGE_MAX) throw TOO_WIDE;
    reply.array(width);
    let done = 0;
    for (const [index, value] of array.elements(from, to)) {
      for (const place = Math.abs(Number(index - from)); done < place; done++) reply.nil();
      replyValue(reply, value);
      done++;
    }
    for (; done < width; done++) reply.nil();
  },

  arscan(call) {
    const { args, reply } = call;
    const [from, to] = parseEnds(args);
    if (args.count !== 4 && args.count !== 6) throw wrongArity('arscan');
    if (args.count === 6 && !args.is(4, 'LIMIT')) throw SYNTAX_ERROR;
    const limit = args.count === 6 ? parseLimit(args, 5) : undefined;
    const array = readArray(call);
    const begun = reply.beginDeferred();
    let n = 0;
    for (const element of array.elements(from, to)) {
      replyElement(reply, element);
      if (++n === limit) break;
    }
    reply.endDeferred(begun, 'array', n);
  },

  arlastitems(call) {
    const { args, reply } = call;
    const wanted = args.int(2, BAD_COUNT);
    if (wanted < 1) return reply.array(0);
    if (args.count > 4) throw wrongArity('arlastitems');
    if (args.count === 4 && !args.is(3, 'REV')) throw SYNTAX_ERROR;
    const array = readArray(call);
    const { count, length, next } = array;
    const indexes = Array.from({ length: Math.min(wanted, count) }, (_, age) => {
      const index = next - BigInt(age + 1);
      return index < 0n ? index + length : index;
    });
    replyValues(reply, array, args.count === 4 ? indexes : indexes.reverse());
  },

  /**
   * In Redis's terms, every slice is sparse (it lists its indexes) and the directory has one level.
   */
  arinfo(call) {
    const { args, reply } = call;
    const isFull = args.count === 3 && args.is(2, 'FULL');
    if (args.count > 2 && !isFull) throw SYNTAX_ERROR;
    const { count, length, next, slices } = readArray(call);
    if (count === 0) throw NO_SUCH_KEY;
    const integers = Object.entries({
      count,
      len: length,
      'next-insert-index': next > INDEX_MAX ? 0 : next,
      slices: slices.length,
      'directory-size': slices.length,
      'super-dir-entries': 0,
      'slice-size': SLICE_ELEMENTS,
      ...(isFull && { 'dense-slices': 0, 'sparse-slices': slices.length }),
    });
    const averages = isFull
      ? Object.entries({
          'avg-dense-size': 0,
          'avg-dense-fill': 0,
          'avg-sparse-size': count / slices.length,
        })
      : [];
    reply.map(integers.length + averages.length);
    for (const [name, n] of integers) {
      reply.bulkText(name);
      replyIndex(reply, BigInt(n));
    }
    for (const [name, n] of averages) {
      reply.bulkText(name);
      reply.double(n);
    }
  },
};

function replyValues(reply: ReplyWriter, array: SparseArray, indexes: readonly bigint[]): void {
  reply.array(indexes.length);
  for (const index of indexes) replyValue(reply, array.get(index));
}
