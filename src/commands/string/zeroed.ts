/** Creates the zero-filled string that SETRANGE, SETBIT and BITFIELD start from on a missing key. */

import { Kind } from '../../keyspace/kinds.js';
import { LargeString } from '../../keyspace/large-string.js';
import { INLINE_GROWTH_MAX } from '../../keyspace/string-forms.js';
import type { Call } from '../../server/api/call.js';

const ZEROS = new Uint8Array(INLINE_GROWTH_MAX);

/**
 * Adds `length` zeros at the key in argument 1, and opens them. The key is added at its final size,
 * so a failed allocation leaves no key and sends no notification.
 */
export function openZeroed(call: Call, length: number): void {
  const e =
    length > INLINE_GROWTH_MAX
      ? call.addObject(1, Kind.StringLarge, LargeString.padded(call.db.arena, length))
      : call.addString(1, ZEROS, 0, length, Kind.StringRaw);
  call.db.open(e);
}
