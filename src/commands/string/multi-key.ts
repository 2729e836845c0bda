/**
 * MGET, MSET, MSETNX and MSETEX: atomic operations on several keys.
 *
 * MSETNX and MSETEX check all keys before setting any, so they set all or none. If a key is given
 * twice, its last value wins. MSETEX is propagated as one SET per key.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import { isString } from '../../keyspace/kinds.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { TIME_ARGS } from '../expiry-args.js';
import { allKeys } from '../key-specs.js';
import {
  expiresAt,
  MSETEX_OPTIONS,
  optionBits,
  parseOptions,
  SetOption,
  timeArgument,
} from './options.js';
import { expireKey, propagateSet, replyString, storeArgument } from './store.js';

const BAD_NUMKEYS = new ReplyError('ERR invalid numkeys value');
const TOO_FEW_PAIRS = new ReplyError('ERR wrong number of key-value pairs');

export const mget: CommandSpec = {
  name: 'mget',
  summary: 'Returns the strings stored at several keys.',
  since: '1.0.0',
  group: 'string',
  complexity: 'O(N) for N keys named.',
  arity: -2,
  flags: ['readonly', 'fast'],
  keys: [allKeys(['RO', 'access'])],
  args: 'key...',
  tips: ['request_policy:multi_shard'],
  reply: { arrayOf: { oneOf: ['bulk', 'null'] } },
  run(call: Call) {
    const { args, db, reply } = call;
    reply.array(args.count - 1);
    for (let i = 1; i < args.count; i++) {
      const e = call.read(i);
      replyString(call, e !== 0 && isString(db.kind(e)) ? e : 0);
    }
  },
};

export const mset: CommandSpec = {
  name: 'mset',
  summary: 'Sets several keys to string values, atomically.',
  since: '1.0.1',
  group: 'string',
  complexity: 'O(N) for N keys named.',
  arity: -3,
  flags: ['write', 'denyoom'],
  keys: [allKeys(['OW', 'update'], 1, 2)],
  args: '(data: key value)...',
  tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  reply: 'OK',
  run(call: Call) {
    checkPairs(call);
    storePairs(call, true);
    call.reply.ok();
  },
};

export const msetnx: CommandSpec = {
  name: 'msetnx',
  summary: 'Sets several keys to string values, only if none of them exists.',
  since: '1.0.1',
  group: 'string',
  complexity: 'O(N) for N keys named.',
  arity: -3,
  flags: ['write', 'denyoom'],
  keys: [allKeys(['OW', 'insert'], 1, 2)],
  args: '(data: key value)...',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    checkPairs(call);
    for (let i = 1; i < call.args.count; i += 2) {
      if (call.overwrite(i) === 0) continue;
      call.reply.int(0);
      return;
    }
    storePairs(call, false);
    call.reply.int(1);
  },
};

export const msetex: CommandSpec = {
  name: 'msetex',
  summary: 'Sets several keys to string values, with a common TTL.',
  since: '8.4.0',
  valkeySince: '9.1.0',
  group: 'string',
  complexity: 'O(N) for N keys named.',
  arity: -4,
  flags: ['write', 'denyoom'],
  keys: [
    {
      flags: ['OW', 'update'],
      begin: { index: 1 },
      find: { keyNumIndex: 0, firstKey: 1, step: 2 },
    },
  ],
  args: `numkeys:int (data: key value)... [condition: NX|XX] [expiration: ${TIME_ARGS}|KEEPTTL]`,
  tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run(call: Call) {
    const { args, reply } = call;
    const end = 2 + 2 * args.intWithin(1, 1, 0x7fffffff, BAD_NUMKEYS, BAD_NUMKEYS);
    if (end > args.count) throw TOO_FEW_PAIRS;
    const found = parseOptions(args, end, MSETEX_OPTIONS, call.isReplayed);
    const bits = optionBits(found);
    const atMs = timeArgument(found) === 0 ? 0 : expiresAt(call, timeArgument(found), bits);
    if (!allMeet(call, end, bits)) {
      reply.int(0);
      return;
    }
    const keepsTtl = (bits & SetOption.KeepTtl) !== 0;
    for (let i = 2; i < end; i += 2) {
      const e = storeArgument(call, i, call.overwrite(i), i + 1, keepsTtl);
      if (atMs !== 0) expireKey(call, i, e, atMs);
      call.changed(i, EventClass.String, 'set');
      if (call.propagating) propagateSet(call, i, args.view(i + 1), atMs, keepsTtl);
    }
    reply.int(1);
  },
};

/** Whether MSETEX's keys, which end before argument `end`, meet its NX or XX. */
function allMeet(call: Call, end: number, bits: number): boolean {
  const { Nx, Xx } = SetOption;
  if ((bits & (Nx | Xx)) === 0) return true;
  for (let i = 2; i < end; i += 2)
    if ((bits & (call.overwrite(i) === 0 ? Xx : Nx)) !== 0) return false;
  return true;
}

/** @throws ReplyError when a key has no value */
function checkPairs(call: Call): void {
  if (call.args.count % 2 === 0) throw wrongArity(call.command.fullName);
}

/** @param uses whether overwriting an existing key counts as an access */
function storePairs(call: Call, uses: boolean): void {
  const { count } = call.args;
  for (let i = 1; i < count; i += 2) {
    storeArgument(call, i, uses ? call.overwrite(i) : call.readNoStats(i), i + 1, false);
    call.changed(i, EventClass.String, 'set');
  }
}
