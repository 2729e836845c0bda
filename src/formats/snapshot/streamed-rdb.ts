/**
 * The RDB snapshot format for output that cannot seek, such as a replica's socket. The header must
 * be written first, so the version is determined before the walk. It is the oldest that holds all
 * data, because a reader rejects a version newer than its own.
 * As for a file, the sink appends the checksum.
 */
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { ChunkWriter } from '../rdb/chunk-writer.js';
import { FileWriter } from '../rdb/file-writer.js';
import { RDB_VERSION_MIN } from '../rdb/format.js';
import { forcedVersion } from '../rdb/needed-version.js';
import { RdbFormat, type RdbFormatSettings } from './rdb-format.js';

export class StreamedRdb extends RdbFormat {
  override readonly headerBytes = 0;
  /** The version in the header. */
  readonly version: number;

  /**
   * @param settings its `version` is one that the reader is known to support; by default the oldest
   */
  constructor(keyspace: Pick<Keyspace, 'databases'>, settings: RdbFormatSettings) {
    const version = Math.max(
      settings.version ?? RDB_VERSION_MIN,
      forcedVersion(keyspace.databases, settings.functions),
    );
    super({ ...settings, version });
    this.version = version;
  }

  override begin(out: ChunkWriter): void {
    new FileWriter(out).header(this.version);
    super.begin(out);
  }

  override header(): Uint8Array {
    return NO_BYTES;
  }
}

const NO_BYTES = new Uint8Array(0);
