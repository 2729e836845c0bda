/**
 * HGETALL, HKEYS and HVALS: the whole hash, copied directly into the reply.
 *
 * Expired fields are skipped but not deleted.
 */

import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { replyElements } from '../reply-listpack.js';
import { FIELDS, openForRead, replyField, replyValue } from './access.js';

/** Declaration fields shared by the commands. */
const FORM = {
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(N) for a hash of N fields.',
  arity: 2,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key',
  tips: ['nondeterministic_output_order'],
} as const;

/** The indexes of a field and of its value among their listpack elements. */
const FIELD_COLUMN = 0;
const VALUE_COLUMN = 1;

export const hgetall: CommandSpec = {
  ...FORM,
  name: 'hgetall',
  summary: 'Returns all fields of a hash with their values.',
  reply: { mapOf: 'bulk' },
  run(call: Call) {
    const { expiryNow, reply } = call;
    if (!openForRead(call)) {
      reply.map(0);
      return;
    }
    reply.map(FIELDS.count - FIELDS.countExpired(expiryNow));
    const { pairs } = FIELDS;
    if (pairs !== undefined) {
      replyElements(reply, pairs, pairs.first(), pairs.count, 1);
      return;
    }
    for (FIELDS.rewind(); FIELDS.next();) {
      if (FIELDS.isExpired(expiryNow)) continue;
      replyField(call);
      replyValue(call);
    }
  },
};

export const hkeys: CommandSpec = {
  ...FORM,
  name: 'hkeys',
  summary: 'Returns all fields of a hash.',
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    replyColumn(call, FIELD_COLUMN);
  },
};

export const hvals: CommandSpec = {
  ...FORM,
  name: 'hvals',
  summary: 'Returns all values of a hash.',
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    replyColumn(call, VALUE_COLUMN);
  },
};

/** Replies with the names or the values of the live fields. */
function replyColumn(call: Call, column: number): void {
  const { expiryNow, reply } = call;
  if (!openForRead(call)) {
    reply.array(0);
    return;
  }
  const { packed, stride } = FIELDS;
  const expired = FIELDS.countExpired(expiryNow);
  const live = FIELDS.count - expired;
  reply.array(live);
  if (packed !== undefined) {
    replyElements(reply, packed, packed.seek(expired * stride + column), live, stride);
    return;
  }
  for (FIELDS.rewind(); FIELDS.next();) {
    if (FIELDS.isExpired(expiryNow)) continue;
    if (column === FIELD_COLUMN) replyField(call);
    else replyValue(call);
  }
}
