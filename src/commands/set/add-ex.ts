/**
 * SADDEX: an SADD that also sets or removes the members' TTL, optionally only if none (MNX) or all
 * (MXX) of them exist. The reply is whether anything changed.
 *
 * It is propagated with an absolute time. A time in the past removes the members, as SREM.
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import { KeySet, type StoredSet } from '../../keyspace/set/key-set.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { noteField } from '../hash/access.js';
import { changedFields } from '../hash/expire.js';
import { fieldListError, OF_MEMBERS } from '../hash/field-list.js';
import {
  FieldOption,
  type FieldRequest,
  type FieldSyntax,
  parseFieldRequest,
  TIMES,
} from '../hash/field-options.js';
import { EXPIRATION, propagateAsItself } from '../hash/set-ex.js';
import { oneKey } from '../key-specs.js';
import { MEMBERS_ARG, removedMembers } from './expire.js';
import { createSet, holds, openNamed, setExpiry } from './open.js';
import { addExpiredAgain } from './replayed-add.js';

const { MNX, MXX, KEEPTTL } = FieldOption;

const SYNTAX: FieldSyntax = {
  accepted: MNX | MXX | TIMES | KEEPTTL,
  // Redis 8's dialect finds these conflicts itself.
  exclusive: [],
  width: 1,
  badCount: OF_MEMBERS.badCount,
  errorFor: fieldListError,
};

export const saddex: CommandSpec = {
  name: 'saddex',
  summary: 'Adds members to a set together with their TTL.',
  since: '8.12.0',
  group: 'set',
  complexity: 'O(N) for N members named.',
  arity: -5,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'update'])],
  args: `key [condition: MNX|MXX] ${EXPIRATION} ${MEMBERS_ARG}`,
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const request = parseFieldRequest(call, 2, SYNTAX);
    const { atMs, first, end } = request;
    const { dirty } = call;
    const set = openNamed(call, call.writeKind(1, KindSet.Set), first, end);
    set?.expectLookups(end - first);
    if (isMet(call, set, request)) {
      if (atMs === 0 || !call.isPast(atMs))
        addAll(call, set ?? createSet(call, 1, first, end - first), request);
      else if (set !== undefined) removeAll(call, set, request);
    }
    call.reply.int(call.dirty > dirty ? 1 : 0);
  },
};

/** A Redis master sends a condition that it found met, possibly thanks to an expired member. */
function isMet(
  call: Call,
  set: StoredSet | undefined,
  { bits, first, end }: FieldRequest,
): boolean {
  if ((bits & (MNX | MXX)) === 0 || call.isReplayed) return true;
  for (let i = first; i < end; i++)
    if ((bits & (holds(call, set, i) ? MNX : MXX)) !== 0) return false;
  return true;
}

function addAll(call: Call, opened: StoredSet, request: FieldRequest): void {
  const { args } = call;
  const { atMs, bits, first, end } = request;
  const set = atMs !== 0 && opened instanceof KeySet ? opened.allowTtls() : opened;
  const add = (i: number): boolean => set.add(args.buf, args.off(i), args.len(i));
  set.expectLookups(end - first);
  // A listpack takes no new member while others wait for their expiry time.
  if (atMs !== 0) for (let i = first; i < end; i++) add(i);
  let changed: number[] = [];
  for (let i = first; i < end; i++) {
    if (add(i)) changed.push(i);
    else if (set.expiresAt !== atMs && (bits & KEEPTTL) === 0) {
      setExpiry(call, set, i, atMs);
      changed.push(i);
    }
  }
  if (changed.length === 0 && (bits & KEEPTTL) !== 0 && call.isReplayed)
    changed = addExpiredAgain(call, set, first, end);
  set.commitChanges();
  if (changed.length === 0) return;
  changedFields(call, changed, 'sadd');
  if (atMs === 0) return;
  for (const i of changed) noteField(call, i);
  call.notify(1, EventClass.Set, 'sexpire');
  if (call.propagating) propagateAsItself(call, 'SADDEX', request);
}

function removeAll(call: Call, set: StoredSet, { first, end }: FieldRequest): void {
  const { args } = call;
  const removed: number[] = [];
  for (let i = first; i < end; i++)
    if (set.remove(args.buf, args.off(i), args.len(i))) removed.push(i);
  if (removed.length > 0) removedMembers(call, set, removed);
}
