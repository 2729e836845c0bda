/**
 * HINCRBY and HINCRBYFLOAT: counters in hash fields. A field keeps its TTL.
 *
 * HINCRBYFLOAT computes with long doubles, like INCRBYFLOAT (see string/increment-float.ts). It is
 * propagated as an HSET of the result, plus an HPEXPIREAT if the field has a TTL, which HSET
 * clears. If `redis-version` is set to 8.x, such a field is propagated as HSETEX KEEPTTL.
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { NOT_A_FLOAT } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { DecimalSum } from '../../text/decimal-sum.js';
import {
  INT64_MAX,
  INT64_MAX_LENGTH,
  INT64_MIN,
  parseInt64,
  parseInteger,
  writeInteger,
} from '../../text/int64.js';
import {
  addLongDouble,
  formatLongDouble,
  isFiniteLongDouble,
  type LongDouble,
  readLongDouble,
} from '../../text/longdouble.js';
import { oneKey } from '../key-specs.js';
import { FIELDS, findLive, keep, noteField, ONE_FIELD, openOrBegin } from './access.js';
import { propagateFieldExpiries } from './expire.js';

const VALUE_NOT_AN_INTEGER = new ReplyError('ERR hash value is not an integer');
const VALUE_NOT_A_FLOAT = new ReplyError('ERR hash value is not a float');
const OVERFLOW = new ReplyError('ERR increment or decrement would overflow');
const INCREMENT_NOT_FINITE = new ReplyError('ERR value is NaN or Infinity');
const SUM_NOT_FINITE = new ReplyError('ERR increment would produce NaN or Infinity');

/** Scratch buffer for the digits of the sum. */
const DIGITS = new Uint8Array(INT64_MAX_LENGTH);
const SUM = new DecimalSum();
const ZERO = Buffer.from('0');

export const hincrby: CommandSpec = {
  name: 'hincrby',
  summary: 'Adds an integer to a hash field. A missing field counts as 0.',
  since: '2.0.0',
  group: 'hash',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'access', 'update'])],
  args: 'key field increment:int',
  members: ONE_FIELD,
  reply: 'integer',
  run(call: Call) {
    const step = call.args.int(3);
    openOrBegin(call);
    let value = 0;
    if (findLive(call, 2)) {
      value = parseInteger(FIELDS.value, FIELDS.valueOff, FIELDS.valueLen);
      if (Number.isNaN(value)) throw VALUE_NOT_AN_INTEGER;
    }
    const sum = value + step;
    if (Number.isSafeInteger(value) && Number.isSafeInteger(step) && Number.isSafeInteger(sum)) {
      store(call, DIGITS, writeInteger(DIGITS, 0, sum), 'hincrby');
      call.reply.int(sum);
    } else {
      addExact(call, value === 0);
    }
  },
};

export const hincrbyfloat: CommandSpec = {
  name: 'hincrbyfloat',
  summary: 'Adds a floating-point number to a hash field. A missing field counts as 0.',
  since: '2.6.0',
  group: 'hash',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'access', 'update'])],
  args: 'key field increment:double',
  members: ONE_FIELD,
  reply: 'bulk',
  run(call: Call) {
    const { args } = call;
    // An invalid increment is reported before a wrong type.
    if (!SUM.takes(args.buf, args.off(3), args.len(3))) readIncrement(call);
    openOrBegin(call);
    if (findLive(call, 2)) addFloat(call, FIELDS.value, FIELDS.valueOff, FIELDS.valueLen);
    else addFloat(call, ZERO, 0, ZERO.length);
  },
};

function readIncrement({ args }: Call): LongDouble {
  const increment = read(args.buf, args.off(3), args.len(3), NOT_A_FLOAT);
  if (!isFiniteLongDouble(increment)) throw INCREMENT_NOT_FINITE;
  return increment;
}

/** Adds HINCRBYFLOAT's increment to the number in `buf[off..off + len)`. */
function addFloat(call: Call, buf: Uint8Array, off: number, len: number): void {
  const { args } = call;
  let { text } = SUM;
  let length = SUM.add(buf, off, len, args.buf, args.off(3), args.len(3));
  if (length === 0) {
    const sum = addLongDouble(read(buf, off, len, VALUE_NOT_A_FLOAT), readIncrement(call));
    if (!isFiniteLongDouble(sum)) throw SUM_NOT_FINITE;
    text = Buffer.from(formatLongDouble(sum), 'latin1');
    length = text.length;
  }
  store(call, text, length, 'hincrbyfloat');
  call.reply.bulk(text, 0, length);
  if (call.propagating) propagateResult(call, text.toString('latin1', 0, length));
}

/** HINCRBY for numbers beyond 2^53. @param fromZero whether the field is missing or 0 */
function addExact(call: Call, fromZero: boolean): void {
  const { value, valueOff, valueLen } = FIELDS;
  const before = fromZero ? 0n : parseInt64(value, valueOff, valueLen)!;
  const sum = before + call.args.int64(3);
  if (sum > INT64_MAX || sum < INT64_MIN) throw OVERFLOW;
  const text = Buffer.from(String(sum), 'latin1');
  store(call, text, text.length, 'hincrby');
  call.reply.int64(sum);
}

/** Stores the sum, keeping the field's TTL, and signals the change. */
function store(call: Call, text: Uint8Array, length: number, event: string): void {
  const { args } = call;
  FIELDS.update(args.buf, args.off(2), args.len(2), text, 0, length);
  keep(call);
  noteField(call, 2);
  call.changed(1, EventClass.Hash, event);
}

function propagateResult(call: Call, text: string): void {
  const { args } = call;
  const [key, field] = [args.view(1), args.view(2)];
  if (FIELDS.expiresAt !== 0 && call.follows.hsetexPropagation) {
    call.propagateAs('HSETEX', key, 'KEEPTTL', 'FIELDS', '1', field, text);
    return;
  }
  call.propagateAs('HSET', key, field, text);
  if (FIELDS.expiresAt !== 0) propagateFieldExpiries(call, FIELDS.expiresAt, [2]);
}

/** @throws ReplyError if the bytes are not a number */
function read(buf: Uint8Array, off: number, len: number, error: ReplyError): LongDouble {
  const value = readLongDouble(buf, off, len);
  if (value === undefined) throw error;
  return value;
}
