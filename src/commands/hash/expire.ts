/**
 * HEXPIRE, HPEXPIRE, HEXPIREAT and HPEXPIREAT set hash field TTLs; HPERSIST removes them.
 *
 * The reply for each field is -2 (no such field), 0 (condition not met), 1 (set) or 2 (deleted,
 * because the time is in the past). As with keys, a TTL is propagated as an absolute time
 * (HPEXPIREAT), and only for the fields that got it. A time in the past is propagated as HDEL.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import { notifyExpired } from '../../keyspace/hash/expire-fields.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { FIELDS, find, Met, meet, noteField, openForWrite } from './access.js';
import {
  FIELDS_ARG,
  fieldListError,
  listOf,
  MILLISECOND,
  OF_FIELDS,
  parseFieldExpiry,
  parseFieldList,
  SECOND,
} from './field-list.js';
import { FieldOption, type FieldSyntax, keywordsOf, parseFieldRequest } from './field-options.js';

/** Declaration fields shared by the commands. */
const FORM = {
  since: '7.4.0',
  valkeySince: '9.0.0',
  group: 'hash',
  complexity: 'O(N) for N fields named.',
  arity: -6,
  flags: ['write', 'fast'],
  traits: ['GrowsHeap'],
  keys: [oneKey(['RW', 'update'])],
  reply: { arrayOf: { oneOf: [{ const: -2 }, { const: 0 }, { const: 1 }, { const: 2 }] } },
} as const;

export const NO_FIELD = -2;
export const NO_DEADLINE = -1;
export const UNMET = 0;
export const DONE = 1;
export const REMOVED = 2;

const { NX, XX, GT, LT } = FieldOption;

/** As in EXPIRE, XX may be combined with GT or LT. */
export const EXPIRE_SYNTAX: FieldSyntax = {
  accepted: NX | XX | GT | LT,
  exclusive: [NX | XX, NX | GT | LT].map((options) => [options, OF_FIELDS.misplaced]),
  width: 1,
  badCount: OF_FIELDS.notAboveZero,
  errorFor: fieldListError,
};

export const hexpire: CommandSpec = {
  ...FORM,
  name: 'hexpire',
  summary: 'Sets the TTL of hash fields, in seconds.',
  args: `key seconds:int [condition: NX|XX|GT|LT] ${FIELDS_ARG}`,
  run(call: Call) {
    expireFields(call, SECOND, call.now);
  },
};

export const hpexpire: CommandSpec = {
  ...FORM,
  name: 'hpexpire',
  summary: 'Sets the TTL of hash fields, in milliseconds.',
  args: `key milliseconds:int [condition: NX|XX|GT|LT] ${FIELDS_ARG}`,
  run(call: Call) {
    expireFields(call, MILLISECOND, call.now);
  },
};

export const hexpireat: CommandSpec = {
  ...FORM,
  name: 'hexpireat',
  summary: 'Sets the expiry time of hash fields, as a Unix time in seconds.',
  args: `key unix-time-seconds:time [condition: NX|XX|GT|LT] ${FIELDS_ARG}`,
  run(call: Call) {
    expireFields(call, SECOND, 0);
  },
};

export const hpexpireat: CommandSpec = {
  ...FORM,
  name: 'hpexpireat',
  summary: 'Sets the expiry time of hash fields, as a Unix time in milliseconds.',
  args: `key unix-time-milliseconds:time [condition: NX|XX|GT|LT] ${FIELDS_ARG}`,
  run(call: Call) {
    expireFields(call, MILLISECOND, 0);
  },
};

export const hpersist: CommandSpec = {
  name: 'hpersist',
  summary: 'Removes the TTL of hash fields.',
  since: '7.4.0',
  valkeySince: '9.0.0',
  group: 'hash',
  complexity: 'O(N) for N fields named.',
  arity: -5,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'update'])],
  args: `key ${FIELDS_ARG}`,
  reply: { arrayOf: { oneOf: [{ const: -2 }, { const: -1 }, { const: 1 }] } },
  run(call: Call) {
    const { args, reply } = call;
    const found = openForWrite(call);
    const first = parseFieldList(call, 2);
    reply.array(args.count - first);
    FIELDS.expectLookups(args.count - first);
    const changed: number[] = [];
    for (let i = first; i < args.count; i++) {
      const result = found ? persistField(call, i) : NO_FIELD;
      if (result === DONE) changed.push(i);
      reply.int(result);
    }
    if (changed.length === 0) return;
    FIELDS.commitChanges();
    call.changed(1, EventClass.Hash, 'hpersist');
    if (!call.propagating) return;
    // Nothing expires during a replay, so naming an expired field would revive it.
    const names = changed.map((i) => args.view(i));
    call.propagateRequest(['HPERSIST', args.view(1), 'FIELDS', String(names.length), ...names]);
  },
};

