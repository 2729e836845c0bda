/**
 * The shared views through which handlers access sorted sets. Each command opens them anew; their
 * state does not carry over.
 */
import { scratch } from '../../datastructs/memory/scratch.js';
import { KindSet } from '../../keyspace/kinds.js';
import { ZsetReader, ZsetWriter } from '../../keyspace/zset/open.js';
import type { Zset } from '../../keyspace/zset/zset.js';
import type { Call } from '../../server/api/call.js';

export const reader = scratch(new ZsetReader());
export const writer = scratch(new ZsetWriter());

/** Opens the sorted set of argument 1; undefined if the key is missing. */
export function readZset(call: Call): Zset | undefined {
  const e = call.readKind(1, KindSet.Zset);
  return e === 0 ? undefined : reader.open(call.db, e);
}
