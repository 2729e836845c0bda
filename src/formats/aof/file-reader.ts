/**
 * Reads one file of an AOF: RDB data, commands, or an RDB preamble followed by commands.
 *
 *     appendonly.aof.1.base.rdb    REDIS0011 …
 *     appendonly.aof.1.incr.aof    *3\r\n$3\r\nSET …
 *     appendonly.aof               REDIS0009 … | *3\r\n$3\r\nSET …     (Redis 4.0 to 6.2)
 *
 * The format is detected from the first bytes, never from the name. RDB data goes to a reader that
 * the caller supplies. A MULTI is returned only if its EXEC follows, so a truncated transaction is
 * not replayed. Zeros after the last command count as a truncation. Reading proceeds in steps, between
 * which the caller can do other work.
 */

import type { Disk } from '../disk.js';
import { isCompressedRdb, parseRdbHeader, RDB_HEADER_BYTES } from '../rdb/format.js';
import { AofExecLookahead } from './exec-lookahead.js';
import { readerOf } from './file-digest.js';
import { hidesCommands } from './hidden-commands.js';
import { annotationKind } from './position-annotations.js';
import { AofReader, type AofVerdict, type ReadAt } from './reader.js';
import type { Sums } from './sums-file.js';
import { FileVerifier } from './verifier.js';
import { sizeBeforeZeros } from './zeros.js';

/** A consumer of RDB data: RdbReader, or the check tool's reader. */
export interface PreambleReader {
  /** Consumes a chunk. The caller may reuse its buffer afterwards. */
  read(chunk: Uint8Array): 'more' | 'done' | 'fault';
  /** Signals the end of the file. */
  end(): 'more' | 'done' | 'fault';
  /** Bytes of RDB data consumed so far. */
  readonly offset: number;
  readonly fault: PreambleFault | undefined;
}

/** An error in RDB data. */
export interface PreambleFault {
  readonly reason: string;
  readonly offset: number;
  readonly key: Buffer | undefined;
}

export type FileVerdict =
  | AofVerdict
  | { readonly kind: 'empty' }
  | { readonly kind: 'bad preamble'; readonly fault: PreambleFault };

/**
 * The result of a step: a chunk of RDB data, a lookahead for an EXEC, a command, or the end of the
 * file.
 */
export type FileStep = 'preamble' | 'ahead' | 'command' | 'end';

/** RDB bytes per step: about a third of a millisecond of work. */
const CHUNK_BYTES = 32 * 1024;

export class AofFileReader {
  readonly size: number;
  /** Whether the file begins with RDB data. */
  readonly hasPreamble: boolean;
  /** The verdict on the file, once `step` has returned 'end'. */
  verdict: FileVerdict | undefined = undefined;

  readonly verifier: FileVerifier | undefined;

  private readonly fd: number;
  private readonly readAt: ReadAt;
  /** Where the commands end: before any tail of zeros. */
  private end: number;
  private preamble: PreambleReader | undefined = undefined;
  private chunk = Buffer.alloc(0);
  private position = 0;
  private reader: AofReader | undefined = undefined;
  private lookahead: AofExecLookahead | undefined = undefined;
  /** Whether the current command is a MULTI whose EXEC has not been found yet. */
  private isLookingAhead = false;
  /** For `isBetweenPositions`: a second reader, and the annotations that it has found ahead. */
  private annotationReader: AofReader | undefined = undefined;
  private readonly ahead: { at: number; isPosition: boolean }[] = [];

  /**
   * Opens the file.
   * @param newPreamble called if the file begins with RDB data
   * @param digested if given, the file is digested, and compared with any checksums
   * @throws the file system's error
   */
  constructor(
    private readonly files: Disk,
    path: string,
    newPreamble: (size: number) => PreambleReader,
    private readonly onAnnotation?: (line: string, at: number) => void,
    digested?: { readonly sums: Sums | undefined },
  ) {
    this.fd = files.open(path, 'read');
    try {
      this.size = files.size(this.fd);
      this.hasPreamble = beginsWithRdb(files, this.fd);
      const read = readerOf(files, this.fd);
      this.end = sizeBeforeZeros(read, this.size);
      this.verifier =
        digested && new FileVerifier(read, this.size, this.hasPreamble, digested.sums);
      this.readAt = this.verifier?.read ?? read;
    } catch (error) {
      files.close(this.fd);
      throw error;
    }
    if (this.size === 0) this.verdict = { kind: 'empty' };
    else if (this.hasPreamble) this.preamble = newPreamble(this.size);
    else this.beginCommands(0);
  }

