/**
 * The policies for consumer group references to an entry that is being deleted:
 *
 *     KEEPREF  the entry stays in the groups' pending lists
 *     DELREF   it is removed from them
 *     ACKED    it is deleted only if every group has read and acknowledged it
 */

import type { ConsumerGroup } from '../../keyspace/stream/consumer-group.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import type { StreamId } from '../../keyspace/stream/stream-id.js';
import { ID_KEY_BYTES } from '../../keyspace/stream/stream-id.js';
import type { TrimTarget } from '../../keyspace/stream/trim.js';
import { trimEach } from '../../keyspace/stream/trim.js';
import type { Args } from '../../resp/args.js';
import type { Call } from '../../server/api/call.js';

const POLICIES = ['KEEPREF', 'DELREF', 'ACKED'] as const;
export type Policy = (typeof POLICIES)[number];

export const POLICY_ARG = '[condition: KEEPREF|DELREF|ACKED]';

export function policyAt(args: Args, i: number): Policy | undefined {
  for (const policy of POLICIES) if (args.is(i, policy)) return policy;
  return undefined;
}

/** Acknowledges an entry of the stream at argument 1, and propagates that. @returns whether it was pending */
export function acknowledge(call: Call, group: ConsumerGroup, id: StreamId): boolean {
  id.writeKey(idKey, 0);
  if (!group.acknowledge(idKey)) return false;
  call.dirty++;
  if (call.propagating) call.propagateAs('XACK', call.args.bytes(1), group.name, id.toString());
  return true;
}

export function acknowledgeInAll(call: Call, stream: Stream, id: StreamId): void {
  for (const group of stream.groups?.inAnyOrder() ?? []) acknowledge(call, group, id);
}

/**
 * Trims with DELREF or ACKED, and propagates the effects.
 * @returns how many entries were removed
 */
export function trimByPolicy(
  call: Call,
  stream: Stream,
  target: TrimTarget,
  policy: Policy,
): number {
  const removed = trimEach(stream, target, policy === 'ACKED' ? 'needed' : 'none');
  const last = removed.at(-1);
  if (last === undefined) return 0;
  if (policy === 'DELREF') for (const id of removed) acknowledgeInAll(call, stream, id);
  const head = ['XTRIM', call.args.bytes(1)];
  // Older commands cannot express a trim that leaves a gap: XDEL would change max-deleted-entry-id.
  const leavesGap = stream.length > 0 && stream.firstId.compare(last) < 0;
  if (!leavesGap) call.propagateAs(...head, 'MAXLEN', String(stream.length));
  else if (last.increment()) call.propagateAs(...head, 'MINID', last.toString(), 'ACKED');
  else call.propagateAs(...head, 'MAXLEN', '0', 'ACKED');
  return removed.length;
}

// Scratch.
const idKey = new Uint8Array(ID_KEY_BYTES);
