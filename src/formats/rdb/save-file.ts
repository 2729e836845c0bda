/**
 * The blocking save behind SAVE and DEBUG RELOAD (Redis: `rdbSave`).
 *
 * Nothing changes during the save, so it simply iterates over the keys. It uses the worker's code
 * (snapshot/save-worker.ts) in this process. The file is renamed only once it is complete and
 * fsynced, so a failure leaves the previous RDB file intact.
 */
import { basename, dirname } from 'node:path';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { sleepSync } from '../../platform/sleep.js';
import type { Disk } from '../disk.js';
import type { SaveJob, SaveStep } from '../snapshot/frames.js';
import { RdbFormat, type RdbFormatSettings } from '../snapshot/rdb-format.js';
import { SaveWorker } from '../snapshot/save-worker.js';
import { ChunkWriter } from './chunk-writer.js';
import type { Replacement } from './replace-file.js';

const CHUNK_BYTES = 256 * 1024;

export interface SaveSettings extends RdbFormatSettings {
  readonly compresses: boolean;
  /** `rdbchecksum` */
  readonly sums: boolean;
  /** `rdb-save-incremental-fsync` */
  readonly syncs: boolean;
  /**
   * `rdb-key-save-delay`: microseconds to sleep after each key. -n sleeps 1 µs after every n keys.
   */
  readonly delayUs: number;
}

/** A file could not be saved. */
export class SaveError extends Error {
  /** @param why the system error text @param temporary the name of the temporary file */
  constructor(
    readonly step: SaveStep,
    readonly why: string,
    readonly temporary: string,
  ) {
    super(why);
  }
}

/**
 * Saves to `path`, replacing what is there.
 * @throws SaveError
 */
export function saveRdbFile(
  disk: Disk,
  path: string,
  keyspace: Keyspace,
  settings: SaveSettings,
  { like, known }: Pick<SaveJob, 'like' | 'known'> = {},
): Replacement | undefined {
  const { compresses, sums, syncs } = settings;
  const format = new RdbFormat(settings);
  const { hasChecksum, headerBytes } = format;
  const worker = new SaveWorker(
    {
      directory: dirname(path),
      temporary: ['temp-', '.rdb'],
      name: basename(path),
      like,
      known,
      compresses,
      sums,
      syncs,
      headerBytes,
      hasChecksum,
      title: '',
    },
    disk,
    process.pid,
  );
  walk(keyspace, format, worker, settings);
  const answer = worker.finish(format.header());
  if (!('bytes' in answer)) throw new SaveError(answer.step, answer.why, worker.temporaryName);
  return answer.replacement;
}

function walk(
  keyspace: Keyspace,
  format: RdbFormat,
  worker: SaveWorker,
  { compresses, delayUs }: SaveSettings,
): void {
  const out = new ChunkWriter(compresses ? 'later' : false);
  const flush = () => {
    worker.data(out.buf, 0, out.length, out.places, out.placeCount);
    out.clear();
  };
  const encoder = format.entries(out);
  format.begin(out);
  let keys = 0;
  for (const db of keyspace.databases) {
    if (db.size === 0) continue;
    format.database(out, db.index, db.size, db.content.expires.size, true);
    const { dict } = db;
    for (let e = 1; e < dict.entryTop && worker.failure === undefined; e++) {
      if (!dict.isUsed(e)) continue;
      encoder.begin(db, e);
      while (!encoder.step(CHUNK_BYTES)) flush();
      if (out.length >= CHUNK_BYTES) flush();
      keys++;
      if (delayUs > 0) sleep(delayUs);
      else if (delayUs < 0 && keys % -delayUs === 0) sleep(1);
    }
  }
  format.end(out);
  flush();
}

function sleep(micros: number): void {
  sleepSync(micros / 1000);
}
