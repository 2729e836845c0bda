/**
 * Records the replication ID and offset in the AOF, as annotations, so that a restart does not
 * force a full sync. Redis 7.0 and later skip these lines.
 *
 *     #REPL:2:<id>:<files>\r\n               once per file, and when either field changes
 *     *3\r\n$3\r\nSET\r\n …                  the commands of one turn
 *     #POS:<offset>:<database>:<crc>\r\n     the replication offset after them
 *     #POS:none\r\n                          the data has changed in a way that the AOF lacks
 *
 * 2 is the format's version. `crc` is the CRC-32 of all earlier bytes of this file, and `files` covers
 * the files before it in the manifest (file-digest.ts). A position is valid only if both match and no
 * command follows it, so an edited AOF leads to a full sync. The `#HISTORY` and `#AT` lines of version 1
 * had no checksums, and are ignored.
 *
 * The offset cannot be computed from the commands, because the replication stream also contains PINGs.
 */
import type { Disk } from '../disk.js';
import type { CommandBuffer } from './command-buffer.js';
import { ALWAYS_DIGESTED_BYTES, type Digests, FileDigest } from './file-digest.js';
import type { AofFile } from './manifest.js';

/** A replication position: ID, offset and selected database. */
export interface AofPosition {
  readonly id: string;
  /** The replication offset. */
  readonly offset: number;
  /** The selected database of the replication stream. */
  readonly db: number;
}

