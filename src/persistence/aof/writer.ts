/**
 * Writes the AOF's incr file, and fsyncs it according to `appendfsync`.
 *
 *     commands -> CommandBuffer -- flush, at the end of the turn --> file -- fsync --> disk
 *
 *     appendfsync   fsync                                    a reply means that the write
 *     always        with each flush, before the replies      is on disk
 *     everysec      once a second, in the thread pool        is in the OS cache, and survives a process crash
 *     no            left to the operating system             is in the OS cache
 *
 * With `everysec`, a write may block while an fsync of the file is running. The flush is therefore
 * postponed for up to 2 s (`flush` returns false). After that it proceeds anyway, and counts in
 * `aof_delayed_fsync`.
 *
 * After a failed or short write the file is truncated, so that it ends with a complete command. The
 * bytes stay in the buffer for a retry, and `isFailing` makes the server refuse writes meanwhile.
 * With `always` the server exits instead, because the change has been made and its reply would
 * promise durability.
 *
 * Invariant: the file's first `incrSize` bytes are all appended commands except those still in the
 * buffer.
 *
 * Source: `flushAppendOnlyFile` in Redis 7.2's aof.c, and bio.c.
 */

import { LogThrottle } from '../../platform/log-throttle.js';
import type { Args } from '../../resp/args.js';
import { encodeRequest } from '../../resp/encode-request.js';
import { systemErrorText } from '../../text/system-error.js';
import type { Disk } from '../disk.js';
import { CommandBuffer } from './command-buffer.js';
import { FileDigest } from './file-digest.js';
import { type AofPosition, PositionWriter } from './position-annotations.js';

export type FsyncPolicy = 'always' | 'everysec' | 'no';

export type AofLatencyEvent =
  | 'aof-write'
  | 'aof-write-pending-fsync'
  | 'aof-write-active-child'
  | 'aof-write-alone'
  | 'aof-fsync-always';

export interface AofWriterParts {
  readonly files: Disk;
  readonly clock: {
    /** Unix time in whole seconds, for timestamp annotations. */
    unixSeconds(): number;
    /** Monotonic time in whole seconds, for intervals. */
    seconds(): number;
    /** Monotonic time, for durations. */
    micros(): number;
  };
  log(level: 'notice' | 'warning', message: string): void;
  /** Logs the message and exits with code 1, when durability can no longer be guaranteed. */
  fatal(message: string): void;
  /** Whether a worker is writing a snapshot. */
  isSaving(): boolean;
  /**
   * The number of commands propagated so far, including buffered ones (`PropagationApi.sequence`).
   */
  sequence(): number;
  /** Whether the latency monitor is enabled. `onLatency` receives its samples, in microseconds. */
  timesWrites?(): boolean;
  onLatency?(event: AofLatencyEvent, micros: number): void;
  /** Called before each write, for DEBUG AOF-FLUSH-SLEEP. */
  beforeWrite?(): void;
  /** A background fsync has finished. */
  onSynced?(): void;
}

/** How long a flush may be postponed during an fsync. */
const POSTPONE_MAX_SECONDS = 2;
/** Minimum interval between log messages about write errors. */
const ERROR_LOG_MS = 30_000;
/** A buffer of this size is flushed before the end of the turn. */
const EARLY_BYTES = 32 * 1024 * 1024;
const NONE = -1;

const TOO_SLOW =
  'Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without ' +
  'waiting for fsync to complete, this may slow down Redis.';
const CANNOT_RECOVER =
  "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...";

export class AofWriter {
  /** `no-appendfsync-on-rewrite` */
  skipsFsyncOnRewrite = false;
  /** Bytes of base and incr files together. */
  totalSize = 0;
  /** Size of the current incr file. */
  incrSize = 0;
  /** `aof_delayed_fsync`: the number of writes that could no longer wait for an fsync. */
  delayedSyncs = 0;
  /** All commands up to this `sequence` are fsynced. WAITAOF waits on it. */
  syncedSequence = 0;

  private readonly buffer = new CommandBuffer();
  private readonly positions = new PositionWriter(this.buffer);
  private fsyncPolicy: FsyncPolicy = 'everysec';
  private fd = NONE;
  /** The file size when the last fsync was started. */
  private syncedSize = 0;
  private lastSyncAt = 0;
  /** The queue of background fsyncs. The first is running. */
  private readonly syncs: SyncJob[] = [];
  /** The queued or running fsync of the current file. */
  private pendingSync: SyncJob | undefined = undefined;
  /** Since when the flush has been postponed; 0 if it is not. */
  private postponedSince = 0;
  private writeError: unknown = undefined;
  private syncError: unknown = undefined;
  private readonly throttle = new LogThrottle(
    () => this.parts.clock.seconds() * 1000,
    ERROR_LOG_MS,
  );
  /** Whether the file ends with a partial write that could not be truncated. */
  private isTorn = false;

