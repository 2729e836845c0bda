/**
 * The loading interface for commands: whether the dataset is loading, and reloading it from disk.
 */
import type { Database } from '../../keyspace/database.js';
import type { JsonDialect } from './config.js';

/** What servers disagree on: whether an emptied document is deleted, a value, or the key's TTL. */
export type JsonDispute = 'emptied' | 'value' | 'ttl';

export interface JsonWritersApi {
  /** Whose meaning the running command has. Ask only if the meanings give different results. */
  writerOf(db: Database, key: string, dispute: JsonDispute): JsonDialect;
  /**
   * Whether an index before the start has Redis's meaning in the running command.
   * @param isOnlyRedis whether only Redis can have logged it
   */
  clampsIndexes(db: Database, key: string, isOnlyRedis: boolean): boolean;
  /** Only Valkey can have logged the running command. */
  foundValkey(): void;
}

export interface LoadingApi {
  /** Set while the AOF is being loaded. */
  readonly jsonWriters: JsonWritersApi | undefined;
  /** What the user must check in the data that was loaded at startup. It has been logged. */
  readonly warning: string | undefined;
  /** Whether the dataset is being loaded. */
  readonly isActive: boolean;
  /**
   * Loads the RDB file named by `dir` and `dbfilename`. Errors go to the server log.
   * @param replaces whether keys in the file replace existing ones
   * @param mayWait whether other clients may be served meanwhile; otherwise the load is synchronous
   * @returns whether the file exists and is valid; a promise if the load is asynchronous
   */
  reloadRdb(replaces: boolean, mayWait: boolean): boolean | Promise<boolean>;
  /** Writes the AOF buffer to its file, before a reload. */
  flushAof(): void;
  /**
   * Loads the AOF.
   * @param mayWait as for `reloadRdb`
   * @returns whether it is valid (an empty AOF is); a promise if the load is asynchronous
   */
  reloadAof(mayWait: boolean): boolean | Promise<boolean>;
}
