/**
 * BACKUP: writes a separate multi-part AOF into `backupdirname`, which ends at the instant of
 * BACKUP SEAL.
 *
 *     idle ──START──> pending ──no other snapshot──> snapshotting ──base file written──> incrementing
 *       ^                └──────────── ABORT, or an error: failed, and no file is left ───────┤ SEAL
 *       └───────────────────────────────── CLEANUP ────────────────────────────────────── sealed
 *
 * The manifest is written last, so a directory that has one holds a complete backup. The server's
 * own AOF is not affected.
 * Source of states and replies: https://redis.io/docs/latest/commands/backup-status/
 */
import { join } from 'node:path';
import { AofError } from '../formats/aof/aof-error.js';
import { Manifest, manifestName } from '../formats/aof/manifest.js';
import { ManifestStore } from '../formats/aof/manifest-store.js';
import { SUMS_SUFFIX } from '../formats/aof/sums-file.js';
import { AofWriter } from '../formats/aof/writer.js';
import type { Disk } from '../formats/disk.js';
import type { Args } from '../resp/args.js';
import { ReplyError } from '../resp/reply-error.js';
import type { BackupApi, BackupState } from '../server/api/backup.js';
import type { Clock } from '../server/api/clock.js';
import type { Config } from '../server/api/config.js';
import type { Log } from '../server/api/log.js';
import { PropagateTo } from '../server/api/propagation.js';
import type { Propagation, PropagationSink } from '../server/propagation/propagation.js';
import { systemErrorText } from '../text/system-error.js';
import { writerClock } from './aof/aof.js';
import type { BaseJob, BaseOutcome, BaseWriter } from './aof/rewriter.js';

/** What Finder and Explorer leave in a directory that looks empty in them. */
const FILE_BROWSER_FILE = /^(\.DS_Store|\._.*|Thumbs\.db|desktop\.ini)$/;

export interface BackupParts {
  readonly base: BaseWriter;
  readonly clock: Clock;
  readonly config: Config;
  readonly disk: Disk;
  readonly log: Log;
  readonly propagation: Propagation;
  /** The path of the last file of the server's own AOF. */
  lastAofFile(): string | undefined;
}

/** A larger buffer is flushed at once, without waiting for the cron. */
const PENDING_BYTES_MAX = 256 * 1024;
const NO_BASE = 'the snapshot could not be written, see the server log';

export class Backup implements BackupApi {
  state: BackupState = 'idle';
  error = '';
  startedMs = 0;
  sealedMs = 0;
  private readonly manifest: Manifest;
  private store: ManifestStore;
  private job: BaseJob | undefined = undefined;
  private increment: Increment | undefined = undefined;

  constructor(private readonly parts: BackupParts) {
    this.store = this.currentStore();
    const { filename } = this.store;
    this.manifest = Manifest.EMPTY.withNextBase(filename, 'rdb').withNextIncr(filename);
  }

  get isInProgress(): boolean {
    return ['pending', 'snapshotting', 'incrementing'].includes(this.state);
  }

  get files(): readonly string[] {
    if (this.state === 'sealed') return this.paths;
    return this.state === 'incrementing' ? this.paths.slice(0, 1) : [];
  }

  start(): void {
    const { clock, config, disk } = this.parts;
    if (this.isInProgress) throw new ReplyError('ERR A backup is already in progress');
    if (this.state === 'sealed')
      throw new ReplyError('ERR A sealed backup exists, use BACKUP CLEANUP first');
    if (config.values.backupdirname === config.values.appenddirname) {
      throw new ReplyError('ERR backupdirname and appenddirname must differ');
    }
    this.store = this.currentStore();
    let found: string[];
    try {
      disk.makeFolder(this.store.folder);
      found = disk.list(this.store.folder).filter((name) => !FILE_BROWSER_FILE.test(name));
    } catch (error) {
      throw new ReplyError(`ERR Can't use the backup directory: ${systemErrorText(error)}`);
    }
    if (found.length > 0) throw new ReplyError('ERR The backup directory is not empty');
    this.state = 'pending';
    this.error = '';
    this.startedMs = clock.now();
    this.cron();
  }

  seal(): void {
    const { clock, propagation } = this.parts;
    if (this.state !== 'incrementing') throw new ReplyError('ERR No backup ready to seal');
    propagation.propagatePending();
    this.attempt(() => {
      this.increment!.sync();
      this.release();
      this.store.store(this.manifest);
      this.state = 'sealed';
      this.sealedMs = clock.now();
    });
    if (this.error !== '') throw new ReplyError(`ERR The backup has failed: ${this.error}`);
  }

