/**
 * Consumer group commands are propagated as their effects. A delivery depends on which consumer
 * asks and when, so it is replaced with:
 *
 *     XCLAIM key group consumer 0 id TIME ms RETRYCOUNT n FORCE JUSTID LASTID id    for each entry
 *     XGROUP SETID key group id ENTRIESREAD n                                       if the group has moved
 *     XCLAIM key group consumer 0 0-0 IDLE ms TIME ms                               the consumer's times
 *
 * The TIME of a replayed claim also sets the consumer's seen-time and active-time. The third form
 * is sent when that is not enough: TIME is the seen-time, and the active-time is TIME minus IDLE.
 * No entry has the ID 0-0, so Redis accepts the command and claims nothing.
 *
 * Keys and group names are not copied: the effects are queued before the request's buffer is
 * reused.
 */
import {
  type Consumer,
  type ConsumerGroup,
  ENTRIES_READ_UNKNOWN,
} from '../../keyspace/stream/consumer-group.js';
import { deliveries, deliveryTime } from '../../keyspace/stream/pending.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import type { StreamId } from '../../keyspace/stream/stream-id.js';
import type { Call } from '../../server/api/call.js';

/** A poll that delivers nothing is propagated at most this often, so that idle consumers cause few writes. */
const POLL_PROPAGATION_MS = 60_000;

/**
 * Suppresses propagation of the command itself; only what is passed to `propagateAs` is propagated.
 */
export function propagateOnlyEffects(call: Call): void {
  call.rewritten ??= [];
}

/**
 * @param key, groupName argument indexes @param address of the pending entry
 * @param keepsDeleted whether the entry is deleted and stays pending, as in Redis 6. The claim then
 *   lacks FORCE, with which a replica would drop it.
 */
export function propagateClaim(
  call: Call,
  key: number,
  groupName: number,
  stream: Stream,
  group: ConsumerGroup,
  id: StreamId,
  address: number,
  keepsDeleted = false,
): void {
  if (!call.propagating) return;
  const { args } = call;
  const { arena } = stream.home;
  const owner = group.ownerOf(address);
  if (owner === undefined) {
    // A released entry that is no longer in the stream.
    call.propagateAs('XACK', args.view(key), args.view(groupName), id.toString());
    propagateGroupId(call, key, groupName, group);
    return;
  }
  const request = [
    'XCLAIM',
    args.view(key),
    args.view(groupName),
    owner.name,
    '0',
    id.toString(),
    'TIME',
    String(deliveryTime(arena, address)),
    'RETRYCOUNT',
    String(deliveries(arena, address)),
    'FORCE',
    'JUSTID',
    'LASTID',
    group.lastId.toString(),
  ];
  call.propagateRequest(keepsDeleted ? request.filter((word) => word !== 'FORCE') : request);
}

/**
 * Propagates a group's last delivered ID when no claim carries it. ENTRIESREAD goes in a separate,
 * second command, because Redis 6.2 and older reject it but must still get the ID.
 */
export function propagateGroupId(
  call: Call,
  key: number,
  groupName: number,
  group: ConsumerGroup,
): void {
  if (!call.propagating) return;
  const { args } = call;
  const id = group.lastId.toString();
  call.propagateAs('XGROUP', 'SETID', args.view(key), args.view(groupName), id);
  if (group.entriesRead !== ENTRIES_READ_UNKNOWN) propagateEntriesRead(call, key, groupName, group);
}

/** Propagates the group's `entries-read`, after claims that advanced the group. */
export function propagateEntriesRead(
  call: Call,
  key: number,
  groupName: number,
  { entriesRead, lastId }: ConsumerGroup,
): void {
  if (!call.propagating) return;
  const { args } = call;
  const request = ['XGROUP', 'SETID', args.view(key), args.view(groupName), lastId.toString()];
  if (entriesRead !== ENTRIES_READ_UNKNOWN) request.push('ENTRIESREAD', String(entriesRead));
  call.propagateRequest(request);
}

/** Propagates a new consumer that no propagated claim would create. */
export function propagateConsumer(
  call: Call,
  key: number,
  groupName: number,
  consumer: Consumer,
): void {
  if (!call.propagating) return;
  const { args } = call;
  call.propagateAs('XGROUP', 'CREATECONSUMER', args.view(key), args.view(groupName), consumer.name);
  propagateTimes(call, key, groupName, consumer);
}

export function propagateTimes(
  call: Call,
  key: number,
  groupName: number,
  consumer: Consumer,
): void {
  if (!call.propagating) return;
  const { args } = call;
  const { activeTime, name, seenTime } = consumer;
  consumer.propagatedSeenTime = seenTime;
  call.propagateRequest([
    'XCLAIM',
    args.view(key),
    args.view(groupName),
    name,
    '0',
    '0-0',
    'IDLE',
    String(seenTime - activeTime),
    'TIME',
    String(seenTime),
  ]);
}

/** A consumer has asked for entries and got none: only its seen-time has changed. */
export function propagatePoll(
  call: Call,
  key: number,
  groupName: number,
  consumer: Consumer,
): void {
  if (consumer.seenTime - consumer.propagatedSeenTime >= POLL_PROPAGATION_MS)
    propagateTimes(call, key, groupName, consumer);
}
