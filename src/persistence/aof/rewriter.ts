/**
 * Decides when an AOF rewrite starts, and handles its outcome.
 *
 *     BGREWRITEAOF ──another snapshot is running──> scheduled ──it has ended──┐
 *         └─────────────────────────────────────────────────────────────────┬─┘
 *     the AOF has grown by auto-aof-rewrite-percentage ─────────────────────┤
 *                                                                           v
 *         open a new incr file, snapshot the keys to a temporary file ──> new base file
 *
 * After three consecutive failures, automatic rewrites back off for 1, 2, 4 … 60 minutes.
 * BGREWRITEAOF is not affected. Nor is a rewrite without which there is no usable AOF.
 *
 * Redis has no such required rewrites, so they must not undo what someone has done to the files, and
 * may go to a rescue directory (supervisor.ts). All others write to `appenddirname`, as in Redis.
 *
 * A BaseWriter writes the snapshot, and aof.ts manages the files.
 * Source: aof.c and `serverCron` in Redis 7.2.
 */

import { AofError } from '../../formats/aof/aof-error.js';
import type { FileDigest } from '../../formats/aof/file-digest.js';
import type { BaseFormat } from '../../formats/aof/manifest.js';
import type { Disk } from '../../formats/disk.js';
import type { RewriteRequest } from '../../server/api/append-only.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import type { DataLocks } from '../data-locks.js';
import type { AppendOnlyFile } from './aof.js';

/**
 * The outcome of writing a base file: it is complete and fsynced at `path`, or it has been deleted.
 */
export type BaseOutcome =
  | { readonly kind: 'written'; readonly path: string; readonly digest?: FileDigest }
  | { readonly kind: 'failed' }
  /** The worker was killed by a signal. */
  | { readonly kind: 'killed'; readonly signal: number };

/** A base file that is being written. */
export interface BaseJob {
  /** The worker's PID. */
  readonly pid: number;
  /** Cancels the job and deletes its file. `onEnd` is not called. */
  stop(): void;
}

/** Writes a snapshot, as of the call, to a file in the background. */
export interface BaseWriter {
  /** Whether a snapshot of any kind is running. */
  readonly isBusy: boolean;
  /**
   * @param directory the one to which the file will be renamed, which may be a mount of its own
   * @param like a file whose permissions the base file inherits
   * @returns undefined if it cannot be started. The reason is logged.
   */
  start(
    format: BaseFormat,
    directory: string,
    like: string | undefined,
    onEnd: (outcome: BaseOutcome) => void,
  ): BaseJob | undefined;
}

export interface AofRewriterParts {
  readonly clock: Clock;
  readonly config: Config;
  readonly files: Disk;
  readonly log: Log;
  readonly base: BaseWriter;
  readonly aof: AppendOnlyFile;
  readonly locks: DataLocks;
  /** Whether a transaction or script is running. */
  isInUnit(): boolean;
  /** As in AofSupervisor. */
  needsRescue(): boolean;
  rescueName(): string | undefined;
  /** The files in `appenddirname` are about to be replaced. */
  onReplacing(): void;
  /** As in AppendOnlyParts. */
  saveBase(path: string, format: BaseFormat, like?: string): boolean;
}

const FAILURES_FREE = 3;
const DELAY_MAX_MINUTES = 60;
const MINUTE_MS = 60_000;
/** A required rewrite is retried after 1, 2 … seconds up to this, or after as long as the attempt took. */
const REQUIRED_DELAY_MAX_SECONDS = 4;

export class AofRewriter {
  /** aof_rewrite_scheduled */
  isScheduled = false;
  /** aof_last_bgrewrite_status */
  hasFailed = false;
  /** aof_rewrites */
  count = 0;
  /** aof_rewrites_consecutive_failures */
  failures = 0;
  /** aof_last_rewrite_time_sec; -1 before the first rewrite. */
  lastSeconds = -1;

  /**
   * 'turning': switching to a new incr file. 'writing': the snapshot runs. 'replacing': installing
   * the new base file.
   */
  private phase: 'none' | 'turning' | 'writing' | 'replacing' = 'none';
  /** Resolves the BGREWRITEAOF that waits for the end of 'turning'. */
  private onTurned: ((answer: RewriteRequest) => void) | undefined = undefined;
  private job: BaseJob | undefined = undefined;
  /** Whether the rewrite is a rebuild or a rescue. Redis has neither, so BGREWRITEAOF may follow it. */
  private isRepair = false;
  private startedMs = 0;
  private delayMinutes = 0;
  /** Monotonic time of the next attempt during backoff; otherwise 0. */
  private retryMs = 0;
  /** The attempts at a required rewrite so far, and the monotonic time of the next one. */
  private requiredAttempts = 0;
  private requiredAtMs = 0;

  constructor(private readonly parts: AofRewriterParts) {}

  /** aof_rewrite_in_progress */
  get isRunning(): boolean {
    return this.phase !== 'none';
  }

  /** aof_current_rewrite_time_sec; -1 if no rewrite is running. */
  get currentSeconds(): number {
    return this.isRunning ? this.secondsSinceStart : -1;
  }

