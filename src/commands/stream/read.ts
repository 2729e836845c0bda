/**
 * XREAD: the entries after given IDs in one or more streams. With BLOCK, it waits for new entries.
 *
 * The reply maps streams to entries and omits streams that have nothing new.
 */
import { hasEntryAfter, lastEntryId } from '../../keyspace/stream/edges.js';
import { EntryCursor } from '../../keyspace/stream/entry-cursor.js';
import { StreamId } from '../../keyspace/stream/stream-id.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { parseId } from './ids.js';
import { readStream, streamAt } from './lookup.js';
import { ReadLimit } from './read-limit.js';
import {
  CAP_ARGS,
  parseReadOptions,
  type ReadOptions,
  readKeys,
  streamKeys,
  waitOrNull,
  withoutDollars,
} from './read-options.js';
import { replyEntry, replyRange } from './reply.js';

const NEW_ONLY_IN_GROUP = new ReplyError(
  'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
);
const LAST = StreamId.max();

export const xread: CommandSpec = {
  name: 'xread',
  summary: 'Reads the entries after given IDs from streams, optionally blocking.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(N) for N entries returned.',
  arity: -4,
  flags: ['blocking', 'readonly'],
  keys: [streamKeys(1)],
  args: `[COUNT count:int] ${CAP_ARGS} [BLOCK milliseconds:int] (STREAMS key... id...)`,
  reply: {
    oneOf: [
      { mapOf: { arrayOf: { tuple: ['bulk', { arrayOf: 'bulk' }] } } },
      { arrayOf: { tuple: ['bulk', 'any'] } },
      'null',
    ],
  },
  getKeys: readKeys,
  run(call: Call) {
    const options = parseReadOptions(call, false);
    const ids = parseIds(call, options);
    const { reply } = call;
    const served: number[] = [];
    const waits = options.deadlineMs !== undefined && call.canBlock;
    for (let k = 0; k < options.keys; k++) {
      const key = options.keysAt + k;
      const stream = readStream(call, key);
      call.server.streamReaders?.noteRead(call, key, ids[k]!, stream?.lastId, waits);
      if (stream !== undefined && hasEntryAfter(stream, ids[k]!)) served.push(k);
    }
    if (served.length > 0 && (options.maxCount !== 0 || options.maxBytes !== 0)) {
      serveCapped(call, options, served, ids);
      return;
    }
    if (served.length > 0) {
      if (reply.resp3) reply.map(served.length);
      else reply.array(served.length);
      for (const k of served) serve(call, options, k, ids[k]!);
      return;
    }
    const request = waits ? withoutDollars(call.args, options, ids) : undefined;
    waitOrNull(call, options, false, request);
  },
};

/** For each stream, the ID after which to read. `+` requests the last entry. */
function parseIds(call: Call, options: ReadOptions): StreamId[] {
  const { args } = call;
  const ids: StreamId[] = [];
  for (let k = 0; k < options.keys; k++) {
    const i = options.keysAt + options.keys + k;
    const stream = readStream(call, options.keysAt + k);
    if (args.is(i, '+') && stream !== undefined && stream.length > 0) {
      const id = lastEntryId(stream, new StreamId());
      id.decrement();
      ids.push(id);
    } else if (args.is(i, '$') || args.is(i, '+')) {
      const id = new StreamId();
      ids.push(stream === undefined ? id : id.copyFrom(stream.lastId));
    } else if (args.is(i, '>')) throw NEW_ONLY_IN_GROUP;
    else ids.push(parseId(call, i));
  }
  return ids;
}

/** Replies with the entries of the `k`th stream after `id`. Modifies `id`. */
function serve(call: Call, options: ReadOptions, k: number, id: StreamId): void {
  const { args, reply } = call;
  const key = options.keysAt + k;
  const stream = streamAt(call, key);
  if (!reply.resp3) reply.array(2);
  reply.bulk(args.buf, args.off(key), args.len(key));
  id.increment();
  replyRange(reply, stream, id, LAST, options.count);
}

/** Like `serve`, for all streams with new entries, up to MAXCOUNT and MAXSIZE. */
function serveCapped(call: Call, options: ReadOptions, served: number[], ids: StreamId[]): void {
  const { args, reply } = call;
  const limit = new ReadLimit(reply, options);
  const cursor = new EntryCursor();
  const begun = reply.beginDeferred();
  let n = 0;
  for (; n < served.length && !limit.isFull; n++) {
    const key = options.keysAt + served[n]!;
    const start = ids[served[n]!]!;
    start.increment();
    cursor.attach(streamAt(call, key)).begin(start, LAST);
    for (limit.begin(args, key); limit.isOpen && cursor.next(); limit.take())
      replyEntry(reply, cursor);
    limit.end();
  }
  reply.endDeferred(begun, reply.resp3 ? 'map' : 'array', n);
}
