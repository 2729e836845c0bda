/**
 * Creates the files that hold data or secrets. Only their owner and group have access, whatever the
 * umask. A file that replaces or continues another (a rewritten config file, an RDB file, the next
 * AOF part) takes its owner, its group and their permissions from that other file.
 *
 * Redis gives each such file the default mode, so CONFIG REWRITE can make a private config file
 * with a password readable by everyone.
 */

import { fstatSync, openSync, type Stats, statSync } from 'node:fs';
import { trySystem } from '../platform/try-system.js';
import { setMode, setOwner } from './file-system.js';

/** The modes of new files and folders, before the umask. */
export const FILE_MODE = 0o660;
export const FOLDER_MODE = 0o770;
/** The initial mode, so that the file is not exposed before its final mode is set. */
const PRIVATE_MODE = 0o600;
const MODE_BITS = 0o777;
const GROUP_BITS = 0o070;
const OTHERS_BITS = 0o007;

export interface NewFile {
  /** The path or descriptor of the file to inherit from. */
  readonly like: string | number | undefined;
  /** Mode bits that are always set. */
  readonly needs?: number;
  /** The file holds neither data nor secrets, so others keep the access that they have to `like`. */
  readonly isPublic?: boolean;
}

export function withoutOthers(mode: number): number {
  return mode & ~OTHERS_BITS;
}

/**
 * Opens a new file with the mode of `like` and, as far as the process is allowed, its owner and
 * group.
 */
export function openNewFile(
  path: string,
  flags: number | string,
  { like, needs = 0, isPublic = false }: NewFile,
): number {
  const model = like === undefined ? undefined : statOf(like);
  if (model === undefined) return openSync(path, flags, FILE_MODE);
  const fd = openSync(path, flags, PRIVATE_MODE);
  const mode = (model.mode & MODE_BITS) | needs;
  adopt(fd, model, isPublic ? mode : withoutOthers(mode));
  return fd;
}

function statOf(file: string | number): Stats | undefined {
  const stats = trySystem(() => (typeof file === 'string' ? statSync(file) : fstatSync(file)));
  return stats?.isFile() ? stats : undefined;
}

function adopt(fd: number, { uid, gid }: Stats, bits: number): void {
  const own = fstatSync(fd);
  const hasOwner = (own.uid === uid && own.gid === gid) || setOwner(fd, uid, gid);
  const hasGroup = hasOwner || own.gid === gid || setOwner(fd, own.uid, gid);
  // If the group could not be kept, the file's actual group gets only the permissions of "others".
  setMode(fd, hasGroup ? bits : (bits & ~GROUP_BITS) | ((bits & OTHERS_BITS) << 3));
}
