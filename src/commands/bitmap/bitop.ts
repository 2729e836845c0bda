/**
 * BITOP: strings combined bit by bit into another. All are taken to be as long as the longest, with
 * zeros behind. An empty result deletes the destination.
 */
import { EventClass } from '../../keyspace/events.js';
import { Kind } from '../../keyspace/kinds.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { deleteDestination } from '../delete-destination.js';
import { allKeys, oneKey } from '../key-specs.js';

type Operation = 'AND' | 'OR' | 'XOR' | 'NOT';

const OPERATIONS: readonly Operation[] = ['AND', 'OR', 'XOR', 'NOT'];
const ONE_SOURCE = new ReplyError('ERR BITOP NOT must be called with a single source key.');
/** Numbers of the destination's and the first source's argument. */
const DESTINATION = 2;
const SOURCES = 3;

export const bitop: CommandSpec = {
  name: 'bitop',
  summary: 'Combines strings bit by bit and stores the result.',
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
      ],
    },
    { name: 'destkey', type: 'key', keySpec: 0 },
    { name: 'key', type: 'key', keySpec: 1, multiple: true },
  ],
  reply: 'integer',
  run(call: Call) {
    const { args, db } = call;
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
    if (length > 0) store(call, combine(call, operation, entries, length));
    else deleteDestination(call, DESTINATION);
    call.reply.int(length);
  },
};

function operationOf(args: Args): Operation {
  const operation = OPERATIONS.find((word) => args.is(1, word));
  if (operation === undefined) throw SYNTAX_ERROR;
  if (operation === 'NOT' && args.count !== SOURCES + 1) throw ONE_SOURCE;
  return operation;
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
  const result = roomFor(length);
  for (let at = 0; at < length; at += PIECE_BYTES) {
    const size = Math.min(PIECE_BYTES, length - at);
    const words = (size + 7) >>> 3;
    load(LEFT_BYTES, sources[0]!, at, size);
    if (operation === 'NOT') {
      RIGHT_BYTES.fill(0xff, 0, size);
      MERGE.XOR(words);
    } else {
      for (let i = 1; i < sources.length; i++) {
        load(RIGHT_BYTES, sources[i]!, at, size);
        MERGE[operation](words);
      }
    }
    result.set(LEFT_BYTES.subarray(0, size), at);
  }
  return result;
}

/** Copies a piece of a source, with zeros behind its end. */
function load(piece: Uint8Array, source: Uint8Array, at: number, size: number): void {
  const bytes = source.subarray(at, at + size);
  piece.set(bytes);
  if (bytes.length < size) piece.fill(0, bytes.length, size);
}

/** Fresh memory costs more than the work on it: the last result's is used again, unless it was collected. */
function roomFor(length: number): Uint8Array {
  const last = lastRoom?.deref();
  if (last !== undefined && last.length >= length) return last.subarray(0, length);
  const room = new Uint8Array(length);
  if (length <= KEPT_ROOM_BYTES) lastRoom = new WeakRef(room);
  return room;
}

function store(call: Call, bytes: Uint8Array): void {
  const e = call.write(DESTINATION);
  if (e === 0) call.addString(DESTINATION, bytes, 0, bytes.length, Kind.StringRaw);
  else call.db.setString(e, bytes, 0, bytes.length, false, Kind.StringRaw);
  call.changed(DESTINATION, EventClass.String, 'set');
}

const EMPTY = new Uint8Array(0);
const KEPT_ROOM_BYTES = 4 * 1024 * 1024;
const PIECE_BYTES = 8192;

// Scratch: what they hold means nothing between calls.
let lastRoom: WeakRef<Uint8Array> | undefined;
const LEFT = new BigInt64Array(PIECE_BYTES / 8);
const RIGHT = new BigInt64Array(PIECE_BYTES / 8);
const LEFT_BYTES = new Uint8Array(LEFT.buffer);
const RIGHT_BYTES = new Uint8Array(RIGHT.buffer);

/** Combine RIGHT into LEFT, four words a round. V8 compiles this to 64-bit instructions, without bigints. */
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
};
