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
 * A member of a synchronous group holds its replies itself, so there `always` fsyncs in the thread pool too.
 * Commands stay in the buffer meanwhile, and the next write and fsync cover all of them. Errors are not fatal.
 *
 * With `everysec`, a flush may be postponed while an fsync is running (slow-fsyncs.ts). With any policy,
 * the first write to a new file waits for the last fsync of the old one, or a power failure could leave a gap.
 *
 * After a failed or short write the file is truncated, so that it ends with a complete command. The
 * bytes stay in the buffer for a retry. A failed fsync is never retried. health.ts has these states.
 * With `always` the server exits after either error, because the change has been made and its reply
 * would promise durability.
 *
 * Invariant: while the file is trusted, its first `incrSize` bytes are all appended commands except
 * those still in the buffer.
 *
 * Source: `flushAppendOnlyFile` in Redis 7.2's aof.c, and bio.c.
 */

import { invariant } from '../../platform/invariant.js';
import { LogThrottle } from '../../platform/log-throttle.js';
import type { Args } from '../../resp/args.js';
import { encodeRequest } from '../../resp/encode-request.js';
import { systemErrorText } from '../../text/system-error.js';
import type { Disk } from '../disk.js';
import type { GroupRecord } from '../group-record.js';
import { CommandBuffer } from './command-buffer.js';
import { FileDigest } from './file-digest.js';
import { type AofFault, AofHealth } from './health.js';
import { type AofPosition, type PlacedRecord, PositionWriter } from './position-annotations.js';
import { SlowFsyncs } from './slow-fsyncs.js';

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
  /** A write has failed with this error. @returns whether space has been freed for another attempt */
  makeRoom?(failure: string): boolean;
  /** Called before each write, for DEBUG AOF-FLUSH-SLEEP. */
  beforeWrite?(): void;
  /** A background fsync has finished. */
  onSynced?(): void;
  /** The state of `health` has changed. */
  onHealth?(): void;
}

/** Minimum interval between log messages about write errors. */
const ERROR_LOG_MS = 30_000;
/** A buffer of this size is flushed before the end of the turn. */
const EARLY_BYTES = 32 * 1024 * 1024;
const NONE = -1;

const CANNOT_RECOVER =
  "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...";

export class AofWriter {
  /** `no-appendfsync-on-rewrite` */
  skipsFsyncOnRewrite = false;
  /** Whether the server is a member of a synchronous group. */
  isForGroup = false;
  /** Bytes of base and incr files together. */
  totalSize = 0;
  /** Size of the current incr file. */
  incrSize = 0;
  /** How much of it is known to be on disk. */
  durableSize = 0;
  readonly health = new AofHealth(() => this.parts.onHealth?.());
  readonly slowSyncs: SlowFsyncs;
  /** Whether a flush is waiting for an fsync, and should be retried soon. */
  isPostponed = false;
  /** Whether the last failed write lacked space, which a new file would lack too. */
  isDiskFull = false;
  fd = NONE;
  /** All commands up to this `sequence` are fsynced. WAITAOF waits on it. */
  syncedSequence = 0;
  /** The number of commands that it has been given. Unlike `sequence`, this omits those for replicas only. */
  appended = 0;
  /** The last record of a synchronous group that is fsynced, with all before it. */
  syncedGroup: PlacedRecord | undefined = undefined;
  /** When the running background fsync began, in monotonic µs; Infinity if there is none. */
  syncBeganUs = Number.POSITIVE_INFINITY;

  private writtenGroup: PlacedRecord | undefined = undefined;
  private readonly buffer = new CommandBuffer();
  private readonly positions = new PositionWriter(this.buffer);
  private fsyncPolicy: FsyncPolicy = 'everysec';
  /** The file size when the last fsync was started. */
  private syncedSize = 0;
  private lastSyncAt = 0;
  /** The queue of background fsyncs. The first is running. */
  private readonly syncs: SyncJob[] = [];
  /** The queued or running fsync of the current file. */
  private pendingSync: SyncJob | undefined = undefined;
  /** The queued or running fsync that completes the previous file. */
  private retiring: SyncJob | undefined = undefined;
  /** During a rebuild, the bytes at the start of the buffer that the new base file will cover. */
  private rebuiltBytes = 0;
  private readonly throttle = new LogThrottle(
    () => this.parts.clock.seconds() * 1000,
    ERROR_LOG_MS,
  );
  /** Whether the file ends with a partial write that could not be truncated. */
  private isTorn = false;

  constructor(private readonly parts: AofWriterParts) {
    this.slowSyncs = new SlowFsyncs(parts.clock, (message) => parts.log('notice', message));
  }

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

