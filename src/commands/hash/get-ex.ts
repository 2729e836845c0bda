/**
 * HGETEX, an HMGET that also sets or removes the fields' TTLs, and HGETDEL, an HMGET that deletes
 * the fields.
 *
 * Their effects are propagated as HPEXPIREAT, HPERSIST or HDEL.
 */

import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { TIME_ARGS } from '../expiry-args.js';
import { oneKey } from '../key-specs.js';
import { FIELDS, Met, meet, noteField, openForWrite, replyValue } from './access.js';
import { notifyRemoved } from './delete.js';
import { changedFields, notifyDropped, propagateFieldExpiries, removedFields } from './expire.js';
import { FIELDS_ARG, fieldListError, OF_FIELDS, parseFieldList } from './field-list.js';
import { FieldOption, type FieldSyntax, parseFieldRequest, TIMES } from './field-options.js';

/** The expiry time that removes a TTL. */
const PERSIST = 0;

const SYNTAX: FieldSyntax = {
  accepted: TIMES | FieldOption.PERSIST,
  exclusive: [[TIMES | FieldOption.PERSIST, OF_FIELDS.misplaced]],
  width: 1,
  badCount: OF_FIELDS.notPositive,
  errorFor: fieldListError,
};

export const hgetex: CommandSpec = {
  name: 'hgetex',
  summary: 'Returns the values of hash fields, and sets or removes their TTL.',
  since: '8.0.0',
  valkeySince: '9.0.0',
  group: 'hash',
  complexity: 'O(N) for N fields named.',
  arity: -5,
  flags: ['write', 'fast'],
  traits: ['GrowsHeap'],
  keys: [
    {
      ...oneKey(['RW', 'access', 'update']),
      notes: 'RW and UPDATE because the TTLs of the fields change',
    },
  ],
  args: `key [expiration: ${TIME_ARGS}|PERSIST] ${FIELDS_ARG}`,
  reply: { arrayOf: { oneOf: ['bulk', 'null'] } },
  run(call: Call) {
    const found = openForWrite(call);
    const { bits, atMs, first, end } = parseFieldRequest(call, 2, SYNTAX);
    if (!found) replyNone(call, end - first);
    else if (bits === 0) replyAll(call, first, end, keepField);
    else if (bits === FieldOption.PERSIST) persistAll(call, first, end);
    else expireAll(call, first, end, atMs);
  },
};

export const hgetdel: CommandSpec = {
  name: 'hgetdel',
  summary: 'Returns the values of hash fields and deletes the fields.',
  since: '8.0.0',
  valkeySince: '9.1.0',
  group: 'hash',
  complexity: 'O(N) for N fields named.',
  arity: -5,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'access', 'delete'])],
  args: `key ${FIELDS_ARG}`,
  reply: { arrayOf: { oneOf: ['bulk', 'null'] } },
  run(call: Call) {
    const { args } = call;
    const found = openForWrite(call);
    const first = parseFieldList(call, 2);
    if (!found) {
      replyNone(call, args.count - first);
      return;
    }
    const removed = replyAll(call, first, args.count, removeField);
    if (removed.length === 0) return;
    for (const i of removed) noteField(call, i);
    notifyRemoved(call, removed.length);
    if (!call.propagating) return;
    call.propagateRequest(['HDEL', args.view(1), ...removed.map((i) => args.view(i))]);
  },
};

function replyNone({ reply }: Call, count: number): void {
  reply.array(count);
  for (let i = 0; i < count; i++) reply.nil();
}

/**
 * Replies with the fields' values and applies `change` to each field.
 * @param change modifies the current field and returns whether anything changed
 * @returns the argument indexes of the changed fields
 */
function replyAll(call: Call, first: number, end: number, change: () => boolean): number[] {
  const { reply } = call;
  const changed: number[] = [];
  let dropped = 0;
  reply.array(end - first);
  FIELDS.expectLookups(end - first);
  for (let i = first; i < end; i++) {
    const met = meet(call, i);
    if (met === Met.Live) {
      replyValue(call);
      if (change()) changed.push(i);
      continue;
    }
    if (met === Met.Dropped) dropped++;
    reply.nil();
  }
  if (dropped > 0) notifyDropped(call, changed);
  return changed;
}

function keepField(): boolean {
  return false;
}

function removeField(): boolean {
  FIELDS.remove();
  return true;
}

function persistField(): boolean {
  if (FIELDS.expiresAt === 0) return false;
  FIELDS.setFieldExpiry(PERSIST);
  return true;
}

function persistAll(call: Call, first: number, end: number): void {
  const changed = replyAll(call, first, end, persistField);
  if (changed.length === 0) return;
  const { args } = call;
  FIELDS.commitChanges();
  changedFields(call, changed, 'hpersist');
  if (!call.propagating) return;
  const names = changed.map((i) => args.view(i));
  call.propagateRequest(['HPERSIST', args.view(1), 'FIELDS', String(names.length), ...names]);
}

function expireAll(call: Call, first: number, end: number, atMs: number): void {
  if (call.isPast(atMs)) {
    const removed = replyAll(call, first, end, removeField);
    if (removed.length > 0) removedFields(call, removed);
    return;
  }
  FIELDS.allowFieldTtls();
  const changed = replyAll(call, first, end, () => {
    FIELDS.setFieldExpiry(atMs);
    return true;
  });
  if (changed.length === 0) return;
  FIELDS.commitChanges();
  changedFields(call, changed, 'hexpire');
  propagateFieldExpiries(call, atMs, changed);
}
