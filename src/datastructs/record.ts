/**
 * The fields of objects as a run of bytes, to be read back in the same order. A record may contain
 * arena addresses, so it never leaves the process.
 */
import { copyWords, viewOf } from './memory/views.js';

export const RECORD_MAX_BYTES = 1024;
const NO_VIEW = new DataView(new ArrayBuffer(0));

export class RecordWriter {
  /** Above RECORD_MAX_BYTES, the record is incomplete. */
  length = 0;
  private readonly view = new DataView(new ArrayBuffer(RECORD_MAX_BYTES + 8));

  /** @param n a signed or unsigned 32-bit integer */
  int(n: number): void {
    if (this.length <= RECORD_MAX_BYTES) this.view.setInt32(this.length, n, true);
    this.length += 4;
  }

  double(n: number): void {
    if (this.length <= RECORD_MAX_BYTES) this.view.setFloat64(this.length, n, true);
    this.length += 8;
  }

  bytes(bytes: Uint8Array): void {
    this.int(bytes.length);
    const { length: at, view } = this;
    this.length += bytes.length;
    if (this.length > RECORD_MAX_BYTES) return;
    for (let i = 0; i < bytes.length; i++) view.setUint8(at + i, bytes[i]!);
  }

  /** The record must have at least 8 bytes. */
  copyTo(segment: Uint8Array, at: number): void {
    copyWords(this.view, 0, this.length, viewOf(segment), at);
  }
}

export class RecordReader {
  private view: DataView = NO_VIEW;
  private at = 0;

  open(segment: Uint8Array, at: number): void {
    this.view = viewOf(segment);
    this.at = at;
  }

  /** Drops the view, which would keep its segment alive. */
  close(): void {
    this.view = NO_VIEW;
  }

  int(): number {
    this.at += 4;
    return this.view.getInt32(this.at - 4, true);
  }

  double(): number {
    this.at += 8;
    return this.view.getFloat64(this.at - 8, true);
  }

  /** @returns a copy */
  bytes(): Uint8Array {
    const bytes = new Uint8Array(this.int());
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.view.getUint8(this.at++);
    return bytes;
  }
}
