/**
 * BITOP: combines strings bit by bit and stores the result. Shorter sources are padded with zeros
 * to the length of the longest. An empty result deletes the destination.
 *
 *     DIFF    in the first and in no other       ANDOR   in the first and in some other
 *     DIFF1   in some other, not in the first    ONE     in exactly one
 *
 * Older servers lack these four operations, so they are propagated as a SET of the result.
 */

import { EventClass } from '../../keyspace/events.js';
import { Kind } from '../../keyspace/kinds.js';
import { typeOf } from '../../keyspace/type-of.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { deleteDestination } from '../delete-destination.js';
import { allKeys, oneKey } from '../key-specs.js';

const OLD_OPERATIONS = ['AND', 'OR', 'XOR', 'NOT'] as const;
const FIRST_AGAINST_OTHERS = ['DIFF', 'DIFF1', 'ANDOR'] as const;
const OPERATIONS = [...OLD_OPERATIONS, ...FIRST_AGAINST_OTHERS, 'ONE'] as const;

type Operation = (typeof OPERATIONS)[number];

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
  args: [
    {
      name: 'operation',
      type: 'oneof',
      args: [
        { name: 'and', type: 'pure-token', token: 'AND' },
        { name: 'or', type: 'pure-token', token: 'OR' },
        { name: 'xor', type: 'pure-token', token: 'XOR' },
        { name: 'not', type: 'pure-token', token: 'NOT' },
        { name: 'diff', type: 'pure-token', token: 'DIFF', since: '8.2.0' },
        { name: 'diff1', type: 'pure-token', token: 'DIFF1', since: '8.2.0' },
        { name: 'andor', type: 'pure-token', token: 'ANDOR', since: '8.2.0' },
        { name: 'one', type: 'pure-token', token: 'ONE', since: '8.2.0' },
      ],
    },
    { name: 'destkey', type: 'key', keySpec: 0 },
    { name: 'key', type: 'key', keySpec: 1, multiple: true },
  ],
  reply: 'integer',
  run(call: Call) {
    const { args, db, dirty } = call;
    const operation = operationOf(args);
    const entries: number[] = [];
    let length = 0;
    for (let i = SOURCES; i < args.count; i++) {
      const e = call.readString(i);
      entries.push(e);
      if (e === 0) continue;
      db.open(e);
      length = Math.max(length, db.len);
    }
    const result = combine(call, operation, entries, length);
    if (length > 0) store(call, result);
    else deleteDestination(call, DESTINATION);
    call.reply.int(length);
    if (!call.propagating || call.dirty === dirty || isAmong(OLD_OPERATIONS, operation)) return;
    if (length > 0) call.propagateAs('SET', args.view(DESTINATION), result.slice());
    else call.propagateAs('DEL', args.view(DESTINATION));
  },
};

function operationOf(args: Args): Operation {
  const operation = OPERATIONS.find((word) => args.is(1, word));
  if (operation === undefined) throw SYNTAX_ERROR;
  if (operation === 'NOT' && args.count !== SOURCES + 1) throw ONE_SOURCE;
  if (args.count === SOURCES + 1 && isAmong(FIRST_AGAINST_OTHERS, operation)) {
    throw new ReplyError(`ERR BITOP ${operation} must be called with at least two source keys.`);
  }
  return operation;
}

function isAmong(some: readonly Operation[], operation: Operation): boolean {
  return some.includes(operation);
}

/** @returns the result, valid until the next call */
function combine(
  call: Call,
  operation: Operation,
  entries: readonly number[],
  length: number,
): Uint8Array {
  const { db } = call;
  const sources = entries.map((e) => {
    if (e === 0) return EMPTY;
    db.open(e);
    return db.buf.subarray(db.off, db.off + db.len);
  });
  const result = bufferFor(length);
  for (let at = 0; at < length; at += PIECE_BYTES) {
    const size = Math.min(PIECE_BYTES, length - at);
    combinePiece(operation, sources, at, size);
    result.set(LEFT_BYTES.subarray(0, size), at);
  }
  return result;
}

