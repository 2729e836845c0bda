/**
 * An in-memory copy of a server's keys, search index definitions and function libraries. It backs
 * `snapshot()` and `restore()`, and carries a node's data across a restart.
 */
import type { Server } from '../../app/server.js';
import type { Database } from '../../keyspace/database.js';
import { RDB_VERSION_MAX } from '../../persistence/rdb/format.js';
import type { ModuleData } from '../../persistence/rdb/module-data.js';
import { PayloadWriter } from '../../persistence/rdb/payload.js';
import { Args } from '../../resp/args.js';
import type { DirectCommands } from './direct-commands.js';

const RESTORE = Buffer.from('RESTORE');
const ABSTTL = Buffer.from('ABSTTL');

interface SavedKey {
  readonly name: Buffer;
  readonly payload: Buffer;
  /** Unix time in milliseconds, if the key has a TTL. */
  readonly expiry: bigint | undefined;
}

export class DataCopy {
  /** Unix time in milliseconds, by the server's clock. */
  readonly takenMs: number;
  private readonly keys = new Map<number, SavedKey[]>();
  private readonly functions: Buffer;
  private readonly indexes: readonly ModuleData[];

  /** @param server may have been stopped */
  constructor(server: Server) {
    this.takenMs = Math.floor(server.clock.now());
    this.functions = server.scripting.functions.dump();
    this.indexes = server.modules.save();
    for (const db of usedDatabases(server)) this.keys.set(db.index, this.copy(db));
  }

  private copy(db: Database): SavedKey[] {
    const writer = new PayloadWriter(RDB_VERSION_MAX, { keepsLinks: true });
    const keys: SavedKey[] = [];
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e) || (db.isVolatile(e) && db.expiry(e) <= this.takenMs)) continue;
      const expiry = db.isVolatile(e) ? db.expiryExact(e) : undefined;
      keys.push({ name: db.keyName(e), payload: writer.write(db, e, false), expiry });
    }
    return keys;
  }

  /**
   * Replaces the server's data with this copy.
   * @param shiftMs is added to each key's expiry time
   */
  putBack(direct: DirectCommands, shiftMs: number): void {
    flush(direct);
    direct.run(['FUNCTION', 'RESTORE', this.functions, 'FLUSH']);
    direct.server.modules.take(this.indexes);
    const shift = BigInt(shiftMs);
    const request = ({ name, payload, expiry }: SavedKey) =>
      Args.from([
        RESTORE,
        name,
        expiry === undefined ? '0' : String(expiry + shift),
        payload,
        ABSTTL,
      ]);
    for (const [db, keys] of this.keys) direct.runAll(keys.map(request), db);
  }
}

/** Deletes all keys. Unlike FLUSHALL, it writes no RDB file and skips empty databases. */
export function flush(direct: DirectCommands): void {
  for (const { index } of usedDatabases(direct.server)) direct.run(['FLUSHDB'], index);
}

function usedDatabases(server: Server): Database[] {
  return server.keyspace.databases.filter(
    ({ index, size }) => size > 0 || (index === 0 && !server.modules.isEmpty),
  );
}
