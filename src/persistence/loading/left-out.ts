/**
 * The startup warning for when the RDB file or AOF that was not loaded is newer than the one that
 * was: for example, a backup has been restored, or `appendonly` has been turned off. The next save
 * or rewrite replaces that file, so the start also keeps it as a side copy.
 */

export interface FoundData {
  /** `dbfilename` */
  readonly rdbFile: string;
  /** The AOF directory, or the single file of Redis before 7.0. */
  readonly aof: string;
  readonly hasRdbFile: boolean;
}

/** A file's ctime and mtime in Unix ms; 0 if it does not exist. */
export interface FileTimes {
  readonly changedMs: number;
  readonly modifiedMs: number;
}

/** Tolerances for files that were copied together, and for timestamps in whole seconds. */
const SAME_TIME_MS = 100;
const COARSE_TIME_MS = 2000;

/** Whether one file was changed clearly later than another. */
export function isNewer(changedMs: number, otherMs: number): boolean {
  const isCoarse = changedMs % 1000 === 0 && otherMs % 1000 === 0;
  return changedMs > otherMs + (isCoarse ? COARSE_TIME_MS : SAME_TIME_MS);
}

/**
 * The ctime shows a restore, even of a file with an old mtime. After `chown -R` or `cp -a`, all files
 * have the same ctime, and only the mtime shows their order.
 */
export function isLater(file: FileTimes, other: FileTimes): boolean {
  if (isNewer(other.changedMs, file.changedMs)) return false;
  return isNewer(file.changedMs, other.changedMs) || isNewer(file.modifiedMs, other.modifiedMs);
}

/** @param appendonly whether the AOF was loaded */
export function leftOutText(appendonly: boolean, found: FoundData): string {
  const { aof, hasRdbFile, rdbFile } = found;
  if (appendonly) {
    return (
      `${rdbFile} is newer than the append only file (${aof}), which was loaded, and will be overwritten by ` +
      `the next save. To load ${rdbFile} instead: SHUTDOWN NOSAVE, move ${aof} away, and start again.`
    );
  }
  const loaded = hasRdbFile ? `${rdbFile} was loaded, which is older` : 'nothing was loaded';
  return (
    `There is an append only file (${aof}), but appendonly is off: ${loaded}. To load the append only file ` +
    'instead: SHUTDOWN NOSAVE, and start again with appendonly yes.'
  );
}
