/**
 * Reads the commands of a `dataFile`: one per line, quoted as in redis-cli.
 *
 * A file is read anew, in chunks, for each pass over its commands, so its size does not matter for memory.
 * A pipe can be read only once, so its bytes are kept.
 */
import { constants } from 'node:buffer';
import { closeSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { ConfigError, type ConfigErrorPlace } from '../../server/config/config-error.js';
import { bytesFromText, textFromBytes } from '../../server/config/config-text.js';
import { HEADER, TRAILER, TRUNCATED } from '../../text/export-marks.js';
import { LineSplitter } from '../../text/line-splitter.js';
import { withoutBlanksBefore } from '../../text/lookalikes.js';
import { plainChunks } from '../../text/plain-file.js';
import { splitArgViews } from '../../text/quote.js';
import { systemErrorText } from '../../text/system-error.js';
import type { FirstCommand } from './first-data.js';

const MAX_FILE_BYTES = constants.MAX_STRING_LENGTH;
const CHUNK_BYTES = 64 * 1024;
/** Of a line in an error message. A line of an export can have megabytes. */
const SHOWN_CHARACTERS = 2000;
const LONGEST_CHARACTER_BYTES = 4;
const TAB = 9;
const SPACE = 32;
const HASH_SIGN = 35;
const LAST_ASCII = 127;

class FileCommand implements FirstCommand {
  constructor(
    readonly words: readonly Uint8Array[],
    private readonly file: string,
    private readonly line: number,
    private readonly bytes: Buffer,
  ) {}

  get place(): ConfigErrorPlace {
    const start = this.bytes.subarray(0, LONGEST_CHARACTER_BYTES * SHOWN_CHARACTERS);
    const text = textFromBytes(start).slice(0, SHOWN_CHARACTERS);
    return { directive: 'dataFile', file: this.file, line: this.line, text };
  }
}

export class DataFile implements Iterable<FirstCommand> {
  /** Absolute, because the working directory may change between two passes. */
  private readonly path: string;
  private readonly piped: Buffer | undefined;

  /** @throws ConfigError if the file is unreadable or too large */
  constructor(private readonly file: string) {
    this.path = resolve(file);
    const stats = this.reading(() => statSync(file));
    this.piped = stats.isFile() ? undefined : this.reading(() => readFileSync(file));
    if ((this.piped?.length ?? stats.size) > MAX_FILE_BYTES)
      throw this.refusal('it exceeds 512 MiB. Load it with respd cli --import or --pipe');
  }

  /** Makes a pass only to find mistakes. @throws ConfigError */
  checked(): this {
    for (const _ of this);
    return this;
  }

  /** @throws ConfigError at the end, for a truncated export or else for the first unbalanced quotes */
  *[Symbol.iterator](): Generator<FirstCommand> {
    let number = 0;
    let openExports = 0;
    let unbalanced: FileCommand | undefined;
    for (const raw of this.lines()) {
      number++;
      const line = trimmed(raw);
      if (line[0] === HASH_SIGN) {
        const text = line.toString('latin1', 0, HEADER.length + 1);
        openExports += Number(text === HEADER) - Number(text === TRAILER);
      } else if (unbalanced === undefined) {
        const words = splitArgViews(line);
        const command = new FileCommand(words ?? [], this.file, number, line);
        if (words === undefined) unbalanced = command;
        else if (words.length > 0) yield command;
      }
    }
    if (openExports > 0) throw this.refusal(TRUNCATED);
    if (unbalanced) throw new ConfigError('BAD_LINE', 'unbalanced quotes', unbalanced.place);
  }

  private *lines(): Generator<Buffer> {
    const splitter = new LineSplitter();
    for (const chunk of plainChunks(this.chunks())) yield* splitter.push(chunk);
    yield splitter.take();
  }

  private *chunks(): Generator<Buffer> {
    const { piped } = this;
    if (piped !== undefined) {
      for (let at = 0; at < piped.length; at += CHUNK_BYTES)
        yield piped.subarray(at, at + CHUNK_BYTES);
      return;
    }
    const fd = this.reading(() => openSync(this.path, 'r'));
    try {
      for (let at = 0; ;) {
        const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
        const length = this.reading(() => readSync(fd, chunk, 0, CHUNK_BYTES, at));
        if (length === 0) return;
        at += length;
        yield chunk.subarray(0, length);
      }
    } finally {
      closeSync(fd);
    }
  }

  private reading<T>(read: () => T): T {
    try {
      return read();
    } catch (error) {
      throw this.refusal(systemErrorText(error), 'UNREADABLE_FILE');
    }
  }

  private refusal(reason: string, code: ConfigError['code'] = 'BAD_VALUE'): ConfigError {
    return new ConfigError(code, reason, { directive: 'dataFile', file: this.file });
  }
}

/** Trims a line like one of a config file. Only its start is decoded, because the rest may not fit the heap. */
function trimmed(line: Buffer): Buffer {
  const isBlank = (i: number) => line[i] === SPACE || line[i] === TAB;
  let end = line.length;
  while (end > 0 && isBlank(end - 1)) end--;
  let start = 0;
  while (start < end && (isBlank(start) || line[start]! > LAST_ASCII)) start++;
  if (start > 0)
    start -= bytesFromText(withoutBlanksBefore(textFromBytes(line.subarray(0, start)))).length;
  return end - start === line.length ? line : line.subarray(start, end);
}