  constructor(private readonly parts: AofWriterParts) {}

  // ---------------------------------------------------------------------------------------- state

  get isOpen(): boolean {
    return this.fd !== NONE;
  }

  /** `aof_buffer_length`: bytes not written yet. */
  get pendingBytes(): number {
    return this.buffer.length;
  }

  /** Allocated size of the buffer. */
  get bufferBytes(): number {
    return this.buffer.bytes.length;
  }

  /** `aof_pending_bio_fsync`: 1 while a background fsync of the file is pending. */
  get pendingSyncs(): number {
    return this.pendingSync === undefined ? 0 : 1;
  }

  /** Whether a flush is waiting for an fsync, and should be retried soon. */
  get isPostponed(): boolean {
    return this.postponedSince !== 0;
  }

  /**
   * Whether the last write or fsync failed. Writes are then refused, and the flush is retried every
   * second.
   */
  get isFailing(): boolean {
    return this.writeError !== undefined || this.syncError !== undefined;
  }

  /** Whether the failure is that of a write rather than an fsync. */
  get isWriteFailing(): boolean {
    return this.writeError !== undefined;
  }

  /** The system error text of the failure. */
  get failure(): string {
    return systemErrorText(this.syncError ?? this.writeError ?? new Error());
  }

  get policy(): FsyncPolicy {
    return this.fsyncPolicy;
  }

  /** `appendfsync` */
  set policy(policy: FsyncPolicy) {
    this.fsyncPolicy = policy;
    // The background fsync has not finished, so force a synchronous one on the next flush.
    if (policy === 'always' && this.pendingSync !== undefined) this.syncedSize = NONE;
  }

  /** `aof-timestamp-enabled` */
  set stampsTime(on: boolean) {
    this.buffer.stampsTime = on;
  }

  // ------------------------------------------------------------------------------------- commands

  /** Appends a command. @param db its database, or NO_DATABASE */
  append(db: number, args: Args): void {
    const { buffer } = this;
    buffer.append(db, args, buffer.stampsTime ? this.parts.clock.unixSeconds() : 0);
    if (this.buffer.length > EARLY_BYTES) this.flush();
  }

  /** Opens a transaction, which `exec` closes. */
  multi(): void {
    this.buffer.appendRequest(MULTI, this.parts.clock.unixSeconds());
  }

  exec(): void {
    this.buffer.appendRequest(EXEC, this.parts.clock.unixSeconds());
  }

  /**
   * Appends the replication position, if it has changed. Must not be called inside a transaction.
   * @param files the combined digest of the AOF's earlier files, if known
   */
  recordPosition(position: AofPosition | undefined, files: string | undefined): void {
    if (this.fd !== NONE) this.positions.record(position, files, this.parts.sequence());
  }

  /** See `PositionWriter.stop`. */
  stopPositions(cancelsLast: boolean): void {
    this.positions.stop(cancelsLast && this.fd !== NONE);
  }

  /** The digest of the current file, if it is known and nothing is left to write. */
  get digest(): FileDigest | undefined {
    return this.positions.fileDigest;
  }

  /** Forces a SELECT before the next command. */
  forgetDatabase(): void {
    this.buffer.forgetDatabase();
  }

  // ---------------------------------------------------------------------------------------- files

  /**
   * Switches to a new incr file. The buffer is flushed to the old file, which is then fsynced and
   * closed in the background. Commands that cannot be written there go to the new file.
   * @param fd opened with 'append' or 'fresh'
   * @param size its current size
   * @param digest of its current content, if that is not empty
   * @returns false if the old file ends in a partial command and must stay in use. The caller must
   *   then close `fd`.
   */
  open(fd: number, size: number, digest?: FileDigest): boolean {
    if (this.fd !== NONE) {
      this.flush(true);
      if (this.isTorn) return false;
      this.retire();
    }
    this.fd = fd;
    this.incrSize = size;
    this.syncedSize = size;
    this.lastSyncAt = this.parts.clock.seconds();
    this.postponedSince = 0;
    this.buffer.beginFile();
    this.positions.beginFile(
      size === 0 ? FileDigest.of() : digest?.size === size ? digest : undefined,
    );
    return true;
  }