/** Computes one piece of the result into LEFT. */
function combinePiece(operation: Operation, sources: Uint8Array[], at: number, size: number): void {
  const words = (size + 7) >>> 3;
  load(LEFT_BYTES, sources.at(-1)!, at, size);
  if (operation === 'NOT') {
    RIGHT_BYTES.fill(0xff, 0, size);
    MERGE.XOR(words);
    return;
  }
  if (operation === 'ONE') SEEN.set(LEFT.subarray(0, words));
  const ofOthers = isAmong(FIRST_AGAINST_OTHERS, operation) ? 'OR' : operation;
  for (let i = sources.length - 2; i >= 0; i--) {
    load(RIGHT_BYTES, sources[i]!, at, size);
    MERGE[i === 0 ? operation : ofOthers](words);
  }
}

/** Copies a piece of a source, padded with zeros. */
function load(piece: Uint8Array, source: Uint8Array, at: number, size: number): void {
  const bytes = source.subarray(at, at + size);
  piece.set(bytes);
  if (bytes.length < size) piece.fill(0, bytes.length, size);
}

/**
 * Reuses the previous result's buffer if it is still alive: allocating costs more than the
 * operation.
 */
function bufferFor(length: number): Uint8Array {
  const last = lastBuffer?.deref();
  if (last !== undefined && last.length >= length) return last.subarray(0, length);
  const buffer = new Uint8Array(length);
  if (length <= KEPT_BUFFER_BYTES) lastBuffer = new WeakRef(buffer);
  return buffer;
}

function store(call: Call, bytes: Uint8Array): void {
  const e = call.overwrite(DESTINATION);
  if (e !== 0) call.replaced(call.db, DESTINATION, typeOf(call.db, e), 'string');
  if (e === 0) call.addString(DESTINATION, bytes, 0, bytes.length, Kind.StringRaw);
  else call.db.setString(e, bytes, 0, bytes.length, false, Kind.StringRaw);
  call.changed(DESTINATION, EventClass.String, 'set');
}

const EMPTY = new Uint8Array(0);
const KEPT_BUFFER_BYTES = 4 * 1024 * 1024;
const PIECE_BYTES = 8192;

// Scratch buffers; their contents do not carry over between calls.
let lastBuffer: WeakRef<Uint8Array> | undefined;
const LEFT = new BigInt64Array(PIECE_BYTES / 8);
const RIGHT = new BigInt64Array(PIECE_BYTES / 8);
/** For ONE: the bits that are set in any source so far. */
const SEEN = new BigInt64Array(PIECE_BYTES / 8);
const LEFT_BYTES = new Uint8Array(LEFT.buffer);
const RIGHT_BYTES = new Uint8Array(RIGHT.buffer);

/** Combine RIGHT into LEFT. V8 compiles this to 64-bit instructions, without bigints. */
const MERGE = {
  AND(words: number) {
    for (let i = 0; i < words; i += 4) {
      LEFT[i]! &= RIGHT[i]!;
      LEFT[i + 1]! &= RIGHT[i + 1]!;
      LEFT[i + 2]! &= RIGHT[i + 2]!;
      LEFT[i + 3]! &= RIGHT[i + 3]!;
    }
  },
  OR(words: number) {
    for (let i = 0; i < words; i += 4) {
      LEFT[i]! |= RIGHT[i]!;
      LEFT[i + 1]! |= RIGHT[i + 1]!;
      LEFT[i + 2]! |= RIGHT[i + 2]!;
      LEFT[i + 3]! |= RIGHT[i + 3]!;
    }
  },
  XOR(words: number) {
    for (let i = 0; i < words; i += 4) {
      LEFT[i]! ^= RIGHT[i]!;
      LEFT[i + 1]! ^= RIGHT[i + 1]!;
      LEFT[i + 2]! ^= RIGHT[i + 2]!;
      LEFT[i + 3]! ^= RIGHT[i + 3]!;
    }
  },
  DIFF(words: number) {
    for (let i = 0; i < words; i++) LEFT[i] = (LEFT[i]! | RIGHT[i]!) ^ LEFT[i]!;
  },
  DIFF1(words: number) {
    for (let i = 0; i < words; i++) LEFT[i] = (LEFT[i]! | RIGHT[i]!) ^ RIGHT[i]!;
  },
  ANDOR(words: number) {
    MERGE.AND(words);
  },
  ONE(words: number) {
    for (let i = 0; i < words; i++) {
      LEFT[i] = (LEFT[i]! | RIGHT[i]!) ^ (SEEN[i]! & RIGHT[i]!);
      SEEN[i]! |= RIGHT[i]!;
    }
  },
};
