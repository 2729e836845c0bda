/**
 * A snapshot sink that loads the data directly into the keyspace of another server in this process.
 */
import { ChunkWriter } from '../rdb/chunk-writer.js';
import { FileWriter } from '../rdb/file-writer.js';
import { RDB_VERSION_MAX } from '../rdb/format.js';
import { RdbReader, type RdbReaderOptions } from '../rdb/reader.js';
import type { SnapshotSink } from './sink.js';

/** Zeros mean "no checksum". */
const NO_CHECKSUM = Buffer.alloc(8);

export class KeyspaceSink implements SnapshotSink {
  readonly isFull = false;
  private readonly reader: RdbReader;

  /** @param options its keyspace must be empty */
  constructor(
    options: Pick<RdbReaderOptions, 'keyspace' | 'moduleLoaders' | 'now' | 'countsUses'>,
  ) {
    this.reader = new RdbReader({ ...options, keepsExpired: true, checksSum: false });
    const header = new ChunkWriter(false);
    new FileWriter(header).header(RDB_VERSION_MAX);
    this.write(header);
  }

  write(out: ChunkWriter): void {
    this.reader.read(out.buf.subarray(0, out.length));
    out.clear();
  }

  end(): void {
    this.reader.read(NO_CHECKSUM);
    this.reader.end();
  }

  /** The load error, if any. Final after `end`. */
  get fault(): Error | undefined {
    return this.reader.fault;
  }
}
