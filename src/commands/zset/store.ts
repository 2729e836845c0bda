/**
 * Stores the results of ZRANGESTORE, ZUNIONSTORE, GEOSEARCHSTORE and similar commands.
 *
 * A result is built outside the keyspace (ZsetWriter.begin), so the destination may also be a
 * source. It replaces the destination's value and clears its TTL. An empty result deletes the
 * destination.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import type { ZsetWriter } from '../../keyspace/zset/open.js';
import type { Call } from '../../server/api/call.js';
import { deleteDestination } from '../delete-destination.js';
import { propagateBlessing, propagateElements } from '../propagate-elements.js';
import { reader } from './scratch.js';

/** Stores a newly built, non-empty set at the key of argument `i`, which must not exist. */
export function addZset(call: Call, i: number, built: ZsetWriter): void {
  const { object } = built;
  const { buf, off, len } = built.bytes.range;
  if (object !== undefined) call.addObject(i, built.kind, object);
  else call.addRaw(i, built.kind, buf, off, len);
}

/**
 * Stores a newly built set as a command's result at the key of argument `i`, and signals the
 * change.
 * @param event the keyspace event
 */
export function storeZset(call: Call, i: number, built: ZsetWriter, event: string): void {
  if (built.zset.size === 0) {
    built.dispose();
    deleteDestination(call, i);
    return;
  }
  const { object } = built;
  const { buf, off, len } = built.bytes.range;
  if (object !== undefined) call.putObject(i, built.kind, object);
  else call.putRaw(i, built.kind, buf, off, len);
  call.changed(i, EventClass.Zset, event);
}

/** Propagates what was stored under argument `i` as DEL and ZADD: older servers could not compute it. */
export function propagateZset(call: Call, i: number): void {
  if (!call.propagating) return;
  call.propagateAs('DEL', call.args.view(i));
  const e = call.readNoStats(i);
  if (e === 0) return;
  const zset = reader.open(call.db, e);
  const pairs: (string | Buffer)[] = [];
  for (let p = zset.first(); p !== 0; p = zset.next(p)) {
    const score = zset.score(p);
    zset.read(p);
    const member = Buffer.from(zset.buf.subarray(zset.off, zset.off + zset.len));
    pairs.push(scoreArgument(score), member);
  }
  propagateElements(call, 'ZADD', i, pairs);
  propagateBlessing(call, i);
}

export function scoreArgument(score: number): string {
  return Object.is(score, -0) ? '-0' : String(score);
}
