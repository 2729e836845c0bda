/** The sizes of requests and messages in RESP, computed without encoding them. */
import type { Args } from '../../resp/args.js';
import { integerLength } from '../../text/int64.js';

/** The length of a request as an array of bulk strings. */
export function encodedBytes(args: Args): number {
  let bytes = headerBytes(args.count);
  for (let i = 0; i < args.count; i++) bytes += bulkBytes(args.len(i));
  return bytes;
}

export function bulkBytes(length: number): number {
  return headerBytes(length) + length + 2;
}

/** The length of a header such as `$12\r\n`. */
export function headerBytes(count: number): number {
  return integerLength(count) + 3;
}
