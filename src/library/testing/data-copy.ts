/**
 * An in-memory copy of a server's keys, search index definitions and function libraries. It backs
 * `snapshot()` and `restore()`, and carries a node's data across a restart. It is put back by commands, so
 * that replicas, the AOF, WATCH and client tracking see the change.
 */

import type { Server } from '../../app/server.js';
import type { Database } from '../../keyspace/database.js';
import type { FieldType } from '../../keyspace/hash/field-types.js';
import { HashFields } from '../../keyspace/hash/hash-fields.js';
import { keySlot } from '../../keyspace/key-slot.js';
import { RDB_VERSION_MAX } from '../../persistence/rdb/format.js';
import { hasFieldTtls } from '../../persistence/rdb/needed-version.js';
import { PayloadWriter } from '../../persistence/rdb/payload.js';
import { Args } from '../../resp/args.js';
import type { DirectCommands } from './direct-commands.js';

const RESTORE = Buffer.from('RESTORE');
const ABSTTL = Buffer.from('ABSTTL');

type FieldExpiry = readonly [field: Buffer, atMs: number, type: FieldType];

interface SavedKey {
  readonly name: Buffer;
  readonly payload: Buffer;
  readonly isBlessed: boolean;
  /** Unix time in milliseconds, if the key has a TTL. */
  readonly expiry: bigint | undefined;
  /** The expiry times of a hash's fields or a set's members, if any has a TTL. */
  readonly fieldExpiries: readonly FieldExpiry[] | undefined;
}

export class DataCopy {
  /** Unix time in milliseconds, by the server's clock. */
  readonly takenMs: number;
  private readonly keys = new Map<number, SavedKey[]>();
  private readonly functions: Buffer;
  private readonly moduleRequests: readonly Args[];

  /**
   * @param server may have been stopped
   * @param shards the other masters of its cluster, to copy their keys too
   */
  constructor(server: Server, shards: readonly Server[] = []) {
    this.takenMs = Math.floor(server.clock.now());
    this.functions = server.scripting.functions.dump();
    this.moduleRequests = server.modules.requests();
    for (const db of [server, ...shards].flatMap(usedDatabases))
      this.keys.set(db.index, this.copy(db).concat(this.keys.get(db.index) ?? []));
  }

  private copy(db: Database): SavedKey[] {
    const writer = new PayloadWriter(RDB_VERSION_MAX, { keepsLinks: true });
    const keys: SavedKey[] = [];
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e) || (db.isVolatile(e) && db.expiry(e) <= this.takenMs)) continue;
      keys.push({
        name: db.keyName(e),
        payload: writer.write(db, e, false),
        isBlessed: db.isBlessed(e),
        expiry: db.isVolatile(e) ? db.expiryExact(e) : undefined,
        fieldExpiries: hasFieldTtls(db, e) ? fieldExpiriesOf(db, e) : undefined,
      });
    }
    return keys;
  }

  /** @throws CommandError if the server is a cluster node, and a key belongs to another node */
  expectOwnKeys(direct: DirectCommands): void {
    for (const keys of this.keys.values()) for (const { name } of keys) direct.expectOwnKey(name);
  }

  /**
   * Replaces the server's data with this copy.
   * @param shiftMs is added to the expiry times of keys, hash fields and set members
   */
  restoreInto(direct: DirectCommands, shiftMs: number): void {
    flush(direct);
    for (const request of this.moduleRequests) direct.runRaw(request, 0);
    this.fill(direct, shiftMs, () => true);
  }

  /** Like `restoreInto`, for all masters of a cluster. Each key goes to the one that owns its slot now. */
  distribute(shards: readonly DirectCommands[], shiftMs: number): void {
    for (const shard of shards) flush(shard);
    for (const request of this.moduleRequests) shards[0]!.runRaw(request, 0);
    for (const shard of shards)
      this.fill(shard, shiftMs, ({ name }) =>
        shard.server.routes!.isMine(keySlot(name, 0, name.length)),
      );
  }

  private fill(
    direct: DirectCommands,
    shiftMs: number,
    isWanted: (key: SavedKey) => boolean,
  ): void {
    direct.run(['FUNCTION', 'RESTORE', this.functions, 'FLUSH']);
    for (const [db, all] of this.keys) {
      const keys = all.filter(isWanted);
      direct.runAll(
        keys.map((key) => restoreRequest(key, shiftMs)),
        db,
      );
      for (const { isBlessed, name } of keys) {
        if (isBlessed && direct.run(['EXISTS', name], db) === 1)
          direct.run(['BLESS', 'SET', name, 'NO-EVICT'], db);
      }
      // At time 0, the fields have not expired yet.
      if (shiftMs !== 0) for (const key of keys) direct.runAll(fieldRequests(key, shiftMs), db, 0);
    }
  }
}

function fieldExpiriesOf(db: Database, e: number): FieldExpiry[] {
  const hash = new HashFields().open(db, e);
  const found: FieldExpiry[] = [];
  for (hash.rewind(); hash.next(); ) {
    const { expiresAt, field, fieldLen, fieldOff } = hash;
    if (expiresAt !== 0)
      found.push([
        Buffer.from(field.subarray(fieldOff, fieldOff + fieldLen)),
        expiresAt,
        hash.type,
      ]);
  }
  return found;
}

function restoreRequest({ name, payload, expiry }: SavedKey, shiftMs: number): Args {
  const atMs = expiry === undefined ? '0' : String(expiry + BigInt(shiftMs));
  return Args.from([RESTORE, name, atMs, payload, ABSTTL]);
}

function fieldRequests({ name, fieldExpiries = [] }: SavedKey, shiftMs: number): Args[] {
  return fieldExpiries.map(([field, atMs, { expireCommand, keyword }]) =>
    Args.from([expireCommand, name, String(Math.max(1, atMs + shiftMs)), keyword, '1', field]),
  );
}

/** Deletes all keys. Unlike FLUSHALL, it writes no RDB file and skips empty databases. */
export function flush(direct: DirectCommands): void {
  for (const { index } of usedDatabases(direct.server)) direct.run(['FLUSHDB'], index);
}

/** Like `flush`, and deletes the function libraries too, unless the configuration keeps them. */
export function clear(direct: DirectCommands): void {
  flush(direct);
  if (direct.server.config.values['test-reset-keeps-functions']) return;
  if ((direct.run(['FUNCTION', 'LIST']) as unknown[]).length > 0) direct.run(['FUNCTION', 'FLUSH']);
}

function usedDatabases(server: Server): Database[] {
  return server.keyspace.databases.filter(
    ({ index, size }) => size > 0 || (index === 0 && !server.modules.isEmpty),
  );
}
