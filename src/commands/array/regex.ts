/**
 * ARGREP's regular expressions. Matching takes linear time but cannot be interrupted, so the
 * pattern size and the cost of one match are limited.
 */
import { RE2JS, RE2JSException } from 're2js';
import { ReplyError } from '../../resp/reply-error.js';
import { regexSize } from '../../text/regex-size.js';

const SIZE_MAX = 2048;
const COST_MAX = 200_000;
const EMPTY = new ReplyError('ERR regular expression is empty');
const TOO_LONG = new ReplyError(`ERR regular expression is too long, maximum is ${SIZE_MAX} bytes`);
const TOO_COSTLY = new ReplyError(
  `ERR the size of the regular expression times the length of a value exceeds the limit of ${COST_MAX}`,
);

export function regexTest(
  pattern: Buffer,
  { nocase }: { nocase: boolean },
): (value: Buffer) => boolean {
  if (pattern.length === 0) throw EMPTY;
  const source = pattern.toString('latin1', 0, SIZE_MAX + 1);
  if (source.length > SIZE_MAX || regexSize(source) > SIZE_MAX) throw TOO_LONG;
  try {
    const regex = RE2JS.compile(source, RE2JS.DOTALL | (nocase ? RE2JS.CASE_INSENSITIVE : 0));
    return (value) => {
      if (regex.programSize() * value.length > COST_MAX) throw TOO_COSTLY;
      return regex.matcher(value.toString('latin1')).find();
    };
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    throw new ReplyError(`ERR invalid regular expression: ${error.message}`);
  }
}
