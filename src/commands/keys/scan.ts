/**
 * SCAN, KEYS and RANDOMKEY.
 *
 * SCAN returns every key that exists throughout the iteration at least once; the dict's scan
 * guarantees this. SCAN deletes the expired keys that it finds, whereas KEYS only skips them.
 */

import type { Database } from '../../keyspace/database.js';
import { Kind } from '../../keyspace/kinds.js';
import { typeOf } from '../../keyspace/type-of.js';
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { globMatch, isPlainPattern } from '../../text/glob.js';
import {
  beginScanned,
  keyMatches,
  parseCursor,
  parseScanOptions,
  SCAN_ARGS,
  type ScanOptions,
  scanDict,
} from '../scan-options.js';
import { hiddenSlots, isHidden, randomVisibleEntry } from './hidden-keys.js';

const STAR = 42;

export const scan: CommandSpec = {
  name: 'scan',
  summary: 'Iterates over the keys of the selected database with a cursor.',
  since: '2.8.0',
  group: 'generic',
  complexity: 'O(1) per call; O(N) for a full iteration over N keys.',
  arity: -2,
  flags: ['readonly', 'touches_arbitrary_keys'],
  args: `cursor:int ${SCAN_ARGS} [TYPE type]@6.0.0`,
  history: [['6.0.0', 'Takes `TYPE`.']],
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  reply: { tuple: ['bulk', { arrayOf: 'bulk' }] },
  run(call: Call) {
    const { args, db, reply } = call;
    const from = parseCursor(call, 1);
    const isRest = (call.client.flags & ClientFlag.Rest) !== 0;
    const options = parseScanOptions(args, 2, true, isRest ? 'WITHTYPE' : undefined);
    const found: number[] = [];
    const hidden = hiddenSlots(call);
    const cursor = scanDict(db.dict, from, options.count, found);
    let count = 0;
    for (const e of found) {
      if (!isHidden(call, hidden, e) && isWanted(call, e, options)) found[count++] = e;
    }
    beginScanned(reply, cursor, count * (options.withType ? 2 : 1));
    for (let i = 0; i < count; i++) {
      const e = found[i]!;
      replyKey(call, e);
      if (options.withType) reply.bulkText(typeOf(db, e));
    }
  },
};

export const keys: CommandSpec = {
  name: 'keys',
  summary: 'Returns the keys that match a pattern.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1) per key in the database, whether it matches or not.',
  arity: 2,
  flags: ['readonly'],
  categories: ['dangerous'],
  args: 'pattern:glob',
  tips: ['request_policy:all_shards', 'nondeterministic_output_order'],
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    const { args, db, reply } = call;
    const pattern = args.view(1);
    if (isPlainPattern(pattern)) {
      replyOnly(call, db.find(args.buf, args.off(1), args.len(1), 0));
      return;
    }
    const { dict } = db;
    // The glob `*` does not match the empty string, but KEYS * returns every key.
    const matchesAll = args.len(1) === 1 && pattern[0] === STAR;
    const hidden = hiddenSlots(call);
    const begun = reply.beginDeferred();
    let count = 0;
    for (let e = 1; e < dict.entryTop; e++) {
      if (!dict.isUsed(e)) continue;
      dict.locate(e);
      if (!matchesAll && !globMatch(pattern, dict.buf, dict.keyOff, dict.keyLen)) continue;
      if (isExpired(call, db, e) || isHidden(call, hidden, e)) continue;
      replyKey(call, e);
      count++;
    }
    reply.endDeferred(begun, 'array', count);
  },
};

/** RANDOMKEY's maximum number of attempts while expired keys cannot be deleted, as in Redis. */
const HELD_TRIES = 100;

export const randomkey: CommandSpec = {
  name: 'randomkey',
  summary: 'Returns a random key of the database.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 1,
  flags: ['readonly', 'touches_arbitrary_keys'],
  tips: ['request_policy:all_shards', 'response_policy:special', 'nondeterministic_output'],
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { db, keyspace, reply } = call;
    for (let tries = 1; ; tries++) {
      const e = randomVisibleEntry(call);
      if (e === 0) {
        reply.nil();
        return;
      }
      // If expired keys are not deleted, as during CLIENT PAUSE, all keys may be expired.
      if (!isExpired(call, db, e) || (!call.removesExpired && tries === HELD_TRIES)) {
        replyKey(call, e);
        return;
      }
      if (call.removesExpired) keyspace.expire(db, e);
    }
  },
};

/** Whether SCAN returns this key. Deletes the key if it has expired. */
export function isWanted(call: Call, e: number, options: ScanOptions): boolean {
  const { db, keyspace } = call;
  if (!keyMatches(options, db.dict, e)) return false;
  const expired = isExpired(call, db, e);
  if (expired && call.removesExpired) keyspace.expire(db, e);
  if (options.type === undefined) return !expired;
  // Redis looks the key up to learn its type, and counts that.
  if (expired) keyspace.misses++;
  else keyspace.hits++;
  if (expired) return false;
  const type = typeOf(db, e);
  return (db.kind(e) === Kind.Module ? type.toLowerCase() : type) === options.type;
}

export function isExpired(call: Call, db: Database, e: number): boolean {
  return db.isVolatile(e) && db.expiry(e) < call.expiryNow;
}

/** Replies with an array that holds this key, or an empty one if it is missing, expired or hidden. */
function replyOnly(call: Call, e: number): void {
  if (e === 0 || isExpired(call, call.db, e) || isHidden(call, hiddenSlots(call), e)) {
    call.reply.array(0);
    return;
  }
  call.reply.array(1);
  replyKey(call, e);
}

export function replyKey(call: Call, e: number): void {
  const { dict } = call.db;
  dict.locate(e);
  call.reply.bulk(dict.buf, dict.keyOff, dict.keyLen);
}
