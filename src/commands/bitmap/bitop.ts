/**
 * BITOP: combines strings bit by bit and stores the result. Shorter sources are padded with zeros
 * to the length of the longest. An empty result deletes the destination.
 *
 *     DIFF    in the first and in no other       ANDOR   in the first and in some other
 *     DIFF1   in some other, not in the first    ONE     in exactly one
 *
 * Older servers lack these four operations, so they are propagated as a SET of the result.
 */

import { borrowTemporary, fitsWell, returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import type { ByteRange } from '../../datastructs/memory/byte-store.js';
import { type Database, INLINE_MAX } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import { typeOf } from '../../keyspace/type-of.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { deleteDestination } from '../delete-destination.js';
import { allKeys, oneKey } from '../key-specs.js';
import {
  combineInto,
  FIRST_AGAINST_OTHERS,
  isOneOf,
  OLD_OPERATIONS,
  OPERATIONS,
  type Operation,
} from './combine.js';

const ONE_SOURCE = new ReplyError('ERR BITOP NOT must be called with a single source key.');
/** Argument indexes of the destination and the first source. */
const DESTINATION = 2;
const SOURCES = 3;

export const bitop: CommandSpec = {
  name: 'bitop',
  summary: 'Applies a bitwise operation to strings and stores the result.',
  since: '2.6.0',
  group: 'bitmap',
  complexity: 'O(N)',
  arity: -4,
  flags: ['write', 'denyoom'],
  keys: [oneKey(['OW', 'update'], DESTINATION), allKeys(['RO', 'access'], SOURCES)],
  args:
    '(operation: AND|OR|XOR|NOT|DIFF@8.2.0|DIFF1@8.2.0|ANDOR@8.2.0|ONE@8.2.0) destkey:key ' +
    'key...',
  reply: 'integer',
  run(call: Call) {
    const { args, db, dirty } = call;
    const operation = operationOf(args);
    const entries: number[] = [];
    let length = 0;
    for (let i = SOURCES; i < args.count; i++) {
      const e = call.readString(i);
      entries.push(e);
      if (e !== 0) length = Math.max(length, db.stringLength(e));
    }
    if (length > 0) store(call, operation, entries, length);
    else {
      deleteDestination(call, DESTINATION);
      if (call.dirty !== dirty && isRewritten(call, operation))
        call.propagateAs('DEL', args.view(DESTINATION));
    }
    call.reply.int(length);
  },
};

function operationOf(args: Args): Operation {
  const operation = OPERATIONS.find((word) => args.is(1, word));
  if (operation === undefined) throw SYNTAX_ERROR;
  if (operation === 'NOT' && args.count !== SOURCES + 1) throw ONE_SOURCE;
  if (args.count === SOURCES + 1 && isOneOf(FIRST_AGAINST_OTHERS, operation)) {
    throw new ReplyError(`ERR BITOP ${operation} must be called with at least two source keys.`);
  }
  return operation;
}

function isRewritten(call: Call, operation: Operation): boolean {
  return call.propagating && !isOneOf(OLD_OPERATIONS, operation);
}

/** Computes the result and stores it. */
function store(call: Call, operation: Operation, entries: readonly number[], length: number): void {
  const { db } = call;
  const e = call.overwrite(DESTINATION);
  const sources = entries.map((source) => (source === 0 ? EMPTY : stringOf(db, source)));
  const reused = reusableString(db, e, length);
  const result = reused ?? borrowTemporary(length);
  combineInto(result, operation, sources);
  if (e !== 0) call.replaced(db, DESTINATION, typeOf(db, e), 'string');
  if (e === 0) call.addString(DESTINATION, result, 0, length, Kind.StringRaw);
  else db.setString(e, result, 0, length, false, Kind.StringRaw);
  call.changed(DESTINATION, EventClass.String, 'set');
  if (isRewritten(call, operation))
    call.propagateAs('SET', call.args.view(DESTINATION), new Uint8Array(result));
  if (reused === undefined) returnBuffer(result);
}

function stringOf(db: Database, e: number): ByteRange {
  db.open(e);
  return { buf: db.buf, off: db.off, len: db.len };
}

/**
 * The destination's own bytes, if the result can be computed there: no snapshot may need the old
 * value, and `setString` will keep the buffer. Its copy of the bytes onto themselves costs next to nothing.
 */
function reusableString(db: Database, e: number, length: number): Uint8Array | undefined {
  if (e === 0 || db.cut !== undefined || db.kind(e) !== Kind.StringLarge) return undefined;
  db.open(e);
  const old = db.buf.subarray(db.off, db.off + db.len);
  return length > INLINE_MAX && old.length === length && fitsWell(length, db.buf) ? old : undefined;
}

const EMPTY: ByteRange = { buf: new Uint8Array(0), off: 0, len: 0 };
