/** SMEMBERS and SSCAN: all members of a set, at once or with a cursor. */

import type { StoredSet } from '../../keyspace/set/key-set.js';
import { TimedSet } from '../../keyspace/set/timed-set.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import {
  beginScanned,
  matches,
  matching,
  parseCursor,
  parseScanOptions,
  replyNothingScanned,
  SCAN_ARGS,
  type ScanOptions,
  scanDict,
} from '../scan-options.js';
import { Expire, readSet, replyMembers } from './open.js';

export const smembers: CommandSpec = {
  name: 'smembers',
  summary: 'Lists every member of a set.',
  since: '1.0.0',
  group: 'set',
  complexity: 'O(N) for a set of N members.',
  arity: 2,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: 'key',
  tips: ['nondeterministic_output_order'],
  reply: { setOf: 'bulk' },
  run(call: Call) {
    const set = readSet(call, Expire.None);
    if (set === undefined) call.reply.set(0);
    else replyMembers(call, set);
  },
};

export const sscan: CommandSpec = {
  name: 'sscan',
  summary: 'Iterates over the members of a set with a cursor.',
  since: '2.8.0',
  group: 'set',
  complexity: 'O(1) per call; O(N) for a full iteration over N members.',
  arity: -3,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: `key cursor:int ${SCAN_ARGS}`,
  tips: ['nondeterministic_output'],
  reply: { tuple: ['bulk', { arrayOf: 'bulk' }] },
  run(call: Call) {
    const { args, reply } = call;
    const cursor = parseCursor(call, 2);
    const set = readSet(call, Expire.None);
    if (set === undefined) {
      // The options are not validated if the key is missing.
      replyNothingScanned(reply);
      return;
    }
    const options = parseScanOptions(args, 3, false);
    if (set.table !== undefined) replySome(call, set, cursor, options);
    else replyAll(call, set, options);
  },
};

/** One scan step through a hash table. */
function replySome(call: Call, set: StoredSet, from: number, options: ScanOptions): void {
  const { reply } = call;
  const { dict } = set.table!;
  const seen: number[] = [];
  const cursor = scanDict(dict, from, options.count, seen);
  const live = set instanceof TimedSet ? seen.filter((e) => set.shows(e)) : seen;
  const found = matching(options, dict, live);
  beginScanned(reply, cursor, found.length);
  for (const e of found) {
    dict.locate(e);
    reply.bulk(dict.buf, dict.keyOff, dict.keyLen);
  }
}

/** Small sets are returned as a whole. */
function replyAll(call: Call, set: StoredSet, options: ScanOptions): void {
  const { reply } = call;
  reply.array(2);
  reply.bulkInt(0);
  const begun = reply.beginDeferred();
  let count = 0;
  for (set.rewind(); set.next();) {
    if (!matches(options, set.buf, set.off, set.len)) continue;
    reply.bulk(set.buf, set.off, set.len);
    count++;
  }
  reply.endDeferred(begun, 'array', count);
}
