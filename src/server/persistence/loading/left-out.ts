/**
 * What the log says where there are a dump and an append-only log, and the one that was not loaded is the
 * newer: a backup was brought back, say, or the log was on and is no longer asked for. The next save, or
 * rewrite, replaces it, so whoever wants it has to know at once.
 */

export interface FoundData {
  /** `dbfilename` */
  readonly rdbFile: string;
  /** The log's folder; or its file, if it is one of a Redis before 7.0. */
  readonly aof: string;
  /** When each was last changed, Unix ms; 0: it isn't there. */
  readonly rdbMs: number;
  readonly aofMs: number;
}

/** File systems and copying programs may be so far apart. */
const SAME_TIME_MS = 2000;

/** @param appendonly whether it is the log that was loaded @returns undefined: there is nothing to say */
export function leftOutText(appendonly: boolean, found: FoundData): string | undefined {
  const { rdbFile, rdbMs, aof, aofMs } = found;
  if (appendonly) {
    if (rdbMs <= aofMs + SAME_TIME_MS) return undefined;
    return (
      `${rdbFile} is newer than the append only file (${aof}), which was loaded, and will be overwritten by ` +
      `the next save. To load ${rdbFile} instead: SHUTDOWN NOSAVE, move ${aof} away, and start again.`
    );
  }
  if (aofMs <= rdbMs + SAME_TIME_MS) return undefined;
  const loaded = rdbMs === 0 ? 'nothing was loaded' : `${rdbFile} was loaded, which is older`;
  return (
    `There is an append only file (${aof}), but appendonly is off: ${loaded}. To load the append only file ` +
    'instead: SHUTDOWN NOSAVE, and start again with appendonly yes.'
  );
}
