/**
 * INFO keysizes: histograms of value sizes, in powers of two. They are computed on request, so
 * writes pay nothing for them. A key that changes during the computation may be counted twice or
 * missed.
 */

import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { HashFields } from '../../keyspace/hash/hash-fields.js';
import { typeName } from '../../keyspace/kinds.js';
import { List } from '../../keyspace/list/list.js';
import { KeySet } from '../../keyspace/set/key-set.js';
import { ZsetReader } from '../../keyspace/zset/open.js';
import type { Call } from '../../server/api/call.js';

const KEYS_AT_ONCE = 512;
const UNITS = ['', 'K', 'M', 'G'];

/** @param others the text of the other sections that were asked for */
export function* replyWithKeySizes(call: Call, others: string): Work {
  let text = `${others}${others && '\r\n'}# Keysizes\r\n`;
  for (const db of call.keyspace.databases) if (db.size > 0) text += yield* linesOf(db);
  call.reply.verbatim(text);
}

function* linesOf(db: Database): Work<string> {
  const histograms = histogramsOf(db);
  for (let e = 1; e < db.dict.entryTop; e++) {
    if (db.dict.isUsed(e)) histograms[typeName(db.kind(e))]?.add(e);
    if (e % KEYS_AT_ONCE === 0) yield;
  }
  return Object.values(histograms)
    .map((histogram) => histogram.line(db.index))
    .join('');
}

function histogramsOf(db: Database): Record<string, Histogram> {
  const [list, set, zset, hash] = [new List(), new KeySet(), new ZsetReader(), new HashFields()];
  return {
    string: new Histogram('strings_sizes', (e) => {
      db.open(e);
      return db.len;
    }),
    list: new Histogram('lists_items', (e) => list.open(db, e).length),
    set: new Histogram('sets_items', (e) => set.attach(db, e).size),
    zset: new Histogram('zsets_items', (e) => zset.open(db, e).size),
    hash: new Histogram('hashes_items', (e) => hash.open(db, e).count),
  };
}

class Histogram {
  /** Indexed by the bit length of the size. */
  private readonly counts: number[] = Array(33).fill(0);

  constructor(
    private readonly name: string,
    private readonly lengthOf: (e: number) => number,
  ) {}

  add(e: number): void {
    this.counts[32 - Math.clz32(this.lengthOf(e))]!++;
  }

  line(db: number): string {
    const bins = this.counts.flatMap((count, bits) =>
      count > 0 ? `${binName(bits - 1)}=${count}` : [],
    );
    return bins.length === 0 ? '' : `db${db}_distrib_${this.name}:${bins.join(',')}\r\n`;
  }
}

function binName(power: number): string {
  return power < 0 ? '0' : `${2 ** (power % 10)}${UNITS[Math.floor(power / 10)]}`;
}
