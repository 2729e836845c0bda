/** Converts DUMP payloads, by loading one at a time into a private database. */

import { ChunkWriter } from '../formats/rdb/chunk-writer.js';
import { RDB_VERSION_MIN, RdbType } from '../formats/rdb/format.js';
import { LoadContext } from '../formats/rdb/load-context.js';
import { isPayload, PayloadWriter, readPayload, sealPayload } from '../formats/rdb/payload.js';
import type { Database } from '../keyspace/database.js';
import { DetachedValue } from '../keyspace/detached-value.js';
import { HashFields } from '../keyspace/hash/hash-fields.js';
import { Keyspace } from '../keyspace/keyspace.js';
import { Kind } from '../keyspace/kinds.js';

const KEY = Buffer.from('key');
/** Nothing frees large values in the background, so the database is replaced after this much. */
const DATABASE_BYTES = 4 * 1024 * 1024;

export interface Field {
  readonly name: Buffer;
  readonly value: Buffer;
  readonly hasTtl: boolean;
}

/** The type of a payload whose encoding has expiry times for its fields or members. */
export function timedType([type = 0]: Uint8Array): 'hash' | 'set' | undefined {
  if (type >= RdbType.ValkeyHash && type <= RdbType.HashListpackEx) return 'hash';
  return type === RdbType.SetListpackEx || type === RdbType.SetMetadata ? 'set' : undefined;
}

/** A payload without expiry times, which every server reads. */
export function untimedPayload(type: 'hash' | 'set', fields: readonly Field[]): Buffer {
  const out = new ChunkWriter();
  out.byte(type === 'hash' ? RdbType.Hash : RdbType.Set);
  out.count(fields.length);
  for (const { name, value } of fields) {
    out.string(name, 0, name.length);
    if (type === 'hash') out.string(value, 0, value.length);
  }
  return sealPayload(out, RDB_VERSION_MIN);
}

/** Each method returns undefined for a payload that is damaged or of an unknown version. */
export class PayloadConverter {
  /** Without loaders, the values of modules pass through unchanged. */
  private readonly context = new LoadContext(new Map());
  private readonly writers = new Map<number, PayloadWriter>();
  private loadedBytes = DATABASE_BYTES;

  /** @param payload has a `timedType` */
  fields(payload: Uint8Array): Field[] | undefined {
    return this.withValue(payload, (db, e) => {
      const fields: Field[] = [];
      const hash = new HashFields().open(db, e);
      for (hash.rewind(); hash.next();) {
        fields.push({
          name: Buffer.copyBytesFrom(hash.field, hash.fieldOff, hash.fieldLen),
          value: Buffer.copyBytesFrom(hash.value, hash.valueOff, hash.valueLen),
          hasTtl: hash.expiresAt !== 0,
        });
      }
      return fields;
    });
  }

  /** The value in this RDB version, or in a later one if its content requires that. */
  inVersion(payload: Uint8Array, version: number): Buffer | undefined {
    const writer = this.writers.getOrInsertComputed(version, () => new PayloadWriter(version));
    return this.withValue(payload, (db, e) => writer.write(db, e, true));
  }

  private withValue<T>(payload: Uint8Array, use: (db: Database, e: number) => T): T | undefined {
    if (!isPayload(payload, 0, payload.length, true)) return undefined;
    const { context } = this;
    if (this.loadedBytes >= DATABASE_BYTES) {
      context.db = new Keyspace({ databases: 1, random: Math.random }).databases[0]!;
      this.loadedBytes = 0;
    }
    this.loadedBytes += payload.length;
    context.isAlone = true;
    context.isDeep = true;
    const { db } = context;
    const value = new DetachedValue();
    readPayload(payload, 0, payload.length, context, value);
    if (value.kind === Kind.None) return undefined;
    const e = value.addTo(db, KEY, 0, KEY.length, 0);
    const result = use(db, e);
    db.remove(e);
    return result;
  }
}