  /** Whether a background fsync of any file has yet to report its result. */
  get isSyncing(): boolean {
    return this.syncs.length > 0;
  }

  get policy(): FsyncPolicy {
    return this.fsyncPolicy;
  }

  /** `appendfsync` */
  set policy(policy: FsyncPolicy) {
    this.fsyncPolicy = policy;
  }

  /** Whether `always` fsyncs in the background. */
  get overlapsFsync(): boolean {
    return this.isForGroup && this.fsyncPolicy === 'always' && !this.skipsFsyncOnRewrite;
  }

  /** `aof-timestamp-enabled` */
  set stampsTime(on: boolean) {
    this.buffer.stampsTime = on;
  }

  // ------------------------------------------------------------------------------------- commands

  /** Appends a command. @param db its database, or NO_DATABASE */
  append(db: number, args: Args): void {
    const { buffer } = this;
    this.appended++;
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
    if (this.fd !== NONE && this.health.isOk)
      this.positions.record(position, files, this.parts.sequence());
  }

  /** See `PositionWriter.recordGroup`. Must not be called inside a transaction. */
  recordGroup(record: GroupRecord, isPeriodic: boolean): boolean {
    const canAppend = this.fd !== NONE && this.health.isOk;
    return canAppend && this.positions.recordGroup(record, this.appended, isPeriodic);
  }

  /** See `PositionWriter.stop`. */
  stopPositions(cancelsLast: boolean): void {
    this.positions.stop(cancelsLast && this.fd !== NONE);
  }

  /** The digest of the current file, if it is known. It may include buffered commands. */
  get digest(): FileDigest | undefined {
    return this.positions.digest;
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
    this.durableSize = size;
    this.lastSyncAt = this.parts.clock.seconds();
    this.isPostponed = false;
    this.buffer.beginFile();
    this.positions.beginFile(
      size === 0 ? new FileDigest() : digest?.size === size ? digest : undefined,
    );
    return true;
  }

  /** Flushes and fsyncs the file, whatever the policy. `health` tells the result. */
  sync(): void {
    if (this.fd === NONE || !this.health.isTrusted) return;
    if (!this.syncRetiring()) return;
    if (this.buffer.length > 0) this.write();
    const error = this.syncNow();
    if (error !== undefined) this.failSync(error);
  }

  /**
   * Flushes, fsyncs and closes the file, when the AOF is disabled or the server shuts down.
   * @param onSynced called before the file is closed
   */
  close(onSynced?: () => void): void {
    this.sync();
    onSynced?.();
    this.release();
    this.buffer.clear();
  }

  /** Gives up the file, with its buffered commands and its faults. */
  drop(): void {
    this.release();
    this.buffer.clear();
    this.health.reset();
  }

  /** Closes the file. The results of pending fsyncs no longer matter. */
  release(): void {
    for (const job of this.syncs) job.isObsolete = true;
    // A pending fsync still needs the descriptor.
    if (this.pendingSync !== undefined) this.pendingSync.closes = true;
    else if (this.fd !== NONE) this.parts.files.close(this.fd);
    this.fd = NONE;
    this.pendingSync = undefined;
    this.retiring = undefined;
    this.incrSize = 0;
    this.syncedSize = 0;
    this.isPostponed = false;
    this.isTorn = false;
    this.writtenGroup = this.syncedGroup = undefined;
    this.positions.beginFile(undefined);
  }

  /** Records a fault that ends the use of the file. */
  fail(fault: AofFault, reason: string): void {
    // The clients of this turn get their replies, so a killed process must not lose their writes.
    if (this.health.isOk && this.isOpen && this.buffer.length > 0 && !this.overlapsFsync)
      this.write();
    this.health.fail(fault, reason);
  }

  /** A snapshot for new files starts now. The old file and the buffer are kept, in case it fails. */
  beginRebuild(): void {
    this.rebuiltBytes = this.buffer.length;
    this.buffer.forgetDatabase();
    this.health.beginRebuild();
  }

  /** Continues in the empty incr file that follows that snapshot. */
  finishRebuild(fd: number): void {
    this.release();
    this.buffer.drop(this.rebuiltBytes);
    this.open(fd, 0);
    this.health.endRebuild(true);
  }

  // ---------------------------------------------------------------------------------------- flush

