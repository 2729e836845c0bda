/**
 * Decides what happens after an AOF file has been read: it is accepted, is truncated first, or
 * aborts startup. Also provides Redis's log messages for each case.
 *
 * A crash can leave only the last file with data torn, since all before it are fsynced. That file is
 * truncated if `aof-load-truncated` allows it, and so is a malformed or damaged one within
 * `aof-load-corrupt-tail-max-size`. An earlier file needs an operator.
 * (Redis truncates an earlier file too, and then exits.)
 * Source: `loadSingleAppendOnlyFile` and `loadAppendOnlyFiles` in Redis 7.2's aof.c.
 */

import { systemErrorText } from '../../text/system-error.js';
import type { Disk } from '../disk.js';
import { openFile } from '../open-file.js';
import { AofError } from './aof-error.js';
import type { FileVerdict } from './file-reader.js';
import type { Manifest } from './manifest.js';
import { damageText, type Mismatch } from './mismatch.js';
import { SUMS_SUFFIX } from './sums-file.js';

export interface LogMessage {
  readonly level: 'notice' | 'warning';
  readonly text: string;
}

export interface LoadOutcome {
  /** 'cut back': the file is accepted after truncation to `size`. */
  readonly kind: 'loaded' | 'cut back' | 'failed';
  /** The size to truncate to; 0 for the other kinds. */
  readonly size: number;
  readonly messages: readonly LogMessage[];
}

export interface LoadedFile {
  readonly name: string;
  readonly size: number;
  /** Whether it ends the AOF, so that truncating it leaves no gap. */
  readonly isLast: boolean;
  /** Whether it is the single AOF of Redis before 7.0, named `appendfilename`. */
  readonly isOldStyle: boolean;
}

const LOADED: LoadOutcome = { kind: 'loaded', size: 0, messages: [] };

/**
 * @param loadTruncated `aof-load-truncated`
 * @param corruptTailMaxBytes `aof-load-corrupt-tail-max-size`
 */
export function judgeLoad(
  verdict: FileVerdict,
  file: LoadedFile,
  loadTruncated: boolean,
  corruptTailMaxBytes = 0,
): LoadOutcome {
  const { name } = file;
  switch (verdict.kind) {
    case 'whole':
    case 'empty':
      return LOADED;
    case 'bad preamble': {
      const { reason, offset } = verdict.fault;
      const what = file.isOldStyle ? 'RDB preamble of the AOF file' : 'RDB base file';
      return failed(
        `At offset ${offset} of ${name}: ${reason}`,
        `Error reading the ${what} ${name}, AOF loading aborted`,
      );
    }
    case 'unreadable': {
      const why = systemErrorText(verdict.error);
      return failed(`Unrecoverable error reading the append only file ${name}: ${why}`);
    }
    case 'bad':
      return judgeCorrupt(verdict, file, corruptTailMaxBytes);
    case 'torn': {
      const reverted = `Revert incomplete MULTI/EXEC transaction in AOF file ${name}`;
      const first = verdict.lacksExec ? [reverted] : [];
      if (!loadTruncated) return failed(...first, unexpectedEnd(name));
      if (!file.isLast) {
        return failed(...first, 'Fatal error: the truncated file is not the last file');
      }
      const { validUpTo } = verdict;
      const messages = [
        ...first,
        `!!! Warning: short read while loading the AOF file ${name}!!!`,
        `!!! Truncating the AOF ${name} at offset ${validUpTo} !!!`,
      ];
      return { kind: 'cut back', size: validUpTo, messages: messages.map(warning) };
    }
  }
}

/** Like `judgeLoad`, for a file that has been read up to its damage. */
export function judgeDamage(
  damage: Mismatch,
  verdict: FileVerdict,
  file: LoadedFile,
  corruptTailMaxBytes: number,
): LoadOutcome {
  const { isLast, name, size } = file;
  const ways = ['Restore the data from a replica or a backup.'];
  if (isLast && 'validUpTo' in verdict && verdict.validUpTo <= damage.from) {
    const { validUpTo } = verdict;
    if (size - validUpTo <= corruptTailMaxBytes)
      return discardTail(damageText(name, damage), file, validUpTo);
    ways.push(
      `Discard its last ${size - validUpTo} bytes: make a copy, then use respd-check-aof --fix ` +
        "<filename.manifest>, or set 'aof-load-corrupt-tail-max-size' to that number.",
    );
  }
  ways.push(`Accept the file as it is, as after your own edit: delete ${name}${SUMS_SUFFIX}.`);
  const list = ways.map((way, i) => `${i + 1}) ${way}`).join(' ');
  return failed(`${damageText(name, damage)} You can: ${list}`);
}

function discardTail(why: string, { name, size }: LoadedFile, validUpTo: number): LoadOutcome {
  const messages = [
    why,
    '!!! Warning: corrupt AOF file tail!!!',
    `!!! Truncating the AOF ${name} at offset ${validUpTo} (remaining ${size - validUpTo}) !!!`,
  ];
  return { kind: 'cut back', size: validUpTo, messages: messages.map(warning) };
}

function judgeCorrupt(
  { offset, reason, validUpTo }: FileVerdict & { kind: 'bad' },
  file: LoadedFile,
  maxBytes: number,
): LoadOutcome {
  const { isLast, name, size } = file;
  const where = `At offset ${offset} of ${name}: ${reason}`;
  const tailBytes = size - validUpTo;
  if (isLast && tailBytes <= maxBytes) return discardTail(where, file, validUpTo);
  if (tailBytes <= maxBytes)
    return failed(where, 'Fatal error: the corrupt file is not the last file');
  const alternative = isLast
    ? `. Alternatively, set 'aof-load-corrupt-tail-max-size' to ${tailBytes} to discard the rest of the file.`
    : '';
  return failed(
    where,
    `Bad file format reading the append only file ${name}: make a backup of your AOF file, ` +
      `then use ./redis-check-aof --fix <filename.manifest>${alternative}`,
  );
}

/** Truncates the file and fsyncs it. @throws AofError */
export function cutBack(files: Disk, path: string, name: string, size: number): void {
  try {
    using file = openFile(files, path, 'repair');
    files.truncate(file.fd, size);
    files.sync(file.fd);
  } catch (error) {
    const why = `Error truncating the AOF file ${name}: ${systemErrorText(error)}`;
    throw new AofError(why, [why, unexpectedEnd(name)]);
  }
}

/** Sizes in bytes: of all files in a manifest, and of its base file. */
export interface PartSizes {
  readonly total: number;
  readonly base: number;
}

/** Stats all files of the manifest. @throws AofError if one is missing */
export function partSizes(
  files: Disk,
  manifest: Manifest,
  pathOf: (name: string) => string,
): PartSizes {
  let total = 0;
  let base = 0;
  for (const { name, type } of manifest.parts) {
    try {
      const size = files.sizeOf(pathOf(name));
      total += size;
      if (type === 'b') base = size;
    } catch (error) {
      const why = systemErrorText(error);
      throw new AofError(`Unable to obtain the AOF file ${name} length. stat: ${why}`);
    }
  }
  return { total, base };
}

function unexpectedEnd(name: string): string {
  return (
    `Unexpected end of file reading the append only file ${name}. You can: 1) Make a backup of ` +
    'your AOF file, then use ./redis-check-aof --fix <filename.manifest>. 2) Alternatively you ' +
    "can set the 'aof-load-truncated' configuration option to yes and restart the server."
  );
}

function failed(...texts: string[]): LoadOutcome {
  return { kind: 'failed', size: 0, messages: texts.map(warning) };
}

function warning(text: string): LogMessage {
  return { level: 'warning', text };
}
