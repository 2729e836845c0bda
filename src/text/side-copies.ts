/**
 * The side copies: data that a server sets aside by default, because it would otherwise overwrite it.
 * Each kind has one fixed name in `dir`, so there is at most one of each. No start loads them.
 */

export interface SideCopyKind {
  /** The directive that names the original. `suffix` is appended to its value. */
  readonly of: 'dbfilename' | 'appenddirname';
  readonly suffix: string;
  readonly holds: string;
}

export const SIDE_COPIES = {
  before_sync: {
    of: 'dbfilename',
    suffix: '.before-sync',
    holds: 'the data that this server had before it synced with a master that lacked some of it',
  },
  unloaded_rdb: {
    of: 'dbfilename',
    suffix: '.unloaded',
    holds: 'an RDB file that was newer than the AOF that a start loaded',
  },
  foreign_rdb: {
    of: 'dbfilename',
    suffix: '.foreign',
    holds: "an RDB file that another process had put in the place of this server's",
  },
  unloaded_aof: {
    of: 'appenddirname',
    suffix: '.unloaded',
    holds: 'an AOF that a start did not load',
  },
  foreign_aof: {
    of: 'appenddirname',
    suffix: '.foreign',
    holds: "an AOF that another process had put in the place of this server's",
  },
  before_rewrite: {
    of: 'appenddirname',
    suffix: '.before-rewrite',
    holds: 'the AOF whose JSON commands have more than one possible meaning',
  },
} as const satisfies Record<string, SideCopyKind>;

export type SideCopy = keyof typeof SIDE_COPIES;

export const SIDE_COPY_KINDS = Object.keys(SIDE_COPIES) as SideCopy[];

export function sideCopyName(kind: SideCopy, names: Record<SideCopyKind['of'], string>): string {
  const { of, suffix } = SIDE_COPIES[kind];
  return names[of] + suffix;
}

/** The line of the server log for a copy that has been made, or has failed for the reason `why`. */
export function sideCopyText(kind: SideCopy, name: string, why?: string): string {
  const { holds } = SIDE_COPIES[kind];
  return why === undefined
    ? `${name} keeps ${holds}. Delete it if you do not need it. See "Side copies" in docs/files.md.`
    : `Can't write ${name}, which would keep ${holds}: ${why}`;
}
