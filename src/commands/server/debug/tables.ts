/** DEBUG HTSTATS and HTSTATS-KEY: how full hash tables are, and how long their chains. */
import { Dict } from '../../../datastructs/dict.js';
import { Listpack } from '../../../datastructs/listpack.js';
import { Arena } from '../../../datastructs/memory/arena.js';
import type { Database } from '../../../keyspace/database.js';
import { FIELD_SLOT_BYTES } from '../../../keyspace/hash/hash-fields.js';
import { InlineValue } from '../../../keyspace/inline-value.js';
import { isHashed, isWide, Kind } from '../../../keyspace/kinds.js';

/** Chains this long or longer are counted together. */
const LONGEST_CHAIN = 50;

/** A database's tables. */
export function databaseTables(db: Database, full: boolean): string {
  return `[Dictionary HT]\n${dictTables(db.dict, full)}[Expires HT]\n${expiryTable(db)}`;
}

/** The tables of a key's value; undefined if its encoding has none. */
export function keyTables(db: Database, e: number, full: boolean): string | undefined {
  const kind = db.kind(e);
  if (isHashed(kind)) return dictTables((db.objectOf(e) as { dict: Dict }).dict, full);
  if (!isWide(kind)) return undefined;
  // The encoding promises a table, so describe the one that the members would be in.
  const isTimed = kind >= Kind.HashListpackEx;
  const stride = kind === Kind.SetWide ? 1 : isTimed ? 3 : 2;
  const lp = new Listpack(new InlineValue().attach(db, e, isTimed ? FIELD_SLOT_BYTES : 0));
  const dict = new Dict(new Arena());
  dict.expand(lp.count / stride);
  for (let p = lp.first(); p !== 0; p = lp.skip(p, stride)) {
    lp.read(p);
    dict.insert(lp.buf, lp.off, lp.len, db.hasher.hash(lp.buf, lp.off, lp.len), 0, 0);
  }
  return dictTables(dict, full);
}

/** A hash table and, during rehashing, its target table. */
export function dictTables(dict: Dict, full: boolean): string {
  const [main, target] = dict.buckets;
  if (target === 0) return tableText(0, main, dict.size, full ? dict.chainLengths(0) : undefined);
  // Counting entries means traversing a table, so count the smaller one and derive the other.
  const moved =
    target < main ? entriesOf(dict.chainLengths(1)) : dict.size - entriesOf(dict.chainLengths(0));
  return (
    tableText(0, main, dict.size - moved, full ? dict.chainLengths(0) : undefined) +
    tableText(1, target, moved, full ? dict.chainLengths(1) : undefined)
  );
}

/** Expiry times are stored in a dense table, which has no buckets. */
function expiryTable(db: Database): string {
  return tableText(0, db.content.expires.size, db.content.expires.size, undefined);
}

/** @param chains how many buckets hold n entries, by n */
function tableText(
  which: 0 | 1,
  buckets: number,
  entries: number,
  chains: readonly number[] | undefined,
): string {
  const title = which === 0 ? 'main hash table' : 'rehashing target';
  let text = `Hash table ${which} stats (${title}):\n`;
  // A rehashing target is empty until the first bucket has moved, but its size is still reported.
  if (entries === 0 && which === 0) return `${text}No stats available for empty dictionaries\n`;
  text += ` table size: ${buckets}\n number of elements: ${entries}\n`;
  return chains === undefined || entries === 0 ? text : text + chainText(chains, buckets, entries);
}

function chainText(chains: readonly number[], buckets: number, entries: number): string {
  const used = buckets - (chains[0] ?? 0);
  let text =
    ` different slots: ${used}\n` +
    ` max chain length: ${chains.length - 1}\n` +
    ` avg chain length (counted): ${(entriesOf(chains) / used).toFixed(2)}\n` +
    ` avg chain length (computed): ${(entries / used).toFixed(2)}\n` +
    ' Chain length distribution:\n';
  for (let n = 0; n < Math.min(chains.length, LONGEST_CHAIN - 1); n++) {
    const count = chains[n] ?? 0;
    if (count > 0) text += `   ${n}: ${count} (${((count / buckets) * 100).toFixed(2)}%)\n`;
  }
  return text;
}

function entriesOf(chains: readonly number[]): number {
  return chains.reduce((sum, count, n) => sum + (count ?? 0) * n, 0);
}
