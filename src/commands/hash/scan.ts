/**
 * HSCAN: iterates over a hash. A listpack is returned in one call; a hash table has the guarantees
 * of the dict's scan (see dict-scan.ts). Expired fields are skipped.
 */
import { KindSet } from '../../keyspace/kinds.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import {
  beginScanned,
  matches,
  parseCursor,
  parseScanOptions,
  replyNothingScanned,
  replyWholeListpack,
  SCAN_ARGS,
  type ScanOptions,
  scanDict,
} from '../scan-options.js';
import { FIELDS, replyField, replyValue } from './access.js';

export const hscan: CommandSpec = {
  name: 'hscan',
  summary: 'Iterates over a hash with a cursor, returning fields and values.',
  since: '2.8.0',
  group: 'hash',
  complexity: 'O(1) per call; O(N) for a full iteration over N fields.',
  arity: -3,
  flags: ['readonly'],
  keys: [oneKey(['RO', 'access'])],
  args: `key cursor:int ${SCAN_ARGS} [NOVALUES]@7.4.0@valkey-8.0.0`,
  tips: ['nondeterministic_output'],
  reply: { tuple: ['bulk', { arrayOf: 'bulk' }] },
  run(call: Call) {
    const { args, db, reply } = call;
    let cursor = parseCursor(call, 2);
    const e = call.readKind(1, KindSet.Hash);
    if (e === 0) {
      replyNothingScanned(reply);
      return;
    }
    const options = parseScanOptions(args, 3, false, 'NOVALUES');
    FIELDS.open(db, e);
    const { pairs, table } = FIELDS;
    if (pairs !== undefined && options.pattern === undefined) {
      replyWholeListpack(reply, pairs, options);
      return;
    }
    let found: number[] = [];
    if (table !== undefined) {
      cursor = scanDict(table.dict, cursor, options.count, found);
      if (FIELDS.hasFieldTtls || options.pattern !== undefined) {
        found = found.filter((place) => {
          FIELDS.go(place);
          return isWanted(call, options);
        });
      }
    } else {
      cursor = 0;
      for (FIELDS.rewind(); FIELDS.next();) if (isWanted(call, options)) found.push(FIELDS.place);
    }
    replyFound(call, cursor, found, options);
  },
};

function isWanted(call: Call, options: ScanOptions): boolean {
  if (FIELDS.isExpired(call.expiryNow)) return false;
  return matches(options, FIELDS.field, FIELDS.fieldOff, FIELDS.fieldLen);
}

function replyFound(call: Call, cursor: number, found: number[], options: ScanOptions): void {
  beginScanned(call.reply, cursor, options.noValues ? found.length : found.length * 2);
  for (const place of found) {
    FIELDS.go(place);
    replyField(call);
    if (!options.noValues) replyValue(call);
  }
}
