/**
 * SEXPIRE, STTL, SPERSIST and their variants: the TTLs of set members. Their syntax, replies and
 * propagation are those of the commands for hash fields. A set changes its encoding only when a
 * member gets a TTL.
 */
import { KindSet } from '../../keyspace/kinds.js';
import type { StoredSet } from '../../keyspace/set/key-set.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import {
  changedFields,
  DONE,
  EXPIRE_SYNTAX,
  hexpire,
  hexpireat,
  hpersist,
  hpexpire,
  hpexpireat,
  isMet,
  NO_DEADLINE,
  NO_FIELD,
  propagateFieldExpiries,
  REMOVED,
  UNMET,
} from '../hash/expire.js';
import {
  FIELDS_ARG,
  MILLISECOND,
  OF_MEMBERS,
  parseFieldExpiry,
  parseFieldList,
  SECOND,
} from '../hash/field-list.js';
import { type FieldSyntax, parseFieldRequest } from '../hash/field-options.js';
import { hexpiretime, hpexpiretime, hpttl, httl, timeIn } from '../hash/ttl.js';
import { Expire, holds, openNamed, readSet, setExpiry } from './open.js';

export const MEMBERS_ARG = '(MEMBERS nummembers:int member...)';

const SYNTAX: FieldSyntax = { ...EXPIRE_SYNTAX, badCount: OF_MEMBERS.notAboveZero };
const VARYING = { tips: ['nondeterministic_output'] } as const;

export const memberTtlCommands: readonly CommandSpec[] = [
  like(hexpire, 'sexpire', (call) => expireMembers(call, SECOND, call.now)),
  like(hpexpire, 'spexpire', (call) => expireMembers(call, MILLISECOND, call.now)),
  like(hexpireat, 'sexpireat', (call) => expireMembers(call, SECOND, 0)),
  like(hpexpireat, 'spexpireat', (call) => expireMembers(call, MILLISECOND, 0)),
  like(hpersist, 'spersist', persistMembers),
  like({ ...httl, ...VARYING }, 'sttl', (call) => replyTimes(call, SECOND, call.now)),
  like({ ...hpttl, ...VARYING }, 'spttl', (call) => replyTimes(call, MILLISECOND, call.now)),
  like(hexpiretime, 'sexpiretime', (call) => replyTimes(call, SECOND, 0)),
  like(hpexpiretime, 'spexpiretime', (call) => replyTimes(call, MILLISECOND, 0)),
];

/** Declares the counterpart of a hash command. */
function like(spec: CommandSpec, name: string, run: (call: Call) => void): CommandSpec {
  return {
    ...spec,
    name,
    summary: spec.summary.replace('hash fields', 'set members'),
    since: '8.12.0',
    valkeySince: undefined,
    group: 'set',
    complexity: 'O(N) for N members named.',
    args: spec.args!.replace(FIELDS_ARG, MEMBERS_ARG),
    run,
  };
}

/** @param unitMs the unit of the time in argument 2 @param fromMs its origin, in Unix ms */
function expireMembers(call: Call, unitMs: number, fromMs: number): void {
  const { args, reply } = call;
  const e = call.writeKind(1, KindSet.Set);
  const atMs = parseFieldExpiry(call, 2, unitMs, fromMs);
  const { bits, first, end } = parseFieldRequest(call, 3, SYNTAX);
  const isPast = call.isPast(atMs);
  const changed: number[] = [];
  let set = openNamed(call, e, first, end);
  set?.expectLookups(end - first);
  reply.array(end - first);
  for (let i = first; i < end; i++) {
    if (set === undefined || !holds(call, set, i)) reply.int(NO_FIELD);
    // Only the members that met the condition are propagated.
    else if (!call.isReplayed && !isMet(bits, set.expiresAt, atMs)) reply.int(UNMET);
    else {
      if (isPast) set.remove(args.buf, args.off(i), args.len(i));
      else set = setExpiry(call, set, i, atMs);
      changed.push(i);
      reply.int(isPast ? REMOVED : DONE);
    }
  }
  if (set === undefined || changed.length === 0) return;
  if (isPast) removedMembers(call, set, changed);
  else {
    set.commitChanges();
    changedFields(call, changed, 'sexpire');
    propagateFieldExpiries(call, atMs, changed, bits);
  }
}

/** Signals and propagates the removal of members whose new expiry time was in the past. */
export function removedMembers(call: Call, set: StoredSet, members: readonly number[]): void {
  const { args } = call;
  set.commitChanges();
  changedFields(call, members, 'srem');
  for (const i of members) call.propagateAs('SREM', args.view(1), args.view(i));
  if (set.size === 0) call.emptied(1, set.entry);
}

function persistMembers(call: Call): void {
  const { args, reply } = call;
  const e = call.writeKind(1, KindSet.Set);
  const first = parseFieldList(call, 2);
  const changed: number[] = [];
  const set = openNamed(call, e, first, args.count);
  set?.expectLookups(args.count - first);
  reply.array(args.count - first);
  for (let i = first; i < args.count; i++) {
    if (set === undefined || !holds(call, set, i)) reply.int(NO_FIELD);
    else if (set.expiresAt === 0) reply.int(NO_DEADLINE);
    else {
      setExpiry(call, set, i, 0);
      changed.push(i);
      reply.int(DONE);
    }
  }
  set?.commitChanges();
  if (changed.length > 0) changedFields(call, changed, 'spersist');
}

/** @param fromMs the origin of the returned times, in Unix ms */
function replyTimes(call: Call, unitMs: number, fromMs: number): void {
  const { args, reply } = call;
  const set = readSet(call, Expire.None);
  const first = parseFieldList(call, 2);
  set?.expectLookups(args.count - first);
  reply.array(args.count - first);
  for (let i = first; i < args.count; i++)
    reply.int(holds(call, set, i) ? timeIn(unitMs, fromMs, set!.expiresAt) : NO_FIELD);
}