  resetCounters(): void {
    this.count = 0;
    this.failures = 0;
  }

  /** The AOF has a new base file, from a rewrite or a full sync. */
  forgetFailures(): void {
    this.hasFailed = false;
    this.failures = 0;
  }

  /** BGREWRITEAOF. @returns a promise if the switch to a new incr file is still in progress */
  request(): RewriteRequest | Promise<RewriteRequest> {
    if (this.isRunning && !this.isRepair) return 'in progress';
    if (this.mustWait) {
      this.isScheduled = true;
      this.failures = 0;
      return 'scheduled';
    }
    if (!this.start()) return 'failed';
    if (this.phase !== 'turning') return 'started';
    return new Promise((resolve) => {
      this.onTurned = resolve;
    });
  }

  /** Starts or schedules the first rewrite when the AOF is enabled. @returns false on failure */
  requestFirst(): boolean {
    const { log } = this.parts;
    if (this.parts.base.isBusy && !this.isRunning) {
      this.isScheduled = true;
      log.notice(
        'AOF was enabled but there is already another background operation. An AOF background was ' +
          'scheduled to start when possible.',
      );
      return true;
    }
    if (this.parts.isInUnit()) {
      this.isScheduled = true;
      log.notice(
        'AOF was enabled during a transaction. An AOF background was scheduled to start when possible.',
      );
      return true;
    }
    if (this.isRunning) {
      log.notice(
        'AOF was enabled but there is already an AOF rewriting in background. Stopping background ' +
          'AOF and starting a rewrite now.',
      );
      this.stop();
      this.isScheduled = true;
      return true;
    }
    return this.start();
  }

  /** Cancels any rewrite, when the AOF is disabled or the server shuts down. */
  stop(): void {
    this.parts.aof.folder.finishPendingWrites();
    const { job } = this;
    this.isScheduled = false;
    if (job === undefined) return;
    this.parts.log.notice(`Killing running AOF rewrite child: ${job.pid}`);
    job.stop();
    this.job = undefined;
    this.phase = 'none';
    if (this.parts.aof.state === 'on') this.parts.aof.endRewrite();
  }

  /** Called on each cron run: starts scheduled and automatic rewrites. */
  cron(): void {
    if (this.mustWait) return;
    if (this.isRequired) {
      this.startRequired();
      return;
    }
    this.requiredAttempts = 0;
    if (this.isScheduled) {
      if (!this.isLimited()) this.start();
      return;
    }
    const growth = this.growth();
    if (growth === undefined || this.isLimited()) return;
    this.parts.log.notice(`Starting automatic rewriting of AOF on ${growth}% growth`);
    this.start();
  }

  // ---- starting

  private get mustWait(): boolean {
    return this.isRunning || this.parts.base.isBusy || this.parts.isInUnit();
  }

  /** Whether there is no usable AOF without a rewrite. On a full disk, appending is likelier to succeed. */
  private get isRequired(): boolean {
    const { state, writer } = this.parts.aof;
    const health = writer.health.state;
    return (
      state === 'waiting' ||
      this.parts.needsRescue() ||
      health === 'distrusted' ||
      (health === 'unwritable' && !writer.isDiskFull)
    );
  }

  private startRequired(): void {
    const { aof, clock, config } = this.parts;
    const now = clock.monotonicNow();
    if (config.isLoading() || (this.requiredAttempts > 0 && now < this.requiredAtMs)) return;
    // A write gets another try first.
    aof.flushAll();
    if (!this.isRequired || !aof.mayWrite) return;
    this.requiredAttempts++;
    this.startedMs = now;
    this.start(this.isScheduled ? undefined : this.parts.rescueName());
    this.delayRequired();
  }

  private delayRequired(): void {
    const seconds = Math.min(this.requiredAttempts, REQUIRED_DELAY_MAX_SECONDS);
    this.requiredAtMs =
      this.parts.clock.monotonicNow() + 1000 * Math.max(seconds, this.secondsSinceStart);
  }

  /**
   * A rewrite that blocks the server, for startup, or a shutdown with no usable AOF. None may be running.
   * @returns whether it succeeded
   */
  rewriteNow(): boolean {
    const { aof, saveBase } = this.parts;
    if (!this.prepareFolder(this.parts.rescueName())) return false;
    this.startedMs = this.parts.clock.monotonicNow();
    aof.beginIncr((hasBegun) => {
      const path = aof.folder.store.path(`temp-rewriteaof-${process.pid}.aof`);
      const isWritten = hasBegun && saveBase(path, 'rdb', aof.folder.lastFile);
      this.ended('rdb', isWritten ? { kind: 'written', path } : { kind: 'failed' });
    });
    aof.folder.finishPendingWrites();
    return !this.hasFailed;
  }

