/**
 * Checks one AOF file: that it consists entirely of commands and that each MULTI has its EXEC. If
 * not, it finds the offset up to which the file is valid.
 *
 * Offsets, line numbers and messages match redis-check-aof 7.2, so that anything that parses its
 * output can parse this. The check therefore has its own parser: the server's
 * (formats/aof/reader.ts) is stricter and does not count lines.
 *
 * The behaviour follows redis-check-aof.c of Redis 7.2.
 */
import { resolve } from 'node:path';
import { isPositionAnnotation } from '../../../formats/aof/position-annotations.js';
import type { Disk } from '../../../formats/disk.js';
import { GroupFile, GroupFileError } from '../../../formats/group-file.js';
import { untilNul } from '../../../text/c-string.js';
import { systemErrorText } from '../../../text/system-error.js';
import { latin1Of, utf8Of } from '../texts.js';
import { CFile, LONG_MAX, parseLong } from './c-file.js';
import { FileSums } from './file-sums.js';
import type { CommandSummary } from './summary.js';

export type FileResult = 'ok' | 'suspect' | 'empty' | 'truncated' | 'truncated to timestamp';

/** Thrown to end the check, and the program, with this exit code. */
export class CheckEnd extends Error {
  constructor(readonly code: number) {
    super('the check has ended');
  }
}

/** The options, I/O and shared state of one run of the tool. */
export interface CheckSession {
  readonly files: Disk;
  /** --fix: truncate the damaged tail, after confirmation. */
  readonly fixes: boolean;
  /** --truncate-to-timestamp, in Unix seconds; 0 if not given. */
  readonly timestamp: bigint;
  /** Strings are latin1: one character per byte. */
  print(text: string): void;
  /** Reads the user's answer: its first byte, or '' if there is none. */
  ask(): string;
  readonly summary: CommandSummary | undefined;
  /** Checks the RDB data at the start of a file. @returns its size, or undefined if invalid */
  checkRdb(fd: number, path: string): number | undefined;
  /** The current line number, counted across all files. */
  line: number;
  /** Receives the progress through a file, from 0 to 1. */
  readonly onProgress?: ((fraction: number) => void) | undefined;
}

/** A file to check. Strings are latin1. */
export interface CheckedFile {
  /** The name shown in messages. */
  readonly name: string;
  readonly path: string;
  /** Whether it is the last file of the AOF, the only one that may be truncated. */
  readonly isLast: boolean;
  readonly hasPreamble: boolean;
}

/** The sizes of redis-check-aof's fgets buffers for a length line and for an annotation. */
const NUMBER_LINE = 128;
const ANNOTATION_LINE = 1024;
/** Error messages are truncated to this many bytes. */
const ERROR_MAX = 1023;

const HASH = 35;
const STAR = 42;
const DOLLAR = 36;

/** @throws CheckEnd if the file is invalid and was not repaired */
export function checkFile(session: CheckSession, file: CheckedFile): FileResult {
  const { files } = session;
  let fd: number;
  try {
    fd = files.open(utf8Of(file.path), 'repair');
  } catch (error) {
    const why = systemErrorText(error);
    return stop(session, `Cannot open file ${file.path}: ${why}, aborting...\n`);
  }
  try {
    const input = new CFile(files, fd, session.onProgress);
    const sums = new FileSums(files, fd, file, session.print);
    return new FileCheck(session, file, input, sums).run(fd);
  } catch (error) {
    if (error instanceof CheckEnd) throw error;
    return stop(session, `Failed to read from AOF ${file.name}, aborting...\n`);
  } finally {
    files.close(fd);
  }
}

function stop(session: CheckSession, text: string): never {
  session.print(text);
  throw new CheckEnd(1);
}

class FileCheck {
  /** The offset of the item read last, for error messages. */
  private readAt = 0;
  /** The offset after the position annotations with which the file begins. Redis writes none. */
  private contentAt = 0;
  private error = '';
  /** The number of MULTIs without an EXEC. */
  private multi = 0;
  /** The offset up to which the file is valid. */
  private okUpTo = 0;

  constructor(
    private readonly session: CheckSession,
    private readonly file: CheckedFile,
    private readonly input: CFile,
    private readonly sums: FileSums,
  ) {}

