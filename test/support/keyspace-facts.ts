/** Describes a keyspace in full, for comparing two servers. */
import { valueDigest } from '../../src/commands/server/debug/digest-commands.js';
import { PayloadWriter } from '../../src/formats/rdb/payload.js';
import { HashFields } from '../../src/keyspace/hash/hash-fields.js';
import type { Keyspace } from '../../src/keyspace/keyspace.js';
import { Kind } from '../../src/keyspace/kinds.js';

/** One line per key: database, name, expiry time, digest, and stream state or field TTLs. */
export function keyspaceFacts(keyspace: Keyspace): string[] {
  const lines: string[] = [];
  const payloads = new PayloadWriter();
  const fields = new HashFields();
  for (const db of keyspace.databases) {
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e)) continue;
      const kind = db.kind(e);
      const more: (string | number)[] = [];
      if (kind === Kind.Stream) more.push(payloads.write(db, e, false).toString('hex'));
      if (kind >= Kind.HashListpackEx) {
        fields.open(db, e);
        for (fields.rewind(); fields.next();) {
          const name = fields.field.subarray(fields.fieldOff, fields.fieldOff + fields.fieldLen);
          if (fields.expiresAt !== 0)
            more.push(`${Buffer.from(name).toString('latin1')}:${fields.expiresAt}`);
        }
        more.sort();
      }
      const name = db.keyName(e).toString('latin1');
      lines.push([db.index, name, db.expiryExact(e), valueDigest(db, e), ...more].join(' | '));
    }
  }
  return lines.sort();
}
