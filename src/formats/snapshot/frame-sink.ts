/**
 * Sends a snapshot to a worker process: splits it into frames, and applies backpressure when the
 * pipe is full.
 */
import { bufferPool } from '../../datastructs/memory/buffer-pool.js';
import type { ChunkWriter } from '../rdb/chunk-writer.js';
import {
  FRAME_HEAD_BYTES,
  FRAME_MAX_BYTES,
  FRAME_MAX_PLACES,
  FrameKind,
  type SaveJob,
} from './frames.js';
import type { SnapshotSink } from './sink.js';
import { STRING_HEAD_MAX_BYTES } from './string-head.js';

/** The snapshot pauses when more than FULL_BYTES are unsent, and resumes at LOW_BYTES. */
const FULL_BYTES = 512 * 1024;
const LOW_BYTES = FULL_BYTES / 2;
const FRAME_BYTES = FRAME_HEAD_BYTES + FRAME_MAX_PLACES * 4 + FRAME_MAX_BYTES;

/** A worker's input. */
export interface FrameInput {
  /** @param done called when the buffer, which holds one whole frame, can be reused */
  write(frame: Buffer, done: () => void): void;
}

export class FrameSink implements SnapshotSink {
  /** Total bytes sent, and how many of them are still queued for the pipe. */
  sentBytes = 0;
  private waitingBytes = 0;
  private isWaitedFor = false;

  /** @param onDrain called when the sink has drained after `isFull` returned true */
  constructor(
    private readonly pipe: FrameInput,
    private readonly onDrain: () => void,
  ) {}

  get isFull(): boolean {
    if (this.waitingBytes <= FULL_BYTES) return false;
    this.isWaitedFor = true;
    return true;
  }

  job(job: SaveJob): void {
    const text = Buffer.from(JSON.stringify(job));
    this.send(FrameKind.Job, text, 0, text.length);
  }

  write(out: ChunkWriter): void {
    const { length, placeCount, places } = out;
    let place = 0;
    for (let at = 0; at < length;) {
      let end = Math.min(at + FRAME_MAX_BYTES, length);
      let next = place;
      while (next < placeCount && places[next]! < end) next++;
      // Do not split a string's length prefix across frames.
      if (end < length && next > place && places[next - 1]! + STRING_HEAD_MAX_BYTES > end) {
        end = places[--next]!;
      }
      this.send(FrameKind.Data, out.buf, at, end - at, places, place, next - place);
      place = next;
      at = end;
    }
    out.clear();
  }

  end(header: Uint8Array): void {
    this.send(FrameKind.End, header, 0, header.length);
  }

  private send(
    kind: number,
    from: Uint8Array,
    off: number,
    len: number,
    places: Int32Array = NO_PLACES,
    first = 0,
    placeCount = 0,
  ): void {
    const frame = bufferPool.take(FRAME_BYTES);
    const words = new Int32Array(frame.buffer, 0, FRAME_HEAD_BYTES / 4 + placeCount);
    words[0] = kind;
    words[1] = placeCount;
    words[2] = len;
    for (let i = 0; i < placeCount; i++) words[3 + i] = places[first + i]! - off;
    const payloadAt = FRAME_HEAD_BYTES + placeCount * 4;
    frame.set(from.subarray(off, off + len), payloadAt);
    const bytes = payloadAt + len;
    this.sentBytes += bytes;
    this.waitingBytes += bytes;
    this.pipe.write(frame.subarray(0, bytes), () => this.sent(frame, bytes));
  }

  private sent(frame: Buffer, bytes: number): void {
    bufferPool.give(frame);
    this.waitingBytes -= bytes;
    if (!this.isWaitedFor || this.waitingBytes > LOW_BYTES) return;
    this.isWaitedFor = false;
    this.onDrain();
  }
}

const NO_PLACES = new Int32Array(0);
