/**
 * Puts a new RDB file in the place of the old one. An RDB file has no lock, so the old one may be another
 * server's, or a backup that someone has just restored. Such a file is kept under a second name.
 *
 * It is checked right before the rename, because two servers in one directory often save together.
 */
import { basename } from 'node:path';
import { SIDE_COPIES, sideCopyText } from '../../text/side-copies.js';
import { systemErrorText } from '../../text/system-error.js';
import type { Disk } from '../disk.js';
import { keepFile } from '../file-copy.js';

export interface Replacement {
  /** The new file's stamp (`Disk.stampOf`). */
  readonly stamp: string;
  /** For the server log, if the old file was foreign. */
  readonly warning: string | undefined;
}

/**
 * @param ownStamp the stamp of the file that the server last loaded or saved; undefined if any file may go
 * @returns undefined if `ownStamp` is
 * @throws the file system's errors
 */
export function replaceRdbFile(
  disk: Disk,
  temporary: string,
  path: string,
  ownStamp: string | undefined,
): Replacement | undefined {
  const replacement =
    ownStamp === undefined
      ? undefined
      : { stamp: disk.stampOf!(temporary), warning: keepIfForeign(disk, path, ownStamp) };
  disk.rename(temporary, path);
  return replacement;
}

function keepIfForeign(disk: Disk, path: string, ownStamp: string): string | undefined {
  const kept = path + SIDE_COPIES.foreign_rdb.suffix;
  try {
    if (['', ownStamp].includes(disk.stampOf!(path))) return undefined;
    keepFile(disk, path, kept);
    return sideCopyText('foreign_rdb', basename(kept));
  } catch (error) {
    return sideCopyText('foreign_rdb', basename(kept), systemErrorText(error));
  }
}
