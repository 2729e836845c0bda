/**
 * Saves dump.rdb on request (SAVE, BGSAVE) and at save points (`save`), and tracks the status for
 * INFO.
 *
 * The `dirty` counter only grows. `savedDirty` is its value as of the last successful save, which
 * for a background save means at its cut.
 * Source: `rdbSaveBackground`, `backgroundSaveDoneHandler` and `serverCron` in Redis 7.2.
 */
import { basename, join } from 'node:path';
import type { Disk } from '../../formats/disk.js';
import { SaveError, saveRdbFile } from '../../formats/rdb/save-file.js';
import type { BackgroundSave } from '../../server/api/persistence.js';
import { SIGUSR1, type SnapshotEnd, type Snapshots } from '../snapshots.js';
import type { OwnRdbFile } from './own-file.js';
import { saveErrorText } from './save-errors.js';
import {
  type RdbSettingsParts,
  rdbFormat,
  rdbSettings,
  replicaRdb,
  type SyncEncoding,
  withoutPosition,
} from './settings.js';

/** Minimum delay before a save point retries a failed save. */
const RETRY_DELAY_SECONDS = 5;
const TEMPORARY = ['temp-', '.rdb'] as const;

export interface RdbSavesParts extends RdbSettingsParts {
  readonly disk: Disk;
  readonly ownFile: OwnRdbFile;
  readonly snapshots: Snapshots;
  /** As in SideCopies. */
  makeRoom(failure: string): boolean;
  /** Total number of changes since startup. */
  dirty(): number;
  /** Called when `refusesWrites` may have changed. */
  onStatus(): void;
  /** Called after the RDB file has been replaced. @param dirty the counter at the cut */
  onSaved(inBackground: boolean, dirty: number): void;
}

export class RdbSaves {
  /** Time of the last successful save, or of startup, in Unix ms. */
  lastSaveMs: number;
  /** The same in monotonic time. */
  private savedAtMs: number;
  /** Whether the last background save succeeded, and its duration (-1 before the first). */
  isLastOk = true;
  lastSeconds = -1;
  /** Number of saves started (`rdb_saves`). */
  saves = 0;
  /** Failed saves since the last successful one. */
  failures = 0;
  /** Bytes that the last save encoded early (`rdb_last_cow_size`). */
  lastCopiedBytes = 0;
  /** Whether a background save starts as soon as no other snapshot is running. */
  isScheduled = false;
  /** The `dirty` counter as of the last save. */
  private savedDirty = 0;
  /** Monotonic time of the last attempt, in seconds. */
  private lastTry = 0;

  constructor(private readonly parts: RdbSavesParts) {
    this.lastSaveMs = parts.clock.now();
    this.savedAtMs = parts.clock.monotonicNow();
  }

  get changesSinceSave(): number {
    return this.parts.dirty() - this.savedDirty;
  }

  /** Whether a background save is running. As in Redis, a diskless full sync counts too. */
  get isActive(): boolean {
    const { active } = this.parts.snapshots;
    return active === 'rdb' || active === 'sync';
  }

  /** Seconds since the running save started; -1 if there is none. */
  get currentSeconds(): number {
    return this.isActive ? this.secondsSince(this.parts.snapshots.startedMs) : -1;
  }

  /** Whether `stop-writes-on-bgsave-error` is in effect. */
  get refusesWrites(): boolean {
    const { values } = this.parts.config;
    return !this.isLastOk && values['stop-writes-on-bgsave-error'] && values.save.length > 0;
  }

  /** Resets the count of unsaved changes, for example after the data set was loaded from disk. */
  forgetChanges(): void {
    this.savedDirty = this.parts.dirty();
  }

  /** SAVE: blocks the server. @returns whether it succeeded */
  save(settings: RdbSettingsParts = this.parts): boolean {
    const { config, disk, keyspace, log, makeRoom, ownFile } = this.parts;
    const { values } = config;
    this.saves++;
    config.fileGuard?.beforeWrite('dbfilename');
    const path = join(values.dir, values.dbfilename);
    try {
      const job = { known: ownFile.known };
      ownFile.replaced(saveRdbFile(disk, path, keyspace, rdbSettings(settings, false), job));
    } catch (error) {
      if (!(error instanceof SaveError)) throw error;
      const { step, temporary, why } = error;
      if (makeRoom(why)) return this.save(settings);
      log.warning(saveErrorText(step, why, temporary, values.dbfilename, values.dir));
      return false;
    }
    log.notice('DB saved on disk');
    this.saved(this.parts.dirty(), false);
    return true;
  }

  /**
   * BGSAVE.
   * @param waits whether to schedule the save if another snapshot is running (SCHEDULE)
   * @param inExec whether it is called in a transaction, where it is always scheduled
   */
  saveInBackground(waits: boolean, inExec: boolean): BackgroundSave {
    if (this.isActive) return 'saving already';
    if (this.parts.snapshots.active !== undefined || inExec) {
      if (!waits && !inExec && !this.parts.snapshots.isEnding) return 'rewriting';
      this.isScheduled = true;
      return 'scheduled';
    }
    return this.begin() ? 'started' : 'failed';
  }

