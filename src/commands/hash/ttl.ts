/**
 * HTTL, HPTTL, HEXPIRETIME and HPEXPIRETIME: the TTL or expiry time of hash fields. The reply is -1
 * for a field without a TTL and -2 for a missing field. Seconds are rounded up.
 */

import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { FIELDS, find, openForRead } from './access.js';
import { NO_DEADLINE, NO_FIELD } from './expire.js';
import { FIELDS_ARG, MILLISECOND, parseFieldList, SECOND } from './field-list.js';

/** Declaration fields shared by the commands. */
const FORM = {
  since: '7.4.0',
  valkeySince: '9.0.0',
  group: 'hash',
  complexity: 'O(N) for N fields named.',
  arity: -5,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO', 'access'])],
  args: `key ${FIELDS_ARG}`,
  reply: { arrayOf: 'integer' },
} as const;

export const httl: CommandSpec = {
  ...FORM,
  name: 'httl',
  summary: 'Returns the remaining TTL of hash fields, in seconds.',
  run(call: Call) {
    replyTimes(call, SECOND, call.now);
  },
};

export const hpttl: CommandSpec = {
  ...FORM,
  name: 'hpttl',
  summary: 'Returns the remaining TTL of hash fields, in milliseconds.',
  run(call: Call) {
    replyTimes(call, MILLISECOND, call.now);
  },
};

export const hexpiretime: CommandSpec = {
  ...FORM,
  name: 'hexpiretime',
  summary: 'Returns the expiry times of hash fields, as Unix times in seconds.',
  run(call: Call) {
    replyTimes(call, SECOND, 0);
  },
};

export const hpexpiretime: CommandSpec = {
  ...FORM,
  name: 'hpexpiretime',
  summary: 'Returns the expiry times of hash fields, as Unix times in milliseconds.',
  run(call: Call) {
    replyTimes(call, MILLISECOND, 0);
  },
};

/** @param fromMs the origin of the returned times, in Unix ms */
function replyTimes(call: Call, unitMs: number, fromMs: number): void {
  const { args, reply } = call;
  const found = openForRead(call);
  const first = parseFieldList(call, 2);
  reply.array(args.count - first);
  FIELDS.expectLookups(args.count - first);
  for (let i = first; i < args.count; i++) {
    if (!found || !find(call, i) || FIELDS.isExpired(call.expiryNow)) reply.int(NO_FIELD);
    else reply.int(timeIn(unitMs, fromMs, FIELDS.expiresAt));
  }
}

/** The reply for a field or member that exists. */
export function timeIn(unitMs: number, fromMs: number, expiresAt: number): number {
  return expiresAt === 0 ? NO_DEADLINE : Math.ceil(Math.max(expiresAt - fromMs, 0) / unitMs);
}
