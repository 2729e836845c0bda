/** Prepares a string for a bitmap write: raw encoding, and long enough. */

import { isObject, Kind } from '../../keyspace/kinds.js';
import { resizeString } from '../../keyspace/string-forms.js';
import type { Call } from '../../server/api/call.js';
import { checkStringFits } from '../string/length-limit.js';
import { openZeroed } from '../string/zeroed.js';

/**
 * Opens the string of argument 1, zero-padded to at least `length` bytes.
 * @returns whether it was created or has grown
 */
export function openWritable(call: Call, length: number): boolean {
  const { db } = call;
  const e = call.writeString(1);
  checkStringFits(length);
  if (e === 0) {
    openZeroed(call, length);
    return true;
  }
  db.open(e);
  const before = db.len;
  const kind = db.kind(e);
  const isReady = kind === Kind.StringRaw || isObject(kind);
  if (!isReady || before < length) resizeString(db, e, Math.max(before, length));
  return before < length;
}
