/**
 * Finds the Node.js that runs snapshot workers. An upgrade may remove or replace the server's own while it
 * runs. The new file is never started: it may be half written, or a version that respd does not support.
 */

import { realpathSync, statSync } from 'node:fs';
import { IS_NODE, isPackagedApplication } from '../../platform/runtime.js';
import { trySystem } from '../../platform/try-system.js';

const original = { path: process.execPath, identity: identityOf(process.execPath) };

/** @returns undefined if there is no Node.js that can be started */
export function nodeProgram(): string | undefined {
  const path = process.execPath;
  // A host program may have assigned another path.
  if (path !== original.path) return path;
  if (isPackagedApplication()) return undefined;
  if (identityOf(path) === original.identity) return path;
  if (!IS_NODE || process.platform !== 'linux') return undefined;
  // This link works even if the file is deleted. For the launcher shell, "self" would be the shell.
  return trySystem(() => `${realpathSync('/proc/self')}/exe`);
}

function identityOf(path: string): string | undefined {
  const stats = trySystem(() => statSync(path));
  return stats && `${stats.ino} ${stats.size} ${stats.mtimeMs}`;
}
