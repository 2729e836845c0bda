/** The two number types of INCREX: 64-bit integers and long doubles. */
import { EMBSTR_MAX } from '../../keyspace/database.js';
import { Kind } from '../../keyspace/kinds.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import { INT64_MAX, INT64_MIN, parseInt64 } from '../../text/int64.js';
import {
  addLongDouble,
  formatLongDouble,
  isBelow,
  isFiniteLongDouble,
  LONG_DOUBLE_MAX,
  type LongDouble,
  readLongDouble,
  subtractLongDouble,
} from '../../text/longdouble.js';
import { replyDecimal } from '../reply-decimal.js';

export interface Arithmetic<T> {
  /** The type's name in error messages. */
  readonly noun: string;
  readonly event: string;
  /** The error for a saturated increment that does not fit the type. */
  readonly overflow: ReplyError;
  readonly zero: T;
  readonly min: T;
  readonly max: T;
  parse(buf: Uint8Array, off: number, len: number): T | undefined;
  add(a: T, b: T): T;
  subtract(a: T, b: T): T;
  isLess(a: T, b: T): boolean;
  /** Whether it is from `min` to `max`. */
  fits(n: T): boolean;
  format(n: T): string;
  /** The string encoding for a number of this length. */
  kind(length: number): number;
  reply(reply: ReplyWriter, n: T): void;
}

export const INTEGERS: Arithmetic<bigint> = {
  noun: 'an integer or out of range',
  event: 'incrby',
  overflow: new ReplyError('ERR applied increment would overflow'),
  zero: 0n,
  min: INT64_MIN,
  max: INT64_MAX,
  parse: parseInt64,
  add: (a, b) => a + b,
  subtract: (a, b) => a - b,
  isLess: (a, b) => a < b,
  fits: (n) => n >= INT64_MIN && n <= INT64_MAX,
  format: String,
  kind: () => Kind.StringInt,
  reply: (reply, n) => reply.int64(n),
};

export const FLOATS: Arithmetic<LongDouble> = {
  noun: 'a valid float',
  event: 'incrbyfloat',
  overflow: new ReplyError('ERR applied increment would be Infinity'),
  zero: { kind: 'finite', negative: false, significand: 0n, exponent: 0 },
  min: { ...LONG_DOUBLE_MAX, negative: true },
  max: LONG_DOUBLE_MAX,
  parse: readLongDouble,
  add: addLongDouble,
  subtract: subtractLongDouble,
  isLess: isBelow,
  fits: isFiniteLongDouble,
  format: formatLongDouble,
  kind: (length) => (length <= EMBSTR_MAX ? Kind.StringEmbstr : Kind.StringRaw),
  reply: (reply, n) => replyDecimal(reply, formatLongDouble(n)),
};