  /** Flushes, fsyncs and closes the file, when the AOF is disabled or the server shuts down. */
  close(): void {
    const { fd, parts } = this;
    if (fd === NONE) return;
    this.flush(true);
    try {
      this.syncFiles();
      this.lastSyncAt = parts.clock.seconds();
      this.syncedSequence = parts.sequence();
    } catch (error) {
      parts.log('warning', `Fail to fsync the AOF file: ${systemErrorText(error)}`);
    }
    // A pending fsync still needs the descriptor, so queue the close after it.
    if (this.syncs.some((job) => job.fd === fd)) this.retire();
    else parts.files.close(fd);
    this.fd = NONE;
    this.incrSize = 0;
    this.syncedSize = 0;
    this.postponedSince = 0;
    this.drop();
  }

  /** Discards the buffer, for example when the rewrite that enables the AOF has failed. */
  drop(): void {
    this.buffer.clear();
    this.positions.stop(false);
    this.isTorn = false;
  }

  /** Clears the error state when the AOF is enabled again. */
  forgetErrors(): void {
    const { parts } = this;
    if (this.syncError !== undefined) {
      parts.log('warning', 'AOF reopen, just ignore the AOF fsync error in bio job');
    }
    if (this.writeError !== undefined) {
      parts.log('warning', 'AOF reopen, just ignore the last error.');
    }
    this.syncError = undefined;
    this.writeError = undefined;
  }

  // ---------------------------------------------------------------------------------------- flush

  /**
   * Writes the buffer, and fsyncs as the policy requires. It must be called:
   * - at the end of each turn, before replies are sent;
   * - on each cron run while `isPostponed`;
   * - every second, to retry after errors and to fsync the last writes.
   * @param force write even if an fsync is running
   * @returns whether all commands are written, and with `always` also fsynced
   */
  flush(force = false): boolean {
    if (this.fd === NONE) return true;
    if (this.buffer.length > 0) {
      if (!force && this.mustWait()) return false;
      if (!this.write()) return false;
    } else if (this.isAllSynced) {
      // Commands that were propagated only to replicas need no fsync.
      this.syncedSequence = this.parts.sequence();
    }
    return this.syncIfDue();
  }

  /** Whether to postpone the write because an fsync is running. */
  private mustWait(): boolean {
    if (this.fsyncPolicy !== 'everysec' || this.pendingSync === undefined) return false;
    const now = this.parts.clock.seconds();
    if (this.postponedSince === 0) this.postponedSince = now;
    if (now - this.postponedSince < POSTPONE_MAX_SECONDS) return true;
    this.delayedSyncs++;
    this.parts.log('notice', TOO_SLOW);
    return false;
  }

  /** Writes the buffer. @returns whether all of it was written */
  private write(): boolean {
    const { parts, buffer } = this;
    const expected = buffer.length;
    parts.beforeWrite?.();
    const isTimed = parts.timesWrites?.() ?? false;
    const began = isTimed ? parts.clock.micros() : 0;
    let written = 0;
    let error: unknown;
    try {
      while (written < expected) {
        const n = parts.files.write(this.fd, buffer.bytes, written, expected - written);
        if (n <= 0) break;
        written += n;
      }
    } catch (thrown) {
      error = thrown;
    }
    if (isTimed) this.reportWrite(parts.clock.micros() - began);
    this.postponedSince = 0;
    if (written < expected) return this.failWrite(written, expected, error);
    if (this.writeError !== undefined) {
      parts.log('notice', 'AOF write error looks solved, Redis can write again.');
      this.writeError = undefined;
    }
    this.isTorn = false;
    this.account(written);
    return true;
  }

  /** Accounts for bytes that stay in the file. */
  private account(written: number): void {
    this.totalSize += written;
    this.incrSize += written;
    this.positions.written(written);
    this.buffer.drop(written);
  }

  private reportWrite(micros: number): void {
    const { parts } = this;
    if (parts.onLatency === undefined) return;
    if (this.pendingSync !== undefined) parts.onLatency('aof-write-pending-fsync', micros);
    else if (parts.isSaving()) parts.onLatency('aof-write-active-child', micros);
    else parts.onLatency('aof-write-alone', micros);
    parts.onLatency('aof-write', micros);
  }

  /**
   * @param written bytes that were written @param error undefined for a short write without an
   *   error
   */
  private failWrite(written: number, expected: number, error: unknown): boolean {
    const { parts } = this;
    const log = this.errorLog();
    if (written === 0 && error !== undefined) {
      log(`Error writing to the AOF file: ${systemErrorText(error)}`);
      this.writeError = error;
    } else {
      log(`Short write while writing to the AOF file: (nwritten=${written}, expected=${expected})`);
      this.writeError = NO_SPACE;
    }
    const kept = written > 0 && !this.cutBack(log) ? written : 0;
    if (this.fsyncPolicy === 'always') {
      parts.fatal(CANNOT_RECOVER);
      return false;
    }
    if (kept > 0) {
      this.isTorn = true;
      this.account(kept);
    }
    return false;
  }

