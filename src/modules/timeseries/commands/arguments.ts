/**
 * Argument helpers of the time series commands. An option is found by searching for its keyword
 * anywhere in the command.
 */

import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { wordIn } from '../../../server/config/types/timeseries.js';
import { parseDouble } from '../../../text/double.js';
import { DOUBLE_SAFE_DIGITS, parseInt64, parseInteger } from '../../../text/int64.js';
import { MAX_TIMESTAMP, type Time } from '../time.js';

export function failure(text: string): ReplyError {
  return new ReplyError(`ERR TSDB: ${text}`);
}

/** The index of the argument after `keyword`; 0 if the keyword is absent. */
export function afterKeyword(args: Args, keyword: string, first: number): number {
  return args.indexOf(keyword, first) + 1;
}

/** @returns the exact value, or NaN if the argument is missing or not a 64-bit integer */
export function integerAt(args: Args, i: number): Time {
  if (i >= args.count) return Number.NaN;
  const len = args.len(i);
  return len > DOUBLE_SAFE_DIGITS
    ? longIntegerAt(args, i)
    : parseInteger(args.buf, args.off(i), len);
}

/** Separate from `integerAt`, so that V8 inlines that into TS.ADD. */
function longIntegerAt(args: Args, i: number): Time {
  const n = parseInteger(args.buf, args.off(i), args.len(i));
  return Math.abs(n) > Number.MAX_SAFE_INTEGER
    ? parseInt64(args.buf, args.off(i), args.len(i))!
    : n;
}

/** An integer of at least `least`. */
export function wholeAt(
  args: Args,
  i: number,
  least: number,
  wrong: string,
  tooSmall = wrong,
): Time {
  const n = integerAt(args, i);
  if (!(n >= least)) throw failure(Number.isNaN(n) ? wrong : tooSmall);
  return n;
}

export function doubleAt(args: Args, i: number, wrong: string): number {
  const n = i < args.count ? parseDouble(args.buf, args.off(i), args.len(i)) : Number.NaN;
  if (Number.isNaN(n)) throw failure(wrong);
  return n;
}

export function wordAt<Word extends string>(
  args: Args,
  i: number,
  words: readonly Word[],
  wrong: string,
): Word {
  const word = i < args.count ? wordIn(words, args.text(i)) : undefined;
  if (word === undefined) throw failure(wrong);
  return word;
}

/** Parses the timestamps in arguments `i` and `i + 1`. */
export function rangeAt(args: Args, i: number): [from: Time, to: Time] {
  return [
    args.is(i, '-') ? 0 : wholeAt(args, i, 0, 'wrong fromTimestamp'),
    args.is(i + 1, '+') ? MAX_TIMESTAMP : wholeAt(args, i + 1, 0, 'wrong toTimestamp'),
  ];
}