  abort(): void {
    if (!this.isInProgress) throw new ReplyError('ERR No backup in progress');
    this.fail('aborted by user');
  }

  cleanUp(): void {
    if (this.isInProgress)
      throw new ReplyError('ERR A backup is in progress, use BACKUP ABORT first');
    if (this.state === 'sealed') this.removeFiles();
    this.state = 'idle';
    this.error = '';
    this.startedMs = this.sealedMs = 0;
  }

  cron(): void {
    const { base, clock, config, propagation } = this.parts;
    const ttlMs = config.values['backup-sealed-ttl'] * 1000;
    if (this.state === 'pending') {
      if (!base.isBusy && !propagation.isInUnit) this.attempt(() => this.beginSnapshot());
    } else if (this.state === 'sealed') {
      if (ttlMs > 0 && clock.now() - this.sealedMs >= ttlMs) this.cleanUp();
    } else this.attempt(() => this.increment?.flush());
  }

  /** Fails the backup if one is in progress, and deletes its files. */
  fail(why: string): void {
    if (!this.isInProgress) return;
    this.state = 'failed';
    this.error = why;
    this.parts.log.warning(`The backup has failed: ${why}`);
    this.release();
    this.removeFiles();
  }

  private beginSnapshot(): void {
    const { base, config, disk, lastAofFile, propagation } = this.parts;
    // The backup inherits the permissions of the server's data files.
    const like = lastAofFile() ?? join(config.values.dir, config.values.dbfilename);
    propagation.propagatePending();
    this.increment = new Increment(this.parts, disk.open(this.paths[1]!, 'fresh', like));
    propagation.feed(this.increment, true);
    this.state = 'snapshotting';
    this.job = base.start('rdb', this.store.folder, like, (outcome) => this.snapshotEnded(outcome));
    if (this.job === undefined) this.fail(NO_BASE);
  }

  private snapshotEnded(outcome: BaseOutcome): void {
    const { disk } = this.parts;
    this.job = undefined;
    if (outcome.kind !== 'written') {
      this.fail(NO_BASE);
      return;
    }
    this.state = 'incrementing';
    this.attempt(() => disk.rename(outcome.path, this.paths[0]!));
    if (!this.isInProgress) disk.removeLater(outcome.path, () => {});
  }

  private attempt(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.fail(error instanceof AofError ? error.message : systemErrorText(error));
    }
  }

  private release(): void {
    const { increment, job } = this;
    this.job = this.increment = undefined;
    job?.stop();
    if (increment === undefined) return;
    this.parts.propagation.feed(increment, false);
    increment.close();
  }

  private currentStore(): ManifestStore {
    const { appendfilename, backupdirname, dir } = this.parts.config.values;
    return new ManifestStore(this.parts.disk, dir, backupdirname, appendfilename);
  }

  /** The paths of the base file, the incr file and the manifest. */
  private get paths(): string[] {
    const { manifest, store } = this;
    const names = [...manifest.parts.map(({ name }) => name), manifestName(store.filename)];
    return names.map((name) => store.path(name));
  }

  private removeFiles(): void {
    // A server that was started on the backup has added checksum files.
    for (const path of this.paths.reverse())
      for (const suffix of ['', SUMS_SUFFIX]) this.parts.disk.removeLater(path + suffix, () => {});
  }
}

/** The backup's incr file: the writes since the snapshot's cut. Replies do not wait for it. */
class Increment implements PropagationSink {
  readonly target = PropagateTo.Aof;
  private readonly writer: AofWriter;

  constructor(
    private readonly parts: BackupParts,
    private readonly fd: number,
  ) {
    const { clock, disk, log, propagation } = parts;
    this.writer = new AofWriter({
      files: disk,
      clock: writerClock(clock),
      log: (level, message) => log[level](`Backup: ${message}`),
      fatal: (message) => log.warning(`Backup: ${message}`),
      isSaving: () => false,
      sequence: () => propagation.sequence,
    });
    this.writer.open(fd, 0);
  }

  command(db: number, args: Args): void {
    const { writer } = this;
    writer.append(db, args);
    if (writer.pendingBytes > PENDING_BYTES_MAX && writer.health.isOk) writer.flush();
  }

  multi(): void {
    this.writer.multi();
  }

  exec(): void {
    this.writer.exec();
  }

  /** @throws AofError */
  flush(): void {
    if (!this.writer.health.isOk) throw new AofError(this.writer.health.reason);
    this.writer.flush();
  }

  /** Flushes and fsyncs. Throws on failure. */
  sync(): void {
    this.writer.flush(true);
    this.flush();
    this.parts.disk.sync(this.fd);
  }

  close(): void {
    this.writer.close();
  }
}
