/**
 * ZSCAN: cursor-based iteration over a sorted set.
 *
 * A listpack is returned in one call. A skip list's members are visited through its dict, whose
 * cursor stays valid while the set changes (see dict-scan.ts). The scores of a set that reports
 * `skiplist` are formatted with 17 significant digits, which Redis does only here. Those of a
 * `listpack` are returned as they are stored.
 */
import { KindSet } from '../../keyspace/kinds.js';
import type { ZsetListpack } from '../../keyspace/zset/zset-listpack.js';
import { ZsetSkiplist } from '../../keyspace/zset/zset-skiplist.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { DOUBLE_TEXT, printDouble17g } from '../../text/double.js';
import { replyElements } from '../reply-listpack.js';
import {
  beginScanned,
  matches,
  matching,
  parseCursor,
  parseScanOptions,
  replyNothingScanned,
  replyWholeListpack,
  SCAN_ARGS,
  type ScanOptions,
  scanDict,
} from '../scan-options.js';
import { reader } from './scratch.js';
import { READ_KEY } from './specs.js';

export const zscan: CommandSpec = {
  name: 'zscan',
  summary: 'Iterates over a sorted set with a cursor, returning members and scores.',
  since: '2.8.0',
  group: 'sorted-set',
  complexity: 'O(1) per call; O(N) for a full iteration over N members.',
  arity: -3,
  flags: ['readonly'],
  keys: [READ_KEY],
  args: `key cursor:int ${SCAN_ARGS} [NOSCORES]@valkey-8.0.0`,
  history: [['8.0.0', 'Takes `NOSCORES`, as in Valkey.']],
  tips: ['nondeterministic_output'],
  reply: { tuple: ['bulk', { arrayOf: 'bulk' }] },
  run(call: Call) {
    const { args, db, reply } = call;
    const cursor = parseCursor(call, 2);
    const e = call.readKind(1, KindSet.Zset);
    if (e === 0) {
      replyNothingScanned(reply);
      return;
    }
    const options = parseScanOptions(args, 3, false, 'NOSCORES');
    const zset = reader.open(db, e);
    if (zset instanceof ZsetSkiplist) scanSome(reply, zset, cursor, options);
    else replyAll(reply, zset as ZsetListpack, options);
  },
};

function replyAll(reply: ReplyWriter, zset: ZsetListpack, options: ScanOptions): void {
  const { isWide, lp } = zset;
  if (!isWide && options.pattern === undefined) {
    replyWholeListpack(reply, lp, options);
    return;
  }
  reply.array(2);
  reply.bulkInt(0);
  const begun = reply.beginDeferred();
  let elements = 0;
  for (let p = zset.first(); p !== 0; p = zset.next(p)) {
    zset.read(p);
    if (!matches(options, zset.buf, zset.off, zset.len)) continue;
    reply.bulk(zset.buf, zset.off, zset.len);
    elements += options.noValues ? 1 : 2;
    if (options.noValues) continue;
    if (isWide) replyScore17g(reply, zset.score(p));
    else replyElements(reply, lp, lp.next(p), 1, 1);
  }
  reply.endDeferred(begun, 'array', elements);
}

function scanSome(
  reply: ReplyWriter,
  zset: ZsetSkiplist,
  from: number,
  options: ScanOptions,
): void {
  const { dict } = zset;
  const seen: number[] = [];
  const cursor = scanDict(dict, from, options.count, seen);
  const found = matching(options, dict, seen);
  beginScanned(reply, cursor, (options.noValues ? 1 : 2) * found.length);
  for (const e of found) {
    zset.readEntry(e);
    reply.bulk(zset.buf, zset.off, zset.len);
    if (!options.noValues) replyScore17g(reply, zset.score(zset.list.positionOf(e)));
  }
}

function replyScore17g(reply: ReplyWriter, score: number): void {
  reply.bulk(DOUBLE_TEXT, 0, printDouble17g(score));
}
