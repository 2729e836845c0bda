/**
 * Remembers which `dataFile` a directory was seeded from, to warn when the file has no effect. The record is a
 * digest of the file's commands, so its name, comments and line endings do not count.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigError } from '../server/config/config-error.js';
import { DataFile } from './helpers/data-file.js';

const VERSION = 1;
const RECORD = 'respd-seed.json';
const APPLY_SEED =
  "To replace all data with the file's, start the server with it, and reset it: " +
  'with reset() in the library, or with respd run ... -- respd cli RESPD RESET';

/** Whether a command's effect is not saved with the data, so that each start needs it. */
export function isUnsaved(name: string): boolean {
  return /^(acl|config|ft\.config|script)\b/i.test(name);
}

export function recordSeed(dir: string, dataFile: string | undefined): void {
  // A server outlives the deletion of its directory.
  if (!existsSync(dir)) return;
  const path = join(dir, RECORD);
  // The old record may belong to another user.
  rmSync(path, { force: true });
  const record = recordOf(dataFile);
  if (record !== undefined) writeFileSync(path, record);
}

/** For a directory that keeps its data. A file that has never run there causes only one warning. */
export function seedWarning(dir: string, dataFile: string | undefined): string | undefined {
  const record = recordOf(dataFile);
  if (record === undefined) return undefined;
  const path = join(dir, RECORD);
  if (!existsSync(path)) {
    recordSeed(dir, dataFile);
    return `The keys of ${dataFile} are not loaded, because ${dir} already has data. ${APPLY_SEED}`;
  }
  if (readFileSync(path, 'utf8') === record) return undefined;
  return (
    `${dataFile} has changed since ${dir} was seeded, and the directory keeps its old data. ` +
    `${APPLY_SEED}\nTo keep the data without this warning, leave out the data file.`
  );
}

/** @returns undefined for an invalid file, which the server reports, and for a pipe, which reading would empty */
function recordOf(dataFile: string | undefined): string | undefined {
  if (!dataFile || !existsSync(dataFile) || !statSync(dataFile).isFile()) return undefined;
  const hash = createHash('sha256');
  try {
    for (const { words } of new DataFile(dataFile)) {
      const texts = words.map((word) => Buffer.from(word as Uint8Array).toString('latin1'));
      if (!isUnsaved(texts[0]!)) hash.update(JSON.stringify(texts));
    }
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
  return JSON.stringify({ version: VERSION, digest: hash.digest('hex') });
}
