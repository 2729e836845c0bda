/**
 * HyperLogLogs in the keyspace. They are raw strings, validated on lookup and written back if an
 * edit has moved them to another buffer.
 */

import {
  EMPTY_HYPERLOGLOG,
  HyperLogLog,
  isHyperLogLog,
} from '../../datastructs/hyperloglog/hyperloglog.js';
import { scratch } from '../../datastructs/memory/scratch.js';
import { isString, Kind } from '../../keyspace/kinds.js';
import { resizeString } from '../../keyspace/string-forms.js';
import { WRONG_TYPE } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';

export const CORRUPTED = new ReplyError('INVALIDOBJ Corrupted HLL object detected');
const NOT_A_HYPERLOGLOG = new ReplyError('WRONGTYPE Key is not a valid HyperLogLog string value.');

/** One editor serves all commands, since only one runs at a time. */
const editor = scratch(new HyperLogLog());

/** Opens the string of an entry. @throws ReplyError if it is not a HyperLogLog */
export function openChecked(call: Call, e: number): void {
  const { db } = call;
  const kind = db.kind(e);
  if (!isString(kind)) throw WRONG_TYPE;
  db.open(e);
  if (kind === Kind.StringInt || !isHyperLogLog(db.buf, db.off, db.len)) throw NOT_A_HYPERLOGLOG;
}

/** Like `openChecked`, and makes the string raw, so that it may be changed in place. */
export function openRaw(call: Call, e: number): void {
  openChecked(call, e);
  const kind = call.db.kind(e);
  if (kind === Kind.StringEmbstr || kind === Kind.StringCompressed)
    resizeString(call.db, e, call.db.len);
}

/** Stores an empty HyperLogLog under argument `i`, which has no entry. @returns the entry */
export function addEmpty(call: Call, i: number): number {
  return call.addString(i, EMPTY_HYPERLOGLOG, 0, EMPTY_HYPERLOGLOG.length, Kind.StringRaw);
}

/** Opens an entry's HyperLogLog for editing. */
export function edit(call: Call, e: number): HyperLogLog {
  openRaw(call, e);
  editor.open(call.db.buf, call.db.off, call.db.len);
  return editor;
}

/** Writes the edited HyperLogLog back unless it was edited in place, and opens it. */
export function storeEdited(call: Call, e: number): void {
  const { db } = call;
  if (editor.moved) {
    resizeString(db, e, editor.len);
    const { buf, off, len } = editor;
    db.buf.set(buf.subarray(off, off + len), db.off);
    return;
  }
  db.open(e);
}