const NOWHERE = -1;
const POSITION_PREFIX = '#POS:';
const HISTORY = /^#REPL:2:([0-9a-f]{40}):([0-9a-f]{1,8})\r\n$/;
const POSITION = /^(#POS:(\d{1,16}):(\d{1,9}):)([0-9a-f]{1,8})\r\n$/;
/** The reader's digest follows the load at this distance, so that it reads from the OS cache. */
const FOLLOW_BYTES = 256 * 1024;
/** How much of the AOF's end is searched for a position. */
const TAIL_BYTES = 4096;

/**
 * Whether an annotation is a position or names a history, in either version. Each process that writes
 * positions first names its history.
 */
export function annotationKind(line: string): 'position' | 'history' | undefined {
  if (/^#(POS|AT):\d/.test(line)) return 'position';
  return /^#(REPL|HISTORY):/.test(line) ? 'history' : undefined;
}

export class PositionWriter {
  /** Of the current file and the first `digested` bytes of the buffer; undefined if unknown. */
  private digest: FileDigest | undefined = undefined;
  private digested = 0;
  /** Whether the server has a replication position. Without one, only a small file is digested. */
  private isNeeded = false;
  // What the file's annotations say so far.
  private id = '';
  private files = '';
  private offset = NOWHERE;
  private sequence = NOWHERE;

  constructor(private readonly buffer: CommandBuffer) {}

  /** The digest of the current file, if it is known and nothing is left to write. */
  get fileDigest(): FileDigest | undefined {
    return this.buffer.length === 0 ? this.digest : undefined;
  }

  /** @param digest of the file's present content, if known */
  beginFile(digest: FileDigest | undefined): void {
    this.digest = digest;
    this.digested = 0;
    this.id = '';
  }

  /** Called before the first `count` bytes leave the buffer, because they are in the file. */
  written(count: number): void {
    const { digest } = this;
    if (digest === undefined) return;
    if (!this.isNeeded && digest.size + count > ALWAYS_DIGESTED_BYTES) {
      this.digest = undefined;
      return;
    }
    this.digestBuffer(digest);
    this.digested -= count;
  }

  /**
   * Appends the position, unless the file already ends with it or a digest is unknown.
   * @param files the combined digest of the files before this one
   * @param sequence the number of commands propagated so far
   */
  record(position: AofPosition | undefined, files: string | undefined, sequence: number): void {
    const { buffer, digest } = this;
    this.isNeeded = position !== undefined;
    if (position === undefined || digest === undefined || files === undefined) return;
    const { db, id, offset } = position;
    const isSame = id === this.id && files === this.files;
    if (isSame && offset === this.offset && sequence === this.sequence) return;
    this.id = id;
    this.files = files;
    this.offset = offset;
    this.sequence = sequence;
    const history = isSame ? '' : `#REPL:2:${id}:${files}\r\n`;
    buffer.annotate(`${history}${POSITION_PREFIX}${offset}:${db}:`);
    this.digestBuffer(digest);
    buffer.annotate(`${digest.hex}\r\n`);
  }

  /** Records no more positions in this file. @param cancelsLast whether one may have been recorded */
  stop(cancelsLast: boolean): void {
    if (cancelsLast && this.digest !== undefined)
      this.buffer.annotate(`${POSITION_PREFIX}none\r\n`);
    this.digest = undefined;
  }

  private digestBuffer(digest: FileDigest): void {
    const { bytes, length } = this.buffer;
    digest.update(bytes.subarray(this.digested, length));
    this.digested = length;
  }
}

/** Finds and verifies the last position of an AOF while it is loaded, and digests its files. */
export class PositionReader {
  /** The position at the end of the files that have been read, if it is recorded and valid. */
  position: AofPosition | undefined = undefined;
  readonly digests: Digests = new Map();
  private readonly files: AofFile[] = [];
  // The state of the current file.
  private digest: FileDigest | undefined = undefined;
  private fd = NOWHERE;
  private history = '';
  private last: { line: string; history: string; at: number } | undefined = undefined;

  /** @param isWanted false if the AOF is not worth digesting: see `isWorthDigesting` */
  constructor(
    private readonly disk: Disk,
    private readonly isWanted: boolean,
  ) {}

  /** @param fd stays open until `endFile` */
  beginFile(fd: number): void {
    this.digest = this.isWanted ? FileDigest.of() : undefined;
    this.fd = fd;
    this.history = '';
    this.last = undefined;
  }

  /** Processes an annotation. @param at its file offset */
  take(line: string, at: number): void {
    if (line.startsWith(POSITION_PREFIX)) this.last = { line, history: this.history, at };
    else if (line.startsWith('#REPL:')) this.history = line;
  }

  /** @param offset how far the load has got in the current file */
  follow(offset: number): void {
    if (this.digest !== undefined && offset - this.digest.size > 2 * FOLLOW_BYTES)
      this.digestUpTo(offset - FOLLOW_BYTES);
  }

  /**
   * @param size the file's size after any truncation
   * @param lastDataAt the offset of its last command or RDB data, negative if it has neither
   */
  endFile(file: AofFile, size: number, lastDataAt: number): void {
    const { last } = this;
    if (lastDataAt >= 0 || last !== undefined) this.position = undefined;
    if (last !== undefined && last.at > lastDataAt && last.at + last.line.length <= size)
      this.position = this.verified(last.line, last.history, last.at);
    const digest = this.digestUpTo(size);
    if (digest !== undefined) this.digests.set(file.name, digest);
    this.files.push(file);
  }

  private verified(line: string, history: string, at: number): AofPosition | undefined {
    const [, id, files] = HISTORY.exec(history) ?? [];
    const [, covered, offset, db, crc] = POSITION.exec(line) ?? [];
    if (id === undefined || covered === undefined) return undefined;
    if (files !== FileDigest.combine(this.files, this.digests)) return undefined;
    if (crc !== this.digestUpTo(at + covered.length)?.hex) return undefined;
    return { id, offset: Number(offset), db: Number(db) };
  }

  private digestUpTo(end: number): FileDigest | undefined {
    if (this.digest?.readUpTo(this.disk, this.fd, end) === false) this.digest = undefined;
    return this.digest;
  }
}

/** Whether an AOF is small, or seems to end with a position. @param paths its files, in order */
export function isWorthDigesting(disk: Disk, paths: readonly string[], size: number): boolean {
  if (size <= ALWAYS_DIGESTED_BYTES) return true;
  let fd: number | undefined;
  try {
    fd = disk.open(paths.findLast((path) => disk.sizeOf(path) > 0)!, 'read');
    const tail = Buffer.alloc(TAIL_BYTES);
    disk.read(fd, tail, 0, TAIL_BYTES, Math.max(0, disk.size(fd) - TAIL_BYTES));
    return tail.includes(POSITION_PREFIX);
  } catch {
    // The load reports the error.
    return false;
  } finally {
    if (fd !== undefined) disk.close(fd);
  }
}
