/** Finds the AOFs and RDB files of a folder by their content, whatever names they were given. */
import { closeSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { ManifestStore } from '../../persistence/aof/manifest-store.js';
import { nodeDisk } from '../../persistence/disk.js';
import { orNone } from '../../platform/or-none.js';

/** Unfinished files, substitutes (foreign-files.ts), rescues, and what a user has set aside. */
const NOT_IN_USE =
  /^temp-|^rescue-.+-\d+$|^respd-[-\da-f]{36}|(\.rdb|^appendonlydir).|(\b|_)(bak|backups?|copy|old|orig)(\b|_)/i;
const RDB_START = /^(REDIS\d{4}|VALKEY\d{3})/;
const START_BYTES = 9;

export function findAofs(dir: string): ManifestStore[] {
  return namesIn(dir).flatMap((folder) =>
    namesIn(join(dir, folder)).flatMap((name) => {
      const filename = /^(.+)\.manifest$/.exec(name)?.[1];
      const isManifest = filename && startOf(join(dir, folder, name)).startsWith('file ');
      return isManifest ? new ManifestStore(nodeDisk, dir, folder, filename) : [];
    }),
  );
}

export function findRdbFiles(dir: string): string[] {
  // An AOF of Redis before 7.0 starts like an RDB file.
  return namesIn(dir).filter(
    (name) => !name.endsWith('.aof') && RDB_START.test(startOf(join(dir, name))),
  );
}

function namesIn(dir: string): string[] {
  return orNone(() => readdirSync(dir)).filter((name) => !NOT_IN_USE.test(name));
}

/** Empty unless it is a regular file that can be read. */
function startOf(path: string): string {
  const [fd] = orNone(() => (nodeDisk.isFile(path) ? [openSync(path, 'r')] : []));
  if (fd === undefined) return '';
  try {
    const bytes = Buffer.alloc(START_BYTES);
    return bytes.toString('latin1', 0, readSync(fd, bytes));
  } finally {
    closeSync(fd);
  }
}
