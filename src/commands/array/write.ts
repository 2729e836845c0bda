/** The commands that change an array. */

import { INDEX_MAX, isBeyondMax, shifted, wrapped } from '../../keyspace/array/array-index.js';
import { SparseArray } from '../../keyspace/array/sparse-array.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { narrow } from '../../text/int64.js';
import type { Handler } from '../declare/declare.js';
import { valueAt } from '../declare/lookup.js';
import { parseIndex, parseIndexes, replyIndex } from './lookup.js';

const OVERFLOW = new ReplyError('ERR array index overflow');
const INSERT_OVERFLOW = new ReplyError('ERR insert index overflow');
const BAD_SIZE = new ReplyError('ERR invalid size');
const NO_SIZE = new ReplyError('ERR size must be positive');

export const arrayWrites: Record<string, Handler> = {
  arset(call) {
    const { args } = call;
    const first = parseIndex(call, 2);
    if (isBeyondMax(shifted(first, args.count - 4))) throw OVERFLOW;
    fill(call, args.count - 3, (array) => {
      const { count } = array;
      for (let i = 3; i < args.count; i++)
        array.set(shifted(first, i - 3), args.buf, args.off(i), args.len(i));
      call.reply.int(array.count - count);
    });
  },

  armset(call) {
    const { args } = call;
    if (args.count % 2 !== 0) throw wrongArity('armset');
    const indexes = parseIndexes(call, 2);
    fill(call, indexes.length, (array) => {
      const { count } = array;
      for (let i = 3, k = 0; i < args.count; i += 2)
        array.set(indexes[k++]!, args.buf, args.off(i), args.len(i));
      call.reply.int(array.count - count);
    });
  },

  arinsert(call) {
    const { args } = call;
    fill(call, args.count - 2, (array) => {
      if (isBeyondMax(shifted(array.next, args.count - 3))) throw INSERT_OVERFLOW;
      for (let i = 2; i < args.count; i++) array.setNext(args.buf, args.off(i), args.len(i));
      replyIndex(call.reply, shifted(array.next, -1));
    });
  },

  arring(call) {
    const { args } = call;
    const size = narrow(args.int64(2, BAD_SIZE));
    if (size < 1) throw NO_SIZE;
    fill(call, args.count - 3, (array) => {
      array.fitRing(size);
      for (let i = 3; i < args.count; i++) {
        if (array.next >= size) array.next = wrapped(array.next, size);
        array.setNext(args.buf, args.off(i), args.len(i));
      }
      replyIndex(call.reply, shifted(array.next, -1));
    });
  },

  arseek(call) {
    const next = parseIndex(call, 2, INDEX_MAX + 1n);
    const array = valueAt(call, call.write(1), SparseArray);
    call.reply.int(array === undefined ? 0 : 1);
    if (array === undefined) return;
    array.next = next;
    changed(call, array, 1);
  },

  ardel(call) {
    remove(call, 1);
  },

  ardelrange(call) {
    if (call.args.count % 2 !== 0) throw wrongArity('ardelrange');
    remove(call, 2);
  },
};

/** Runs `put` on the array, creating it if needed. @param values how many values `put` writes */
function fill(call: Call, values: number, put: (array: SparseArray) => void): void {
  const found = valueAt(call, call.write(1), SparseArray);
  const array = found ?? new SparseArray(call.db.arena);
  try {
    put(array);
  } catch (error) {
    if (found === undefined) array.dispose();
    throw error;
  }
  if (found === undefined) call.addObject(1, Kind.Module, array);
  changed(call, array, values);
}

/** @param step 1 if the arguments are indexes, 2 if they are ranges */
function remove(call: Call, step: 1 | 2): void {
  const ends = parseIndexes(call);
  const e = call.write(1);
  const array = valueAt(call, e, SparseArray) ?? new SparseArray();
  const { count } = array;
  for (let i = 0; i < ends.length; i += step) array.delete(ends[i]!, ends[i + step - 1]!);
  call.reply.int(count - array.count);
  if (count === array.count) return;
  changed(call, array, count - array.count);
  if (array.count === 0) call.emptied(1, e);
}

function changed(call: Call, array: SparseArray, elements: number): void {
  call.db.content.updateMemory(array);
  call.changed(1, EventClass.Array, call.command.spec.name);
  call.dirty += elements - 1;
}
