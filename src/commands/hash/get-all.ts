/**
 * HGETALL, HKEYS and HVALS: the whole hash, copied directly into the reply.
 *
 * Expired fields are skipped but not deleted.
 */

import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { replyElements } from '../reply-listpack.js';
import { FIELDS, KEY, openForRead, replyField, replyValue } from './access.js';

/** Declaration fields shared by the commands. */
const FORM = {
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(N) for a hash of N fields.',
  arity: 2,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: [KEY],
  tips: ['nondeterministic_output_order'],
} as const;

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
    for (FIELDS.rewind(); FIELDS.next(); ) {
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
    const { expiryNow } = call;
    if (!beginArray(call)) return;
    const { pairs } = FIELDS;
    if (pairs !== undefined) replyElements(call.reply, pairs, pairs.first(), FIELDS.count, 2);
    else for (FIELDS.rewind(); FIELDS.next(); ) if (!FIELDS.isExpired(expiryNow)) replyField(call);
  },
};

export const hvals: CommandSpec = {
  ...FORM,
  name: 'hvals',
  summary: 'Returns all values of a hash.',
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    const { expiryNow } = call;
    if (!beginArray(call)) return;
    const { pairs } = FIELDS;
    if (pairs !== undefined) replyElements(call.reply, pairs, pairs.seek(1), FIELDS.count, 2);
    else for (FIELDS.rewind(); FIELDS.next(); ) if (!FIELDS.isExpired(expiryNow)) replyValue(call);
  },
};

/**
 * Opens the hash and writes an array header for its live fields.
 * @returns whether the hash exists
 */
function beginArray(call: Call): boolean {
  const found = openForRead(call);
  call.reply.array(found ? FIELDS.count - FIELDS.countExpired(call.expiryNow) : 0);
  return found;
}
