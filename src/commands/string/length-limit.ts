/**
 * The maximum length of a string: `proto-max-bulk-len`, the same limit as for a request argument.
 * It keeps a mistyped offset from exhausting memory.
 */

import { MAX_BUFFER_BYTES } from '../../datastructs/memory/buffer-limit.js';
import { STRING_TOO_LONG } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import { isObeyed } from '../../server/api/client.js';

/** The hard limit, regardless of configuration: the largest Buffer, minus room for framing. */
const MAX_STRING_BYTES = MAX_BUFFER_BYTES - 16 * 1024 * 1024;

/**
 * Writes from the master or the AOF are exempt from `proto-max-bulk-len`.
 * @param bytes the length that the string would have
 * @throws ReplyError if it would be too long
 */
export function checkStringLength(call: Call, bytes: number): void {
  checkStringFits(bytes);
  if (bytes <= call.server.config.values['proto-max-bulk-len']) return;
  if (!isObeyed(call.client)) throw STRING_TOO_LONG;
}

/** Like `checkStringLength`, but only against the hard limit. */
export function checkStringFits(bytes: number): void {
  if (bytes > MAX_STRING_BYTES) throw STRING_TOO_LONG;
}
