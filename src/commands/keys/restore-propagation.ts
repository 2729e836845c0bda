/**
 * Propagates RESTORE in a form that Redis and Valkey both accept, as replicas and from an AOF.
 *
 * The TTL becomes absolute, and the payload gets a common RDB version. A hash with field TTLs has no
 * common encoding, so it is propagated as DEL, HSET and HPEXPIREAT. That takes one step however large
 * the hash is, so a large one is converted only if Valkey is known to be involved.
 */

import { HashFields } from '../../keyspace/hash/hash-fields.js';
import type { Call } from '../../server/api/call.js';
import { propagateBlessing } from '../propagate-elements.js';

/** A hash with a smaller payload is always converted to commands. */
const SMALL_PAYLOAD_BYTES = 32 * 1024;
/** The number of fields per HSET. */
const BATCH_FIELDS = 512;

type Request = (string | Uint8Array)[];

/**
 * @param e the restored entry
 * @param expiry the key's expiry time; 0 for none
 * @param isAbsolute whether the request has ABSTTL
 * @param isUnportable see DetachedValue
 */
export function propagateRestore(
  call: Call,
  e: number,
  expiry: bigint,
  isAbsolute: boolean,
  isUnportable: boolean,
): void {
  const { args, db, server } = call;
  const given = args.view(3);
  const forValkey =
    given.length < SMALL_PAYLOAD_BYTES ||
    server.replication.replicas.hasValkey9 ||
    server.config.values['rdb-version'] === '80';
  const source = isUnportable ? server.payloads.serialize(db, e) : given;
  const payload = server.payloads.portable(db, e, source, forValkey);
  if (payload === undefined) {
    propagateHash(call, e, expiry);
    return;
  }
  const addsAbsolute = expiry !== 0n && !isAbsolute;
  if (payload === given && !addsAbsolute) return;
  const request: Request = [args.view(0), args.view(1), String(expiry), payload];
  for (let i = 4; i < args.count; i++) request.push(args.view(i));
  if (addsAbsolute) request.push('ABSTTL');
  call.propagateRequest(request);
}

function propagateHash(call: Call, e: number, expiry: bigint): void {
  const key = call.args.view(1);
  const hash = new HashFields().open(call.db, e);
  const pairs: Uint8Array[] = [];
  const expiries: Request[] = [];
  for (hash.rewind(); hash.next();) {
    const field = Buffer.from(hash.field.subarray(hash.fieldOff, hash.fieldOff + hash.fieldLen));
    const value = Buffer.from(hash.value.subarray(hash.valueOff, hash.valueOff + hash.valueLen));
    pairs.push(field, value);
    if (hash.expiresAt === 0) continue;
    expiries.push(['HPEXPIREAT', key, String(hash.expiresAt), 'FIELDS', '1', field]);
  }
  call.propagateAs('DEL', key);
  for (let i = 0; i < pairs.length; i += 2 * BATCH_FIELDS) {
    call.propagateAs('HSET', key, ...pairs.slice(i, i + 2 * BATCH_FIELDS));
  }
  for (const request of expiries) call.propagateRequest(request);
  if (expiry !== 0n) call.propagateAs('PEXPIREAT', key, String(expiry));
  propagateBlessing(call, 1);
}
