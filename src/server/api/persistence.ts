/** The persistence interface for commands: RDB saves, and the payloads of DUMP and RESTORE. */
import type { Database } from '../../keyspace/database.js';
import type { DetachedValue } from '../../keyspace/detached-value.js';
import type { Clock } from './clock.js';
import type { JsonDialect } from './config.js';

/** The result of parsing a DUMP payload. */
export type PayloadOutcome =
  | 'read'
  /** The footer has an unsupported version or a wrong checksum. */
  | 'wrong footer'
  /** The serialized value is malformed. */
  | 'wrong data';

/** A large payload that is parsed in time slices. */
export interface PayloadReading {
  /** @param payload the same bytes on each call @returns whether parsing is complete */
  readSome(payload: Uint8Array): boolean;
  /** Call right after `readSome` returns true. The result is as for `deserialize`. */
  finish(db: Database, value: DetachedValue): PayloadOutcome;
  /** Must be called last. It frees the value, unless `finish` has handed it over. */
  drop(): void;
}

/** The outcome of BGSAVE. */
export type BackgroundSave =
  | 'started'
  /** The save starts when the current background work has finished. */
  | 'scheduled'
  | 'saving already'
  /** An AOF rewrite is in progress. */
  | 'rewriting'
  /** No worker could be started. */
  | 'failed';

export interface PersistenceApi {
  /** Which server wrote the commands that are replayed, as far as the last load has shown. */
  readonly jsonDialect: JsonDialect;
  /** Whether the master's commands are known not to be those of respd 0.9.0 or older. */
  readonly isJsonDialectProven: boolean;

  /** The time of the last successful save, or of the server's start; Unix ms. */
  readonly lastSaveMs: number;

  /** SAVE: writes the RDB file synchronously. @returns whether it succeeded */
  save(): boolean;

  /** Whether a background save is in progress. */
  readonly isSaving: boolean;

  /**
   * BGSAVE: saves a snapshot of the current dataset in the background.
   * @param waits whether to schedule the save if other background work is in progress
   * @param isInExec whether a transaction is running, in which case the save is scheduled
   */
  saveInBackground(waits: boolean, isInExec: boolean): BackgroundSave;

  /** BGSAVE CANCEL. @returns which save was cancelled, if there was one */
  cancelSave(): 'running' | 'scheduled' | undefined;

  /**
   * Applies `keep-previous-files` before all keys of `databases` are deleted.
   * @returns an error message, which has been logged, if the files could not be kept
   */
  keepFilesBefore(
    cause: 'flushall' | 'flushdb' | 'sync',
    databases: readonly Database[],
  ): string | undefined;

  /** Called after CONFIG REWRITE, which stores the path of a `dir` that has been moved. */
  configRewritten(): void;

  /** Called after a FLUSHDB that has left no key in any database. */
  emptied(): void;

  /** Called after all keys were flushed; updates the RDB file if save points are configured. */
  flushed(): void;
}

export interface DumpPayloadsApi {
  /** Whether checksums of payloads and files are ignored (for tests that corrupt them). */
  skipsChecksums: boolean;

  /** Serializes an entry's value as a DUMP payload. */
  serialize(db: Database, e: number): Buffer;

  /**
   * The payload to propagate for an entry that was just restored from `payload`. Redis 8 and Valkey
   * 9 mark every payload with their own RDB version, which the other one and older servers refuse.
   * The result has a version that they all read, if the value allows it.
   * @param forValkey whether Valkey must be able to read a hash with field TTLs
   * @returns undefined for such a hash if no payload suits both Redis and Valkey
   */
  portable(
    db: Database,
    e: number,
    payload: Uint8Array,
    forValkey: boolean,
  ): Uint8Array | undefined;

  /**
   * Parses a DUMP payload.
   * @param value receives the value for `db`; the caller must store or drop it before doing
   *   anything else
   * @param isTrusted whether the sender has `skip-sanitize-payload`
   * @param isReplayed whether a module value that fails its checks is kept, as in an RDB file
   */
  deserialize(
    db: Database,
    payload: Uint8Array,
    off: number,
    len: number,
    value: DetachedValue,
    isTrusted: boolean,
    isReplayed: boolean,
  ): PayloadOutcome;

  /** Starts an incremental `deserialize`. An abandoned one needs no cleanup. */
  beginReading(db: Database, isTrusted: boolean, isReplayed: boolean, clock: Clock): PayloadReading;
}
