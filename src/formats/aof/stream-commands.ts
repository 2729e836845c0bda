/**
 * Serializes a stream as commands: the entries with their IDs, then the counters, then each
 * consumer group with its pending entries list (PEL).
 *
 *     XADD key ID field value …                                     for every entry
 *     XSETID key lastID ENTRIESADDED n MAXDELETEDID ID
 *     XGROUP CREATE key group lastID                                for every group
 *     XGROUP SETID key group lastID ENTRIESREAD n                   … if it is known; Redis 6.2 refuses it
 *     XCLAIM key group consumer 0 ID TIME ms RETRYCOUNT n JUSTID FORCE
 *     XGROUP CREATECONSUMER key group consumer                      for consumers with nothing pending
 *     XCLAIM key group consumer 0 0-0 IDLE ms TIME ms               its times (commands/stream/propagate.ts)
 *     XNACK key group FAIL IDS 1 ID RETRYCOUNT n FORCE              for released entries
 *     XCFGSET key …, XIDMPRECORD key producer message ID            if IDMP was used
 *
 * Two kinds of state have no command of their own. They are written first, while the stream is
 * still empty:
 * - The IDMP counters, as a RESTORE of an empty stream that has them.
 * - Pending entries that were deleted from the stream. XCLAIM and XNACK need the entry, so a
 *   placeholder is added, claimed and trimmed away, and XSETID resets the last ID.
 */

import { scratch } from '../../datastructs/memory/scratch.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import type { Rax } from '../../datastructs/rax/rax.js';
import type { Work } from '../../datastructs/work.js';
import {
  type Consumer,
  type ConsumerGroup,
  ENTRIES_READ_UNKNOWN,
} from '../../keyspace/stream/consumer-group.js';
import { hasEntry } from '../../keyspace/stream/edges.js';
import { EntryCursor } from '../../keyspace/stream/entry-cursor.js';
import type { Idempotency } from '../../keyspace/stream/idempotency.js';
import { deliveries, deliveryTime } from '../../keyspace/stream/pending.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { StreamId } from '../../keyspace/stream/stream-id.js';
import { ChunkWriter } from '../rdb/chunk-writer.js';
import { RdbVersion } from '../rdb/format.js';
import { sealPayload } from '../rdb/payload.js';
import { writeEmptyStream } from '../rdb/walk-stream.js';
import type { CommandTarget } from './collection-commands.js';
import { commandHead, wordsOf } from './command-writer.js';

const XADD = wordsOf('XADD');
const XADD_7 = commandHead(7, 'XADD');
/** Creates an empty stream, by adding an entry and trimming it away. */
const NO_ENTRIES = wordsOf('MAXLEN', '0', '0-1', 'x', 'y');
const XSETID = commandHead(7, 'XSETID');
const ENTRIES_ADDED = wordsOf('ENTRIESADDED');
const MAX_DELETED_ID = wordsOf('MAXDELETEDID');
const XGROUP_CREATE = commandHead(5, 'XGROUP', 'CREATE');
const XGROUP_SETID = commandHead(7, 'XGROUP', 'SETID');
const ENTRIES_READ = wordsOf('ENTRIESREAD');
const XGROUP_CREATE_CONSUMER = commandHead(5, 'XGROUP', 'CREATECONSUMER');
const XCLAIM = commandHead(12, 'XCLAIM');
const ZERO = wordsOf('0');
const TIME = wordsOf('TIME');
const RETRY_COUNT = wordsOf('RETRYCOUNT');
const JUST_ID_FORCE = wordsOf('JUSTID', 'FORCE');
/** Pending entries that one step looks up in the stream. */
const LOOKUPS_PER_STEP = 256;

