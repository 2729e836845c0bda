/**
 * GET, GETEX (which also sets or removes the TTL) and GETDEL (which also deletes the key).
 *
 * GETEX and GETDEL are propagated as PEXPIREAT, PERSIST or DEL, so a replica neither reads the
 * value nor consults its clock. A GETEX that changes nothing is not propagated.
 */
import { EventClass } from '../../keyspace/event-classes.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { TIME_ARGS } from '../expiry-args.js';
import { oneKey } from '../key-specs.js';
import { deleteAtOnce } from '../past-expiry.js';
import {
  expiresAt,
  GETEX_OPTIONS,
  optionBits,
  parseOptions,
  SetOption,
  timeArgument,
} from './options.js';
import { deleteKey, replyString } from './store.js';

export const get: CommandSpec = {
  name: 'get',
  summary: "Returns a key's string value.",
  since: '1.0.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key',
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    replyString(call, call.readString(1));
  },
};

export const getex: CommandSpec = {
  name: 'getex',
  summary: "Returns a key's string value, and sets or removes its TTL.",
  since: '6.2.0',
  group: 'string',
  complexity: 'O(1)',
  arity: -2,
  flags: ['write', 'fast'],
  keys: [
    {
      ...oneKey(['RW', 'access', 'update']),
      notes: 'RW and UPDATE because the TTL changes',
    },
  ],
  args: `key [expiration: ${TIME_ARGS}|PERSIST]`,
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { args } = call;
    const found = parseOptions(args, 2, GETEX_OPTIONS);
    const bits = optionBits(found);
    const e = call.readString(1);
    // As in Redis, the time is not validated if the key is missing.
    const timeAt = e !== 0 ? timeArgument(found) : 0;
    const atMs = timeAt !== 0 ? expiresAt(call, timeAt, bits) : 0;
    replyString(call, e);
    if (e === 0) return;
    if (atMs !== 0) {
      if ((bits & (SetOption.ExAt | SetOption.PxAt)) !== 0 && call.isPast(atMs))
        deleteAtOnce(call, e);
      else expireAt(call, e, atMs);
    } else if ((bits & SetOption.Persist) !== 0) {
      persist(call, e);
    }
  },
};

export const getdel: CommandSpec = {
  name: 'getdel',
  summary: "Returns a key's string value and deletes the key.",
  since: '6.2.0',
  group: 'string',
  complexity: 'O(1)',
  arity: 2,
  flags: ['write', 'fast'],
  keys: [oneKey(['RW', 'access', 'delete'])],
  args: 'key',
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const e = call.readString(1);
    replyString(call, e);
    deleteKey(call, e, false);
  },
};

function expireAt(call: Call, e: number, atMs: number | bigint): void {
  call.db.setExpiry(call.forChange(e), atMs);
  call.noteExpiry(call.db, e);
  call.changed(1, EventClass.Generic, 'expire');
  if (call.propagating) call.propagateAs('PEXPIREAT', call.args.view(1), String(atMs));
}

function persist(call: Call, e: number): void {
  if (!call.db.persist(call.forChange(e))) return;
  call.changed(1, EventClass.Generic, 'persist');
  call.propagateAs('PERSIST', call.args.view(1));
}
