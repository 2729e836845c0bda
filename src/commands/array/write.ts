/** The commands that change an array. */

import { INDEX_MAX, SparseArray } from '../../keyspace/array/sparse-array.js';
import { EventClass } from '../../keyspace/events.js';
import { Kind } from '../../keyspace/kinds.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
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
    let index = parseIndex(args, 2);
    if (index + BigInt(args.count - 4) > INDEX_MAX) throw OVERFLOW;
    fill(call, args.count - 3, (array) => {
      const { count } = array;
      for (let i = 3; i < args.count; i++) array.set(index++, args.view(i));
      call.reply.int(array.count - count);
    });
  },

  armset(call) {
    const { args } = call;
    if (args.count % 2 !== 0) throw wrongArity('armset');
    const indexes = parseIndexes(args, 2);
    fill(call, indexes.length, (array) => {
      const { count } = array;
      for (const [k, index] of indexes.entries()) array.set(index, args.view(3 + 2 * k));
      call.reply.int(array.count - count);
    });
  },

  arinsert(call) {
    const { args } = call;
    fill(call, args.count - 2, (array) => {
      if (array.next + BigInt(args.count - 3) > INDEX_MAX) throw INSERT_OVERFLOW;
      for (let i = 2; i < args.count; i++) array.set(array.next++, args.view(i));
      replyIndex(call.reply, array.next - 1n);
    });
  },

  arring(call) {
    const { args } = call;
    const size = args.int64(2, BAD_SIZE);
    if (size < 1n) throw NO_SIZE;
    fill(call, args.count - 3, (array) => {
      array.fitRing(size);
      for (let i = 3; i < args.count; i++) {
        array.next %= size;
        array.set(array.next++, args.view(i));
      }
      replyIndex(call.reply, array.next - 1n);
    });
  },

  arseek(call) {
    const next = parseIndex(call.args, 2, INDEX_MAX + 1n);
    const array = valueAt(call, call.write(1), SparseArray);
    call.reply.int(array === undefined ? 0 : 1);
    if (array === undefined) return;
    array.next = next;
    changed(call, array, 1);
  },

  ardel(call) {
    remove(
      call,
      parseIndexes(call.args).flatMap((index) => [index, index]),
    );
  },

  ardelrange(call) {
    if (call.args.count % 2 !== 0) throw wrongArity('ardelrange');
    remove(call, parseIndexes(call.args));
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

/** @param ends the first and last index of each range */
function remove(call: Call, ends: readonly bigint[]): void {
  const e = call.write(1);
  const array = valueAt(call, e, SparseArray) ?? new SparseArray();
  const { count } = array;
  for (let i = 0; i < ends.length; i += 2) array.delete(ends[i]!, ends[i + 1]!);
  call.reply.int(count - array.count);
  if (count === array.count) return;
  changed(call, array, count - array.count);
  if (array.count === 0) call.emptied(1, e);
}

function changed(call: Call, array: SparseArray, elements: number): void {
  call.db.updateMemory(array);
  call.changed(1, EventClass.Array, call.command.spec.name);
  call.dirty += elements - 1;
}
