/**
 * SET and the older commands that are special cases of it: SETNX, SETEX, PSETEX and GETSET.
 *
 * SET replaces a value of any type, and clears the TTL unless KEEPTTL is given. A TTL is stored and
 * propagated as an absolute time (`PXAT`), so the key expires at the same instant on a replica or
 * after an AOF replay. A time in the past is not an error: the key is set, and expires on its next
 * lookup. Redis 8 deletes it at once.
 *
 * SET without options is the hottest write path and allocates nothing; guarded by `npm run bench`.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import type { Args } from '../../resp/args.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec, KeyFlag } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { isComparisonMet } from './compare.js';
import {
  COMPARISONS,
  comparedArgument,
  expiresAt,
  optionBits,
  parseOptions,
  SET_OPTIONS,
  SetOption,
  timeArgument,
} from './options.js';
import {
  expireAtOnce,
  expireKey,
  propagateSet,
  replyString,
  storeArgument,
  storeVolatile,
} from './store.js';

export const set: CommandSpec = {
  name: 'set',
  summary: 'Sets a key to a string value, replacing a value of any type.',
  since: '1.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: -3,
  flags: ['write', 'denyoom'],
  traits: ['FastIfShort'],
  keys: [
    {
      ...oneKey(['RW', 'access', 'update', 'variable_flags']),
      notes: 'RW and ACCESS apply with GET only',
    },
  ],
  args:
    'key value [condition: NX|XX|(IFEQ ifeq-value)@8.4.0@valkey-8.1.0|(IFNE ifne-value)@8.4.0|' +
    '(IFDEQ ifdeq-digest)@8.4.0|(IFDNE ifdne-digest)@8.4.0]@2.6.12 [GET]@6.2.0 ' +
    '[expiration: (EX seconds:int)@2.6.12|(PX milliseconds:int)@2.6.12|' +
    '(EXAT unix-time-seconds:time)@6.2.0|(PXAT unix-time-milliseconds:time)@6.2.0|' +
    'KEEPTTL@6.0.0]',
  history: [
    ['2.6.12', 'Takes `EX`, `PX`, `NX` and `XX`.'],
    ['6.0.0', 'Takes `KEEPTTL`.'],
    ['6.2.0', 'Takes `GET`, `EXAT` and `PXAT`.'],
    ['7.0.0', '`NX` and `GET` can be combined.'],
    ['8.4.0', 'Takes `IFEQ`, `IFNE`, `IFDEQ` and `IFDNE`.'],
  ],
  reply: { oneOf: ['OK', 'bulk', 'null'] },
  keyFlags: setKeyFlags,
  revealsValue: (args) => comparedArgument(args) !== 0,
  run(call: Call) {
    if (call.args.count > 3) {
      setWithOptions(call);
      return;
    }
    storePlain(call, call.overwrite(1), 2);
    call.reply.ok();
  },
};

export const setnx: CommandSpec = {
  name: 'setnx',
  summary: 'Sets a key to a string value unless the key exists.',
  since: '1.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['OW', 'insert'])],
  args: 'key value',
  deprecated: { since: '2.6.12', replacedBy: '`SET` with the `NX` argument' },
  docFlags: ['deprecated'],
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    if (call.overwrite(1) !== 0) {
      call.reply.int(0);
      return;
    }
    storePlain(call, 0, 2);
    call.reply.int(1);
  },
};

export const setex: CommandSpec = {
  name: 'setex',
  summary: 'Sets a key to a string value, with a TTL in seconds.',
  since: '2.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'denyoom'],
  traits: ['FastIfShort'],
  keys: [oneKey(['OW', 'update'])],
  args: 'key seconds:int value',
  deprecated: { since: '2.6.12', replacedBy: '`SET` with the `EX` argument' },
  docFlags: ['deprecated'],
  reply: 'OK',
  run(call: Call) {
    setForTime(call, SetOption.Ex);
  },
};

export const psetex: CommandSpec = {
  name: 'psetex',
  summary: 'Sets a key to a string value, with a TTL in milliseconds.',
  since: '2.6.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 4,
  flags: ['write', 'denyoom'],
  traits: ['FastIfShort'],
  keys: [oneKey(['OW', 'update'])],
  args: 'key milliseconds:int value',
  deprecated: { since: '2.6.12', replacedBy: '`SET` with the `PX` argument' },
  docFlags: ['deprecated'],
  reply: 'OK',
  run(call: Call) {
    setForTime(call, SetOption.Px);
  },
};

export const getset: CommandSpec = {
  name: 'getset',
  summary: 'Sets a key to a string value and returns the old value.',
  since: '1.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'denyoom', 'fast'],
  keys: [oneKey(['RW', 'access', 'update'])],
  args: 'key value',
  deprecated: { since: '6.2.0', replacedBy: '`SET` with the `!GET` argument' },
  docFlags: ['deprecated'],
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { args } = call;
    const e = call.readString(1);
    replyString(call, e);
    storePlain(call, call.overwrite(1), 2);
    if (call.propagating) call.propagateAs('SET', args.view(1), args.view(2));
  },
};

/** Returns SET's key, flagged as accessed only if GET is given. */
function setKeyFlags(args: Args): readonly KeyFlag[] {
  for (let i = 3; i < args.count; i++) {
    if (args.is(i, 'GET')) return ['RW', 'access', 'update'];
  }
  return [comparedArgument(args) === 0 ? 'OW' : 'RW', 'update'];
}

