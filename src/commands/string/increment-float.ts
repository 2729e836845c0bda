/**
 * INCRBYFLOAT, with Redis's precision and number format.
 *
 * Redis computes in C's `long double`, which has 64 bits of precision on x86, and prints 17
 * decimals without trailing zeros. text/longdouble.ts does the same, so 10.5 + 0.1 is `10.6` on
 * both. The result is stored as a string even if it is a whole number. It is propagated as a SET,
 * since another machine may round differently.
 */
import { EMBSTR_MAX } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import { NOT_A_FLOAT } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { DecimalSum } from '../../text/decimal-sum.js';
import {
  addLongDouble,
  formatLongDouble,
  isFiniteLongDouble,
  type LongDouble,
  readLongDouble,
} from '../../text/longdouble.js';
import { oneKey } from '../key-specs.js';

const NOT_FINITE = new ReplyError('ERR increment would produce NaN or Infinity');
const ZERO = Buffer.from('0');
const SUM = new DecimalSum();

export const incrbyfloat: CommandSpec = {
  name: 'incrbyfloat',
  summary: "Adds a floating-point number to a key's value. A missing key counts as 0.",
  since: '2.6.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'access', 'update'])],
  args: 'key increment:double',
  reply: 'bulk',
  run(call: Call) {
    const { db } = call;
    const e = call.writeString(1);
    if (e === 0) {
      add(call, e, ZERO, 0, ZERO.length);
      return;
    }
    db.open(e);
    add(call, e, db.buf, db.off, db.len);
  },
};

/** Adds the increment to the number in `buf[off..off + len)`. */
function add(call: Call, e: number, buf: Uint8Array, off: number, len: number): void {
  const { args } = call;
  const length = SUM.add(buf, off, len, args.buf, args.off(2), args.len(2));
  if (length > 0) {
    finish(call, e, SUM.text, length);
    return;
  }
  const sum = addLongDouble(read(buf, off, len), read(args.buf, args.off(2), args.len(2)));
  if (!isFiniteLongDouble(sum)) throw NOT_FINITE;
  const text = Buffer.from(formatLongDouble(sum), 'latin1');
  finish(call, e, text, text.length);
}

/** @throws ReplyError if the bytes are not a number */
function read(buf: Uint8Array, off: number, len: number): LongDouble {
  const value = readLongDouble(buf, off, len);
  if (value === undefined) throw NOT_A_FLOAT;
  return value;
}

/** Stores the result, never in the integer encoding, then replies and propagates. */
function finish(call: Call, e: number, text: Buffer, length: number): void {
  const kind = length <= EMBSTR_MAX ? Kind.StringEmbstr : Kind.StringRaw;
  if (e === 0) call.addString(1, text, 0, length, kind);
  else call.db.setString(e, text, 0, length, true, kind);
  call.changed(1, EventClass.String, 'incrbyfloat');
  call.reply.bulk(text, 0, length);
  if (call.propagating) {
    call.propagateAs('SET', call.args.view(1), text.toString('latin1', 0, length), 'KEEPTTL');
  }
}
