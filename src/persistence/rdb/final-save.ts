/**
 * The RDB save at shutdown. It runs in slices: clients wait, but signals are still handled (a
 * second SIGINT exits at once), and a terminal shows the progress.
 *
 * It is a normal snapshot, but written by this process, since starting a worker would gain nothing.
 * The temporary file therefore has this process's PID in its name.
 */

import { SLICE_US } from '../../datastructs/slice-lengths.js';
import type { Disk } from '../../formats/disk.js';
import type { GroupRecord } from '../../formats/group-record.js';
import type { ChunkWriter } from '../../formats/rdb/chunk-writer.js';
import type { SaveAnswer } from '../../formats/snapshot/frames.js';
import { SaveWorker } from '../../formats/snapshot/save-worker.js';
import type { SnapshotSink } from '../../formats/snapshot/sink.js';
import { Snapshot } from '../../formats/snapshot/snapshot.js';
import type { OwnRdbFile } from './own-file.js';
import { saveErrorText } from './save-errors.js';
import { type RdbSettingsParts, rdbFormat } from './settings.js';

export interface FinalSaveParts extends RdbSettingsParts {
  readonly disk: Disk;
  readonly ownFile: OwnRdbFile;
  /** As in SideCopies. */
  makeRoom(failure: string): boolean;
  /** Called after the RDB file has been replaced. */
  onSaved(): void;
}

/**
 * `rdb-key-save-delay` is accumulated until it reaches this many microseconds, and then slept at
 * once.
 */
const PAUSE_MICROS = 1000;

export class FinalSave {
  /** Reports progress, from 0 to 1. */
  onProgress: ((fraction: number) => void) | undefined = undefined;
  /** The record of a synchronous group in the last file that it has saved. */
  savedGroup: GroupRecord | undefined = undefined;
  private worker: SaveWorker | undefined = undefined;

  constructor(private readonly parts: FinalSaveParts) {}

  /** No background save or rewrite may start meanwhile: it would compete with this save, and outlive the server. */
  get isRunning(): boolean {
    return this.worker !== undefined;
  }

  /** @returns whether the save succeeded. A failure is logged. */
  async run(): Promise<boolean> {
    const { config, log, makeRoom, ownFile } = this.parts;
    config.fileGuard?.beforeWrite('dbfilename');
    const { dbfilename, dir } = config.values;
    const worker = this.open();
    this.worker = worker;
    const group = this.parts.groupRecord();
    const answer = await this.write(worker);
    this.worker = undefined;
    this.onProgress?.(1);
    if ('bytes' in answer) {
      ownFile.replaced(answer.replacement);
      this.savedGroup = group;
      log.notice('DB saved on disk');
      this.parts.onSaved();
      return true;
    }
    if (makeRoom(answer.why)) return this.run();
    log.warning(saveErrorText(answer.step, answer.why, worker.temporaryName, dbfilename, dir));
    return false;
  }

  /** Cancels the save and deletes its temporary file. */
  abandon(): void {
    this.worker?.abandon();
    this.worker = undefined;
  }

  private open(): SaveWorker {
    const { config, disk } = this.parts;
    const { values } = config;
    const { hasChecksum, headerBytes } = rdbFormat(this.parts, false);
    return new SaveWorker(
      {
        directory: values.dir,
        temporary: ['temp-', '.rdb'],
        name: values.dbfilename,
        known: this.parts.ownFile.known,
        compresses: values.rdbcompression,
        sums: values.rdbchecksum,
        syncs: values['rdb-save-incremental-fsync'],
        headerBytes,
        hasChecksum,
        title: '',
      },
      disk,
      process.pid,
    );
  }

  private async write(worker: SaveWorker): Promise<SaveAnswer> {
    const { clock, config, keyspace } = this.parts;
    const { rdbcompression, 'rdb-key-save-delay': delay } = config.values;
    const pauseMicros = delay < 0 ? -1 / delay : delay;
    const sink = new WorkerSink(worker);
    const snapshot = new Snapshot({
      keyspace,
      format: rdbFormat(this.parts, false),
      sink,
      compression: rdbcompression ? 'later' : false,
      entriesPerLook: pauseMicros === 0 ? undefined : 1,
      micros: () => clock.micros(),
    });
    let owed = 0;
    for (;;) {
      const before = snapshot.processed;
      const now = clock.micros();
      const end = snapshot.step(pauseMicros === 0 ? now + SLICE_US.finalSave : now);
      if (sink.answer !== undefined) return sink.answer;
      if (worker.failure !== undefined || end === 'done') {
        snapshot.abort();
        return worker.failure!;
      }
      this.onProgress?.(snapshot.processed / snapshot.total);
      owed += (snapshot.processed - before) * pauseMicros;
      owed -= await this.pause(owed);
    }
  }

  /**
   * Yields to the event loop, and sleeps if `micros` is long enough. @returns the microseconds
   * slept
   */
  private pause(micros: number): Promise<number> {
    const { clock } = this.parts;
    const began = clock.monotonicNow();
    return new Promise((resolve) => {
      if (micros < PAUSE_MICROS) clock.defer(() => resolve(0));
      else clock.setTimer(() => resolve((clock.monotonicNow() - began) * 1000), micros / 1000);
    });
  }
}

class WorkerSink implements SnapshotSink {
  readonly isFull = false;
  /** Set when the snapshot has ended. */
  answer: SaveAnswer | undefined = undefined;

  constructor(private readonly worker: SaveWorker) {}

  write(out: ChunkWriter): void {
    this.worker.data(out.buf, 0, out.length, out.places, out.placeCount);
    out.clear();
  }

  end(header: Uint8Array): void {
    this.answer = this.worker.finish(header);
  }
}
