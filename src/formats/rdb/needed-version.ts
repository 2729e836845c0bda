/**
 * Finds the oldest RDB version that can hold the data set.
 *
 * Most newer content has no encoding in an older version, and forces the version up. Streams can be
 * encoded in every version, but older ones drop fields, which the loader then estimates: version 9
 * has no counters, and 10 has no active time of consumers. The caller decides whether to accept
 * that.
 */

import type { Database } from '../../keyspace/database.js';
import type { HashTable } from '../../keyspace/hash/hash-table.js';
import { isTimedSet, Kind } from '../../keyspace/kinds.js';
import type { OwnedObject } from '../../keyspace/object-table.js';
import { RdbNeed } from '../../keyspace/packing/packer.js';
import { rdbNeedOf } from '../../keyspace/stream/rdb-need.js';
import { Stream } from '../../keyspace/stream/stream.js';
import { RDB_VERSION_MIN, RdbVersion } from './format.js';

/** By RdbNeed. */
const STREAM_VERSIONS = [RDB_VERSION_MIN, RdbVersion.Listpacks, RdbVersion.SetListpacks];

/** The oldest version that can encode every key and function. It tests the newest features first. */
export function forcedVersion(
  databases: readonly Database[],
  functions: readonly Uint8Array[],
): number {
  if (databases.some((db) => db.content.blessed !== undefined || hasMemberTtls(db)))
    return RdbVersion.MemberExpiry;
  let hasIdempotency = false;
  for (const { content } of databases.filter((db) => db.content.hasNeededRedis8)) {
    if (content.packed.counts[RdbNeed.Arrays]! > 0) return RdbVersion.Arrays;
    for (let id = 0; id < content.objects.top; id++) {
      const object = content.objects.get(id) as OwnedObject | undefined;
      if (!object?.needsRedis8) continue;
      if (!(object instanceof Stream) || object.hasReleased) return RdbVersion.Arrays;
      hasIdempotency = true;
    }
  }
  if (hasIdempotency) return RdbVersion.Idempotency;
  if (databases.some((db) => db.content.fieldExpires.size > 0)) return RdbVersion.FieldExpiry;
  return functions.length > 0 ? RdbVersion.Listpacks : RDB_VERSION_MIN;
}

function hasMemberTtls(db: Database): boolean {
  if (!db.content.hasHadMemberTtls) return false;
  for (let slot = 0; slot < db.content.fieldExpires.size; slot++)
    if (isTimedSet(db.kind(db.content.fieldExpires.entryOf(slot)))) return true;
  return false;
}

/** The oldest version, 9 to 11, that drops no field of any stream. */
export function streamsVersion(databases: readonly Database[]): number {
  let version: number = RDB_VERSION_MIN;
  for (const { content } of databases.filter((db) => db.content.hasHadStreams)) {
    const packed = STREAM_VERSIONS.filter((_, need) => content.packed.counts[need]! > 0);
    version = Math.max(version, ...packed);
    for (let id = 0; id < content.objects.top; id++) {
      const object = content.objects.get(id);
      if (object instanceof Stream) version = Math.max(version, versionOfStream(object));
      if (version === RdbVersion.SetListpacks) return version;
    }
  }
  return version;
}

/**
 * The version in which to offer a value to a server that refuses its default DUMP payload: 80 for a
 * hash with field TTLs, otherwise the oldest that drops nothing.
 */
export function fallbackVersion(db: Database, e: number): number {
  if (hasFieldTtls(db, e) && !isTimedSet(db.kind(e))) return RdbVersion.Valkey;
  return db.kind(e) === Kind.Stream ? versionOfStream(db.peekObject(e) as Stream) : RDB_VERSION_MIN;
}

/** Whether a field of a hash, or a member of a set, has a TTL. */
export function hasFieldTtls(db: Database, e: number): boolean {
  const kind = db.kind(e);
  if (kind === Kind.HashDictEx) return (db.objectOf(e) as HashTable).hasFieldTtls;
  return kind >= Kind.HashListpackEx && db.content.fieldExpiry(e) !== Number.POSITIVE_INFINITY;
}

function versionOfStream(stream: Stream): number {
  return STREAM_VERSIONS[rdbNeedOf(stream)]!;
}

/** A log message that names the stream fields lost in a version below `streamsVersion`. */
export function streamLossText(version: number): string {
  const counters = 'entries-added, max-deleted-entry-id, entries-read of groups and ';
  const fields = `${version < RdbVersion.Listpacks ? counters : ''}active-time of consumers`;
  return `RDB version ${version} cannot hold these fields of streams: ${fields}`;
}
