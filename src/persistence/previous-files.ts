/**
 * `keep-previous-files`: sets the RDB file and the AOF aside (formats/generations.ts) before a flush,
 * a full sync or a start from the older of the two destroys their data. It blocks the server meanwhile.
 */
import { join } from 'node:path';
import { aofPartOf, type Manifest } from '../formats/aof/manifest.js';
import { ManifestStore } from '../formats/aof/manifest-store.js';
import type { Disk } from '../formats/disk.js';
import { Generations, type KeptFile, type Occasion } from '../formats/generations.js';
import type { Clock } from '../server/api/clock.js';
import type { Config } from '../server/api/config.js';
import type { Log } from '../server/api/log.js';
import { systemErrorText } from '../text/system-error.js';
import type { AppendOnlyFile } from './aof/aof.js';
import { isNewer } from './loading/left-out.js';

export interface PreviousFilesParts {
  readonly aof: AppendOnlyFile;
  readonly clock: Clock;
  readonly config: Config;
  readonly disk: Disk;
  readonly log: Log;
  /** The number of changes that the files lack. */
  readonly unsavedChanges: number;
}

/** What follows `appendfilename` in the name of the manifest, of a part, or of a file beside one. */
const AOF_SUFFIX = /^($|\.)(?!(.*\.)?(lock|tmp|distrusted)$)/;

/** @returns an error message, which has been logged, or undefined */
export function keepPreviousFiles(
  parts: PreviousFilesParts,
  occasion: Occasion,
): string | undefined {
  const { aof, clock, config, disk, log, unsavedChanges } = parts;
  const dir = disk.locate?.(config.values.dir) ?? config.values.dir;
  const generations = new Generations(disk, dir, config.values.dbfilename);
  // Not `flushAll`, which could start a rewrite's snapshot in the middle of a transaction.
  if (aof.isOn && aof.mayWrite) aof.writer.flush(true);
  try {
    const files = dataFiles(parts, dir);
    if (files.length === 0) {
      log.warning('keep-previous-files has nothing to keep: there is no RDB file and no AOF.');
      return undefined;
    }
    const path = generations.add(files, occasion, clock.now());
    const lack = unsavedChanges === 0 ? '' : `, without up to ${unsavedChanges} unsaved changes`;
    log.warning(`The previous data files are kept in ${path}${lack}`);
  } catch (error) {
    const message =
      `Can't keep the previous data files in ${generations.folder}: ${systemErrorText(error)}. ` +
      'Correct that, or set keep-previous-files to no.';
    log.warning(message);
    return message;
  }
  try {
    generations.prune(clock.now());
  } catch (error) {
    log.warning(`Can't delete old files in ${generations.folder}: ${systemErrorText(error)}`);
  }
  return undefined;
}

function dataFiles(parts: PreviousFilesParts, dir: string): KeptFile[] {
  const { aof, config, disk } = parts;
  const { appenddirname, appendfilename, appendonly, dbfilename } = config.values;
  const store = new ManifestStore(
    disk,
    dir,
    aof.folder.rescueName ?? appenddirname,
    appendfilename,
  );
  const manifest = store.load();
  // A new link changes the ctime, by which the next start tells whether an unused AOF is newer.
  const mayLookNewer =
    appendonly || isNewer(disk.changedMs(join(dir, dbfilename)), store.changedMs(manifest));
  return [
    { path: dbfilename, needsCopy: !mayLookNewer },
    // The single AOF of Redis before 7.0.
    { path: appendfilename, needsCopy: true },
  ]
    .filter(({ path }) => disk.isFile(join(dir, path)))
    .concat(manifest.isEmpty ? [] : aofFiles(parts, store, manifest));
}

/** Leaves out the parts that a rewrite has replaced, or has not yet put into the manifest. */
function aofFiles(
  { disk, log }: PreviousFilesParts,
  store: ManifestStore,
  manifest: Manifest,
): KeptFile[] {
  const { dirname, filename, folder } = store;
  const others = disk
    .list(folder)
    .filter((name) => name.startsWith(filename) && AOF_SUFFIX.test(name.slice(filename.length)))
    .filter((name) => aofPartOf(name, filename) === undefined && disk.isFile(store.path(name)));
  // Any other file may still be appended to or repaired, and a link would show that.
  const finished = manifest.incr.length > 0 ? manifest.base?.name : undefined;
  const names = new Set([...manifest.parts.map(({ name }) => name), ...others]);
  for (const { name } of manifest.parts)
    if (!disk.isFile(store.path(name)) && names.delete(name))
      log.warning(`The kept AOF lacks ${name}, which is missing.`);
  return [...names].map((name) => ({ path: join(dirname, name), needsCopy: name !== finished }));
}
