/** XRANGE, XREVRANGE: entries by their IDs; XLEN: how many there are. */

import { StreamId } from '../../keyspace/stream/stream-id.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { isExclusive, parseEnd, parseStart } from './ids.js';
import { readStream, streamLength } from './lookup.js';
import { replyRange, replyReverse } from './reply.js';

/** Declaration fields shared by the commands. */
const FORM = {
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(N) for N entries returned.',
  arity: -4,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  history: [['6.2.0', 'Takes exclusive bounds, written with `(`.']],
  reply: { oneOf: [{ arrayOf: { tuple: ['bulk', { arrayOf: 'bulk' }] } }, 'null'] },
} as const;

export const xrange: CommandSpec = {
  ...FORM,
  name: 'xrange',
  summary: 'Returns the stream entries between two IDs, oldest first.',
  args: 'key start end [COUNT count:int]',
  run(call: Call) {
    const start = parseStart(call, 2, startId);
    const end = parseEnd(call, 3, endId);
    answer(call, start, end, replyRange);
  },
};

export const xrevrange: CommandSpec = {
  ...FORM,
  name: 'xrevrange',
  summary: 'Returns the stream entries between two IDs, newest first.',
  args: 'key end start [COUNT count:int]',
  run(call: Call) {
    const start = parseStart(call, 3, startId);
    const end = parseEnd(call, 2, endId);
    answer(call, start, end, replyReverse);
  },
};

export const xlen: CommandSpec = {
  name: 'xlen',
  summary: 'Returns the number of entries of a stream.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(1)',
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO'])],
  args: 'key',
  reply: 'integer',
  run(call: Call) {
    call.reply.int(streamLength(call, 1));
  },
};

// Scratch.
const startId = new StreamId();
const endId = new StreamId();
const afterId = new StreamId();

/** COUNT was not given. */
const ALL = -1;

function answer(
  call: Call,
  start: StreamId,
  end: StreamId,
  replyWith: typeof replyRange | typeof replyReverse,
): void {
  const { args, reply } = call;
  const count = args.count > 4 ? parseCount(args) : ALL;
  const stream = readStream(call, 1);
  const { streamReaders } = call.server;
  // XRANGE with an exclusive start polls for new entries, as XREAD does.
  if (streamReaders !== undefined && replyWith === replyRange && isExclusive(args, 2)) {
    afterId.copyFrom(start).decrement();
    streamReaders.noteRead(call, 1, afterId, stream?.lastId, false);
  }
  if (stream === undefined) reply.array(0);
  else if (count === 0) reply.nilArray();
  else replyWith(reply, stream, start, end, Math.max(count, 0));
}

function parseCount(args: Args): number {
  let count = ALL;
  for (let i = 4; i < args.count; i += 2) {
    if (!args.is(i, 'COUNT') || i + 1 >= args.count) throw SYNTAX_ERROR;
    count = Math.max(0, args.int(i + 1));
  }
  return count;
}
