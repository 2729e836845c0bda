/**
 * Remembers which `dataFile` a shared folder was seeded from, to warn when a later change has no effect.
 * The record is a digest of the file's commands, so its name, comments and line endings do not count.
 * A folder whose record is missing, damaged or of another version causes no warning.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { orNone } from '../platform/or-none.js';
import { DataFile } from './testing/data-file.js';

const VERSION = 1;
const RECORD = 'respd-seed.json';
export const APPLY_SEED =
  "To replace all data with the file's, end the folder's users, and run with the same options: " +
  'respd run ... -- respd cli RESPD RESET';

/** Whether a command's effect is not saved with the data, so that each start needs it. */
export function isUnsaved(name: string): boolean {
  return /^(acl|config|ft\.config|script)\b/i.test(name);
}

/** @returns undefined for an invalid file, which the server reports, and for a pipe, which reading would empty */
export function seedDigest(dataFile: string | undefined): string | undefined {
  return orNone(() => (dataFile && statSync(dataFile).isFile() ? [digestOf(dataFile)] : []))[0];
}

function digestOf(dataFile: string): string {
  const hash = createHash('sha256');
  for (const { words } of new DataFile(dataFile)) {
    const texts = words.map((word) => Buffer.from(word as Uint8Array).toString('latin1'));
    if (!isUnsaved(texts[0]!)) hash.update(JSON.stringify(texts));
  }
  return hash.digest('hex');
}

/** What a data file is recognized by: its digest after a move, and its path after an edit. */
export function seedNames(dir: string, dataFile: string | undefined): string[] {
  const digest = seedDigest(dataFile);
  if (digest === undefined) return [];
  return [digest, ...orNone(() => [relative(realpathSync(dir), realpathSync(dataFile!))])];
}

/** @param digest undefined if the folder's data comes from no file */
export function recordSeed(dir: string, digest: string | undefined): void {
  // A server outlives the deletion of its folder.
  if (!existsSync(dir)) return;
  const path = join(dir, RECORD);
  // The old record may belong to another user.
  rmSync(path, { force: true });
  if (digest !== undefined) writeFileSync(path, JSON.stringify({ version: VERSION, digest }));
}

export function recordedSeed(dir: string): string | undefined {
  const [record] = orNone(() => [JSON.parse(readFileSync(join(dir, RECORD), 'utf8'))]);
  return record?.version === VERSION ? record.digest : undefined;
}

export function changedSeedWarning(dir: string, dataFile: string): string | undefined {
  const path = join(dir, RECORD);
  const recorded = recordedSeed(dir);
  if (recorded === undefined) return undefined;
  const digest = seedDigest(dataFile);
  if (digest === undefined || digest === recorded) return undefined;
  return (
    `${dataFile} has changed since ${dir} was seeded, and the folder keeps its old data. ` +
    `${APPLY_SEED}\nTo keep the data without this warning, delete ${path}.`
  );
}
