/**
 * Parsing shared by the hash field TTL commands: times, and the list of fields.
 *
 *     … FIELDS numfields field [field …]
 */

import { MAX_FIELD_EXPIRY_MS } from '../../keyspace/hash/hash-fields.js';
import type { Args } from '../../resp/args.js';
import { invalidExpire, wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ArgSpec } from '../../server/api/command.js';
import { untilNul } from '../../text/c-string.js';
import { INT64_MAX } from '../../text/int64.js';
import { FIELD_LIST } from './access.js';

export const NOT_POSITIVE = new ReplyError('ERR Number of fields must be a positive integer');
export const MISSING_FIELDS = new ReplyError(
  'ERR Mandatory argument FIELDS is missing or not at the right position',
);
const COUNT_MISMATCH = new ReplyError(
  'ERR The `numfields` parameter must match the number of arguments',
);
export const BAD_COUNT = new ReplyError('ERR invalid number of fields');
export const NO_TIME = new ReplyError('ERR missing expire time');
export const TWO_CONDITIONS = new ReplyError(
  'ERR Only one of FXX or FNX arguments can be specified',
);
export const TIME_OR_KEEPTTL = new ReplyError(
  'ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified',
);
const NEGATIVE_TIME = new ReplyError('ERR invalid expire time, must be >= 0');

/** The ways in which a request with a field list can be malformed. */
export type FieldFault = 'no fields' | 'no count' | 'no time' | 'count mismatch' | 'unknown option';

export const NUM_FIELDS: ArgSpec = { name: 'numfields', type: 'integer' };
/** `FIELDS numfields field [field …]` */
export const FIELDS_ARG: ArgSpec = {
  name: 'fields',
  type: 'block',
  token: 'FIELDS',
  args: [NUM_FIELDS, FIELD_LIST],
};
/** The times of HGETEX and HSETEX. */
export const TIME_ARGS: readonly ArgSpec[] = [
  { name: 'seconds', type: 'integer', token: 'EX' },
  { name: 'milliseconds', type: 'integer', token: 'PX' },
  { name: 'unix-time-seconds', type: 'unix-time', token: 'EXAT' },
  { name: 'unix-time-milliseconds', type: 'unix-time', token: 'PXAT' },
];

/** The latest expiry time that Redis 8 accepts, in Unix ms: in the year 4199. */
const REDIS_MAX_EXPIRY_MS = 2 ** 46 - 1;

export const SECOND = 1000;
export const MILLISECOND = 1;

/**
 * Parses `FIELDS numfields field …`, which must start at argument `i` and end the request.
 * @returns the argument index of the first field
 * @throws ReplyError
 */
export function parseFieldList(call: Call, i: number): number {
  const { args } = call;
  if (i >= args.count || !args.is(i, 'FIELDS')) throw MISSING_FIELDS;
  if (i + 1 === args.count) throw wrongArity(call.command.fullName);
  const count = args.intWithin(i + 1, 1, Number.POSITIVE_INFINITY, NOT_POSITIVE, NOT_POSITIVE);
  if (count !== args.count - i - 2) throw COUNT_MISMATCH;
  return i + 2;
}

export function unknownArgument(args: Args, i: number): ReplyError {
  return new ReplyError(`ERR unknown argument: ${untilNul(args.text(i))}`);
}

/** The errors of HGETEX and the HEXPIRE commands for a malformed field list. */
export function fieldListError(fault: FieldFault, call: Call): ReplyError {
  if (fault === 'no count' || fault === 'no time') return wrongArity(call.command.fullName);
  return fault === 'count mismatch' ? COUNT_MISMATCH : MISSING_FIELDS;
}

/**
 * Parses an expiry time for fields. Valkey accepts any time that fits into 64 bits. Redis 8's limit
 * catches milliseconds that are given for seconds.
 * @param i the argument that holds the time
 * @param unitMs its unit
 * @param fromMs its origin
 * @returns Unix ms, clamped to the range from 1 (0 means no TTL) to MAX_FIELD_EXPIRY_MS
 * @throws ReplyError
 */
export function parseFieldExpiry(call: Call, i: number, unitMs: number, fromMs: number): number {
  const time = call.args.int(i);
  if (time < 0) throw NEGATIVE_TIME;
  const atMs = time * unitMs + fromMs;
  if (atMs > REDIS_MAX_EXPIRY_MS && call.follows.strictFieldExpiry)
    throw invalidExpire(call.command.fullName);
  if (atMs <= MAX_FIELD_EXPIRY_MS) return Math.max(atMs, 1);
  if (call.args.int64(i) * BigInt(unitMs) + BigInt(fromMs) > INT64_MAX) {
    throw invalidExpire(call.command.fullName);
  }
  return MAX_FIELD_EXPIRY_MS;
}