  /** The AOF's growth in percent, if it calls for an automatic rewrite. */
  private growth(): number | undefined {
    const { aof, config } = this.parts;
    const percentage = config.values['auto-aof-rewrite-percentage'];
    const { totalSize } = aof.writer;
    if (aof.state !== 'on' || aof.failure !== undefined || percentage === 0) return undefined;
    if (totalSize <= config.values['auto-aof-rewrite-min-size']) return undefined;
    const growth = Math.floor((totalSize * 100) / (aof.rewriteBaseSize || 1)) - 100;
    return growth >= percentage ? growth : undefined;
  }

  private isLimited(): boolean {
    if (this.failures < FAILURES_FREE) {
      this.delayMinutes = 0;
      this.retryMs = 0;
      return false;
    }
    const now = this.parts.clock.monotonicNow();
    if (this.retryMs !== 0) {
      if (now < this.retryMs) return true;
      this.retryMs = 0;
      return false;
    }
    this.delayMinutes = Math.min(DELAY_MAX_MINUTES, this.delayMinutes * 2 || 1);
    this.retryMs = now + this.delayMinutes * MINUTE_MS;
    this.parts.log.warning(
      'Background AOF rewrite has repeatedly failed and triggered the limit, will retry in ' +
        `${this.delayMinutes} minutes`,
    );
    return true;
  }

  /** @returns whether the rewrite has started. Errors are logged. */
  private start(rescueName?: string): boolean {
    const { aof, base, clock } = this.parts;
    if (base.isBusy) return false;
    if (!this.prepareFolder(rescueName)) {
      this.noteFailure();
      return false;
    }
    this.phase = 'turning';
    this.isRepair = rescueName !== undefined || aof.failure !== undefined;
    this.isScheduled = false;
    this.startedMs = clock.monotonicNow();
    aof.beginIncr((hasBegun) => this.turned(hasBegun));
    return this.isRunning;
  }

  /** Called when the switch to a new incr file has succeeded or failed. */
  private turned(hasBegun: boolean): void {
    this.phase = 'none';
    const answer = hasBegun ? this.startBase() : 'failed';
    if (answer === 'failed') this.noteFailure();
    this.onTurned?.(answer);
    this.onTurned = undefined;
  }

  private startBase(): RewriteRequest {
    const { aof, base, log } = this.parts;
    if (this.mustWait) {
      // The supervisor finds a rescue directory incomplete, and requires the rewrite again.
      this.isScheduled ||= aof.folder.rescueName === undefined;
      return 'scheduled';
    }
    this.count++;
    const format = aof.baseFormat;
    const job = base.start(format, aof.folder.store.folder, aof.folder.lastFile, (outcome) =>
      this.ended(format, outcome),
    );
    if (job === undefined) {
      aof.endRewrite();
      return 'failed';
    }
    this.job = job;
    this.phase = 'writing';
    log.notice(`Background append only file rewriting started by pid ${job.pid}`);
    return 'started';
  }

  private prepareFolder(rescueName: string | undefined): boolean {
    const { aof, locks, log } = this.parts;
    try {
      aof.folder.storeIn(rescueName).makeFolder();
      if (!locks.areHeld) return false;
      // The lock stays with `appenddirname`, which a rescue must not create.
      const refusal = rescueName === undefined ? locks.lockAof() : undefined;
      if (refusal !== undefined) {
        log.warning(refusal);
        return false;
      }
      if (rescueName === undefined) this.parts.onReplacing();
      aof.folder.rescueName = rescueName;
      return true;
    } catch (error) {
      if (!(error instanceof AofError)) throw error;
      log.warning(error.message);
      return false;
    }
  }

  // ---- finishing

  private ended(format: BaseFormat, outcome: BaseOutcome): void {
    const { aof, files, log } = this.parts;
    this.job = undefined;
    if (outcome.kind === 'written') {
      log.notice('Background AOF rewrite terminated with success');
      this.phase = 'replacing';
      aof.replaceBase(outcome, format, (isReplaced) => {
        if (isReplaced) {
          if (aof.folder.rescueName === undefined)
            this.parts.locks.release(this.parts.config.values.appendonly);
          this.forgetFailures();
          log.notice('Background AOF rewrite finished successfully');
        } else {
          this.failed();
          files.removeLater(outcome.path, () => {});
        }
        this.over();
      });
      return;
    }
    this.failed();
    if (outcome.kind === 'killed') {
      log.warning(`Background AOF rewrite terminated by signal ${outcome.signal}`);
    } else {
      log.warning('Background AOF rewrite terminated with error');
    }
    this.over();
  }

  private over(): void {
    const { aof } = this.parts;
    this.phase = 'none';
    aof.endRewrite();
    if (aof.state === 'waiting') this.isScheduled = true;
    this.delayRequired();
    this.lastSeconds = this.secondsSinceStart;
  }

  private failed(): void {
    this.noteFailure();
    this.failures++;
  }

  /** Also for a rewrite that could not start, which does not count toward the backoff. */
  private noteFailure(): void {
    const { aof } = this.parts;
    this.hasFailed = true;
    if (aof.state === 'waiting') aof.gaps.set('first base', true);
  }

  private get secondsSinceStart(): number {
    return Math.floor((this.parts.clock.monotonicNow() - this.startedMs) / 1000);
  }
}
