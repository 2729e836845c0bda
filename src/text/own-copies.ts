/** The copies of the data that respd keeps in `dir`, as the server log and the doctor describe them. */
import { humanBytes } from './memory-units.js';
import type { Problem } from './problem.js';

export const COPY_KINDS = ['kept', 'rescue', 'backup', 'temp'] as const;

/** The bytes that deleting each kind would free. */
export type OwnCopies = Readonly<Record<(typeof COPY_KINDS)[number], number>>;

type Place = 'appenddirname' | 'backupdirname' | 'dbfilename' | 'dir';

/**
 * @param place gives the value of a directive
 * @returns how much they take, and how to delete them; undefined if there are none
 */
export function ownCopiesText(
  copies: OwnCopies,
  place: (directive: Place) => string,
): Problem | undefined {
  const ways: Record<keyof OwnCopies, string> = {
    kept: `in ${place('dbfilename')}.kept: delete that directory, unless you want to undo a flush or a full sync, and set keep-previous-files to no, also in the configuration file.`,
    rescue: `in rescue-${place('appenddirname')}-*: move these directories to another disk, because they may have data that no other file has.`,
    backup: `in ${place('backupdirname')}: copy that backup to another disk, and delete it with BACKUP CLEANUP, or by hand after a restart.`,
    temp: "in files named temp-* from before the server's start: delete them.",
  };
  const kinds = COPY_KINDS.filter((kind) => copies[kind] > 0);
  if (kinds.length === 0) return undefined;
  const total = humanBytes(kinds.reduce((sum, kind) => sum + copies[kind], 0));
  const parts = kinds.map((kind) => `${humanBytes(copies[kind])} is ${ways[kind]}`);
  return [`respd's own copies of the data take ${total} in ${place('dir')}.`, parts.join(' ')];
}
