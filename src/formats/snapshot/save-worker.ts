/**
 * The worker's part of a snapshot: compresses strings, computes the checksum, writes the file, and
 * renames it once it is fsynced.
 *
 *     frames -> compress strings -> out, 256 KiB -> checksum -> file -- fsync every 4 MiB --> disk
 *
 * It knows nothing about keys or the server, uses blocking I/O, and leaves either a complete file
 * or none. The header, which holds the RDB version, is written last, and its checksum is combined
 * with that of the rest.
 */

import { join } from 'node:path';
import { trySystem } from '../../platform/try-system.js';
import { systemErrorText } from '../../text/system-error.js';
import { FileDigest } from '../aof/file-digest.js';
import { CRC64_BYTES, Crc64 } from '../crc64.js';
import type { Disk } from '../disk.js';
import { ChunkWriter } from '../rdb/chunk-writer.js';
import { type Replacement, replaceRdbFile } from '../rdb/replace-file.js';
import type { SaveAnswer, SaveJob, SaveStep } from './frames.js';
import { headBytes, readHead } from './string-head.js';

const CHUNK_BYTES = 256 * 1024;
/** Bytes between incremental fsyncs. */
const SYNC_BYTES = 4 * 1024 * 1024;

export class SaveWorker {
  /** The first error. Further data is ignored after it. */
  failure: SaveAnswer | undefined = undefined;
  readonly temporaryName: string;
  private readonly path: string;
  private readonly out: ChunkWriter;
  private readonly crc = new Crc64();
  private fd = -1;
  /** File offset of the next write. */
  private position: number;
  private unsynced = 0;
  /** A string that spans frames: its buffer, the bytes received so far, and its total length. */
  private string = new Uint8Array(0);
  private stringAt = 0;
  private stringBytes = 0;

  constructor(
    private readonly job: SaveJob,
    private readonly disk: Disk,
    fileId: number | string,
  ) {
    this.temporaryName = job.temporary.join(String(fileId));
    this.path = join(job.directory, this.temporaryName);
    this.position = job.headerBytes;
    this.out = new ChunkWriter(job.compresses);
    const { directory, name } = job;
    const { like = name === undefined ? undefined : join(directory, name) } = job;
    this.attempt('open', () => {
      this.fd = disk.open(this.path, 'whole', like);
    });
  }

  /** Processes a Data frame. @param places offsets of compressible strings, relative to `off` */
  data(bytes: Uint8Array, off: number, len: number, places: Int32Array, placeCount: number): void {
    if (this.failure !== undefined) return;
    const { out } = this;
    const end = off + len;
    let at = this.stringBytes === 0 ? off : this.continueString(bytes, off, end);
    for (let i = 0; i < placeCount; i++) {
      const place = off + places[i]!;
      out.bytes(bytes, at, place - at);
      at = this.beginString(bytes, place, end);
      if (out.length >= CHUNK_BYTES) this.flush();
    }
    out.bytes(bytes, at, end - at);
    if (out.length >= CHUNK_BYTES) this.flush();
  }

  /** Completes the file: writes the checksum and header, fsyncs, and renames. */
  finish(header: Uint8Array): SaveAnswer {
    const { disk } = this;
    this.flush();
    this.frame(header);
    this.attempt('fsync', () => disk.sync(this.fd));
    this.attempt('close', () => {
      const { fd } = this;
      this.fd = -1;
      disk.close(fd);
    });
    const { digests, directory, name, known } = this.job;
    let replacement: Replacement | undefined;
    const digest = digests ? FileDigest.ofFile(disk, this.path) : undefined;
    if (name !== undefined) {
      this.attempt('rename', () => {
        replacement = replaceRdbFile(disk, this.path, join(directory, name), known);
      });
      this.attempt('directory', () => disk.syncFolder(directory));
    }
    return (
      this.failure ?? {
        bytes: this.position,
        ...(digest && { digest }),
        ...(replacement && { replacement }),
      }
    );
  }

  /** Closes and deletes the temporary file. */
  abandon(): void {
    if (this.fd !== -1) this.disk.close(this.fd);
    this.fd = -1;
    removeFile(this.disk, this.path);
  }

  private beginString(bytes: Uint8Array, place: number, end: number): number {
    const begin = place + headBytes(bytes[place]!);
    const count = readHead(bytes, place);
    if (begin + count <= end) {
      this.out.string(bytes, begin, count);
      return begin + count;
    }
    if (this.string.length < count) this.string = new Uint8Array(count);
    this.stringBytes = count;
    this.stringAt = 0;
    return this.continueString(bytes, begin, end);
  }

  private continueString(bytes: Uint8Array, at: number, end: number): number {
    const { string } = this;
    const len = Math.min(end - at, this.stringBytes - this.stringAt);
    string.set(bytes.subarray(at, at + len), this.stringAt);
    this.stringAt += len;
    if (this.stringAt === this.stringBytes) {
      this.out.string(string, 0, this.stringBytes);
      this.stringBytes = 0;
      if (string.length > CHUNK_BYTES) this.string = new Uint8Array(0);
    }
    return at + len;
  }

  private flush(): void {
    const { crc, job, out } = this;
    if (job.hasChecksum && job.sums) crc.update(out.buf, 0, out.length);
    this.write(out.buf.subarray(0, out.length), this.position);
    this.position += out.length;
    this.unsynced += out.length;
    out.clear();
    if (!job.syncs || this.unsynced < SYNC_BYTES) return;
    this.unsynced = 0;
    this.attempt('fsync', () => this.disk.sync(this.fd));
  }

  /** Writes the checksum at the end of the file, and the header at its start. */
  private frame(header: Uint8Array): void {
    const { crc, job } = this;
    if (job.hasChecksum) {
      const sum = new Uint8Array(CRC64_BYTES);
      if (job.sums) {
        const whole = new Crc64();
        whole.update(header, 0, header.length);
        whole.append(crc, this.position - job.headerBytes);
        whole.write(sum, 0);
      }
      this.write(sum, this.position);
      this.position += sum.length;
    }
    if (header.length > 0) this.write(header, 0);
  }

  private write(bytes: Uint8Array, position: number): void {
    this.attempt('write', () => {
      for (let at = 0; at < bytes.length;) {
        at += this.disk.writeAt(this.fd, bytes, at, bytes.length - at, position + at);
      }
    });
  }

  private attempt(step: SaveStep, run: () => void): void {
    if (this.failure !== undefined) return;
    try {
      run();
    } catch (error) {
      this.failure = { step, why: systemErrorText(error) };
      this.abandon();
    }
  }
}

/** Removes a file, ignoring errors. */
export function removeFile(disk: Disk, path: string): void {
  // The file may never have been created.
  trySystem(() => disk.remove(path));
}
