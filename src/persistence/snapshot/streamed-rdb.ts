/**
 * A snapshot as an RDB file whose first bytes come first: for who reads it while it is written, and
 * can't go back. So the version is named before the walk begins: the oldest that holds all there is, for
 * a reader refuses a file that is newer than itself.
 *
 * Instead of a checksum there are zeros, which all readers take for "none": the way is a connection's,
 * which sums for itself.
 */
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { ChunkWriter } from '../rdb/chunk-writer.js';
import { FileWriter } from '../rdb/file-writer.js';
import { RDB_VERSION_MIN } from '../rdb/format.js';
import { forcedVersion } from '../rdb/needed-version.js';
import { RdbFormat, type RdbFormatSettings } from './rdb-format.js';

export class StreamedRdb extends RdbFormat {
  override readonly headerBytes = 0;
  override readonly hasChecksum = false;
  /** What a reader must know. */
  readonly version: number;

  /** @param settings `version`: which one the reader knows at least; by default, the oldest */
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

  override end(out: ChunkWriter): void {
    super.end(out);
    new FileWriter(out).checksum(undefined);
  }

  override header(): Uint8Array {
    return NO_BYTES;
  }
}

const NO_BYTES = new Uint8Array(0);
