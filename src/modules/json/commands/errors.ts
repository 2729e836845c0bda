/**
 * The error texts of the JSON commands. They are those of RedisJSON, because clients match them.
 */

import { ReplyError } from '../../../resp/reply-error.js';
import { TYPE_NAMES } from '../value/item.js';
import { JsonError, TOO_BIG_TEXT } from '../value/limits.js';
import { NOT_UTF8_TEXT } from '../value/parse.js';

export const NOT_JSON = new ReplyError('Existing key has wrong Redis type');
export const NOT_UTF8 = new ReplyError(NOT_UTF8_TEXT);
export const NOT_INTEGER = new ReplyError("Couldn't parse as integer");
export const NO_KEY = new ReplyError(
  "ERR could not perform this operation on a key that doesn't exist",
);
export const NOT_AT_ROOT = new ReplyError('ERR new objects must be created at the root');
export const NO_PATH = new ReplyError('ERR Path does not exist');
export const NO_ARRAY = new ReplyError(`${NO_PATH.text} or not an array`);
export const NO_STRING = new ReplyError(`${NO_PATH.text} or not a string`);
export const NO_BOOLEAN = new ReplyError(`${NO_PATH.text} or not a bool`);
export const NO_OBJECT = new ReplyError(`${NO_PATH.text} or not an object`);
export const NO_NUMBER = new ReplyError(`${NO_PATH.text} or does not contains a number`);
export const NOT_STATIC = new ReplyError('Err wrong static path');
export const COMPUTED = new ReplyError(
  'ERR computed/projection expressions are only supported by JSON.GET/JSON.MGET/JSON.RESP',
);
export const OUT_OF_RANGE = new ReplyError('ERR array index out of range');
export const OUT_OF_BOUNDS = new ReplyError('ERR index out of bounds');
export const TOO_DEEP = new ReplyError('ERR recursion limit exceeded');
export const TOO_BIG = new ReplyError(TOO_BIG_TEXT);
export const OVERFLOW = new ReplyError('ERR numeric overflow');
export const NOT_FINITE = new ReplyError('ERR result is not a number');
export const BAD_NUMBER = new ReplyError('bad input number');
export const BAD_FPHA = new ReplyError('ERR invalid FPHA type');
export const BAD_FORMAT = new ReplyError('ERR wrong reply format');
export const FORMAT_IN_RESP2 = new ReplyError('ERR FORMAT argument is not supported on RESP2');
export const FORMAT_OF_LEGACY = new ReplyError(
  'Legacy paths are supported only with FORMAT STRINGS',
);
export const BAD_SUBCOMMAND = new ReplyError('ERR unknown subcommand - try `JSON.DEBUG HELP`');

export function wrongValue(expected: number): ReplyError {
  return new ReplyError(`WRONGTYPE wrong type of path value - expected ${TYPE_NAMES[expected]}`);
}

export function asReplyError(error: unknown): unknown {
  return error instanceof JsonError ? new ReplyError(error.message) : error;
}