  /**
   * Starts a background save for a disk-based full sync. No other snapshot may be running.
   * @param version the RDB version that the replicas read
   * @param isRdbFile whether the file becomes dump.rdb. If not, it does not count as a save, and
   *   the caller removes it.
   * @param onEnd receives the file's path, or undefined on failure
   * @returns whether it has started
   */
  saveForReplicas(
    encoding: SyncEncoding,
    isRdbFile: boolean,
    onEnd: (path: string | undefined) => void,
  ): boolean {
    return this.begin(replicaRdb(this.parts, encoding), onEnd, isRdbFile);
  }

  /** BGSAVE CANCEL: cancels the running save or, if there is none, the scheduled one. */
  cancel(): 'running' | 'scheduled' | undefined {
    const { log } = this.parts;
    if (this.isActive) {
      log.notice('Background saving will be aborted due to user request');
      this.kill();
      return 'running';
    }
    if (!this.isScheduled) return undefined;
    log.notice('Scheduled background saving will be cancelled due to user request');
    this.isScheduled = false;
    return 'scheduled';
  }

  /** Cancels the running save, if any. */
  kill(): void {
    if (this.isActive) this.parts.snapshots.kill();
  }

  /**
   * After FLUSHALL: cancels a running save of the old data, and saves the empty data set if there
   * are save points.
   */
  flushed(): void {
    this.kill();
    const { parts } = this;
    if (parts.config.values.save.length === 0) return;
    // The FLUSHALL is not in the replication stream yet, so no position in a group describes this data.
    this.save(parts.groupRecord() === undefined ? parts : withoutPosition(parts));
  }

  /** Called by the cron: starts scheduled saves, and checks the save points. */
  cron(): void {
    const { config, log, snapshots } = this.parts;
    if (snapshots.active !== undefined || !this.mayRetry()) return;
    if (this.isScheduled) {
      if (this.begin()) this.isScheduled = false;
      return;
    }
    // Retry regardless of the save points: with writes refused, none would ever be reached.
    if (this.refusesWrites) {
      log.notice('Writes are refused because the last save failed. Retrying...');
      this.begin();
      return;
    }
    const changed = this.changesSinceSave;
    for (const { changes, seconds } of config.values.save) {
      if (changed < changes || this.secondsSince(this.savedAtMs) <= seconds) continue;
      log.notice(`${changes} changes in ${seconds} seconds. Saving...`);
      this.begin();
      return;
    }
  }

  private begin(
    format = rdbFormat(this.parts, false),
    onEnd: (path: string | undefined) => void = () => {},
    isRdbFile = true,
  ): boolean {
    const { config, log, snapshots } = this.parts;
    const { values } = config;
    const dirty = this.parts.dirty();
    this.saves++;
    this.lastTry = this.seconds();
    if (isRdbFile) config.fileGuard?.beforeWrite('dbfilename');
    const hasBegun = snapshots.start(
      {
        kind: 'rdb',
        format,
        compresses: values.rdbcompression,
        directory: values.dir,
        temporary: TEMPORARY,
        ...(isRdbFile
          ? { name: values.dbfilename, known: this.parts.ownFile.known }
          : { like: join(values.dir, values.dbfilename) }),
        syncs: values['rdb-save-incremental-fsync'],
        onEnd: (end) => {
          if (isRdbFile || end.kind !== 'saved') this.ended(end, dirty);
          onEnd(end.kind === 'saved' ? end.path : undefined);
        },
      },
      (why) => log.warning(`Can't save in background: fork: ${why}`),
    );
    if (hasBegun) log.notice(`Background saving started by pid ${snapshots.pid}`);
    else this.setStatus(false);
    return hasBegun;
  }

  /** @param dirty the `dirty` counter at the cut */
  private ended(end: SnapshotEnd, dirty: number): void {
    const { config, log, makeRoom, ownFile } = this.parts;
    this.lastSeconds = this.secondsSince(end.startedMs);
    this.lastCopiedBytes = end.copiedBytes;
    switch (end.kind) {
      case 'saved':
        ownFile.replaced(end.replacement);
        log.notice('DB saved on disk');
        log.notice('Background saving terminated with success');
        this.saved(Math.max(this.savedDirty, dirty), true);
        break;
      case 'failed':
        if (makeRoom(end.why)) {
          this.isScheduled = true;
          break;
        }
        log.warning(
          saveErrorText(
            end.step,
            end.why,
            basename(end.path),
            config.values.dbfilename,
            config.values.dir,
          ),
        );
        log.warning('Background saving error');
        this.setStatus(false);
        break;
      case 'killed':
        log.warning(`Background saving terminated by signal ${end.signal}`);
        if (end.signal !== SIGUSR1) this.setStatus(false);
    }
  }

  /** @param dirty the `dirty` counter that the saved file reflects */
  private saved(dirty: number, inBackground: boolean): void {
    const { clock } = this.parts;
    this.savedDirty = dirty;
    this.lastSaveMs = clock.now();
    this.savedAtMs = clock.monotonicNow();
    this.setStatus(true);
    this.parts.onSaved(inBackground, dirty);
  }

  private mayRetry(): boolean {
    return this.isLastOk || this.seconds() - this.lastTry > RETRY_DELAY_SECONDS;
  }

  private setStatus(isOk: boolean): void {
    this.isLastOk = isOk;
    this.failures = isOk ? 0 : this.failures + 1;
    this.parts.onStatus();
  }

  private seconds(): number {
    return Math.floor(this.parts.clock.monotonicNow() / 1000);
  }

  private secondsSince(ms: number): number {
    return this.seconds() - Math.floor(ms / 1000);
  }
}
