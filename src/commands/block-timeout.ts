/**
 * Parses the timeout argument of a blocking command into the time at which it ends.
 *
 * Seconds may be fractional and are rounded up to whole milliseconds, so that only 0 means
 * "forever". XREAD's timeout is given in milliseconds.
 */
import { ReplyError } from '../resp/reply-error.js';
import type { Call } from '../server/api/call.js';
import { parseDouble } from '../text/double.js';
import { parseLongDouble } from '../text/longdouble.js';

const NOT_A_FLOAT = new ReplyError('ERR timeout is not a float or out of range');
const NOT_AN_INTEGER = new ReplyError('ERR timeout is not an integer or out of range');
const NEGATIVE = new ReplyError('ERR timeout is negative');
const OUT_OF_RANGE = new ReplyError('ERR timeout is out of range');

/** The first value that does not fit in a signed 64-bit integer. */
const TOO_LATE_MS = 2 ** 63;
/** Decimal digits that a double always preserves. Further digits are rounding error. */
const EXACT_DIGITS = 15;

/**
 * Parses argument `i` as a timeout in seconds.
 * @returns its end in ms of the monotonic clock, or 0 for no timeout
 * @throws ReplyError
 */
export function parseTimeout(call: Call, i: number): number {
  const seconds = parseSeconds(call, i);
  if (Number.isInteger(seconds)) return deadline(call, seconds * 1000);
  return deadline(call, Math.ceil(Number((seconds * 1000).toPrecision(EXACT_DIGITS))));
}

/** Like `parseTimeout`, for a timeout in whole milliseconds. */
export function parseTimeoutMs(call: Call, i: number): number {
  return deadline(call, call.args.int(i, NOT_AN_INTEGER));
}

function deadline(call: Call, timeoutMs: number): number {
  if (timeoutMs < 0) throw NEGATIVE;
  if (timeoutMs === 0) return 0;
  const atMs = call.server.clock.monotonicMs + timeoutMs;
  if (atMs >= TOO_LATE_MS) throw OUT_OF_RANGE;
  return atMs;
}

function parseSeconds({ args }: Call, i: number): number {
  const seconds = parseDouble(args.buf, args.off(i), args.len(i));
  if (!Number.isNaN(seconds)) return seconds;
  // Redis parses it as a long double, which has a wider range.
  const wide = parseLongDouble(args.text(i));
  if (wide === undefined) throw NOT_A_FLOAT;
  const size = wide.exponent > 0 ? Number.POSITIVE_INFINITY : Number.MIN_VALUE;
  return wide.negative ? -size : size;
}
