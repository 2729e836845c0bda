/**
 * Buffers the entries that a snapshot encodes out of order, because they are about to change, while
 * the sink is in the middle of another entry.
 *
 *     small entry ───────────────────────────────> tail ──> queue of chunks ──> sink, between two entries
 *     large entry ──> slices, into its own chunks ──(complete)──^
 *
 * The queue holds only complete entries, in the order of their completion. Chunks are never
 * concatenated, so no step copies more than one of them.
 */

import Denque from 'denque';
import { returnBuffer } from '../../datastructs/memory/buffer-pool.js';
import { ChunkWriter, type Compression } from '../rdb/chunk-writer.js';
import type { EntryWriter, SnapshotFormat } from './format.js';
import type { SnapshotSink } from './sink.js';

/** A little less than a ChunkWriter's first buffer, so that most chunks fit in it. */
const CHUNK_BYTES = 60 * 1024;

/** Encodes one large entry at a time into chunks of its own. */
export class SideEncoder {
  readonly writer: EntryWriter;
  private readonly out: ChunkWriter;
  private readonly chunks: ChunkWriter[] = [];

  constructor(format: SnapshotFormat, compression: Compression) {
    this.out = new ChunkWriter(compression);
    this.writer = format.entries(this.out);
  }

  /** Encodes about `stepBytes` bytes. @returns the actual number */
  step(stepBytes: number): number {
    const { out, writer } = this;
    const before = out.length;
    const isDone = writer.step(Math.min(stepBytes, CHUNK_BYTES - before));
    const bytes = out.length - before;
    if (isDone || out.length >= CHUNK_BYTES) this.chunks.push(out.detach());
    return bytes;
  }

  /** The chunks of the finished entry. The encoder can then begin another. */
  takeChunks(): ChunkWriter[] {
    return this.chunks.splice(0);
  }
}

export class EarlyEntries {
  /** The open chunk at the end of the queue. `writer` writes small entries here. */
  readonly tail: ChunkWriter;
  readonly writer: EntryWriter;
  private readonly queue = new Denque<ChunkWriter>();

  constructor(format: SnapshotFormat, compression: Compression) {
    this.tail = new ChunkWriter(compression);
    this.writer = format.entries(this.tail);
  }

  get isEmpty(): boolean {
    return this.tail.length === 0 && this.queue.isEmpty();
  }

  /** Must be called after each complete entry written to `tail`. */
  endEntry(): void {
    if (this.tail.length >= CHUNK_BYTES) this.queue.push(this.tail.detach());
  }

  /** Appends a whole entry that was encoded elsewhere. */
  append(chunks: readonly ChunkWriter[]): void {
    if (this.tail.length > 0) this.queue.push(this.tail.detach());
    for (const chunk of chunks) this.queue.push(chunk);
  }

  /** Writes the next chunk to the sink. Nothing else may be written to the sink until `isEmpty`. */
  drainChunk(sink: SnapshotSink): void {
    const chunk = this.queue.shift() ?? this.tail;
    if (chunk.length > 0) sink.write(chunk);
    if (chunk !== this.tail) returnBuffer(chunk.buf);
  }
}