  /** The reader, positioned at the current command until the next step. */
  get commands(): AofReader {
    return this.reader!;
  }

  /** File offset of the current command, or the bytes read of the RDB data. */
  get offset(): number {
    return this.reader === undefined ? this.position : this.reader.offset;
  }

  /** The last timestamp annotation, in Unix seconds; 0 if there was none. */
  get timestamp(): number {
    return this.reader?.timestamp ?? 0;
  }

  /** Does one step. After 'end', only `close` is left to call. */
  step(): FileStep {
    if (this.verdict !== undefined) return 'end';
    if (this.preamble !== undefined) return this.readPreamble(this.preamble);
    const reader = this.reader!;
    if (!this.isLookingAhead) {
      if (!reader.next()) return this.finish(reader.verdict!);
      if (!reader.opensTransaction) return 'command';
    }
    return this.lookAhead(reader.offset);
  }

  /** Reads ahead to see whether the next annotation of respd continues a history that was named earlier. */
  get isBetweenPositions(): boolean {
    const { ahead, offset } = this;
    this.annotationReader ??= new AofReader(
      this.readAt,
      this.commands.validUpTo,
      this.end,
      (line, at) => {
        const kind = annotationKind(line);
        if (kind !== undefined) ahead.push({ at, isPosition: kind === 'position' });
      },
    );
    for (let hasMore = true; ; hasMore = this.annotationReader.next()) {
      while (ahead.length > 0 && ahead[0]!.at < offset) ahead.shift();
      if (ahead.length > 0 || !hasMore) return ahead[0]?.isPosition ?? false;
    }
  }

  /** Whether RDB data are still being read. */
  get isInPreamble(): boolean {
    return this.preamble !== undefined;
  }

  close(): void {
    this.files.close(this.fd);
  }

  /** Returns the MULTI at this offset only once its EXEC has been found. */
  private lookAhead(multi: number): FileStep {
    this.lookahead ??= new AofExecLookahead(this.readAt, this.end);
    const exec = this.lookahead.find(multi);
    this.isLookingAhead = exec === 'unknown';
    if (exec === 'missing') return this.finish(this.lookahead.verdict);
    return exec === 'there' ? 'command' : 'ahead';
  }

  private finish(verdict: AofVerdict): FileStep {
    const { end } = this;
    this.verdict =
      verdict.kind === 'whole' && end < this.size
        ? {
            kind: 'torn',
            validUpTo: end,
            offset: end,
            reason: 'the file ends with zeros',
            lacksExec: false,
          }
        : this.doubted(verdict);
    return 'end';
  }

  private readPreamble(preamble: PreambleReader): FileStep {
    if (this.chunk.length === 0) this.chunk = Buffer.allocUnsafeSlow(CHUNK_BYTES);
    let got: number;
    try {
      got = this.readAt(this.chunk, 0, CHUNK_BYTES, this.position);
    } catch (error) {
      this.verdict = { kind: 'unreadable', offset: this.position, error };
      return 'end';
    }
    this.position += got;
    const progress = got > 0 ? preamble.read(this.chunk.subarray(0, got)) : preamble.end();
    if (progress === 'done') {
      this.preamble = undefined;
      this.beginCommands(preamble.offset);
    } else if (progress === 'fault' || got === 0) {
      this.verdict = { kind: 'bad preamble', fault: preamble.fault ?? UNFINISHED };
      return 'end';
    }
    return 'preamble';
  }

  private beginCommands(from: number): void {
    this.chunk = Buffer.alloc(0);
    this.end = Math.max(from, this.end);
    this.reader = new AofReader(this.readAt, from, this.end, this.onAnnotation);
  }

  /** Turns 'torn' into 'bad' if the part that would be truncated contains complete commands. */
  private doubted(verdict: AofVerdict): AofVerdict {
    if (verdict.kind !== 'torn' || verdict.lacksExec) return verdict;
    const { validUpTo, offset } = verdict;
    try {
      if (!hidesCommands(this.readAt, offset, this.end)) return verdict;
    } catch (error) {
      return { kind: 'unreadable', offset, error };
    }
    const reason = 'an argument length exceeds the file size, but more commands follow';
    return { kind: 'bad', validUpTo, offset, reason };
  }
}

const UNFINISHED: PreambleFault = { reason: 'unexpected end of file', offset: 0, key: undefined };

/** Whether an open file begins with RDB data. */
export function beginsWithRdb(files: Disk, fd: number): boolean {
  const head = Buffer.alloc(RDB_HEADER_BYTES);
  files.read(fd, head, 0, head.length, 0);
  return parseRdbHeader(head) !== undefined || isCompressedRdb(head);
}