  /**
   * Writes the buffer, and fsyncs as the policy requires. It must be called:
   * - at the end of each turn, before replies are sent;
   * - on each cron run while `isPostponed`;
   * - every second, to retry after errors and to fsync the last writes.
   * @param force write even if an fsync is running
   * @returns whether all commands are written, and with a blocking `always` also fsynced
   */
  flush(force = false): boolean {
    if (!this.health.isTrusted) {
      if (!this.health.isRebuilding) this.buffer.clear();
      this.isPostponed = false;
      return false;
    }
    if (this.fd === NONE) return true;
    const size = this.incrSize;
    if (this.buffer.length > 0) {
      this.isPostponed = !force && this.mustWait();
      if (this.isPostponed || !this.syncRetiring()) return false;
      if (!this.write()) {
        // Earlier writes are still owed their fsync.
        if (this.fsyncPolicy === 'everysec' || this.overlapsFsync) this.syncIfDue(size);
        return false;
      }
    } else if (this.syncedSize === size && !this.isSyncing) {
      // Commands that were propagated only to replicas need no fsync.
      this.confirm(this.parts.sequence());
    }
    return this.syncIfDue(size);
  }

  private mustWait(): boolean {
    if (this.overlapsFsync) return this.isSyncing && this.buffer.length <= EARLY_BYTES;
    if (this.retiring !== undefined) {
      if (this.isPostponed) return true;
      this.slowSyncs.waits++;
      this.parts.log('notice', 'Writes wait for the last fsync of the previous AOF incr file.');
      return true;
    }
    return (
      this.fsyncPolicy === 'everysec' && this.pendingSync !== undefined && this.slowSyncs.mustWait()
    );
  }