export function* streamCommands(target: CommandTarget, stream: Stream): Work {
  const { writer } = target;
  const groups = [...(stream.groups ?? [])];
  if (stream.idempotency !== undefined) yield* idmpCounters(target, stream.idempotency);
  const withDeleted = new Set<ConsumerGroup>();
  for (const group of groups)
    if (yield* deletedPending(target, stream, group)) withDeleted.add(group);
  if (stream.length > 0) yield* entryAdds(target, stream);
  else {
    writer.raw(XADD_7);
    target.writeKey();
    writer.raw(NO_ENTRIES);
  }
  writer.raw(XSETID);
  target.writeKey();
  writer.id(stream.lastId);
  writer.raw(ENTRIES_ADDED);
  writer.integer(stream.entriesAdded);
  writer.raw(MAX_DELETED_ID);
  writer.id(stream.maxDeletedId);
  if (stream.idempotency !== undefined) yield* records(target, stream.idempotency);
  for (const group of groups) {
    if (!withDeleted.has(group)) createGroup(target, group);
    yield* groupCommands(target, stream, group, withDeleted.has(group));
  }
}

/** Sets the counters so that they are right once XIDMPRECORD has added the records. */
function* idmpCounters(target: CommandTarget, idempotency: Idempotency): Work {
  const counters = idempotency.withLimits(idempotency.durationS, idempotency.maxSize);
  for (const { messages } of idempotency.producers.values()) counters.added -= messages.size;
  if (counters.added <= 0 && counters.duplicates === 0) return;
  counters.added = Math.max(0, counters.added);
  const out = new ChunkWriter(false);
  writeEmptyStream(out, counters);
  yield* command(target, 'RESTORE', '0', sealPayload(out, RdbVersion.Idempotency));
}

/** Creates the group and its pending entries that are no longer in the stream. @returns whether there are any */
function* deletedPending(
  target: CommandTarget,
  stream: Stream,
  group: ConsumerGroup,
): Work<boolean> {
  const { limit } = target;
  const id = new StreamId();
  let isCreated = false;
  let lookups = 0;
  for (const key of keysOf(group.pel)) {
    if (++lookups % LOOKUPS_PER_STEP === 0 && Number.isFinite(limit.at)) yield;
    if (hasEntry(stream, id.readKey(key, 0))) continue;
    yield* command(target, 'XADD', `${id}`, 'x', 'y');
    if (!isCreated) createGroup(target, group);
    isCreated = true;
    const owner = group.ownerOf(group.pending(key));
    if (owner === undefined) yield* release(target, stream, group, key);
    else claim(target, stream, group, owner, key);
    yield* command(target, 'XTRIM', 'MAXLEN', '0');
    yield* command(target, 'XSETID', '0-0');
  }
  return isCreated;
}

/**
 * Iterates over the keys of a PEL. Each is valid until the next, and the tree's blocks may move in
 * between.
 */
function* keysOf(pel: Rax): Generator<Uint8Array> {
  const it = new RaxIterator().attach(pel);
  for (let ok = it.first(); ok; ok = it.next()) yield it.key;
}

function* entryAdds(target: CommandTarget, stream: Stream): Work {
  const { limit, writer } = target;
  const { id, lp } = cursor;
  const from = new StreamId();
  const end = StreamId.max();
  cursor.attach(stream).begin(from, end);
  while (cursor.next()) {
    const { fields } = cursor;
    writer.count(3 + 2 * fields);
    writer.raw(XADD);
    target.writeKey();
    writer.id(id);
    for (let i = 0; i < fields; i++) {
      cursor.readField();
      writer.bulk(lp.buf, lp.off, lp.len);
      cursor.readValue();
      writer.bulk(lp.buf, lp.off, lp.len);
    }
    if (writer.out.length < limit.at) continue;
    // Seek again after the yield: blocks may move, and the cursor is shared.
    if (!from.copyFrom(id).increment()) return;
    yield;
    cursor.attach(stream).begin(from, end);
  }
}

