/**
 * Detects and repairs consumer groups that respd before 0.3.0 corrupted ("tore") by serving
 * XREADGROUP while it saved the stream.
 *
 * Those versions wrote the length of each PEL and then iterated over the live list. A list may
 * therefore have more items than its stored length (deliveries) or fewer (CLAIM), and the lists may
 * disagree with each other. The stream's entries are intact, because other writes waited for the
 * save. That lets the loader distinguish a list item from whatever follows the list.
 *
 * Only the check tools and a repair use this lookahead. A client can choose names that resemble an
 * ID, and a normal load must accept every valid file.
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

/** The consumer that receives pending entries whose owner is not in the file. */
export const RECOVERY_CONSUMER = 'recovered';

/**
 * Whether the next bytes are the ID of an entry or a pending entry of this stream. Consumes
 * nothing.
 */
export function isIdNext(input: RdbInput, stream: Stream, group: ConsumerGroup): boolean {
  const key = peek(input, ID_KEY_BYTES);
  if (key === undefined) return false;
  return group.pending(key) !== NOT_FOUND || hasEntry(stream, new StreamId().readKey(key, 0));
}

/**
 * Whether a consumer's sorted PEL continues past its stored length. @param last its last ID, as a
 * key
 */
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
 * Like `listContinues`, for the group's PEL. Its surplus IDs may belong to deleted entries, so they
 * are recognized by their range and by the delivery time that follows them.
 */
export function groupListContinues(input: RdbInput, stream: Stream, last: Uint8Array): boolean {
  const item = peek(input, ID_KEY_BYTES + 8);
  if (item === undefined || Buffer.compare(item.subarray(0, ID_KEY_BYTES), last) <= 0) return false;
  const isTime = item.subarray(-2).every((byte) => byte === 0);
  const id = new StreamId().readKey(item, 0);
  // A valid file never has two zero bytes here: if the consumer count is 0, the released count
  // after it is not.
  const isInRange = item[0] === 0 && item[1] === 0 && id.compare(stream.lastId) <= 0;
  return isTime && (isInRange || hasEntry(stream, id));
}

/**
 * Assigns ownerless pending entries to RECOVERY_CONSUMER. @param released entries that must stay
 * without an owner
 */
export function adoptOrphans(group: ConsumerGroup, released: ReadonlySet<number>): void {
  const name = Buffer.from(RECOVERY_CONSUMER);
  const consumer = group.consumers.find(name, 0, name.length) ?? group.addConsumer(name, 0);
  const it = new RaxIterator().attach(group.pel);
  for (let ok = it.first(); ok; ok = it.next()) {
    if (group.ownerOf(it.value) === undefined && !released.has(it.value))
      group.give(it.key, it.value, consumer);
  }
}

/**
 * @returns undefined unless the source is known to have that many bytes left, to avoid waiting
 *   forever
 */
function peek(input: RdbInput, length: number): Uint8Array | undefined {
  if (input.remaining < length || input.remaining === Number.POSITIVE_INFINITY) return undefined;
  const at = input.take(length);
  input.at = at;
  return input.buf.subarray(at, at + length);
}