function persistField(call: Call, i: number): number {
  if (!find(call, i) || (FIELDS.isExpired(call.expiryNow) && !call.isReplayed)) return NO_FIELD;
  if (FIELDS.expiresAt === 0) return NO_DEADLINE;
  FIELDS.setFieldExpiry(0);
  noteField(call, i);
  return DONE;
}

/** @param unitMs the unit of the time in argument 2 @param fromMs its origin, in Unix ms */
function expireFields(call: Call, unitMs: number, fromMs: number): void {
  const { reply } = call;
  const found = openForWrite(call);
  const atMs = parseFieldExpiry(call, 2, unitMs, fromMs);
  const { bits, first, end } = parseFieldRequest(call, 3, EXPIRE_SYNTAX);
  reply.array(end - first);
  if (!found) {
    for (let i = first; i < end; i++) reply.int(NO_FIELD);
    return;
  }
  FIELDS.allowFieldTtls();
  FIELDS.expectLookups(end - first);
  const changed: number[] = [];
  let dropped = 0;
  for (let i = first; i < end; i++) {
    const met = meet(call, i);
    const result = met === Met.Live ? expireField(call, atMs, bits) : NO_FIELD;
    if (result > UNMET) changed.push(i);
    if (met === Met.Dropped) dropped++;
    reply.int(result);
  }
  if (dropped > 0) notifyDropped(call, changed);
  if (changed.length === 0) return;
  if (call.isPast(atMs)) {
    removedFields(call, changed);
  } else {
    FIELDS.commitChanges();
    changedFields(call, changed, 'hexpire');
    propagateFieldExpiries(call, atMs, changed, call.follows.hsetexPropagation ? bits : 0);
  }
}

/** Sets the expiry time of the current field. @returns the reply for that field */
function expireField(call: Call, atMs: number, conditions: number): number {
  if (!isMet(conditions, FIELDS.expiresAt, atMs)) return UNMET;
  if (call.isPast(atMs)) {
    FIELDS.remove();
    return REMOVED;
  }
  FIELDS.setFieldExpiry(atMs);
  return DONE;
}

/** Whether the conditions allow changing the expiry time from `current` (0: never) to `atMs`. */
export function isMet(conditions: number, current: number, atMs: number): boolean {
  if (current === 0) return (conditions & (XX | GT)) === 0;
  const unmet = NX | (atMs > current ? 0 : GT) | (atMs < current ? 0 : LT);
  return (conditions & unmet) === 0;
}

/**
 * Signals that expired fields were deleted. Call it before signalling the changes to other fields.
 * If there are such changes, deleting an empty hash is left to the caller.
 */
export function notifyDropped(call: Call, changed: readonly number[]): void {
  const { args, db, keyspace } = call;
  if (changed.length === 0) notifyExpired(keyspace, FIELDS);
  else {
    FIELDS.commitChanges();
    call.notify(1, EventClass.Hash, 'hexpired');
    if (keyspace.observed) keyspace.observers.keyChanged(db, args.view(1), 'server');
  }
}

/**
 * Signals and propagates the deletion of the given fields, whose new expiry time was in the past.
 */
export function removedFields(call: Call, fields: readonly number[]): void {
  const { args } = call;
  changedFields(call, fields, call.follows.pastExpiryIsExpired ? 'hexpired' : 'hdel');
  for (const i of fields) call.propagateAs('HDEL', args.view(1), args.view(i));
  if (FIELDS.count === 0) call.emptied(1, FIELDS.entry);
  else FIELDS.commitChanges();
}

export function changedFields(call: Call, fields: readonly number[], event: string): void {
  for (const i of fields) noteField(call, i);
  call.changed(1, listOf(call).eventClass, event);
  call.dirty += fields.length - 1;
}

/** Propagates the expiry time of the given fields or members. @param conditions bits of FieldOption */
export function propagateFieldExpiries(
  call: Call,
  atMs: number,
  fields: readonly number[],
  conditions = 0,
): void {
  if (!call.propagating) return;
  const { args } = call;
  const { expireCommand, keyword } = listOf(call);
  const names = fields.map((i) => args.view(i));
  const list = [...keywordsOf(conditions), keyword, String(names.length), ...names];
  call.propagateRequest([expireCommand, args.view(1), String(atMs), ...list]);
}