  /** Writes the buffer. @returns whether all of it was written */
  private write(): boolean {
    const { parts, buffer } = this;
    const expected = buffer.length;
    parts.beforeWrite?.();
    const isTimed = this.pendingSync !== undefined || parts.timesWrites?.() === true;
    const began = isTimed ? parts.clock.micros() : 0;
    let written = 0;
    let error: unknown;
    while (written < expected && error === undefined) {
      try {
        const n = parts.files.write(this.fd, buffer.bytes, written, expected - written);
        if (n <= 0) break;
        written += n;
      } catch (thrown) {
        if (!parts.makeRoom?.(systemErrorText(thrown))) error = thrown;
      }
    }
    if (isTimed) this.reportWrite(parts.clock.micros() - began);
    if (written < expected) return this.failWrite(written, expected, error);
    if (!this.health.isOk) {
      parts.log('notice', 'AOF write error looks solved, Redis can write again.');
      this.health.written();
    }
    this.isTorn = false;
    this.writtenGroup = this.positions.group;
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
    if (this.pendingSync !== undefined) this.slowSyncs.wrote(micros);
    if (parts.onLatency === undefined || parts.timesWrites?.() !== true) return;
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
    } else {
      log(`Short write while writing to the AOF file: (nwritten=${written}, expected=${expected})`);
    }
    const cause = (error ?? NO_SPACE) as NodeJS.ErrnoException;
    this.isDiskFull = cause.code === 'ENOSPC' || cause.code === 'EDQUOT';
    this.health.fail('unwritable', systemErrorText(cause));
    const kept = written > 0 && !this.cutBack(log) ? written : 0;
    if (this.fsyncPolicy === 'always' && !this.overlapsFsync) {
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

  /** @param size of the file before this flush @returns false if `always` cannot be met yet */
  private syncIfDue(size: number): boolean {
    if (this.fsyncPolicy === 'no' || (this.skipsFsyncOnRewrite && this.parts.isSaving()))
      return true;
    if (this.fsyncPolicy === 'always' && !this.overlapsFsync) return this.syncAlways(size);
    if (this.syncedSize === this.incrSize) return true;
    if (this.overlapsFsync) {
      if (!this.isSyncing) this.syncLater();
      return true;
    }
    const now = this.parts.clock.seconds();
    if (now > this.lastSyncAt) {
      if (this.pendingSync === undefined) this.syncLater();
      this.lastSyncAt = now;
    }
    return true;
  }

  private syncAlways(size: number): boolean {
    // The kernel reports an error only once, so the result of an earlier policy's fsync comes first.
    if (this.isSyncing) return false;
    if (this.syncedSize === this.incrSize) return true;
    const { parts } = this;
    const began = parts.clock.micros();
    const error = this.syncNow();
    if (error === undefined) {
      parts.onLatency?.('aof-fsync-always', parts.clock.micros() - began);
      return true;
    }
    // No client knows of the last write. Without it, the next start does not append behind a hole.
    this.incrSize = size;
    const isWhole = this.cutBack(this.errorLog()) && size === this.syncedSize;
    const why = systemErrorText(error);
    this.health.fail(isWhole ? 'unwritable' : 'distrusted', why);
    parts.fatal(
      `Can't persist AOF for fsync error when the AOF fsync policy is 'always': ${why}. Exiting...`,
    );
    this.release();
    return false;
  }

  /** Completes the previous file without waiting for its background fsync. @returns false on failure */
  private syncRetiring(): boolean {
    if (this.retiring === undefined) return true;
    try {
      this.parts.files.sync(this.retiring.fd);
    } catch (error) {
      this.failSync(error);
      return false;
    }
    this.retiring = undefined;
    return true;
  }

  /** Fsyncs the file. @returns the error, if any */
  private syncNow(): unknown {
    const { parts } = this;
    try {
      parts.files.sync(this.fd);
    } catch (error) {
      return error;
    }
    this.syncedSize = this.incrSize;
    if (!this.isSyncing) {
      this.durableSize = this.incrSize;
      this.syncedGroup = this.writtenGroup;
    }
    this.lastSyncAt = parts.clock.seconds();
    if (this.buffer.length === 0 && !this.isSyncing) this.confirm(parts.sequence());
    return undefined;
  }

  private confirm(sequence: number): void {
    invariant(this.health.isTrusted, 'only a trusted AOF confirms writes');
    this.syncedSequence = Math.max(this.syncedSequence, sequence);
  }

  private failSync(error: unknown): void {
    const why = systemErrorText(error);
    this.parts.log('warning', `Fail to fsync the AOF file: ${why}`);
    this.fail('distrusted', why);
  }

  /** Starts an fsync ahead of a switch to a new file, so that writes wait less for the last one. */
  prepareSwitch(): void {
    if (!this.isSyncing && this.syncedSize < this.incrSize) this.syncLater();
  }

  /** Starts a background fsync of the current file. */
  private syncLater(): void {
    this.slowSyncs.began();
    this.pendingSync = this.enqueue(false);
    this.syncedSize = this.incrSize;
  }

  /** Fsyncs the current file in the background, and then closes it. */
  private retire(): void {
    this.pendingSync = undefined;
    if (this.syncedSize === this.incrSize && !this.isSyncing) this.parts.files.close(this.fd);
    else if (this.durableSize === this.incrSize) this.enqueue(true);
    else this.retiring = this.enqueue(true);
  }

  private enqueue(closes: boolean): SyncJob {
    const sequence = this.buffer.length === 0 ? this.parts.sequence() : 0;
    const { fd, incrSize: size, writtenGroup: group } = this;
    const job = { fd, size, sequence, group, closes, isObsolete: false };
    this.syncs.push(job);
    if (this.syncs.length === 1) this.runSync();
    return job;
  }

  /** Runs the first job. Jobs run one at a time, so that `syncedSequence` advances in order. */
  private runSync(): void {
    const job = this.syncs[0]!;
    this.syncBeganUs = this.parts.clock.micros();
    this.parts.files.syncLater(job.fd, (error) => this.finishSync(job, error));
  }

  private finishSync(job: SyncJob, error: unknown): void {
    this.syncs.shift();
    this.syncBeganUs = Number.POSITIVE_INFINITY;
    if (this.pendingSync === job) {
      this.pendingSync = undefined;
      this.slowSyncs.ended();
      if (!error) this.durableSize = job.size;
    }
    if (this.retiring === job) this.retiring = undefined;
    if (job.closes) this.parts.files.close(job.fd);
    if (this.syncs.length > 0) this.runSync();
    if (!job.isObsolete) this.noteSync(error, job);
    // A member's next write comes at the end of this turn, with its record.
    if (this.isPostponed && !this.overlapsFsync) this.flush();
    this.parts.onSynced?.();
  }

  private noteSync(error: unknown, { group, sequence }: SyncJob): void {
    if (error !== null && error !== undefined) this.failSync(error);
    else if (this.health.isTrusted) {
      this.confirm(sequence);
      this.syncedGroup = group ?? this.syncedGroup;
    }
  }
}

/** A background fsync, running or queued. */
interface SyncJob {
  readonly fd: number;
  readonly size: number;
  /** The `sequence` up to which commands are durable once it succeeds. */
  readonly sequence: number;
  readonly group: PlacedRecord | undefined;
  /** Whether to close the file afterwards. */
  closes: boolean;
  /** Whether the file has been given up since. */
  isObsolete: boolean;
}

const MULTI = encodeRequest('MULTI');
const EXEC = encodeRequest('EXEC');
const NO_SPACE = Object.assign(new Error('no space'), { code: 'ENOSPC' });
