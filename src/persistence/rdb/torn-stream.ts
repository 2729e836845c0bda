/**
 * Consumer groups that earlier versions of respd tore by serving XREADGROUP while it saved the stream.
 *
 * It wrote the length of each pending list and then walked the live list. So a list may have more items than its
 * length says (deliveries) or fewer (CLAIM), and the lists may disagree with each other. The entries of the stream
 * are intact: other writes waited for the save. That lets the loader tell an item of a list from whatever follows
 * the list.
 *
 * Only the check tools and a repair look ahead like that. A client can choose names that resemble an ID, and an
 * ordinary load must accept every sound file.
 */

import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { NOT_FOUND } from '../../datastructs/rax/rax.js';
import type { ConsumerGroup } from '../../keyspace/stream/consumer-group.js';
import { hasEntry } from '../../keyspace/stream/edges.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { ID_KEY_BYTES, StreamId } from '../../keyspace/stream/stream-id.js';
import type { RdbInput } from './input.js';

export const TORN_STREAM_ADVICE =
  'A consumer group of this stream is inconsistent, as after an XREADGROUP during a save by an earlier respd. ' +
  "Start respd once with '--rdb-repair-streams yes' to load the file.";

/** Gets the pending entries whose consumer is not in the file. */
export const RECOVERY_CONSUMER = 'recovered';

/** Whether an ID of this stream comes next: one of an entry, or one that is pending. Consumes nothing. */
export function isIdNext(input: RdbInput, stream: Stream, group: ConsumerGroup): boolean {
  const key = peek(input, ID_KEY_BYTES);
  if (key === undefined) return false;
  return group.pending(key) !== NOT_FOUND || hasEntry(stream, new StreamId().readKey(key, 0));
}

/** Whether a sorted pending list goes on although its length is used up. @param last its last ID as a key */
export function listContinues(
  input: RdbInput,
  stream: Stream,
  group: ConsumerGroup,
  last: Uint8Array,
): boolean {
  const key = peek(input, ID_KEY_BYTES);
  return key !== undefined && Buffer.compare(key, last) > 0 && isIdNext(input, stream, group);
}

/**
 * The same for the group's own list. Its surplus may also be IDs whose entries were deleted, so they are told by
 * their range and by the delivery time behind them.
 */
export function groupListContinues(input: RdbInput, stream: Stream, last: Uint8Array): boolean {
  const item = peek(input, ID_KEY_BYTES + 8);
  if (item === undefined || Buffer.compare(item.subarray(0, ID_KEY_BYTES), last) <= 0) return false;
  const isTime = item.subarray(-2).every((byte) => byte === 0);
  const id = new StreamId().readKey(item, 0);
  // In a sound file the number of consumers follows, and if that is 0, the number of released entries, which is not.
  const isInRange = item[0] === 0 && item[1] === 0 && id.compare(stream.lastId) <= 0;
  return isTime && (isInRange || hasEntry(stream, id));
}

/** Gives the entries without an owner to RECOVERY_CONSUMER. @param released blocks that are to have none */
export function adoptOrphans(group: ConsumerGroup, released: ReadonlySet<number>): void {
  const name = Buffer.from(RECOVERY_CONSUMER);
  const consumer = group.consumers.find(name, 0, name.length) ?? group.addConsumer(name, 0);
  const it = new RaxIterator().attach(group.pel);
  for (let ok = it.first(); ok; ok = it.next()) {
    if (group.ownerOf(it.value) === undefined && !released.has(it.value))
      group.give(it.key, it.value, consumer);
  }
}

/** @returns undefined if there may not be so many bytes: they would be waited for in vain */
function peek(input: RdbInput, length: number): Uint8Array | undefined {
  if (input.remaining < length || input.remaining === Number.POSITIVE_INFINITY) return undefined;
  const at = input.take(length);
  input.at = at;
  return input.buf.subarray(at, at + length);
}
