/**
 * TTL, PTTL, EXPIRETIME and PEXPIRETIME: a key's TTL or expiry time.
 *
 * All return -2 for a missing key and -1 for a key without a TTL. Seconds are rounded to the
 * nearest integer. Times too large for a double are computed with all 64 bits.
 */
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';

const NO_KEY = -2;
const NO_EXPIRY = -1;
/** Up to this time, arithmetic on numbers is exact. */
const EXACT_MS = 2 ** 52;

/** Declaration fields shared by the commands. */
const FORM = {
  group: 'generic',
  complexity: 'O(1)',
  arity: 2,
  flags: ['readonly', 'fast'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key',
  reply: 'integer',
} as const;

export const ttl: CommandSpec = {
  ...FORM,
  name: 'ttl',
  summary: "Returns a key's remaining TTL, in seconds.",
  since: '1.0.0',
  history: [['2.8.0', 'Returns -2 for a missing key.']],
  tips: ['nondeterministic_output'],
  run(call: Call) {
    replySeconds(call, call.now);
  },
};

export const pttl: CommandSpec = {
  ...FORM,
  name: 'pttl',
  summary: "Returns a key's remaining TTL, in milliseconds.",
  since: '2.6.0',
  history: [['2.8.0', 'Returns -2 for a missing key.']],
  tips: ['nondeterministic_output'],
  run(call: Call) {
    replyMs(call, call.now);
  },
};

export const expiretime: CommandSpec = {
  ...FORM,
  name: 'expiretime',
  summary: "Returns a key's expiry time, as a Unix time in seconds.",
  since: '7.0.0',
  run(call: Call) {
    replySeconds(call, 0);
  },
};

export const pexpiretime: CommandSpec = {
  ...FORM,
  name: 'pexpiretime',
  summary: "Returns a key's expiry time, as a Unix time in milliseconds.",
  since: '7.0.0',
  run(call: Call) {
    replyMs(call, 0);
  },
};

/** Replies with the ms from `fromMs` until the key of argument 1 expires. */
function replyMs(call: Call, fromMs: number): void {
  const e = lookUp(call);
  if (e === 0) return;
  const ms = call.db.expiry(e) - fromMs;
  if (ms < EXACT_MS) call.reply.int(Math.max(ms, 0));
  else call.reply.int64(call.db.expiryExact(e) - BigInt(fromMs));
}

/** Like `replyMs`, in seconds. */
function replySeconds(call: Call, fromMs: number): void {
  const e = lookUp(call);
  if (e === 0) return;
  const ms = call.db.expiry(e) - fromMs;
  if (ms < EXACT_MS) {
    call.reply.int(Math.floor((Math.max(ms, 0) + 500) / 1000));
    return;
  }
  call.reply.int64((call.db.expiryExact(e) - BigInt(fromMs) + 500n) / 1000n);
}

/** Returns the entry of argument 1 if it has a TTL. Otherwise writes the reply and returns 0. */
function lookUp(call: Call): number {
  const e = call.readNoTouch(1);
  if (e !== 0 && call.db.isVolatile(e)) return e;
  call.reply.int(e === 0 ? NO_KEY : NO_EXPIRY);
  return 0;
}
