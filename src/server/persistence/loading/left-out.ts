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
  /** When each was last changed, in Unix ms; 0 if it does not exist. */
  readonly rdbMs: number;
  readonly aofMs: number;
}

/** Tolerances for files that were copied together, and for timestamps in whole seconds. */
const SAME_TIME_MS = 100;
const COARSE_TIME_MS = 2000;

/** Whether one file was changed clearly later than another. */
export function isNewer(changedMs: number, otherMs: number): boolean {
  const isCoarse = changedMs % 1000 === 0 && otherMs % 1000 === 0;
  return changedMs > otherMs + (isCoarse ? COARSE_TIME_MS : SAME_TIME_MS);
}

/** @param appendonly whether the AOF was loaded @returns undefined if no warning is needed */
export function leftOutText(appendonly: boolean, found: FoundData): string | undefined {
  const { rdbFile, rdbMs, aof, aofMs } = found;
  if (appendonly) {
    if (!isNewer(rdbMs, aofMs)) return undefined;
    return (
      `${rdbFile} is newer than the append only file (${aof}), which was loaded, and will be overwritten by ` +
      `the next save. To load ${rdbFile} instead: SHUTDOWN NOSAVE, move ${aof} away, and start again.`
    );
  }
  if (!isNewer(aofMs, rdbMs)) return undefined;
  const loaded = rdbMs === 0 ? 'nothing was loaded' : `${rdbFile} was loaded, which is older`;
  return (
    `There is an append only file (${aof}), but appendonly is off: ${loaded}. To load the append only file ` +
    'instead: SHUTDOWN NOSAVE, and start again with appendonly yes.'
  );
}
