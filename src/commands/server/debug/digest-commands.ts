/**
 * DEBUG DIGEST: a digest of the dataset that depends on neither insertion order nor encoding. It
 * equals Redis's digest of the same data, so the two servers can be compared.
 *
 * Source: the comment on computeDatasetDigest in Redis's debug.c
 */
import type { Database } from '../../../keyspace/database.js';
import { Digest } from './digest.js';
import { mixContent } from './digest-content.js';

/** Marks a key that has a TTL. The time is omitted, since two servers may differ by a few ms. */
const EXPIRES = Buffer.from('!!expire!!');

/** The digest of all databases, including expired keys that are not deleted yet. */
export function datasetDigest(databases: readonly Database[]): string {
  const total = new Digest();
  for (const db of databases) {
    if (db.size === 0) continue;
    total.mixNumber(db.index);
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e)) continue;
      const digest = new Digest();
      digest.mix(db.keyName(e));
      mixValue(digest, db, e);
      total.add(digest);
    }
  }
  return total.toString();
}

/** The digest of one value and of whether it has a TTL; all zeros for a missing key (`e` is 0). */
export function valueDigest(db: Database, e: number): string {
  const digest = new Digest();
  if (e !== 0) mixValue(digest, db, e);
  return digest.toString();
}

function mixValue(digest: Digest, db: Database, e: number): void {
  mixContent(digest, db, e);
  if (db.isVolatile(e)) digest.add(EXPIRES);
}