  run(fd: number): FileResult {
    const { input } = this;
    if (input.size === 0) return 'empty';
    if (this.file.hasPreamble) this.passPreamble(fd);
    if (!this.readAll()) return 'truncated to timestamp';
    if (input.isAtEnd && this.multi !== 0 && this.error === '') {
      this.fail('Reached EOF before reading EXEC for MULTI');
    }
    if (this.error !== '') this.session.print(`${this.error}\n`);
    return this.conclude();
  }

  private passPreamble(fd: number): void {
    const { session, input } = this;
    const size = session.checkRdb(fd, this.file.path);
    if (size === undefined || size > this.sums.damagedAt)
      stop(session, 'RDB preamble of AOF file is not sane, aborting.\n');
    session.print('RDB preamble is OK, proceeding with AOF tail...\n');
    input.position = size;
  }

  /** Reads to the end or the first error. @returns false if it truncated to the timestamp */
  private readAll(): boolean {
    const { input } = this;
    for (;;) {
      if (input.position > this.sums.damagedAt) return true;
      if (this.multi === 0) this.okUpTo = input.position;
      const byte = input.peek();
      if (byte < 0) return true;
      if (byte === HASH) {
        if (!this.readAnnotation()) return false;
      } else if (byte === STAR) {
        if (!this.readCommand()) return true;
      } else {
        this.session.print(`AOF ${this.file.name} format error\n`);
        return true;
      }
    }
  }

  /** @returns false if the file was truncated at this annotation */
  private readAnnotation(): boolean {
    const { input, session, file } = this;
    this.readAt = input.position;
    const line = input.line(ANNOTATION_LINE)!;
    const limit = session.timestamp;
    if (input.position > this.sums.damagedAt) return true;
    if (this.readAt === this.contentAt && isPositionAnnotation(line.toString('latin1')))
      this.contentAt = input.position;
    if (limit === 0n || line.toString('latin1', 0, 4) !== '#TS:') return true;
    const time = parseLong(line, 4);
    if (time.isOutOfRange || line[time.end] !== 13) {
      stop(session, 'Invalid timestamp annotation\n');
    }
    if (time.value <= limit) return true;
    if (this.readAt === this.contentAt) {
      stop(session, `AOF ${file.path} has nothing before timestamp ${limit}, aborting...\n`);
    }
    if (!file.isLast) {
      session.print(
        `Failed to truncate AOF ${file.path} to timestamp ${limit} to offset ${this.readAt} ` +
          'because it is not the last file.\n',
      );
      stop(
        session,
        'If you insist, please delete all files after this file according to the manifest file ' +
          'and delete the corresponding records in manifest file manually. Then re-run ' +
          'redis-check-aof.\n',
      );
    }
    this.cut(this.readAt, `Failed to truncate AOF ${file.path} to timestamp ${limit}\n`);
    return false;
  }

  /** @returns false if the command is malformed (`error` says why) or the file ends inside it */
  private readCommand(): boolean {
    const { input, session } = this;
    const start = input.position;
    const count = this.readNumber(STAR);
    if (count === undefined) return false;
    let name = '';
    for (let i = 0; i < count; i++) {
      const text = this.readString(i === 0);
      if (text === undefined) return false;
      if (i > 0) continue;
      name = text;
      if (!this.countMulti(name.toLowerCase())) return false;
    }
    session.summary?.add(name, input.position - start);
    return true;
  }

  private countMulti(name: string): boolean {
    if (name === 'multi') {
      if (this.multi++ === 0) return true;
      return this.fail(`Unexpected MULTI in AOF ${this.file.path}`);
    }
    if (name === 'exec' && --this.multi !== 0) {
      return this.fail(`Unexpected EXEC in AOF ${this.file.path}`);
    }
    return true;
  }

  /** Reads a length line that starts with `prefix`; undefined if it is malformed. */
  private readNumber(prefix: number): number | bigint | undefined {
    const { input } = this;
    this.readAt = input.position;
    const plain = input.plainNumber(prefix);
    if (plain >= 0) {
      this.session.line++;
      return plain;
    }
    const line = input.line(NUMBER_LINE);
    if (line === undefined) return undefined;
    if (line[0] !== prefix) {
      const [expected, found] = [prefix, line[0]!].map((byte) => String.fromCharCode(byte));
      this.fail(`Expected prefix '${expected}', got: '${found}'`);
      return undefined;
    }
    const { value, end } = parseLong(line, 1);
    return this.passLineEnd(line, end) ? value : undefined;
  }

