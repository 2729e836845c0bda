/** XTRIM and XDEL remove entries. XSETID sets the IDs and counters that outlive removed entries. */
import { EventClass } from '../../keyspace/event-classes.js';
import type { Counter } from '../../keyspace/stream/counter.js';
import { counter } from '../../keyspace/stream/counter.js';
import { deleteEntry, lastEntryId, updateFirstId } from '../../keyspace/stream/edges.js';
import { clampEntriesRead } from '../../keyspace/stream/lag.js';
import { StreamId } from '../../keyspace/stream/stream-id.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { NO_SUCH_KEY, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { isObeyed } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { parseId } from './ids.js';
import { writeStream } from './lookup.js';
import { POLICY_ARG } from './references.js';
import { TRIM_ARGS, TrimOptions } from './trim-options.js';

const NO_STRATEGY = new ReplyError(
  'ERR syntax error, XTRIM must be called with a trimming strategy',
);
const NEGATIVE_ADDED = new ReplyError('ERR entries_added must be positive');
const BELOW_GIVEN_DELETED = new ReplyError(
  'ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id',
);
const BELOW_DELETED = new ReplyError(
  'ERR The ID specified in XSETID is smaller than current max_deleted_entry_id',
);
const BELOW_LAST = new ReplyError(
  'ERR The ID specified in XSETID is smaller than the target stream top item',
);
const ADDED_BELOW_LENGTH = new ReplyError(
  'ERR The entries_added specified in XSETID is smaller than the target stream length',
);

export const xtrim: CommandSpec = {
  name: 'xtrim',
  summary: 'Removes the oldest entries of a stream.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(N) for N entries removed; whole nodes are dropped at once.',
  arity: -4,
  flags: ['write'],
  keys: [oneKey(['RW', 'delete'])],
  args: `key (trim: ${TRIM_ARGS} ${POLICY_ARG}@8.2.0)`,
  history: [['6.2.0', 'Takes `MINID` and `LIMIT`.']],
  tips: ['nondeterministic_output'],
  reply: 'integer',
  run(call: Call) {
    const { args, reply } = call;
    const trim = new TrimOptions(call);
    for (let i = 2; i < args.count; i++) {
      i = trim.take(i);
      if (i === 0) throw SYNTAX_ERROR;
    }
    trim.checkStrategy();
    if (trim.thresholdAt === 0) throw NO_STRATEGY;
    trim.checkLimit();
    const stream = writeStream(call, 1);
    const removed = stream === undefined ? 0 : trim.run(stream);
    reply.int(removed);
    if (stream === undefined || removed === 0) return;
    call.changed(1, EventClass.Stream, 'xtrim');
    call.dirty += removed - 1;
    call.db.content.updateMemory(stream);
    if (trim.heedsGroups) return;
    // Propagate the resulting length, a form that Redis 5 also understands.
    call.propagateAs('XTRIM', args.bytes(1), 'MAXLEN', String(stream.length));
  },
};

export const xdel: CommandSpec = {
  name: 'xdel',
  summary: 'Removes entries from a stream.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(1) for each entry, whatever the size of the stream.',
  arity: -3,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'delete'])],
  args: 'key id...',
  reply: 'integer',
  run(call: Call) {
    const { args, reply } = call;
    const stream = writeStream(call, 1);
    if (stream === undefined) {
      reply.int(0);
      return;
    }
    const ids: StreamId[] = [];
    for (let i = 2; i < args.count; i++) ids.push(parseId(call, i));
    let deleted = 0;
    let wasFirst = false;
    for (const id of ids) {
      if (!deleteEntry(stream, id)) continue;
      if (id.compare(stream.firstId) === 0) wasFirst = true;
      deleted++;
    }
    reply.int(deleted);
    if (deleted === 0) return;
    if (wasFirst || stream.length === 0) updateFirstId(stream);
    call.changed(1, EventClass.Stream, 'xdel');
    call.dirty += deleted - 1;
    call.db.content.updateMemory(stream);
  },
};

export const xsetid: CommandSpec = {
  name: 'xsetid',
  summary: 'Internal: sets the last ID and the counters of a stream, for the AOF and replicas.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(1)',
  arity: -3,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'update'])],
  args: 'key last-id [ENTRIESADDED entries-added:int]@7.0.0 [MAXDELETEDID max-deleted-id]@7.0.0',
  history: [['7.0.0', 'Takes `ENTRIESADDED` and `MAXDELETEDID`.']],
  reply: 'OK',
  run(call: Call) {
    const { args } = call;
    const id = parseId(call, 2);
    const maxDeletedId = new StreamId();
    // A Redis 7.0 master accepts an ID below the greatest deleted one.
    const checksDeleted = !isObeyed(call.client);
    let added: Counter | undefined;
    const cursor = new ArgCursor(args, 3);
    while (cursor.hasNext) {
      if (cursor.take('ENTRIESADDED')) {
        added = counter(cursor.int64());
        if (added < 0) throw NEGATIVE_ADDED;
      } else if (cursor.take('MAXDELETEDID')) {
        parseId(call, cursor.next(), maxDeletedId);
        if (checksDeleted && id.compare(maxDeletedId) < 0) throw BELOW_GIVEN_DELETED;
      } else throw SYNTAX_ERROR;
    }
    const stream = writeStream(call, 1);
    if (stream === undefined) throw NO_SUCH_KEY;
    if (checksDeleted && id.compare(stream.maxDeletedId) < 0) throw BELOW_DELETED;
    if (stream.length > 0) {
      if (id.compare(lastEntryId(stream, new StreamId())) < 0) throw BELOW_LAST;
      if (added !== undefined && added < stream.length) throw ADDED_BELOW_LENGTH;
    }
    stream.lastId.copyFrom(id);
    stream.isLastIdKnownLive = false;
    if (added !== undefined) {
      stream.entriesAdded = added;
      for (const group of stream.groups?.inAnyOrder() ?? [])
        group.entriesRead = clampEntriesRead(stream, group.entriesRead);
    }
    if (!maxDeletedId.isZero) stream.maxDeletedId.copyFrom(maxDeletedId);
    call.reply.ok();
    call.dirty++;
    call.notify(1, EventClass.Stream, 'xsetid');
  },
};
