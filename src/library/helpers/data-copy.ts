/**
 * An in-memory copy of a server's keys, search index definitions and function libraries. It backs
 * `snapshot()` and `restore()`, and carries a node's data across a restart. It is put back by commands, so
 * that replicas, the AOF, WATCH and client tracking see the change.
 */

import type { Server } from '../../app/server.js';
import { RDB_VERSION_MAX } from '../../formats/rdb/format.js';
import { hasFieldTtls } from '../../formats/rdb/needed-version.js';
import { PayloadWriter } from '../../formats/rdb/payload.js';
import type { Database } from '../../keyspace/database.js';
import { HashFields } from '../../keyspace/hash/hash-fields.js';
import { keySlot } from '../../keyspace/key-slot.js';
import { Args } from '../../resp/args.js';
import { inspectAs } from '../summaries.js';
import type { DirectCommands } from './direct-commands.js';
import { WordLists } from './word-lists.js';

const RESTORE = Buffer.from('RESTORE');
const ABSTTL = Buffer.from('ABSTTL');

/** Each list starts with the name of a key. Expiry times are Unix milliseconds. */
class SavedKeys {
  /** The name, the DUMP payload, and the expiry time if there is one. */
  readonly keys = new WordLists();
  readonly blessed = new WordLists();
  /** For each hash field or set member with a TTL: the name, the field, its expiry time, and the two words that set it. */
  readonly fields = new WordLists();
}

export class DataCopy {
  /** Unix time in milliseconds, by the server's clock. */
  readonly takenMs: number;
  /** Keyed by the index of the database. */
  private readonly databases = new Map<number, SavedKeys>();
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
    for (const db of [server, ...shards].flatMap(usedDatabases)) this.copy(db);
    inspectAs(this, 'Snapshot', () => ({ takenMs: this.takenMs }));
  }

  private copy(db: Database): void {
    const writer = new PayloadWriter(RDB_VERSION_MAX, { keepsLinks: true });
    const saved = this.databases.getOrInsertComputed(db.index, () => new SavedKeys());
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e) || (db.isVolatile(e) && db.expiry(e) <= this.takenMs)) continue;
      const name = db.keyName(e);
      const expiry = db.isVolatile(e) ? [String(db.expiryExact(e))] : [];
      saved.keys.add([name, writer.write(db, e, false), ...expiry]);
      if (db.isBlessed(e)) saved.blessed.add([name]);
      if (hasFieldTtls(db, e)) copyFieldExpiries(new HashFields().open(db, e), name, saved.fields);
    }
  }

  /** @throws CommandError if the server is a cluster node, and a key belongs to another node */
  expectOwnKeys(direct: DirectCommands): void {
    if (direct.server.routes === undefined) return;
    for (const { keys } of this.databases.values())
      for (const [name] of keys) direct.expectOwnKey(name!);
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
      this.fill(shard, shiftMs, (name) =>
        shard.server.routes!.isMine(keySlot(name, 0, name.length)),
      );
  }

  private fill(direct: DirectCommands, shiftMs: number, isWanted: (name: Buffer) => boolean): void {
    function* requests(lists: WordLists, requestOf: RequestMaker): Generator<Args> {
      for (const words of lists) if (isWanted(words[0]!)) yield requestOf(words, shiftMs);
    }
    direct.run(['FUNCTION', 'RESTORE', this.functions, 'FLUSH']);
    for (const [db, { blessed, fields, keys }] of this.databases) {
      direct.runAll(requests(keys, restoreRequest), db);
      for (const [name] of blessed) {
        if (isWanted(name!) && direct.run(['EXISTS', name!], db) === 1)
          direct.run(['BLESS', 'SET', name!, 'NO-EVICT'], db);
      }
      // At time 0, the fields have not expired yet.
      if (shiftMs !== 0)
        for (const one of requests(fields, fieldRequest)) direct.runAll([one], db, 0);
    }
  }
}

function copyFieldExpiries(hash: HashFields, name: Buffer, fields: WordLists): void {
  for (hash.rewind(); hash.next();) {
    const { expiresAt, field, fieldLen, fieldOff, type } = hash;
    if (expiresAt === 0) continue;
    const bytes = Buffer.from(field.subarray(fieldOff, fieldOff + fieldLen));
    fields.add([name, bytes, String(expiresAt), type.expireCommand, type.keyword]);
  }
}

type RequestMaker = (words: Buffer[], shiftMs: number) => Args;

function restoreRequest([name, payload, expiry]: Buffer[], shiftMs: number): Args {
  const atMs = expiry === undefined ? '0' : String(BigInt(String(expiry)) + BigInt(shiftMs));
  return Args.from([RESTORE, name!, atMs, payload!, ABSTTL]);
}

function fieldRequest([name, field, expiry, command, keyword]: Buffer[], shiftMs: number): Args {
  const atMs = String(Math.max(1, Number(String(expiry)) + shiftMs));
  return Args.from([command!, name!, atMs, keyword!, '1', field!]);
}

/** Deletes all keys. Unlike FLUSHALL, it writes no RDB file and skips empty databases. */
export function flush(direct: DirectCommands): void {
  for (const { index } of usedDatabases(direct.server)) direct.run(['FLUSHDB'], index);
}

/** Like `flush`, and deletes the function libraries too. */
export function clear(direct: DirectCommands): void {
  flush(direct);
  if ((direct.run(['FUNCTION', 'LIST']) as unknown[]).length > 0) direct.run(['FUNCTION', 'FLUSH']);
}

function usedDatabases(server: Server): Database[] {
  return server.keyspace.databases.filter(
    ({ index, size }) => size > 0 || (index === 0 && !server.modules.isEmpty),
  );
}
