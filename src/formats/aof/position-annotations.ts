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
 * A member of a synchronous group writes one more line before these (group-record.ts).
 */

import type { Disk } from '../disk.js';
import {
  asDiverged,
  formatGroupRecord,
  GROUP_ANNOTATION,
  type GroupRecord,
  parseGroupRecord,
} from '../group-record.js';
import { openFile } from '../open-file.js';
import type { CommandBuffer } from './command-buffer.js';
import { type Digests, FileDigest } from './file-digest.js';
import type { AofFile } from './manifest.js';
import type { FileVerifier } from './verifier.js';

/** A replication position: ID, offset and selected database. */
export interface AofPosition {
  readonly id: string;
  /** The replication offset. */
  readonly offset: number;
  /** The selected database of the replication stream. */
  readonly db: number;
}

/** Whether a line is one of these annotations, of either version. */
export function isPositionAnnotation(line: string): boolean {
  return /^#(REPL|POS|HISTORY|AT|GROUP):/.test(line);
}

const NOWHERE = -1;
const POSITION_PREFIX = '#POS:';
const HISTORY = /^#REPL:2:([0-9a-f]{40}):([0-9a-f]{1,8})\r\n$/;
const POSITION = /^(#POS:(\d{1,16}):(\d{1,9}):)([0-9a-f]{1,8})\r\n$/;
/** An AOF up to this size is digested even without replication, since a replica may attach later. */
const ALWAYS_DIGESTED_BYTES = 16 * 1024 * 1024;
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

/** A member's record, and the number of commands that had been appended before it. */
export interface PlacedRecord {
  readonly record: GroupRecord;
  readonly appended: number;
}

export class PositionWriter {
  /** Of the current file and the first `digested` bytes of the buffer; undefined if unknown. */
  digest: FileDigest | undefined = undefined;
  private digested = 0;
  // What the file's annotations say so far.
  private id = '';
  private files = '';
  private offset = NOWHERE;
  private sequence = NOWHERE;
  group: PlacedRecord | undefined = undefined;

  constructor(private readonly buffer: CommandBuffer) {}

  /** @param digest of the file's present content, if known */
  beginFile(digest: FileDigest | undefined): void {
    this.digest = digest;
    this.digested = 0;
    this.id = '';
    this.group = undefined;
  }

  /** Called before the first `count` bytes leave the buffer, because they are in the file. */
  written(count: number): void {
    const { digest } = this;
    if (digest === undefined) return;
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
    if (position === undefined || !digest?.isExact || files === undefined) return;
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

  /**
   * Appends a member's record, if its term has changed or there have been commands.
   * @param isPeriodic whether a changed offset is enough
   * @returns whether the file is now up to date, so that the replication position may follow
   */
  recordGroup(record: GroupRecord, appended: number, isPeriodic: boolean): boolean {
    const last = this.group?.appended === appended ? this.group.record : undefined;
    const isSame =
      last?.name === record.name &&
      last.id === record.id &&
      last.position?.term === record.position?.term;
    if (isSame && last.position?.offset === record.position?.offset) return true;
    if (isSame && !isPeriodic) return false;
    this.group = { record, appended };
    this.buffer.annotate(`${GROUP_ANNOTATION}${formatGroupRecord(record)}\r\n`);
    return true;
  }

  /** Records no more positions in this file. @param cancelsLast whether one may have been recorded */
  stop(cancelsLast: boolean): void {
    if (!this.digest?.isExact) return;
    if (cancelsLast) this.buffer.annotate(`${POSITION_PREFIX}none\r\n`);
    this.digest.isExact = false;
  }

  private digestBuffer(digest: FileDigest): void {
    const { bytes, length } = this.buffer;
    digest.update(bytes, this.digested, length);
    this.digested = length;
  }
}

/** Finds and verifies the last position of an AOF while it is loaded, and collects its digests. */
export class PositionReader {
  /** The position at the end of the files that have been read, if it is recorded and valid. */
  position: AofPosition | undefined = undefined;
  /** The last record of a synchronous group in those files. */
  group: GroupRecord | undefined = undefined;
  readonly digests: Digests = new Map();
  private readonly files: AofFile[] = [];
  // The state of the current file.
  private history = '';
  private last: { line: string; history: string; at: number } | undefined = undefined;
  private lastGroup: { line: string; at: number } | undefined = undefined;

  constructor(private readonly warn: (text: string) => void) {}

  beginFile(): void {
    this.history = '';
    this.last = this.lastGroup = undefined;
  }

  /** Processes an annotation. @param at its file offset */
  take(line: string, at: number): void {
    if (line.startsWith(POSITION_PREFIX)) this.last = { line, history: this.history, at };
    else if (line.startsWith('#REPL:')) this.history = line;
    else if (line.startsWith(GROUP_ANNOTATION)) this.lastGroup = { line, at };
  }

  /**
   * @param verifier undefined if the file has not been digested
   * @param size the file's size after any truncation
   * @param lastDataAt the offset of its last command or RDB data, negative if it has neither
   * @throws the file system's error
   */
  endFile(
    file: AofFile,
    verifier: FileVerifier | undefined,
    size: number,
    lastDataAt: number,
  ): void {
    const { last, lastGroup } = this;
    if (lastGroup !== undefined) {
      const record = parseGroupRecord(lastGroup.line.slice(GROUP_ANNOTATION.length));
      this.group = lastGroup.at < size ? (record ?? this.group) : asDiverged(record);
    }
    if (lastDataAt >= 0 || last !== undefined) this.position = undefined;
    if (verifier !== undefined) {
      if (last !== undefined && last.at + last.line.length <= size) {
        const position = this.verifyLast(file, verifier);
        if (last.at > lastDataAt) this.position = position;
      }
      this.digests.set(file.name, verifier.digestOf(size));
    }
    this.files.push(file);
  }

  private verifyLast({ name }: AofFile, verifier: FileVerifier): AofPosition | undefined {
    const { at, history, line } = this.last!;
    const [, id, files] = HISTORY.exec(history) ?? [];
    const [, covered, offset, db, crc] = POSITION.exec(line) ?? [];
    if (covered === undefined) return undefined;
    if (crc !== verifier.digestOf(at + covered.length).hex) {
      this.warn(
        `The first ${at} bytes of the AOF file ${name} do not match the checksum of its replication ` +
          'position. Unless the file has been edited, it is damaged, and a full sync will copy the damage to the replicas.',
      );
      return undefined;
    }
    if (id === undefined || files !== FileDigest.combine(this.files, this.digests))
      return undefined;
    return { id, offset: Number(offset), db: Number(db) };
  }
}

/** Whether an AOF is small, or seems to end with a position. @param paths its files, in order */
export function isWorthDigesting(disk: Disk, paths: readonly string[], size: number): boolean {
  if (size <= ALWAYS_DIGESTED_BYTES) return true;
  try {
    using file = openFile(disk, paths.findLast((path) => disk.sizeOf(path) > 0)!, 'read');
    const tail = Buffer.alloc(TAIL_BYTES);
    disk.read(file.fd, tail, 0, TAIL_BYTES, Math.max(0, disk.size(file.fd) - TAIL_BYTES));
    return tail.includes(POSITION_PREFIX);
  } catch {
    // The load reports the error.
    return false;
  }
}
