/**
 * Remembers which `data` and `dataFile` a directory was seeded from, to warn when they have no effect. The record
 * is a digest of their commands, so the file's name, comments and line endings do not count.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { trySystem } from '../platform/try-system.js';
import { ConfigError } from '../server/config/config-error.js';
import { argumentBytes } from '../server/network/link.js';
import { DataFile } from './helpers/data-file.js';
import { commandsOfData } from './helpers/first-data.js';
import { type CreateServerOptions, hasData } from './own-options.js';

const VERSION = 1;
const RECORD = 'respd-seed.json';
const APPLY_SEED =
  "To replace all data with the seed's, start the server with it, and reset it: " +
  'with reset() in the library, or with respd run ... -- respd cli RESPD RESET';

/** Whether a command's effect is not saved with the data, so that each start needs it. */
export function isUnsaved(name: string): boolean {
  return /^(acl|config|ft\.config|script)\b/i.test(name);
}

export function recordSeed(dir: string, seed: CreateServerOptions): void {
  // A server outlives the deletion of its directory.
  if (!existsSync(dir)) return;
  const path = join(dir, RECORD);
  // The old record may belong to another user.
  rmSync(path, { force: true });
  const record = trySystem(() => recordOf(seed), ConfigError);
  if (record !== undefined) writeFileSync(path, record);
}

/** For a directory that keeps its data. A seed that has never run there causes only one warning. */
export function seedWarning(dir: string, seed: CreateServerOptions): string | undefined {
  // The server reports an invalid seed.
  const record = trySystem(() => recordOf(seed), ConfigError);
  const stored = trySystem(() => readFileSync(join(dir, RECORD), 'utf8'));
  if (record === undefined || record === stored) return undefined;
  const name = seed.dataFile ?? 'the option data';
  if (stored !== undefined)
    return `${dir} keeps its old data, although ${name} has changed since it was seeded. ${APPLY_SEED}\nTo keep the data without this warning, leave out the seed.`;
  recordSeed(dir, seed);
  return `The keys of ${name} are not loaded, because ${dir} already has data. ${APPLY_SEED}`;
}

/** @returns undefined without a seed, and for a pipe, which reading would empty */
function recordOf({ data, dataFile }: CreateServerOptions): string | undefined {
  if (!hasData({ data, dataFile }) || (dataFile && !statSync(dataFile).isFile())) return undefined;
  const hash = createHash('sha256');
  for (const commands of [commandsOfData(data ?? {}), dataFile ? new DataFile(dataFile) : []]) {
    for (const { words } of commands) {
      const texts = words.map((word) => Buffer.from(argumentBytes(word)).toString('latin1'));
      if (!isUnsaved(texts[0]!)) hash.update(JSON.stringify(texts));
    }
  }
  return JSON.stringify({ version: VERSION, digest: hash.digest('hex') });
}
