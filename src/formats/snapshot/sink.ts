/**
 * The destination of a snapshot's bytes, such as a worker that writes a file, or the sockets of
 * replicas.
 */
import type { ChunkWriter } from '../rdb/chunk-writer.js';

export interface SnapshotSink {
  /**
   * Backpressure: whether the snapshot should pause. Writes are still accepted, because entries
   * that are about to change cannot wait.
   */
  readonly isFull: boolean;
  /** Consumes the content of `out`, and clears it. */
  write(out: ChunkWriter): void;
  /**
   * Ends the snapshot. @param header the bytes that belong at the start
   * (`SnapshotFormat.headerBytes`)
   */
  end(header: Uint8Array): void;
}
