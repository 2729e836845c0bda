/**
 * Shared by the string commands: storing an argument at a key, and replying with a key's string.
 *
 * SET, GET, MSET and MGET depend on this code, which allocates nothing; guarded by `npm run bench`.
 */

import { fitsWell, SPARE_MAX_BYTES } from '../../datastructs/memory/buffer-pool.js';
import { INLINE_MAX, stringKind } from '../../keyspace/database.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import { LargeString } from '../../keyspace/large-string.js';
import { typeOf } from '../../keyspace/type-of.js';
import type { Call } from '../../server/api/call.js';
import { notifyPastExpiry } from '../past-expiry.js';

/**
 * Stores argument `value` as the string of the key at argument `key`.
 * @param e the key's entry, or 0 if the key is missing
 * @param keepTtl whether an existing TTL is kept
 * @returns the key's entry
 */
export function storeArgument(
  call: Call,
  key: number,
  e: number,
  value: number,
  keepTtl: boolean,
): number {
  const { args } = call;
  const at = args.base + value;
  const len = args.lens[at]!;
  if (len > SPARE_MAX_BYTES && fitsWell(len, args.buf) && call.client.dropsInputAfter(args)) {
    return storeWithoutCopy(call, key, e, value, keepTtl);
  }
  if (e === 0) return call.addString(key, args.buf, args.offs[at]!, len);
  if (call.keyspace.notifiesReplaced) notifyReplaced(call, key, e);
  call.db.setString(e, args.buf, args.offs[at]!, len, keepTtl);
  return e;
}

/** Like `storeArgument` for the key in argument 1, with a TTL. A new key's block gets its final layout at once. */
export function storeVolatile(call: Call, e: number, value: number, atMs: number | bigint): number {
  const { args, db } = call;
  const { buf } = args;
  const off = args.off(value);
  const len = args.len(value);
  if (e === 0 && len <= INLINE_MAX && typeof atMs === 'number' && !call.keyspace.observed) {
    const kind = stringKind(buf, off, len);
    return db.addVolatile(buf, args.off(1), args.len(1), args.hash(1), kind, buf, off, len, atMs);
  }
  const stored = storeArgument(call, 1, e, value, true);
  db.setExpiry(stored, atMs);
  return stored;
}

/** A value that fills the query buffer keeps that buffer, as in Redis: a copy would double the memory. */
function storeWithoutCopy(
  call: Call,
  key: number,
  e: number,
  value: number,
  keepTtl: boolean,
): number {
  const { args } = call;
  const off = args.off(value);
  const large = new LargeString(args.buf.subarray(off, off + args.len(value)), args.len(value));
  if (e === 0) return call.addObject(key, Kind.StringLarge, large);
  if (call.keyspace.notifiesReplaced) notifyReplaced(call, key, e);
  call.db.setObject(e, Kind.StringLarge, large, keepTtl);
  return e;
}

function notifyReplaced(call: Call, key: number, e: number): void {
  call.replaced(call.db, key, typeOf(call.db, e), 'string');
}

/** Sets the expiry time of the key at argument `key` and emits the `expire` event. */
export function expireKey(call: Call, key: number, e: number, atMs: number | bigint): void {
  call.db.setExpiry(e, atMs);
  call.noteExpiry(call.db, e);
  call.notify(key, EventClass.Generic, 'expire');
}

/** Removes the entry of argument 1, if it has one. @param isLazy whether it counts as freed lazily */
export function deleteKey(call: Call, e: number, isLazy: boolean): void {
  if (e === 0) return;
  if (isLazy) call.keyspace.noteLazy(call.db, e);
  call.db.remove(e);
  call.changed(1, EventClass.Generic, 'del');
  if (call.propagating) call.propagateAs('DEL', call.args.view(1));
}

/**
 * Removes the key of a write whose expiry time has passed. Redis 8 counts it as an expired key.
 * @param lazy the directive that decides whether this is propagated as UNLINK or DEL
 */
export function expireAtOnce(
  call: Call,
  e: number,
  lazy: 'lazyfree-lazy-expire' | 'lazyfree-lazy-server-del',
): void {
  if (call.follows.immediateExpiry) call.keyspace.expired++;
  if (e === 0) return;
  const { values } = call.server.config;
  if (values['lazyfree-lazy-server-del']) call.keyspace.noteLazy(call.db, e);
  call.db.remove(e);
  notifyPastExpiry(call);
  call.propagateAs(values[lazy] ? 'UNLINK' : 'DEL', call.args.view(1));
}

/** Propagates an unconditional SET. @param atMs the expiry time; if it is 0, `keepTtl` applies */
export function propagateSet(
  call: Call,
  key: number,
  value: Uint8Array,
  atMs: number | bigint,
  keepTtl: boolean,
): void {
  const name = call.args.view(key);
  if (atMs !== 0) call.propagateAs('SET', name, value, 'PXAT', String(atMs));
  else if (keepTtl) call.propagateAs('SET', name, value, 'KEEPTTL');
  else call.propagateAs('SET', name, value);
}

/** Replies with an entry's string, or nil if `e` is 0. */
export function replyString(call: Call, e: number): void {
  const { db, reply } = call;
  if (e === 0) {
    reply.nil();
    return;
  }
  db.open(e, true);
  reply.bulk(db.buf, db.off, db.len);
}
