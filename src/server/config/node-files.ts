/**
 * The implementation of `ConfigFiles` on the real file system.
 *
 * A file is replaced as in Redis: a temporary file is written and fsynced, renamed over the old file, and
 * then the directory is fsynced. After a power failure, the file has either its old or its new contents. A
 * symbolic link is replaced by a regular file. All operations are synchronous, because they run only at
 * startup and in CONFIG REWRITE.
 */
import { randomBytes } from 'node:crypto';
import {
  accessSync,
  constants,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { closeFile, renameFile, syncFolder } from '../../formats/file-system.js';
import { openNewFile } from '../../formats/new-file.js';
import { fileError, systemErrorText } from '../../text/system-error.js';
import { Refusal } from './directive.js';
import { type ConfigFiles, FileFailure } from './host.js';

/** Converts an error from node:fs to a FileFailure. */
export function fileFailure(error: unknown): FileFailure {
  const { code = 'EIO' } = error as NodeJS.ErrnoException;
  return new FileFailure(code, systemErrorText(error));
}

function attempt<Result>(action: () => Result): Result | FileFailure {
  try {
    return action();
  } catch (error) {
    return fileFailure(error);
  }
}

/** Returns file operations that use node:fs. */
export function nodeFiles(): ConfigFiles {
  return {
    read: (path) => attempt(() => readFileSync(path)),
    list: (directory) => attempt(() => readdirSync(directory)),
    tryFind: (path) => attempt<undefined>(() => void accessSync(path)),
    tryAppend: (path) => {
      const opened = attempt(() => closeFile(openSync(path, 'a')));
      return opened instanceof FileFailure ? opened : undefined;
    },
    replace: (path, content, isPublic) => {
      const replaced = attempt(() => replaceFile(path, content, isPublic));
      return replaced instanceof FileFailure ? replaced : undefined;
    },
    resolveDirectory: (base, path) => {
      const found = attempt(() => usableDirectory(resolve(base, path), path));
      return found instanceof FileFailure ? new Refusal(found.reason) : found;
    },
  };
}

function usableDirectory(path: string, given: string): string {
  // chdir("") fails in C, whereas resolve() would return the base directory.
  if (given === '') throw fileError('ENOENT', given);
  const real = realpathSync(path);
  if (!statSync(real).isDirectory()) throw fileError('ENOTDIR', real);
  accessSync(real, constants.X_OK);
  return real;
}

function replaceFile(path: string, content: Uint8Array, isPublic?: boolean): void {
  const temporary = `${path}.${randomBytes(4).toString('hex')}`;
  const file = openNewFile(temporary, 'wx', { like: path, isPublic });
  try {
    try {
      // `writeFileSync` would call a stub that the host's test has put in place of `fs.writeSync`.
      for (let at = 0; at < content.length;) at += writeSync(file, content, at);
      fsyncSync(file);
    } finally {
      closeFile(file);
    }
    renameFile(temporary, path);
  } catch (error) {
    attempt(() => unlinkSync(temporary));
    throw error;
  }
  syncFolder(dirname(path));
}
