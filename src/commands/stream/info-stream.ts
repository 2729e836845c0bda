/** XINFO STREAM. FULL adds entries, groups, consumers and pending entries. */
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import type { Consumer, ConsumerGroup } from '../../keyspace/stream/consumer-group.js';
import { EntryCursor } from '../../keyspace/stream/entry-cursor.js';
import { Idempotency } from '../../keyspace/stream/idempotency.js';
import { deliveries, deliveryTime } from '../../keyspace/stream/pending.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { StreamId } from '../../keyspace/stream/stream-id.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import {
  replyCounter,
  replyEntry,
  replyId,
  replyOwner,
  replyProgress,
  replyRange,
} from './reply.js';

const FIRST = new StreamId();
const LAST = StreamId.max();

export function replyStream(call: Call, stream: Stream): void {
  const { reply } = call;
  replyCommon(call, stream, 3);
  reply.bulkText('groups');
  reply.int(stream.groups?.size ?? 0);
  const cursor = new EntryCursor().attach(stream);
  reply.bulkText('first-entry');
  replyOne(reply, cursor.begin(FIRST, LAST));
  reply.bulkText('last-entry');
  replyOne(reply, cursor.beginReverse(FIRST, LAST));
}

/** @param count the most entries to list, also per list of pending entries; 0 for all */
export function replyStreamFull(call: Call, stream: Stream, count: number): void {
  const { reply } = call;
  replyCommon(call, stream, 2);
  reply.bulkText('entries');
  replyRange(reply, stream, FIRST, LAST, count);
  reply.bulkText('groups');
  reply.array(stream.groups?.size ?? 0);
  for (const group of stream.groups ?? []) replyGroup(call, stream, group, count);
}

/**
 * Starts the reply map. Redis 7 clients count its fields and reject unknown ones, so the Redis 8
 * fields appear only if their feature is in use or `redis-version` asks for them.
 * @param more number of fields that the caller adds
 */
function replyCommon({ keyspace, now, reply, server }: Call, stream: Stream, more: number): void {
  const hasIdmp = stream.idempotency !== undefined || server.config.follows.streamIdmpFields;
  const facts = hasIdmp ? idempotencyFacts(Idempotency.of(stream, keyspace.limits), now) : [];
  reply.map(7 + facts.length + more);
  reply.bulkText('length');
  reply.int(stream.length);
  reply.bulkText('radix-tree-keys');
  reply.int(stream.nodes.size);
  reply.bulkText('radix-tree-nodes');
  reply.int(stream.nodes.nodes);
  reply.bulkText('last-generated-id');
  replyId(reply, stream.lastId);
  reply.bulkText('max-deleted-entry-id');
  replyId(reply, stream.maxDeletedId);
  reply.bulkText('entries-added');
  replyCounter(reply, stream.entriesAdded);
  reply.bulkText('recorded-first-entry-id');
  replyId(reply, stream.firstId);
  for (const [name, value] of facts) {
    reply.bulkText(name);
    reply.int(value);
  }
}

function idempotencyFacts(idempotency: Idempotency, nowMs: number): [string, number][] {
  const { producers, messages } = idempotency.tracked(nowMs);
  return [
    ['idmp-duration', idempotency.durationS],
    ['idmp-maxsize', idempotency.maxSize],
    ['pids-tracked', producers],
    ['iids-tracked', messages],
    ['iids-added', idempotency.added],
    ['iids-duplicates', idempotency.duplicates],
  ];
}

function replyOne(reply: ReplyWriter, cursor: EntryCursor): void {
  if (cursor.next()) replyEntry(reply, cursor);
  else reply.nil();
}

function replyGroup(
  { reply, server }: Call,
  stream: Stream,
  group: ConsumerGroup,
  count: number,
): void {
  const { releasedCount } = group;
  const hasNacked = releasedCount > 0 || server.config.follows.nackedCount;
  reply.map(hasNacked ? 8 : 7);
  reply.bulkText('name');
  reply.bulk(group.name, 0, group.name.length);
  reply.bulkText('last-delivered-id');
  replyId(reply, group.lastId);
  replyProgress(reply, stream, group);
  reply.bulkText('pel-count');
  reply.int(group.pel.size);
  if (hasNacked) {
    reply.bulkText('nacked-count');
    reply.int(releasedCount);
  }
  reply.bulkText('pending');
  replyPending(reply, stream, group, undefined, count);
  reply.bulkText('consumers');
  reply.array(group.consumers.size);
  for (const consumer of group.consumers) {
    replyConsumer(reply, stream, group, consumer, count);
  }
}

function replyConsumer(
  reply: ReplyWriter,
  stream: Stream,
  group: ConsumerGroup,
  consumer: Consumer,
  count: number,
): void {
  const { activeTime, name, pel, seenTime } = consumer;
  reply.map(5);
  reply.bulkText('name');
  reply.bulk(name, 0, name.length);
  reply.bulkText('seen-time');
  reply.int(seenTime);
  reply.bulkText('active-time');
  reply.int(activeTime);
  reply.bulkText('pel-count');
  reply.int(pel.size);
  reply.bulkText('pending');
  replyPending(reply, stream, group, consumer, count);
}

/**
 * Replies with a consumer's pending entries or, if `consumer` is undefined, the group's with their
 * owners.
 */
function replyPending(
  reply: ReplyWriter,
  { home: { arena } }: Stream,
  group: ConsumerGroup,
  consumer: Consumer | undefined,
  count: number,
): void {
  const { pel } = consumer ?? group;
  const n = count === 0 ? pel.size : Math.min(count, pel.size);
  reply.array(n);
  const it = new RaxIterator().attach(pel);
  const id = new StreamId();
  let ok = it.first();
  for (let i = 0; ok && i < n; i++, ok = it.next()) {
    reply.array(consumer === undefined ? 4 : 3);
    replyId(reply, id.readKey(it.key, 0));
    if (consumer === undefined) replyOwner(reply, group.ownerOf(it.value));
    reply.int(deliveryTime(arena, it.value));
    replyCounter(reply, deliveries(arena, it.value));
  }
}