  /** Truncates a partial write. @returns whether that succeeded */
  private cutBack(log: (message: string) => void): boolean {
    try {
      this.parts.files.truncate(this.fd, this.incrSize);
      return true;
    } catch (error) {
      log(
        'Could not remove short write from the append-only file.  Redis may refuse to load the ' +
          `AOF the next time it starts.  ftruncate: ${systemErrorText(error)}`,
      );
      return false;
    }
  }

  /** A throttled logger for write errors, which would otherwise repeat on every turn. */
  private errorLog(): (message: string) => void {
    if (!this.throttle.allows()) return () => {};
    return (message) => this.parts.log('warning', message);
  }

  // ----------------------------------------------------------------------------------------- sync

  private get isAllSynced(): boolean {
    return this.syncedSize === this.incrSize && this.syncs.length === 0 && !this.isFailing;
  }

  /** @returns false if the fsync required by `always` failed */
  private syncIfDue(): boolean {
    if (this.syncedSize === this.incrSize) return true;
    // Only a successful fsync ends the failure of an earlier one.
    if (this.fsyncPolicy === 'no' && this.syncError === undefined) return true;
    if (this.skipsFsyncOnRewrite && this.parts.isSaving()) return true;
    if (this.fsyncPolicy === 'always') return this.syncNow();
    const now = this.parts.clock.seconds();
    if (now > this.lastSyncAt) {
      if (this.pendingSync === undefined) this.syncLater();
      this.lastSyncAt = now;
    }
    return true;
  }

  private syncNow(): boolean {
    const { parts } = this;
    const began = parts.clock.micros();
    try {
      this.syncFiles();
    } catch (error) {
      const why = systemErrorText(error);
      parts.fatal(
        `Can't persist AOF for fsync error when the AOF fsync policy is 'always': ${why}. Exiting...`,
      );
      return false;
    }
    parts.onLatency?.('aof-fsync-always', parts.clock.micros() - began);
    this.syncedSize = this.incrSize;
    this.lastSyncAt = parts.clock.seconds();
    this.syncedSequence = parts.sequence();
    this.syncError = undefined;
    return true;
  }

  /** Fsyncs the file, and before it any older incr file whose background fsync has not finished. */
  private syncFiles(): void {
    const { files } = this.parts;
    for (const job of this.syncs) if (job.closes) files.sync(job.fd);
    files.sync(this.fd);
  }

  /** Starts a background fsync of the current file. */
  private syncLater(): void {
    this.pendingSync = this.enqueue(false);
    this.syncedSize = this.incrSize;
  }

  /** Fsyncs the current file in the background, and then closes it. */
  private retire(): void {
    this.pendingSync = undefined;
    this.enqueue(true);
  }

  private enqueue(closes: boolean): SyncJob {
    const job = { fd: this.fd, sequence: this.parts.sequence(), closes };
    this.syncs.push(job);
    if (this.syncs.length === 1) this.runSync();
    return job;
  }

  /** Runs the first job. Jobs run one at a time, so that `syncedSequence` advances in order. */
  private runSync(): void {
    const job = this.syncs[0]!;
    this.parts.files.syncLater(job.fd, (error) => this.finishSync(job, error));
  }

  private finishSync(job: SyncJob, error: unknown): void {
    this.syncs.shift();
    if (this.pendingSync === job) this.pendingSync = undefined;
    if (job.closes) this.parts.files.close(job.fd);
    this.noteSync(error, job.sequence);
    if (this.syncs.length > 0) this.runSync();
    if (this.isPostponed) this.flush();
    this.parts.onSynced?.();
  }

  private noteSync(error: unknown, sequence: number): void {
    if (error === null || error === undefined) {
      this.syncError = undefined;
      this.syncedSequence = Math.max(this.syncedSequence, sequence);
      return;
    }
    if (this.syncError === undefined) {
      this.parts.log('warning', `Fail to fsync the AOF file: ${systemErrorText(error)}`);
    }
    this.syncError = error;
    // Retry the fsync, even if nothing more is written.
    this.syncedSize = NONE;
  }
}

/** A background fsync, running or queued. */
interface SyncJob {
  readonly fd: number;
  /** The `sequence` up to which commands are durable once it succeeds. */
  readonly sequence: number;
  /** Whether to close the file afterwards. */
  readonly closes: boolean;
}

const MULTI = encodeRequest('MULTI');
const EXEC = encodeRequest('EXEC');
const NO_SPACE = Object.assign(new Error('no space'), { code: 'ENOSPC' });
