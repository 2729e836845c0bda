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

/** Stamps (`Disk.stampOf`) of the files that a server knows. */
export interface KnownFiles {
  /** The RDB file that it last loaded or saved. */
  readonly own: string;
  /** The side copy that was there at its start. */
  readonly earlierCopy: string;
}

/**
 * @param known undefined if any file may go
 * @returns undefined if `known` is
 * @throws the file system's errors
 */
export function replaceRdbFile(
  disk: Disk,
  temporary: string,
  path: string,
  known: KnownFiles | undefined,
): Replacement | undefined {
  const replacement = known && {
    stamp: disk.stampOf!(temporary),
    warning: keepIfForeign(disk, path, known),
  };
  disk.rename(temporary, path);
  return replacement;
}

export function foreignCopyOf(path: string): string {
  return path + SIDE_COPIES.foreign_rdb.suffix;
}

/**
 * While two servers run, the copy is always the other's last save. After their restart, both have loaded
 * the same file, and the copy may be all that is left of one server's data. So a smaller file spares it.
 */
function keepIfForeign(disk: Disk, path: string, known: KnownFiles): string | undefined {
  const kept = foreignCopyOf(path);
  try {
    if (['', known.own].includes(disk.stampOf!(path))) return undefined;
    const isEarlier = known.earlierCopy !== '' && disk.stampOf!(kept) === known.earlierCopy;
    if (isEarlier && disk.sizeOf(kept) > disk.sizeOf(path))
      return sideCopyText(
        'foreign_rdb',
        basename(kept),
        'a larger one from before this start is still there',
      );
    keepFile(disk, path, kept);
    return sideCopyText('foreign_rdb', basename(kept));
  } catch (error) {
    return sideCopyText('foreign_rdb', basename(kept), systemErrorText(error));
  }
}