  /**
   * Reads a bulk string.
   * @param isName whether it is the command name
   * @returns the name, or '' for other arguments; undefined if it is malformed
   */
  private readString(isName: boolean): string | undefined {
    const { input } = this;
    const announced = this.readNumber(DOLLAR);
    if (announced === undefined) return undefined;
    if (announced < 0 || announced > LONG_MAX - 2n) {
      this.fail(
        `Expected to read string of ${announced} bytes, which is not in the suitable range`,
      );
      return undefined;
    }
    this.readAt = input.position;
    const length = Number(announced);
    const name = isName ? this.nameAhead(length) : '';
    if (input.passPlain(length)) {
      this.session.line++;
      return name;
    }
    const got = input.skip(length);
    const end = got < length ? EMPTY : input.ahead(2);
    if (end.length < 2) {
      if (got === length) input.skip(2);
      const wanted = BigInt(announced) + 2n;
      this.fail(`Expected to read ${wanted} bytes, got ${got + end.length} bytes`);
      return undefined;
    }
    const isFine = this.passLineEnd(end, 0);
    input.skip(2);
    return isFine ? name : undefined;
  }

  /** Peeks at the command name as a C string. Only the start of a long one is needed. */
  private nameAhead(length: number): string {
    const bytes = this.input.ahead(Math.min(length, NUMBER_LINE));
    return untilNul(bytes.toString('latin1'));
  }

  /** Checks for a CRLF at `at`, and counts the line. */
  private passLineEnd(bytes: Uint8Array, at: number): boolean {
    if (bytes[at] === 13 && bytes[at + 1] === 10) {
      this.session.line++;
      return true;
    }
    return this.fail(`Expected \\r\\n, got: ${hex(bytes[at])}${hex(bytes[at + 1])}`);
  }

  private fail(text: string): false {
    const shown = untilNul(text).slice(0, ERROR_MAX);
    this.error = `0x${this.readAt.toString(16).padStart(16)}: ${shown}`;
    return false;
  }

  private conclude(): FileResult {
    const { session, file, input, okUpTo } = this;
    const { name } = file;
    const diff = input.size - okUpTo;
    if (diff === 0 && session.timestamp !== 0n) {
      session.print(`Truncate nothing in AOF ${name} to timestamp ${session.timestamp}\n`);
      return 'ok';
    }
    session.print(
      `AOF analyzed: filename=${name}, size=${input.size}, ok_up_to=${okUpTo}, ` +
        `ok_up_to_line=${session.line}, diff=${diff}\n`,
    );
    if (diff <= 0) return this.sums.isSuspect ? 'suspect' : 'ok';
    if (!session.fixes) {
      stop(session, `AOF ${name} is not valid. Use the --fix option to try fixing it.\n`);
    }
    if (!file.isLast) {
      stop(session, `Failed to truncate AOF ${name} because it is not the last file\n`);
    }
    session.print(
      `This will shrink the AOF ${name} from ${input.size} bytes, with ${diff} bytes, to ` +
        `${okUpTo} bytes\n`,
    );
    session.print('Continue? [y/N]: ');
    if (session.ask().toLowerCase() !== 'y') stop(session, 'Aborting...\n');
    this.cut(okUpTo, `Failed to truncate AOF ${name}\n`);
    return 'truncated';
  }

  private cut(size: number, failure: string): void {
    const { file, session } = this;
    try {
      // A member of a synchronous group must not trust this AOF any more.
      new GroupFile(session.files, () => resolve(utf8Of(file.path), '../..')).removeMark();
      this.input.truncate(size);
    } catch (error) {
      stop(session, error instanceof GroupFileError ? `${latin1Of(error.message)}\n` : failure);
    }
    this.sums.truncated(size);
  }
}

const EMPTY = Buffer.alloc(0);

/** Formats a byte as C's %02x formats a signed char. A byte past the end is shown as 0. */
function hex(byte = 0): string {
  return byte < 0x80 ? byte.toString(16).padStart(2, '0') : `ffffff${byte.toString(16)}`;
}