function setWithOptions(call: Call): void {
  const { args, reply } = call;
  const found = parseOptions(args, 3, SET_OPTIONS);
  const bits = optionBits(found);
  const timeAt = timeArgument(found);
  const atMs = timeAt !== 0 ? expiresAt(call, timeAt, bits) : 0;
  if ((bits & COMPARISONS) !== 0) {
    setOnComparison(call, bits, atMs);
    return;
  }
  const wantsOld = (bits & SetOption.Get) !== 0;
  if (wantsOld) replyString(call, call.readString(1));
  // With GET, this lookup counts as a second access.
  const e = call.overwrite(1);

  if ((bits & (e === 0 ? SetOption.Xx : SetOption.Nx)) !== 0) {
    if (!wantsOld) reply.nil();
    return;
  }
  if (atMs !== 0 && call.isPast(atMs) && call.follows.immediateExpiry) {
    expireAtOnce(call, e, 'lazyfree-lazy-server-del');
  } else if (atMs !== 0) {
    storeUntil(call, e, 2, atMs);
    if (bits !== SetOption.PxAt) propagateUntil(call, 2, atMs);
  } else {
    storeArgument(call, 1, e, 2, (bits & SetOption.KeepTtl) !== 0);
    call.changed(1, EventClass.String, 'set');
    if (wantsOld) propagateWithoutGet(call);
  }
  if (!wantsOld) reply.ok();
}

/** As in the Redis versions that have comparisons, a time in the past deletes the key at once. */
function setOnComparison(call: Call, bits: number, atMs: number | bigint): void {
  const { args, reply } = call;
  const wantsOld = (bits & SetOption.Get) !== 0;
  const e = wantsOld ? call.readString(1) : call.writeString(1);
  const isRuledOut = (bits & (e === 0 ? SetOption.Xx : SetOption.Nx)) !== 0;
  const isMet = !isRuledOut && isComparisonMet(call, e, bits, comparedArgument(args));
  if (wantsOld) replyString(call, e);
  else if (isMet) reply.ok();
  else reply.nil();
  if (!isMet) return;
  if (atMs !== 0 && call.isPast(atMs)) {
    expireAtOnce(call, e, 'lazyfree-lazy-server-del');
    return;
  }
  const keepsTtl = (bits & SetOption.KeepTtl) !== 0;
  const stored = storeArgument(call, 1, e, 2, keepsTtl);
  call.changed(1, EventClass.String, 'set');
  if (atMs !== 0) expireKey(call, 1, stored, atMs);
  if (call.propagating) propagateSet(call, 1, args.view(2), atMs, keepsTtl);
}

/** SETEX and PSETEX. @param unit SetOption.Ex or Px */
function setForTime(call: Call, unit: number): void {
  const atMs = expiresAt(call, 2, unit);
  storeUntil(call, call.overwrite(1), 3, atMs);
  propagateUntil(call, 3, atMs);
  call.reply.ok();
}

/** Stores argument `i` at the key of argument 1, without a TTL. @param e the key's entry, or 0 */
function storePlain(call: Call, e: number, i: number): void {
  storeArgument(call, 1, e, i, false);
  call.changed(1, EventClass.String, 'set');
}

/** Like `storePlain`; the key then expires at `atMs`. */
function storeUntil(call: Call, e: number, i: number, atMs: number | bigint): void {
  const stored = storeVolatile(call, e, i, atMs);
  call.noteExpiry(call.db, stored);
  call.changed(1, EventClass.String, 'set');
  call.notify(1, EventClass.Generic, 'expire');
}

/** @param i the value's argument */
function propagateUntil(call: Call, i: number, atMs: number | bigint): void {
  if (!call.propagating) return;
  const { args } = call;
  call.propagateAs('SET', args.view(1), args.view(i), 'PXAT', String(atMs));
}

/** Propagates the command without GET, whose reply would be discarded. */
function propagateWithoutGet(call: Call): void {
  if (!call.propagating) return;
  const { args } = call;
  const request: Buffer[] = [];
  for (let i = 0; i < args.count; i++) {
    if (i < 3 || !args.is(i, 'GET')) request.push(args.view(i));
  }
  call.propagateRequest(request);
}
