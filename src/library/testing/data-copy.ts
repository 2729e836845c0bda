/**
 * An in-memory copy of a server's keys, search index definitions and function libraries. It backs
 * `snapshot()` and `restore()`, and carries a node's data across a restart.
 */
import type { Database } from '../../keyspace/database.js';
import { RDB_VERSION_MAX } from '../../persistence/rdb/format.js';
import type { ModuleData } from '../../persistence/rdb/module-data.js';
import { PayloadWriter } from '../../persistence/rdb/payload.js';
import { Args } from '../../resp/args.js';
import type { DirectCommands } from './direct-commands.js';

const RESTORE = Buffer.from('RESTORE');
const FOR_EVER = Buffer.from('0');

export class DataCopy {
  /** Unix time in milliseconds, by the server's clock. */
  readonly takenMs: number;
  /** A `RESTORE key ttl payload` request for each key, by database index. */
  private readonly requests = new Map<number, Args[]>();
  private readonly functions: Buffer;
  private readonly indexes: readonly ModuleData[];

  constructor(direct: DirectCommands) {
    this.takenMs = Math.floor(direct.server.clock.now());
    this.functions = direct.run(['FUNCTION', 'DUMP']) as Buffer;
    this.indexes = direct.server.modules.save();
    for (const db of usedDatabases(direct)) this.requests.set(db.index, this.copy(db));
  }

  private copy(db: Database): Args[] {
    const writer = new PayloadWriter(RDB_VERSION_MAX, { keepsLinks: true });
    const requests: Args[] = [];
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (!db.dict.isUsed(e) || (db.isVolatile(e) && db.expiry(e) <= this.takenMs)) continue;
      const ttl = db.isVolatile(e) ? String(db.expiryExact(e) - BigInt(this.takenMs)) : FOR_EVER;
      requests.push(Args.from([RESTORE, db.keyName(e), ttl, writer.write(db, e, false)]));
    }
    return requests;
  }

  /**
   * Replaces the server's data with this copy.
   * @param passedMs is subtracted from each key's TTL
   */
  putBack(direct: DirectCommands, passedMs: number): void {
    flush(direct);
    direct.run(['FUNCTION', 'RESTORE', this.functions, 'FLUSH']);
    direct.server.modules.take(this.indexes);
    for (const [db, requests] of this.requests) {
      direct.runAll(requests, db);
      for (const args of passedMs > 0 ? requests : []) {
        const ttl = args.int64(2);
        if (ttl > 0n)
          direct.run(['PEXPIRE', args.view(1), String(ttl - BigInt(Math.floor(passedMs)))], db);
      }
    }
  }
}

/** Deletes all keys. Unlike FLUSHALL, it writes no RDB file and skips empty databases. */
export function flush(direct: DirectCommands): void {
  for (const { index } of usedDatabases(direct)) direct.run(['FLUSHDB'], index);
}

function usedDatabases({ server }: DirectCommands): Database[] {
  return server.keyspace.databases.filter(
    ({ index, size }) => size > 0 || (index === 0 && !server.modules.isEmpty),
  );
}
