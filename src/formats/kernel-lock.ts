/**
 * Opens a file and has the kernel lock it, until the descriptor is closed or the process dies.
 *
 *     macOS, the BSDs   open(2) with O_EXLOCK, which takes an flock
 *     Windows           a share mode of 0, so that no other process can open the file
 *     others            flock(2), through platform/flock.ts
 */

import { constants, openSync } from 'node:fs';
import { tryFlock } from '../platform/flock.js';
import { IS_NODE } from '../platform/runtime.js';
import { closeFile } from './file-system.js';

export interface OpenedLock {
  readonly fd: number;
  /** False for a file that another user has left. */
  readonly isWritable: boolean;
  /** False if this system or file system has no locks. */
  readonly isLocked: boolean;
}

/** libuv's UV_FS_O_EXLOCK, for which Node.js has no constant. It passes numeric flags through. */
const BSD_FLAGS = 0x20 | constants.O_NONBLOCK;
const EXCLUSIVE_FLAGS: Partial<Record<NodeJS.Platform, number>> = {
  darwin: BSD_FLAGS,
  freebsd: BSD_FLAGS,
  netbsd: BSD_FLAGS,
  openbsd: BSD_FLAGS,
  win32: 0x1000_0000,
};
const BUSY = new Set(['EAGAIN', 'EBUSY']);
const READ_ONLY = new Set(['EACCES', 'EPERM', 'EROFS']);
const MODE = 0o644;

/** Creates the file if needed. @throws the file system's errors */
export function openLock(path: string): OpenedLock | 'busy' {
  // Deno and Bun translate the flags, and may drop one that they do not know.
  const flags = IS_NODE ? EXCLUSIVE_FLAGS[process.platform] : undefined;
  if (flags !== undefined) {
    try {
      const file = open(path, flags);
      if (refusesSecondOpen(path, flags)) return { ...file, isLocked: true };
      closeFile(file.fd);
    } catch (error) {
      if (BUSY.has(codeOf(error))) return 'busy';
      // The file system may lack locks. Any other error happens again below.
    }
  }
  const file = open(path, 0);
  const result = tryFlock(file.fd);
  if (result !== 'busy') return { ...file, isLocked: result === 'locked' };
  closeFile(file.fd);
  return 'busy';
}

/** A file system may accept the flag and lock nothing. A rival would then take a holder for dead. */
function refusesSecondOpen(path: string, flags: number): boolean {
  try {
    closeFile(openSync(path, constants.O_RDONLY | flags));
    return false;
  } catch (error) {
    return BUSY.has(codeOf(error));
  }
}

function open(path: string, flags: number): Omit<OpenedLock, 'isLocked'> {
  const { O_CREAT, O_RDONLY, O_RDWR } = constants;
  try {
    return { fd: openSync(path, O_RDWR | O_CREAT | flags, MODE), isWritable: true };
  } catch (error) {
    if (!READ_ONLY.has(codeOf(error))) throw error;
    try {
      return { fd: openSync(path, O_RDONLY | flags), isWritable: false };
    } catch (second) {
      throw codeOf(second) === 'ENOENT' ? error : second;
    }
  }
}

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? '';
}
