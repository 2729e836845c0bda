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
  const { cluster, config } = call.server;
  const hasMemory =
    config.values['key-memory-histograms'] ||
    (cluster !== undefined && /yes|mem/.test(config.values['cluster-slot-stats-enabled']));
  for (const db of call.keyspace.databases) if (db.size > 0) text += yield* linesOf(db, hasMemory);
  call.reply.verbatim(text);
}

function* linesOf(db: Database, hasMemory: boolean): Work<string> {
  const histograms = histogramsOf(db);
  const ofMemory = hasMemory ? memoryHistogramsOf(db) : {};
  for (let e = 1; e < db.dict.entryTop; e++) {
    if (db.dict.isUsed(e)) {
      const type = typeName(db.kind(e));
      histograms[type]?.add(e);
      ofMemory[type]?.add(e);
    }
    if (e % KEYS_AT_ONCE === 0) yield;
  }
  return [...Object.values(histograms), ...Object.values(ofMemory)]
    .map((histogram) => histogram.line(db.index))
    .join('');
}

function histogramsOf(db: Database): Record<string, Histogram> {
  const [list, set, zset, hash] = [new List(), new KeySet(), new ZsetReader(), new HashFields()];
  return {
    string: new Histogram('strings_sizes', (e) => db.stringLength(e)),
    list: new Histogram('lists_items', (e) => list.open(db, e).length),
    set: new Histogram('sets_items', (e) => set.open(db, e).size),
    zset: new Histogram('zsets_items', (e) => zset.open(db, e).size),
    hash: new Histogram('hashes_items', (e) => hash.open(db, e).count),
  };
}

function memoryHistogramsOf(db: Database): Record<string, Histogram> {
  const of = (name: string) => new Histogram(`${name}_sizes`, (e) => db.memoryBytes(e));
  return { list: of('lists'), set: of('sets'), zset: of('zsets'), hash: of('hashes') };
}

class Histogram {
  /** Indexed by the bit length of the size. */
  private readonly counts: number[] = Array(10 * UNITS.length + 1).fill(0);

  constructor(
    private readonly name: string,
    private readonly lengthOf: (e: number) => number,
  ) {}

  add(e: number): void {
    const size = this.lengthOf(e);
    this.counts[size < 2 ** 32 ? 32 - Math.clz32(size) : 64 - Math.clz32(size / 2 ** 32)]!++;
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
