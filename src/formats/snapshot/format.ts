/**
 * The interface of a snapshot's output format: RDB, or commands. snapshot.ts decides what is
 * written when; the format decides how.
 *
 *     begin                       everything before the keys: AUX fields, functions
 *     database  entry entry …     repeated; a database may be selected more than once
 *     end
 */
import type { Database } from '../../keyspace/database.js';
import type { ChunkWriter } from '../rdb/chunk-writer.js';

/** Encodes entries. Implemented by rdb/entry-encoder.ts and aof/entry-commands.ts. */
export interface EntryWriter {
  /** Whether the current entry is complete. */
  readonly isDone: boolean;
  /** Starts an entry, and completes it if it is small. The previous one must be complete. */
  begin(db: Database, e: number): void;
  /** Encodes about `bytes` more bytes. @returns whether the entry is complete */
  step(bytes: number): boolean;
  /** Encodes the rest of the entry, if any. */
  finish(): void;
}

export interface SnapshotFormat {
  /** Size of a header that is known only at the end; 0 if there is none. */
  readonly headerBytes: number;
  /** Whether the output ends with an 8-byte checksum. */
  readonly hasChecksum: boolean;

  /** Creates an entry writer for `out`. A snapshot needs several. */
  entries(out: ChunkWriter): EntryWriter;
  /** Writes everything that precedes the keys. */
  begin(out: ChunkWriter): void;
  /**
   * Selects the database of the following entries.
   * @param keys its number of keys
   * @param volatileKeys how many of them have a TTL
   * @param isFirst whether it is selected for the first time
   */
  database(
    out: ChunkWriter,
    index: number,
    keys: number,
    volatileKeys: number,
    isFirst: boolean,
  ): void;
  /** Writes everything that follows the keys, except the checksum. */
  end(out: ChunkWriter): void;
  /** The header, of `headerBytes` bytes. Call it after `end`. */
  header(): Uint8Array;
}