function createGroup(target: CommandTarget, group: ConsumerGroup): void {
  const { writer } = target;
  writer.raw(XGROUP_CREATE);
  target.writeKey();
  writer.bulk(group.name, 0, group.name.length);
  writer.id(group.lastId);
}

/** @param hasDeleted whether `deletedPending` has written some of the pending entries */
function* groupCommands(
  target: CommandTarget,
  stream: Stream,
  group: ConsumerGroup,
  hasDeleted: boolean,
): Work {
  const { limit, writer } = target;
  const id = new StreamId();
  const isLeft = (key: Uint8Array) => !hasDeleted || hasEntry(stream, id.readKey(key, 0));
  if (group.entriesRead !== ENTRIES_READ_UNKNOWN) {
    writer.raw(XGROUP_SETID);
    target.writeKey();
    writer.bulk(group.name, 0, group.name.length);
    writer.id(group.lastId);
    writer.raw(ENTRIES_READ);
    writer.integer(group.entriesRead);
  }
  for (const key of group.released()) if (isLeft(key)) yield* release(target, stream, group, key);
  for (const consumer of [...group.consumers]) {
    const { activeTime, name, pel, seenTime } = consumer;
    if (pel.size === 0) {
      writer.raw(XGROUP_CREATE_CONSUMER);
      target.writeKey();
      writer.bulk(group.name, 0, group.name.length);
      writer.bulk(name, 0, name.length);
    }
    for (const key of keysOf(pel)) {
      if (isLeft(key)) claim(target, stream, group, consumer, key);
      if (writer.out.length >= limit.at) yield;
    }
    const times = ['IDLE', `${seenTime - activeTime}`, 'TIME', `${seenTime}`];
    yield* command(target, 'XCLAIM', group.name, name, '0', '0-0', ...times);
  }
}

function* records(target: CommandTarget, idempotency: Idempotency): Work {
  const { durationS, maxSize } = idempotency;
  yield* command(target, 'XCFGSET', 'IDMP-DURATION', `${durationS}`, 'IDMP-MAXSIZE', `${maxSize}`);
  for (const [producer, message, id] of idempotency.records())
    yield* command(target, 'XIDMPRECORD', producer, message, `${id}`);
}

/**
 * Writes any command, without pre-encoded parts. @param words the arguments after the key; strings
 * are Latin-1
 */
function* command(target: CommandTarget, name: string, ...words: (string | Uint8Array)[]): Work {
  const { limit, writer } = target;
  writer.raw(commandHead(2 + words.length, name));
  target.writeKey();
  for (const word of words)
    writer.bulk(typeof word === 'string' ? Buffer.from(word, 'latin1') : word, 0, word.length);
  if (writer.out.length >= limit.at) yield;
}

function release(
  target: CommandTarget,
  stream: Stream,
  group: ConsumerGroup,
  key: Uint8Array,
): Work {
  const ids = ['IDS', '1', `${new StreamId().readKey(key, 0)}`];
  const count = deliveries(stream.home.arena, group.pending(key));
  return command(target, 'XNACK', group.name, 'FAIL', ...ids, 'RETRYCOUNT', `${count}`, 'FORCE');
}

function claim(
  target: CommandTarget,
  { home: { arena } }: Stream,
  group: ConsumerGroup,
  consumer: Consumer,
  key: Uint8Array,
): void {
  const { writer } = target;
  const address = group.pending(key);
  writer.raw(XCLAIM);
  target.writeKey();
  writer.bulk(group.name, 0, group.name.length);
  writer.bulk(consumer.name, 0, consumer.name.length);
  writer.raw(ZERO);
  writer.id(claimedId.readKey(key, 0));
  writer.raw(TIME);
  writer.integer(deliveryTime(arena, address));
  writer.raw(RETRY_COUNT);
  writer.integer(deliveries(arena, address));
  writer.raw(JUST_ID_FORCE);
}

// Scratch objects, not valid across a yield.
const cursor = scratch(new EntryCursor());
const claimedId = new StreamId();
