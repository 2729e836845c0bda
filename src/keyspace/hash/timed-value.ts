/** Chooses the encoding of a hash or set with TTLs that has been built as a table. */
import { Listpack } from '../../datastructs/listpack.js';
import { HeapBytes } from '../../datastructs/memory/byte-store.js';
import type { Database } from '../database.js';
import type { DetachedValue } from '../detached-value.js';
import { WIDE_MAX_BYTES, WIDE_MAX_MEMBERS } from '../wide-limits.js';
import { HASH_FIELDS } from './field-types.js';
import { withFieldSlot } from './hash-fields.js';
import type { HashTable } from './hash-table.js';

/**
 * Turns a table with field TTLs into a value, which is a listpack if it is small.
 * @param isCompact whether it is within the configured limits of the listpack encoding
 */
export function finishTimed(
  db: Database,
  table: HashTable,
  value: DetachedValue,
  isCompact = false,
): void {
  const { type } = table;
  const earliest = table.hasFieldTtls ? table.earliestExpiry() : Number.POSITIVE_INFINITY;
  if (isCompact || (table.size <= WIDE_MAX_MEMBERS && table.dict.blockBytes <= WIDE_MAX_BYTES)) {
    const bytes = withFieldSlot(tripletsOf(table));
    db.discarded.add(table.dispose());
    value.setBytes(isCompact ? type.listpackKind : type.wideKind, bytes, 0, bytes.length);
  } else value.setObject(type.tableKind, table);
  value.fieldExpiryMs = earliest;
}

/** A listpack of (field, value, expiry time), sorted by time, with fields without a TTL last. */
function tripletsOf(table: HashTable): Uint8Array {
  const { dict } = table;
  const fields: number[] = [];
  for (let f = 1; f < dict.entryTop; f++) if (dict.isUsed(f)) fields.push(f);
  const timeOf = (f: number): number => table.expiresAt(f) || Number.MAX_SAFE_INTEGER;
  const bytes = HeapBytes.pooled();
  Listpack.init(bytes);
  const triplets = new Listpack(bytes);
  for (const f of fields.sort((a, b) => timeOf(a) - timeOf(b))) {
    dict.locate(f);
    const valLen = table.type === HASH_FIELDS ? dict.valLen : 0;
    triplets.appendPair(dict.buf, dict.keyOff, dict.keyLen, dict.buf, dict.valOff, valLen);
    triplets.appendInteger(table.expiresAt(f));
  }
  return bytes.view();
}
