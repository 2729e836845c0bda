/**
 * HSETEX: an HSET that also sets the fields' TTL, optionally only if none (FNX) or all (FXX) of the
 * fields exist. Valkey's NX and XX are conditions on the key.
 *
 * It is propagated as HSET, plus HPEXPIREAT for the fields that end up with a TTL, which Redis 7.4
 * can apply too. If `redis-version` is set to 8.x, it is propagated as HSETEX with an absolute time.
 * With a time in the past, the fields are set and deleted again, which is propagated as HDEL.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import { notifyExpired } from '../../keyspace/hash/expire-fields.js';
import { SYNTAX_ERROR, wrongArity } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { TIME_ARGS } from '../expiry-args.js';
import { oneKey } from '../key-specs.js';
import { FIELDS, find, keep, Met, meet, notePairs, openOrBegin } from './access.js';
import { propagateFieldExpiries, removedFields } from './expire.js';
import { listOf, NO_TIME, OF_FIELDS, TIME_OR_KEEPTTL, unknownArgument } from './field-list.js';
import {
  FieldOption,
  type FieldRequest,
  type FieldSyntax,
  keywordsOf,
  parseFieldRequest,
  TIMES,
} from './field-options.js';

const { NX, XX, FNX, FXX, KEEPTTL } = FieldOption;

const SYNTAX: FieldSyntax = {
  accepted: NX | XX | FNX | FXX | TIMES | KEEPTTL,
  exclusive: [
    [NX | XX, SYNTAX_ERROR],
    [FNX | FXX, OF_FIELDS.twoConditions],
    [TIMES | KEEPTTL, TIME_OR_KEEPTTL],
  ],
  width: 2,
  badCount: OF_FIELDS.badCount,
  errorFor(fault, { args, command }, i) {
    if (fault === 'no time') return NO_TIME;
    if (fault !== 'unknown option') return wrongArity(command.fullName);
    return unknownArgument(args, i);
  },
};

export const EXPIRATION = `[expiration: ${TIME_ARGS}|KEEPTTL]`;

export const hsetex: CommandSpec = {
  name: 'hsetex',
  summary: 'Sets hash fields together with their TTL.',
  since: '8.0.0',
  valkeySince: '9.0.0',
  group: 'hash',
  complexity: 'O(N) for N fields being set.',
  arity: -6,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'update'])],
  args:
    `key [key-condition: NX|XX]@valkey-9.1.0 [condition: FNX|FXX] ${EXPIRATION} ` +
    '(FIELDS numfields:int (data: field value)...)',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const options = parseFieldRequest(call, 2, SYNTAX);
    openOrBegin(call);
    if ((options.bits & (FIELDS.entry === 0 ? XX : NX)) !== 0 || !isMet(call, options)) {
      call.reply.int(0);
      return;
    }
    setAll(call, options);
    notePairs(call, options.first, options.end);
    call.changed(1, EventClass.Hash, 'hset');
    call.dirty += (options.end - options.first) / 2 - 1;
    if (options.atMs !== 0) expireAll(call, options);
    else propagate(call, options);
    call.reply.int(1);
  },
};

/** Deletes those of the given fields that have expired. @returns whether FNX or FXX is satisfied */
function isMet(call: Call, { bits, first, end }: FieldRequest): boolean {
  if ((bits & (FNX | FXX)) === 0 && !FIELDS.mayHaveExpired(call.expiryNow)) return true;
  FIELDS.expectLookups((end - first) / 2);
  let live = 0;
  let dropped = 0;
  for (let i = first; i < end; i += 2) {
    const met = meet(call, i);
    if (met === Met.Live) live++;
    else if (met === Met.Dropped) dropped++;
  }
  const holds = (bits & FNX) !== 0 ? live === 0 : (bits & FXX) === 0 || live === (end - first) / 2;
  // Redis 8 does not report the deletion of a hash that this command fills again.
  if (dropped > 0)
    notifyExpired(
      call.keyspace,
      FIELDS,
      holds && call.follows.singleHashExpiryEvent ? 'del' : undefined,
    );
  return holds;
}

function setAll(call: Call, { bits, first, end }: FieldRequest): void {
  const { args } = call;
  const { buf } = args;
  FIELDS.expect((end - first) / 2);
  FIELDS.expectLookups((end - first) / 2);
  // A TTL that is about to be replaced need not be removed first.
  const leavesTtl = (bits & (KEEPTTL | TIMES)) !== 0;
  for (let i = first; i < end; i += 2) {
    const f = args.off(i);
    const v = args.off(i + 1);
    if (leavesTtl) FIELDS.update(buf, f, args.len(i), buf, v, args.len(i + 1));
    else FIELDS.set(buf, f, args.len(i), buf, v, args.len(i + 1));
  }
  keep(call);
}

function expireAll(call: Call, options: FieldRequest): void {
  const { first, end, atMs } = options;
  const expired = call.isPast(atMs);
  FIELDS.open(call.db, FIELDS.entry);
  if (!expired) FIELDS.allowFieldTtls();
  FIELDS.expectLookups((end - first) / 2);
  const removed: number[] = [];
  for (let i = first; i < end; i += 2) {
    if (expired) removed.push(i);
    if (!find(call, i)) continue; // a repeated field that is already deleted
    if (expired) FIELDS.remove();
    else FIELDS.setFieldExpiry(atMs);
  }
  if (expired) {
    if (call.follows.pastExpiryIsExpired) call.notify(1, EventClass.Hash, 'hexpire');
    removedFields(call, removed);
    return;
  }
  FIELDS.commitChanges();
  notePairs(call, first, end);
  call.notify(1, EventClass.Hash, 'hexpire');
  propagate(call, options);
}

function propagate(call: Call, options: FieldRequest): void {
  if (!call.propagating) return;
  if (call.follows.hsetexPropagation) propagateAsItself(call, 'HSETEX', options);
  else propagateAsHset(call, options);
}

/** Makes the time absolute. Leaves out NX and XX, which Redis does not have. */
export function propagateAsItself(
  call: Call,
  name: string,
  { bits, atMs, first, end }: FieldRequest,
): void {
  const { args } = call;
  const request = [name, args.view(1), ...keywordsOf(bits & ~(NX | XX | TIMES))];
  if (atMs !== 0) request.push('PXAT', String(atMs));
  request.push(listOf(call).keyword);
  for (let i = first - 1; i < end; i++) request.push(args.view(i));
  call.propagateRequest(request);
}

function propagateAsHset(call: Call, { bits, atMs, first, end }: FieldRequest): void {
  const { args } = call;
  const keepsTtl = (bits & KEEPTTL) !== 0;
  const pairs: Buffer[] = [];
  /** Argument indexes of the fields, grouped by expiry time. */
  const timed = new Map<number, number[]>();
  if (keepsTtl) FIELDS.open(call.db, FIELDS.entry);
  for (let i = first; i < end; i += 2) {
    pairs.push(args.view(i), args.view(i + 1));
    const expiresAt = keepsTtl && find(call, i) ? FIELDS.expiresAt : atMs;
    if (expiresAt === 0) continue;
    timed.getOrInsertComputed(expiresAt, () => []).push(i);
  }
  call.propagateRequest(['HSET', args.view(1), ...pairs]);
  for (const [expiresAt, fields] of timed) propagateFieldExpiries(call, expiresAt, fields);
}
